//! Two machines that look after each other (`--pair`). One is the **primary**, and serves. The other is its
//! **standby**: it mirrors the object store, and takes over from it.
//!
//! The store is the only fence (P19). A **link** between the two makes things quicker: the standby learns of a failure
//! without a request to the store, and both learn what to tell Kafka's clients. With direct replication the standby
//! also keeps a **relay log** of what is on its way to the store (`copies/direct/`).
//!
//! Every process of a pair begins as a broker that stands by, and ends that with a [`Decision`]. A primary that is
//! fenced or has switched over begins anew.
//!
//! | file | what it does |
//! |---|---|
//! | `primary.rs` | the side that serves |
//! | `standby/` | the side that waits, and what it answers clients |
//! | `survey.rs` | finds out from the directories and the store which side a machine is on |
//! | `set_aside.rs` | makes a standby's directory of a superseded one, and keeps what only that has |
//! | `old_mirror.rs` | keeps a mirror from which the store does not descend |
//! | `fitness.rs` | the probes with which the standby shows that it can take over |
//! | `watch.rs` | decides when to take over |
//! | `link.rs`, `message.rs` | what the two tell each other |
//! | `compared.rs`, `protection.rs` | the settings that the two compare, and those that a successor may have to hold |
//! | `agreement.rs`, `keeper.rs` | decide which settings a primary goes by, and store that |
//! | `forwarder.rs`, `proxy.rs`, `forwarded.rs` | have the primary answer requests that have come to the standby |

mod agreement;
mod compared;
mod fitness;
mod forwarded;
mod forwarder;
mod keeper;
mod link;
mod message;
mod old_mirror;
mod primary;
mod protection;
mod proxy;
mod set_aside;
mod standby;
mod survey;
mod watch;

pub(crate) use agreement::Agreement;
pub use compared::Difference;
pub(crate) use keeper::store_at_start;
pub use link::{LinkTarget, PairStatus};
pub(crate) use message::{TopicList, TopicRow};
pub(crate) use primary::Primary;
pub(crate) use proxy::EffectInterceptor;
pub use standby::Decision;
pub(crate) use standby::{Standby, StandbySettings};

use crate::context::Context;
use alloc::boxed::Box;
use link::Link;

/// The part of a broker that belongs to its pair.
pub(crate) enum Pair {
    Primary(Box<Primary>),
    Standby(Box<Standby>),
}

impl Pair {
    pub(crate) fn link(&mut self) -> &mut Link {
        match self {
            Pair::Primary(primary) => &mut primary.link,
            Pair::Standby(standby) => standby.link(),
        }
    }

    pub(crate) fn status(&self, cx: &Context) -> PairStatus {
        match self {
            Pair::Primary(primary) => primary.status(cx),
            Pair::Standby(standby) => standby.status(cx),
        }
    }
}
