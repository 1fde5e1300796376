//! Connections to the broker that can be used again. To sign in takes 20 ms, and the broker checks one password at a time.

use crate::http::access::Access;
use crate::http::answer::HttpError;
use crate::http::caller::Caller;
use plimsoll_client::worker_policy::WorkerTerms;
use plimsoll_client::{AsyncClient, Features};
use std::ops::{Deref, DerefMut};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// How long a connection is kept. After that a user who was removed, or has a new password, is not let in any more.
const KEPT_FOR: Duration = Duration::from_secs(30);

/// After a burst, all but the latest few are closed when nobody has used them for this long.
const SURPLUS_KEPT_FOR: Duration = Duration::from_secs(2);
const KEPT_WHEN_QUIET: usize = 4;

/// Connections that nobody uses now, the one that was used last at the end.
#[derive(Clone)]
pub(crate) struct Pool {
    kept: Arc<Mutex<Vec<IdleConnection>>>,
    kept_max: usize,
}

struct IdleConnection {
    caller: Caller,
    client: AsyncClient,
    /// They hold as long as the connection.
    features: Features,
    made: Instant,
    used: Instant,
}

/// A connection from the pool. It goes back there, unless its last request was given up or has lost it.
pub(crate) struct PooledConnection {
    kept: Option<IdleConnection>,
    pool: Pool,
}

impl Pool {
    pub(crate) fn new(kept_max: usize) -> Pool {
        Pool { kept: Arc::default(), kept_max }
    }

    /// It keeps a connection from one step of the request to the next.
    pub(crate) fn of_one_request() -> Pool {
        Pool::new(1)
    }

    pub(super) async fn lend(
        &self,
        access: &Access,
        caller: &Caller,
        features: Features,
    ) -> Result<PooledConnection, HttpError> {
        let kept = self.take(caller, features);
        let mut kept = match kept {
            Some(kept) => kept,
            None => {
                let client = access.connect_async(caller, features).await?;
                IdleConnection { caller: caller.clone(), client, features, made: Instant::now(), used: Instant::now() }
            }
        };
        // The terms of an earlier reservation must not hold for this request.
        kept.client.introduce_worker(&WorkerTerms::default());
        Ok(PooledConnection { kept: Some(kept), pool: self.clone() })
    }

    /// Closes the connections that a burst has left. It never ends.
    pub(crate) async fn close_surplus(self) {
        loop {
            tokio::time::sleep(SURPLUS_KEPT_FOR).await;
            let mut all = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
            let unused = all.partition_point(|kept| kept.used.elapsed() >= SURPLUS_KEPT_FOR);
            let surplus = unused.min(all.len().saturating_sub(KEPT_WHEN_QUIET));
            all.drain(..surplus);
        }
    }

    fn take(&self, caller: &Caller, features: Features) -> Option<IdleConnection> {
        let mut all = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|kept| kept.made.elapsed() < KEPT_FOR);
        while let Some(at) = all.iter().rposition(|kept| kept.features == features && kept.caller.is_same(caller)) {
            let mut kept = all.remove(at);
            if kept.client.is_ready() {
                return Some(kept);
            }
        }
        None
    }
}

impl Drop for PooledConnection {
    fn drop(&mut self) {
        if let Some(mut kept) = self.kept.take().filter(|kept| kept.made.elapsed() < KEPT_FOR) {
            kept.client.free();
            kept.used = Instant::now();
            let mut all = self.pool.kept.lock().unwrap_or_else(PoisonError::into_inner);
            if all.len() < self.pool.kept_max && kept.client.is_ready() {
                all.push(kept);
            }
        }
    }
}

impl Deref for PooledConnection {
    type Target = AsyncClient;

    fn deref(&self) -> &AsyncClient {
        &self.kept.as_ref().expect("it is there until the end").client
    }
}

impl DerefMut for PooledConnection {
    fn deref_mut(&mut self) -> &mut AsyncClient {
        &mut self.kept.as_mut().expect("it is there until the end").client
    }
}
