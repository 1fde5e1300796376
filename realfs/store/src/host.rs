//! What a store takes from its machine: the time and random numbers. The simulation has machines of its own.

use slatedb_common::{DefaultSystemClock, SystemClock};
use std::sync::Arc;
use std::time::Duration;

pub(crate) trait Host: Send + Sync {
    /// A clock that begins at the current time, and never goes back.
    fn clock(&self) -> Arc<dyn SystemClock>;

    fn random(&self) -> u64;

    fn intervals(&self) -> Intervals {
        Intervals::USUAL
    }

    /// A name that no other process chooses.
    fn random_name(&self) -> String {
        format!("{:016x}{:016x}", self.random(), self.random())
    }
}

/// The times that are too long for a test with a real clock.
#[derive(Clone, Copy)]
pub(crate) struct Intervals {
    /// How often a claim is audited.
    pub(crate) audit: Duration,
    /// How often old manifests are collected, and how old they are at least.
    pub(crate) manifests_kept: Duration,
    /// Objects of a removed file stay for so long, for another machine that is reading it.
    pub(crate) content_kept: Duration,
}

impl Intervals {
    const USUAL: Intervals = Intervals {
        audit: Duration::from_secs(8),
        manifests_kept: Duration::from_secs(300),
        content_kept: Duration::from_secs(60),
    };
}

pub(crate) struct RealHost;

impl Host for RealHost {
    fn clock(&self) -> Arc<dyn SystemClock> {
        Arc::new(DefaultSystemClock::new())
    }

    fn random(&self) -> u64 {
        let random = ring::rand::generate(&ring::rand::SystemRandom::new()).expect("the system has random bytes");
        u64::from_be_bytes(random.expose())
    }

    #[cfg(test)]
    fn intervals(&self) -> Intervals {
        Intervals {
            audit: Duration::from_millis(200),
            manifests_kept: Duration::from_secs(1),
            content_kept: Duration::from_millis(300),
        }
    }
}
