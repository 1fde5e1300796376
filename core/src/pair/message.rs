//! What one broker of a pair tells the other: all of its state, so a message that is lost does no harm.
//!
//! It is lines of a name and a value. The two can be of different versions, so an unknown line is passed over.

use super::compared::Difference;
use crate::access::Users;
use crate::acl::UserRegistry;
use crate::acl::record::{self, AccessRecord};
use crate::addresses::{ClientAddresses, ListenerAddress, ListenerId};
use crate::api::TopicView;
use crate::copies::PairPromise;
use crate::copies::direct::RelayState;
use crate::copies::direct::format::{parse_id, render_id};
use crate::format::stamp::UploadStamp;
use crate::ordered::OrderedMap;
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// The state of the broker that sends a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) enum PeerState {
    /// The sender has the data, and does not serve yet.
    #[default]
    Starting,
    Serving,
    /// The sender has stopped to hand over, and the store has everything.
    Released,
    /// The sender has halted, because it can't go on with its disk.
    Halted,
    Standby,
    TakingOver,
    /// The sender was the standby, and its process is ending.
    Stopped,
}

const STATES: [(PeerState, &str); 7] = [
    (PeerState::Starting, "starting"),
    (PeerState::Serving, "serving"),
    (PeerState::Released, "released"),
    (PeerState::Halted, "halted"),
    (PeerState::Standby, "standby"),
    (PeerState::TakingOver, "taking-over"),
    (PeerState::Stopped, "stopped"),
];

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct LinkMessage {
    pub(super) state: PeerState,
    /// Where clients reach the sender.
    pub(super) addresses: ClientAddresses,
    /// How many messages the sender has set aside.
    pub(super) set_aside: u64,
    /// Why no takeover or switch-over could happen now. Empty: it could.
    pub(super) obstacle: String,
    /// The standby's clock when it sent its message. The primary repeats it in the answer.
    pub(super) requested_ns: u64,
    /// The primary's clock when it sent its message. The standby repeats the last one that it has heard.
    pub(super) answered_ns: Option<u64>,
    /// The version of the list of topics that the sender has.
    pub(super) topics_version: u64,
    /// From the standby: the features of the format that it knows.
    pub(super) features: Vec<String>,
    /// From the primary: for how long its disk has hung.
    pub(super) stalled_ms: u64,
    /// From the primary: how many bytes it has uploaded to the store. `None`: its copy in the store is not complete.
    pub(super) uploaded_bytes: Option<u64>,
    /// From the primary. See [`PairHeartbeat::takeovers`](crate::format::alive::PairHeartbeat::takeovers).
    pub(super) takeovers: u32,
    /// From the primary: [`PrimaryHealth::store_run`](crate::copies::PrimaryHealth::store_run), or 0 while its
    /// copy in the store is not complete. From the standby: the primary's value when the last update of the mirror
    /// began. `None`: the sender is of an earlier release.
    pub(super) store_run: Option<u64>,
    /// From the primary: the store has kept this stamp.
    pub(super) stored: Option<UploadStamp>,
    /// From the primary: which relay logs it needs.
    pub(super) relay: RelayState,
    /// From the primary. `None`: it does not serve, or is of another release.
    pub(super) promise: Option<PairPromise>,
    /// From the standby: the files that its last update of the mirror has found to have lost parts in the store.
    pub(super) lost: Vec<String>,
    /// From the standby: it will not take over now, so a primary that has handed over is to go on.
    pub(super) declines: bool,
    /// The settings in effect on the sender (`compared.rs`). Empty: the sender is starting, or of an earlier version.
    pub(super) settings: String,
    /// From the standby: where it listens for the link.
    pub(super) link_addresses: Vec<String>,
    /// From the primary: it has no users of its own, and goes by those of the other machine.
    pub(super) holds_users: bool,
    /// From the standby: its users, if the primary has set `holds_users`.
    pub(super) users: Option<Users>,
    /// From the primary: the settings in which the two machines differ.
    pub(super) differences: Vec<Difference>,
    /// From the primary: its topics, if the standby has another `topics_version`.
    pub(super) topics: Option<TopicList>,
}

/// What Kafka's Metadata says of the primary.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct TopicList {
    pub(crate) cluster_id: u128,
    pub(crate) leader_epoch: u32,
    /// The topics by their escaped names. `None`: the topic is damaged, and so not served.
    pub(crate) rows: OrderedMap<Arc<str>, Option<TopicRow>>,
    /// The provisioned users. The standby signs them in, and lists the topics that they may see.
    pub(crate) provisioned: UserRegistry,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct TopicRow {
    pub(crate) id: u128,
    pub(crate) partitions: u32,
    /// See [`TopicView::is_alias`].
    pub(crate) is_alias: bool,
}

