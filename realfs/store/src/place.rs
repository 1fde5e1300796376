//! Where a store is: `s3://bucket/prefix`, or `file:///mnt/shared/prefix`.

use crate::host::{Host, RealHost};
use crate::objects::{Backend, Objects};
use crate::private::PrivateDirectory;
use slatedb::object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey};
use slatedb::object_store::path::Path;
use slatedb::object_store::{ClientConfigKey, RetryConfig};
use std::sync::Arc;

/// A place in an object store.
#[derive(Clone)]
pub(crate) struct StoreLocation {
    /// For messages.
    pub(crate) address: String,
    pub(crate) objects: Arc<Objects>,
    pub(crate) prefix: Path,
    pub(crate) host: Arc<dyn Host>,
}

impl StoreLocation {
    pub(crate) fn path(&self, name: &str) -> Path {
        self.prefix.clone().join(name)
    }

    /// The same place, for a new claim.
    pub(crate) fn with_new_gate(&self) -> StoreLocation {
        StoreLocation { objects: Arc::new(self.objects.with_new_gate()), ..self.clone() }
    }

    pub(crate) fn is_missing_directory(&self) -> bool {
        self.objects.backend == Backend::Directory && matches!(std::fs::exists(format!("/{}", self.prefix)), Ok(false))
    }

    /// Removes an empty directory. Only a local store has any.
    pub(crate) fn remove_dir(&self, dir: &Path) {
        if self.objects.backend == Backend::Directory {
            // If this fails, an empty directory stays there.
            let _ = std::fs::remove_dir(format!("/{dir}"));
        }
    }
}

/// Reads an address. The credentials for S3 come from the usual variables of the environment (`AWS_ACCESS_KEY_ID`, ...).
pub(crate) fn parse(address: &str) -> Result<StoreLocation, String> {
    let wrong = |reason: &str| {
        format!("{address} is no address of a store: {reason}; use s3://bucket/prefix or file:///directory")
    };
    let (scheme, rest) = address.split_once("://").ok_or_else(|| wrong("it has no ://"))?;
    let (host, prefix) = rest.split_once('/').unwrap_or((rest, ""));
    let is_named = !prefix.is_empty();
    let prefix = Path::parse(prefix.trim_end_matches('/')).map_err(|error| wrong(&error.to_string()))?;
    let objects = match scheme {
        "file" if host.is_empty() && is_named => Objects::of_directory(Arc::new(PrivateDirectory::new(&prefix))),
        "file" => return Err(wrong("a directory begins with file:///")),
        "s3" if !host.is_empty() => {
            use_ring();
            let builder = AmazonS3Builder::from_env().with_bucket_name(host);
            bucket(builder).map_err(|reason| format!("{address} can't be used: {reason}"))?
        }
        "s3" => return Err(wrong("it names no bucket")),
        _ => return Err(wrong("this kind is not known")),
    };
    Ok(StoreLocation { address: address.to_owned(), objects: Arc::new(objects), prefix, host: Arc::new(RealHost) })
}

fn bucket(builder: AmazonS3Builder) -> Result<Objects, String> {
    use AmazonS3ConfigKey as Key;
    let value = |key| builder.get_config_value(&key);
    let has = |key| value(key).is_some();
    // The library would find these mistakes only with the first request, and not name them.
    if let Some(endpoint) = value(Key::S3Endpoint).or_else(|| value(Key::Endpoint)) {
        let allow_http = value(Key::Client(ClientConfigKey::AllowHttp)).unwrap_or_default().to_ascii_lowercase();
        match reqwest::Url::parse(&endpoint).as_ref().map(reqwest::Url::scheme) {
            _ if !endpoint.bytes().all(|byte| byte.is_ascii_graphic()) => {
                return Err(format!(
                    "the endpoint {endpoint:?} has a space or a special character; correct AWS_ENDPOINT"
                ));
            }
            Ok("https") => {}
            Ok("http") if ["1", "true", "on", "yes", "y"].contains(&allow_http.as_str()) => {}
            Ok("http") => {
                return Err(format!("the endpoint {endpoint} has no TLS; use https://, or set AWS_ALLOW_HTTP=true"));
            }
            _ => return Err(format!("the endpoint {endpoint:?} is no URL; set AWS_ENDPOINT to https://host:port")),
        }
    }
    // In the order in which the library looks for them.
    let credentials = match (has(Key::AccessKeyId), has(Key::SecretAccessKey)) {
        (true, true) if has(Key::Token) => "AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN",
        (true, true) => "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
        (true, false) | (false, true) => {
            return Err("only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set; set both".into());
        }
        _ if has(Key::WebIdentityTokenFile) && has(Key::RoleArn) => "AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN",
        _ if has(Key::ContainerCredentialsRelativeUri) => "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
        _ if has(Key::ContainerCredentialsFullUri) && has(Key::ContainerAuthorizationTokenFile) => {
            "AWS_CONTAINER_CREDENTIALS_FULL_URI"
        }
        _ => "the instance metadata service",
    };
    let first = builder.clone().build().map_err(|error| error.to_string())?;
    // A repeat gets a new connection: whatever has cut the first one may have cut the idle ones too. It has no retries,
    // so a store that asks for fewer requests gets only those of the first attempt.
    let for_repeats = builder
        .with_credentials(first.credentials().clone())
        .with_config(Key::Client(ClientConfigKey::PoolMaxIdlePerHost), "0")
        .with_retry(RetryConfig { max_retries: 0, ..RetryConfig::default() });
    let for_repeats = for_repeats.build().map_err(|error| error.to_string())?;
    Ok(Objects::of_bucket(Arc::new(first), Arc::new(for_repeats), credentials))
}

/// Another provider of cryptography would take minutes to compile.
#[expect(deprecated, reason = "it is called so because it has no algorithms against quantum computers")]
fn use_ring() {
    // Fails if another part of the program has done this.
    let _ = rustls::crypto::ring::default_provider().install_default();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_read_or_refused_with_a_reason() {
        assert_eq!(parse("file:///mnt/shared/orders/").unwrap().prefix.as_ref(), "mnt/shared/orders");
        for (address, reason) in [
            ("file://mnt/shared", "begins with file:///"),
            ("file:///", "begins with file:///"),
            ("s3:///orders", "no bucket"),
            ("ftp://host/orders", "not known"),
            ("orders", "no ://"),
        ] {
            let sentence = parse(address).err().unwrap();
            assert!(sentence.contains(reason), "{sentence}");
        }
    }
}
