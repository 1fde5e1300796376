//! Users and their rights, and the file that lists them.

use crate::engine::access as engine;
use alloc::string::String;

pub use crate::engine::access::{Identity, METRICS_PEER, Rights, User, Users, exposure, is_user_name};

/// What a user may do with a topic. Each of the other rights includes [`Right::Observe`].
///
/// The type is closed (decision 21): see [`RightV2`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Right {
    /// Publish messages.
    Publish,
    /// Read messages, with and without a group, and move groups.
    Consume,
    /// Create, change, purge and delete topics and groups, and take messages from consumers.
    Manage,
    /// See that the topic exists, and its state.
    Observe,
}

impl Right {
    /// Every right with its word in the file of users, in the order of the enum.
    pub const ALL: [(Right, &'static str); 4] = [
        (Right::Publish, "publish"),
        (Right::Consume, "consume"),
        (Right::Manage, "manage"),
        (Right::Observe, "observe"),
    ];
}

/// Any right. One that is no [`Right`] does not include [`Right::Observe`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum RightV2 {
    /// One of the closed set.
    V1(Right),
    /// Use a transactional id of Kafka's. This right names ids where the others name topics.
    Transact,
    /// Change ACLs and SCRAM credentials with Kafka's tools. This right is only for `*`.
    Provision,
}

impl RightV2 {
    /// Every right with its word in the file of users, in the order of the enum.
    pub const ALL: &[(RightV2, &str)] = &[
        (RightV2::V1(Right::Publish), "publish"),
        (RightV2::V1(Right::Consume), "consume"),
        (RightV2::V1(Right::Manage), "manage"),
        (RightV2::V1(Right::Observe), "observe"),
        (RightV2::Transact, "transact"),
        (RightV2::Provision, "provision"),
    ];

    fn to_engine(self) -> engine::Right {
        match self {
            RightV2::V1(Right::Publish) => engine::Right::Publish,
            RightV2::V1(Right::Consume) => engine::Right::Consume,
            RightV2::V1(Right::Manage) => engine::Right::Manage,
            RightV2::V1(Right::Observe) => engine::Right::Observe,
            RightV2::Transact => engine::Right::Transact,
            RightV2::Provision => engine::Right::Provision,
        }
    }
}

impl From<Right> for RightV2 {
    fn from(right: Right) -> RightV2 {
        RightV2::V1(right)
    }
}

impl Rights {
    /// Adds a right for the topics that `topics` names: `orders`, `orders.*` for all names that begin so, or `*` for
    /// all topics.
    ///
    /// # Errors
    /// One sentence that says what is wrong with `topics`.
    pub fn add(&mut self, right: impl Into<RightV2>, topics: &str) -> Result<(), String> {
        self.grant(right.into().to_engine(), topics)
    }

    /// Whether the user has this right for the topic with this [escaped](crate::format::names::escape) name.
    pub fn allow(&self, right: impl Into<RightV2>, topic: &str) -> bool {
        self.permit(right.into().to_engine(), topic)
    }

    /// Whether the user has this right for all topics.
    pub fn allow_everywhere(&self, right: impl Into<RightV2>) -> bool {
        self.permit_everywhere(right.into().to_engine())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_released_right_is_the_engines_right_with_the_same_word() {
        assert!(RightV2::ALL.starts_with(&Right::ALL.map(|(right, word)| (right.into(), word))));
        for &(right, word) in RightV2::ALL.iter().filter(|(right, _)| *right != RightV2::Provision) {
            let mut rights = Rights::default();
            rights.add(right, "orders").expect("a topic");
            assert_eq!(rights.show(), [word, "=orders"].concat());
            assert!(rights.allow(right, "orders") && !rights.allow(right, "bills") && !rights.allow_everywhere(right));
        }
    }
}