impl TopicRow {
    pub(crate) fn view(self, may_consume: bool) -> TopicView {
        TopicView { id: self.id, partitions: self.partitions, may_consume, is_alias: self.is_alias }
    }
}

impl LinkMessage {
    pub(super) fn render(&self) -> Vec<u8> {
        let (_, state) = STATES.iter().find(|(state, _)| *state == self.state).expect("each state has a row");
        let mut text = format!("state {state}\naddress {}\nobstacle {}\n", self.addresses.default, self.obstacle);
        for ListenerAddress { listener: ListenerId { position, port }, address } in &self.addresses.listeners {
            text += &format!("listener {position} {port} {address}\n");
        }
        text += &format!("set-aside {}\nasked-ns {}\n", self.set_aside, self.requested_ns);
        text.extend(self.answered_ns.map(|ns| format!("answered-ns {ns}\n")));
        text += &format!("topics-version {}\nfeatures {}\n", self.topics_version, self.features.join(" "));
        text += &format!("stalled-ms {}\ntakeovers {}\n", self.stalled_ms, self.takeovers);
        text.extend(self.uploaded_bytes.map(|bytes| format!("uploaded-bytes {bytes}\n")));
        text.extend(self.store_run.map(|run| format!("store-run {run}\n")));
        text.extend(self.stored.map(|stamp| format!("stored {}", stamp.render())));
        text += &match self.relay {
            RelayState::Unknown => String::new(),
            RelayState::Unneeded => "relay unneeded\n".into(),
            RelayState::Wanted => "relay wanted\n".into(),
            RelayState::Opening(id) => format!("relay opening {}\n", render_id(id)),
            RelayState::Open(id) => format!("relay open {}\n", render_id(id)),
        };
        text.extend(self.promise.map(|promise| format!("promise {}\n", promise.word())));
        text.extend(self.lost.iter().map(|path| format!("lost {path}\n")));
        text += &format!("declines {}\n", self.declines);
        text += &format!("settings {}\n", self.settings);
        text += &format!("link-addresses {}\nholds-users {}\n", self.link_addresses.join(" "), self.holds_users);
        if let Some(users) = &self.users {
            text += "has-users true\n";
            for line in users.iter().filter_map(|user| users.line(&user.name)) {
                text += &format!("user {}\n", line.expose());
            }
        }
        for Difference { setting, is_accepted, description } in &self.differences {
            text += &format!("difference {setting} {is_accepted} {description}\n");
        }
        if let Some(TopicList { cluster_id, leader_epoch, rows, provisioned }) = &self.topics {
            text += &format!("cluster {cluster_id} {leader_epoch}\n");
            for (name, row) in rows {
                text += &match row {
                    Some(TopicRow { id, partitions, is_alias }) => {
                        format!("topic {name} {id} {partitions}{}\n", if *is_alias { " alias" } else { "" })
                    }
                    None => format!("topic {name}\n"),
                };
            }
            for AccessRecord { key, value } in provisioned.contents().iter().map(AccessRecord::of) {
                text += &format!("provisioned {value} {key}\n");
            }
        }
        text.into_bytes()
    }

