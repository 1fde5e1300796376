//! The file `alive` in an object store: the heartbeat. Its first line differs each time. The others are only there in a
//! pair. Earlier releases compare the text and read nothing in it.

use crate::ordered::OrderedSet;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// What the broker that has written the heartbeat does.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum HeartbeatStage {
    #[default]
    Serving,
    /// It has stopped with everything in the store, so that its standby takes over.
    Released,
    /// It has claimed the store, and does not serve yet.
    TakingOver,
    /// Its takeover has failed, so the primary before it may go on. An earlier release reads this as `Serving`, which
    /// has that effect too.
    Abandoned,
}

const STAGES: [(HeartbeatStage, &str); 4] = [
    (HeartbeatStage::Serving, "serving"),
    (HeartbeatStage::Released, "released"),
    (HeartbeatStage::TakingOver, "taking-over"),
    (HeartbeatStage::Abandoned, "abandoned"),
];

/// What a broker of a pair says in its heartbeat.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct PairHeartbeat {
    pub(crate) stage: HeartbeatStage,
    /// Where the standby can reach it: `host:port`.
    pub(crate) link_addresses: Vec<String>,
    /// How many takeovers have followed each other closely without an order.
    pub(crate) takeovers: u32,
}

impl PairHeartbeat {
    pub(crate) fn at(stage: HeartbeatStage) -> PairHeartbeat {
        PairHeartbeat { stage, ..PairHeartbeat::default() }
    }

    /// Whether another machine than the one with these link addresses has written it. A port can change at a restart.
    pub(crate) fn is_from_other_host(&self, own_addresses: &[String]) -> bool {
        let hosts = |addresses: &[String]| -> OrderedSet<String> {
            addresses.iter().filter_map(|address| Some(address.rsplit_once(':')?.0.into())).collect()
        };
        !self.link_addresses.is_empty() && hosts(&self.link_addresses).is_disjoint(&hosts(own_addresses))
    }

    /// The lines after the first.
    pub(crate) fn render(&self) -> String {
        let (_, stage) = STAGES.iter().find(|(stage, _)| *stage == self.stage).expect("each stage has a row");
        format!("stage {stage}\nlink {}\ntakeovers {}\n", self.link_addresses.join(" "), self.takeovers)
    }

    /// Reads the whole file. A broker outside a pair counts as serving, without an address.
    pub(crate) fn parse(text: &str) -> PairHeartbeat {
        let mut alive = PairHeartbeat::default();
        for line in text.lines().skip(1) {
            match line.split_once(' ') {
                Some(("stage", word)) => {
                    alive.stage = STAGES.iter().find(|(_, name)| *name == word).map_or(alive.stage, |(stage, _)| *stage)
                }
                Some(("link", addresses)) => {
                    alive.link_addresses = addresses.split_whitespace().map(String::from).collect()
                }
                Some(("takeovers", number)) => alive.takeovers = number.parse().unwrap_or(0),
                _ => {}
            }
        }
        alive
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_written_is_read_and_an_earlier_heartbeat_is_one_that_serves() {
        let link_addresses = Vec::from(["a:1".into(), "[::1]:2".into()]);
        let alive = PairHeartbeat { stage: HeartbeatStage::Released, link_addresses, takeovers: 3 };
        assert_eq!(PairHeartbeat::parse(&format!("1 2\n{}later lines\n", alive.render())), alive);
        assert_eq!(PairHeartbeat::parse("1 2\n"), PairHeartbeat::at(HeartbeatStage::Serving));
    }
}
