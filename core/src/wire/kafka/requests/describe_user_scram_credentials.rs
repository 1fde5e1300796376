//! DescribeUserScramCredentials tells the mechanisms and iterations of provisioned users, and nothing of their keys.

use crate::wire::kafka::duplicates::{self, Occurrence};
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::provisioning::{Purpose, list, mechanism_of};

pub(super) const API: Api =
    Api { key: 50, versions: 0..=0, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct DescribeUserScramCredentialsRequest {
        users: Option<Vec<UserName>>,
    }

    struct UserName {
        name: String,
    }
}

response! {
    struct DescribeUserScramCredentialsResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16,
        error_message: Option<&'a str>,
        results: Streamed<UserResult<'a>>,
    }

    struct UserResult<'a> {
        user: &'a str,
        error_code: i16,
        error_message: Option<&'a str>,
        credential_infos: &'a [CredentialInfo],
    }

    struct CredentialInfo {
        mechanism: i8,
        iterations: i32,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: DescribeUserScramCredentialsRequest = exchange.request.read()?;
    let listed = list(exchange, Purpose::Describe).await;
    let Ok(registry) = &listed else {
        let (error_code, error_message) = (listed.error_code(), listed.error_message());
        exchange.response.write(&DescribeUserScramCredentialsResponse {
            error_code,
            error_message,
            ..Default::default()
        });
        return Some(());
    };
    let mut names = Vec::from_iter(request.users.unwrap_or_default().into_iter().map(|user| user.name));
    if names.is_empty() {
        names
            .extend(registry.users().filter(|user| !user.credentials.is_empty()).map(|user| String::from(&*user.name)));
    }
    let occurrences = duplicates::find(&names, |name| name);
    let occurrences = duplicates::remove_later(&mut names, occurrences);
    let results = Streamed::new(names.len());
    exchange.response.write(&DescribeUserScramCredentialsResponse { results, ..Default::default() });
    for (user, occurrence) in names.iter().zip(occurrences) {
        exchange.next_entry().await;
        let credentials = match registry.user(user).filter(|found| !found.credentials.is_empty()) {
            _ if occurrence != Occurrence::Only => Err(Failure::new(DUPLICATE_RESOURCE, "name each user once")),
            Some(found) => Ok(&found.credentials[..]),
            None => Err(Failure::new(RESOURCE_NOT_FOUND, "Kafka's tools have given this user no credential")),
        };
        let mut infos = Vec::new();
        for credential in credentials.iter().copied().flatten() {
            let iterations = credential.iterations.get() as i32;
            infos.push(CredentialInfo { mechanism: mechanism_of(credential.algorithm), iterations });
        }
        exchange.response.write(&UserResult {
            user,
            error_code: credentials.error_code(),
            error_message: credentials.error_message(),
            credential_infos: &infos,
        });
    }
    Some(())
}