    /// Parses a message. `None`: a known line has an invalid value.
    pub(super) fn parse(bytes: &[u8]) -> Option<LinkMessage> {
        let (mut message, mut users) = (LinkMessage::default(), None);
        for (name, value) in core::str::from_utf8(bytes).ok()?.lines().filter_map(|line| line.split_once(' ')) {
            let mut words = value.split_whitespace();
            match name {
                "state" => message.state = STATES.iter().find(|(_, word)| *word == value)?.0,
                "address" => message.addresses.default = value.into(),
                "listener" => message.addresses.listeners.push(ListenerAddress {
                    listener: ListenerId { position: words.next()?.parse().ok()?, port: words.next()?.parse().ok()? },
                    address: words.next()?.into(),
                }),
                "obstacle" => message.obstacle = value.into(),
                "set-aside" => message.set_aside = value.parse().ok()?,
                "asked-ns" => message.requested_ns = value.parse().ok()?,
                "answered-ns" => message.answered_ns = Some(value.parse().ok()?),
                "topics-version" => message.topics_version = value.parse().ok()?,
                "features" => message.features = words.map(String::from).collect(),
                "stalled-ms" => message.stalled_ms = value.parse().ok()?,
                "takeovers" => message.takeovers = value.parse().ok()?,
                "uploaded-bytes" => message.uploaded_bytes = Some(value.parse().ok()?),
                "store-run" => message.store_run = Some(value.parse().ok()?),
                "stored" => message.stored = Some(UploadStamp::parse(value)?),
                "relay" => {
                    message.relay = match (words.next()?, words.next().and_then(parse_id)) {
                        ("unneeded", _) => RelayState::Unneeded,
                        ("wanted", _) => RelayState::Wanted,
                        ("opening", Some(id)) => RelayState::Opening(id),
                        ("open", Some(id)) => RelayState::Open(id),
                        _ => RelayState::Unknown,
                    }
                }
                "promise" => message.promise = PairPromise::of_word(value),
                "lost" => message.lost.push(value.into()),
                "declines" => message.declines = value.parse().ok()?,
                "settings" => message.settings = value.into(),
                "link-addresses" => message.link_addresses = words.map(String::from).collect(),
                "holds-users" => message.holds_users = value.parse().ok()?,
                "has-users" => users = Some(String::new()),
                "user" => *users.as_mut()? += &format!("{value}\n"),
                "difference" => message.differences.push(Difference {
                    setting: words.next()?.into(),
                    is_accepted: words.next()?.parse().ok()?,
                    description: Vec::from_iter(words).join(" "),
                }),
                "cluster" => {
                    let (cluster_id, leader_epoch) = (words.next()?.parse().ok()?, words.next()?.parse().ok()?);
                    message.topics = Some(TopicList { cluster_id, leader_epoch, ..TopicList::default() });
                }
                "topic" => {
                    let name = words.next()?.into();
                    let row = match words.next() {
                        Some(id) => Some(TopicRow {
                            id: id.parse().ok()?,
                            partitions: words.next()?.parse().ok()?,
                            is_alias: words.next() == Some("alias"),
                        }),
                        None => None,
                    };
                    message.topics.as_mut()?.rows.insert(name, row);
                }
                "provisioned" => {
                    let (value, key) = value.split_once(' ')?;
                    message.topics.as_mut()?.provisioned.apply(&record::parse(key, value)?);
                }
                _ => {}
            }
        }
        // A later version may know more rights. Then the primary keeps the users that it has.
        message.users = users.and_then(|file| Users::parse(&file).ok());
        Some(message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_comes_back_also_with_lines_of_a_later_version() {
        let row = |is_alias| Some(TopicRow { id: u128::MAX, partitions: 3, is_alias });
        let rows = [("a".into(), row(false)), ("b".into(), None), ("c".into(), row(true))].into();
        let mut provisioned = UserRegistry::default();
        provisioned.apply(&record::parse("acl shop Allow Read Topic Literal a%20b *", "1").expect("an ACL"));
        let of_host = ListenerAddress { listener: ListenerId { position: 1, port: 9092 }, address: "host:1".into() };
        let message = LinkMessage {
            state: PeerState::Released,
            addresses: ClientAddresses { default: "[::1]:7717".into(), listeners: Vec::from([of_host]) },
            set_aside: 1,
            obstacle: "a sentence with spaces".into(),
            requested_ns: 2,
            answered_ns: Some(11),
            topics_version: 3,
            features: Vec::from(["one".into(), "two".into()]),
            stalled_ms: 4,
            uploaded_bytes: Some(5),
            takeovers: 6,
            store_run: Some(9),
            stored: Some(UploadStamp { epoch: [1; 16], count: 10 }),
            relay: RelayState::Open([2; 16]),
            promise: Some(PairPromise::WithoutStore),
            lost: Vec::from(["one/file".into(), "another".into()]),
            declines: true,
            settings: "a=1 b=2".into(),
            link_addresses: Vec::from(["one:7719".into(), "[::1]:7719".into()]),
            holds_users: true,
            users: Users::parse("anna $argon2id$hash publish=a%20b").ok(),
            differences: [Difference { setting: "a".into(), is_accepted: true, description: "x y".into() }].into(),
            topics: Some(TopicList { cluster_id: 7, leader_epoch: 8, rows, provisioned }),
        };
        assert_eq!(LinkMessage::parse(&[&message.render()[..], b"later 1\n"].concat()), Some(message));
        assert_eq!(LinkMessage::parse(&LinkMessage::default().render()), Some(LinkMessage::default()));
        assert_eq!(LinkMessage::parse(b"topic a 1 2\n"), None);
    }
}
