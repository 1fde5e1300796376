//! The host names and origins that the operator has allowed.

use hyper::http::uri::Authority;

/// The values of `--http-allow-host` and `--http-allow-origin`, written as a browser sends them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Allowed {
    /// Host names without a port.
    pub(crate) hosts: Vec<String>,
    /// `scheme://host`, with a port unless it is the scheme's default.
    pub(crate) origins: Vec<String>,
}

impl Allowed {
    /// Reads `off`, or host names separated by commas. An error says what the text must be.
    pub(crate) fn set_hosts(&mut self, text: &str) -> Result<(), String> {
        self.hosts = list(text, |host| is_host_name(host).then(|| host.to_owned()))
            .ok_or("must be host names like broker.example.com, without scheme, port or wildcard")?;
        Ok(())
    }

    /// Reads `off`, or origins separated by commas. An error says what the text must be.
    pub(crate) fn set_origins(&mut self, text: &str) -> Result<(), String> {
        self.origins =
            list(text, origin).ok_or("must be origins like https://shop.example.com, without path or wildcard")?;
        Ok(())
    }
}

fn list(text: &str, parse: fn(&str) -> Option<String>) -> Option<Vec<String>> {
    text.to_ascii_lowercase().split(',').map(str::trim).filter(|item| *item != "off").map(parse).collect()
}

fn is_host_name(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte))
}

fn origin(text: &str) -> Option<String> {
    let (scheme, rest) = text.strip_suffix('/').unwrap_or(text).split_once("://")?;
    let authority: Authority = rest.parse().ok()?;
    let host = authority.host();
    if !is_host_name(scheme) || !(is_host_name(host) || host.starts_with('[')) {
        return None;
    }
    match (scheme, rest.strip_prefix(host)?) {
        (_, "") | ("http", ":80") | ("https", ":443") => Some(format!("{scheme}://{host}")),
        (_, port) => Some(format!("{scheme}://{host}:{}", port.strip_prefix(':')?.parse::<u16>().ok()?)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_normalized_and_those_that_could_never_match_are_refused() {
        let mut allowed = Allowed::default();
        allowed.set_origins("HTTPS://Shop.example:443/, http://[::1]:3000").unwrap();
        assert_eq!(allowed.origins, ["https://shop.example", "http://[::1]:3000"]);
        for wrong in ["", "*", "null", "a.example", "https://*.example", "https://a/b", "https://a@a", "http://a:x"] {
            assert!(allowed.set_origins(wrong).is_err(), "{wrong}");
        }
        for wrong in ["", "*", "https://a.example", "a.example:443", "a b"] {
            assert!(allowed.set_hosts(wrong).is_err(), "{wrong}");
        }
    }
}
