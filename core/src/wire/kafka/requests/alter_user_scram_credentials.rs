//! AlterUserScramCredentials sets and deletes the credentials of provisioned users.

use crate::acl::{AccessChange, UserRegistry, user_of};
use crate::ordered::OrderedMap;
use crate::scram::Credential;
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::provisioning::{Purpose, algorithm_of, authorize, check_user, list, store};
use alloc::format;
use bytes::Bytes;

pub(super) const API: Api =
    Api { key: 51, versions: 0..=0, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct AlterUserScramCredentialsRequest {
        deletions: Vec<Deletion>,
        upsertions: Vec<Upsertion>,
    }

    struct Deletion {
        name: String,
        mechanism: i8,
    }

    struct Upsertion {
        name: String,
        mechanism: i8,
        iterations: i32,
        salt: Bytes,
        salted_password: Bytes,
    }
}

response! {
    struct AlterUserScramCredentialsResponse<'a> {
        throttle_time_ms: i32,
        results: Streamed<UserResult<'a>>,
    }

    struct UserResult<'a> {
        user: &'a str,
        error_code: i16,
        error_message: Option<&'a str>,
    }
}

/// The entries of a request for one user.
#[derive(Default)]
struct UserAlterations<'a> {
    deletions: Vec<&'a Deletion>,
    upsertions: Vec<&'a Upsertion>,
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let AlterUserScramCredentialsRequest { deletions, upsertions } = exchange.request.read()?;
    let mut by_user: OrderedMap<&str, UserAlterations<'_>> = OrderedMap::new();
    exchange.kept_bytes += 2 * exchange.request.memory();
    for deletion in &deletions {
        exchange.next_entry().await;
        by_user.entry(&deletion.name).or_default().deletions.push(deletion);
    }
    for upsertion in &upsertions {
        exchange.next_entry().await;
        by_user.entry(&upsertion.name).or_default().upsertions.push(upsertion);
    }
    let altered = alter(exchange, &by_user, deletions.len() + upsertions.len()).await;
    let results = Streamed::new(by_user.len());
    exchange.response.write(&AlterUserScramCredentialsResponse { results, ..Default::default() });
    for (index, user) in by_user.into_keys().enumerate() {
        exchange.next_entry().await;
        let result = altered.as_ref().map_err(Failure::clone).and_then(|all| all[index].clone());
        exchange.response.write(&UserResult {
            user,
            error_code: result.error_code(),
            error_message: result.error_message(),
        });
    }
    Some(())
}

/// Returns the outcome for each user.
async fn alter(
    exchange: &Exchange,
    by_user: &OrderedMap<&str, UserAlterations<'_>>,
    count: usize,
) -> KafkaResult<Vec<KafkaResult>> {
    authorize(exchange, count).await?;
    let registry = list(exchange, Purpose::Change).await?;
    let (mut outcomes, mut changes) = (Vec::new(), Vec::new());
    for (user, alterations) in by_user {
        exchange.next_entry().await;
        let checked = changes_for(exchange, &registry, user, alterations).await;
        outcomes.push(checked.map(|own| changes.extend(own)));
    }
    // A client takes RESOURCE_NOT_FOUND to mean that an earlier deletion is safe, so that waits for the copies too.
    store(exchange, changes).await?;
    Ok(outcomes)
}

async fn changes_for(
    exchange: &Exchange,
    registry: &UserRegistry,
    user: &str,
    UserAlterations { deletions, upsertions }: &UserAlterations<'_>,
) -> KafkaResult<Vec<AccessChange>> {
    let unacceptable = |reason: &str| Failure::new(UNACCEPTABLE_CREDENTIAL, reason);
    user_of(&format!("User:{user}")).map_err(unacceptable)?;
    if deletions.len() + upsertions.len() > 1 {
        return Err(Failure::new(DUPLICATE_RESOURCE, "a request can alter one credential of each user; send several"));
    }
    let mut changes = Vec::new();
    for deletion in deletions {
        let algorithm = algorithm_of(deletion.mechanism)?;
        if registry.user(user).and_then(|found| found.credential(algorithm)).is_none() {
            return Err(Failure::new(RESOURCE_NOT_FOUND, "Kafka's tools have given this user no such credential"));
        }
        changes.push(AccessChange::RemoveCredential { user: user.into(), algorithm });
    }
    for Upsertion { mechanism, iterations, salt, salted_password, .. } in upsertions {
        check_user(exchange, user).await.map_err(|it| it.replacing(INVALID_REQUEST, UNACCEPTABLE_CREDENTIAL))?;
        let credential = Credential::new(algorithm_of(*mechanism)?, *iterations, salt, salted_password);
        changes.push(AccessChange::SetCredential { user: user.into(), credential: credential.map_err(unacceptable)? });
    }
    Ok(changes)
}
