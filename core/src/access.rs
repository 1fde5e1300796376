//! Users and their rights, and the file that lists them.
//!
//! `session/rights.rs` says which right each request needs, and `session/audit.rs` reports what is refused.

use crate::format::{names, percent};
use crate::ordered::OrderedMap;
use crate::scram::{Seed, Verifier};
use crate::secret::Secret;
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::IpAddr;
use core::num::NonZeroU32;

/// The word of a user's line that has its SCRAM verifier begins with this.
const SCRAM_PREFIX: &str = "scram=";

/// What a user may do. Each right for a topic includes [`Right::Observe`].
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
    /// Use a transactional id of Kafka's. This right names ids where the others name topics.
    Transact,
    /// Change ACLs and SCRAM credentials with Kafka's tools. This right is only for `*`.
    Provision,
}

impl Right {
    /// Every right with its word in the file of users, in the order of the enum.
    pub const ALL: &[(Right, &str)] = &[
        (Right::Publish, "publish"),
        (Right::Consume, "consume"),
        (Right::Manage, "manage"),
        (Right::Observe, "observe"),
        (Right::Transact, "transact"),
        (Right::Provision, "provision"),
    ];

    /// The rights that name topics.
    const FOR_TOPICS: [Right; 4] = [Right::Publish, Right::Consume, Right::Manage, Right::Observe];
}

/// The topics that a right is for, by their escaped names.
#[derive(Clone, PartialEq, Eq, Debug)]
enum TopicPattern {
    Named(String),
    /// All whose name begins like this.
    Beginning(String),
}

impl TopicPattern {
    /// Reads `orders`, `orders.*` or `*`. `%` and two hex digits stand for a byte, such as a space, a comma or a star.
    fn parse(text: &str) -> Result<TopicPattern, String> {
        let (stem, is_beginning) = text.strip_suffix('*').map_or((text, false), |stem| (stem, true));
        let name = percent::decode(stem.as_bytes()).filter(|_| !stem.contains(['*', ',', ' ']));
        match name.as_deref().map(names::check) {
            _ if text == "*" => Ok(TopicPattern::Beginning(String::new())),
            Some(Ok(name)) if is_beginning => Ok(TopicPattern::Beginning(names::escape(name).into())),
            Some(Ok(name)) => Ok(TopicPattern::Named(names::escape(name).into())),
            _ => Err(format!(
                "'{}' is no topic; write orders, orders.* or *; within a name a space is %20, \
                 a comma %2C, a star %2A and % is %25",
                text.escape_debug()
            )),
        }
    }

    fn has(&self, topic: &str) -> bool {
        match self {
            TopicPattern::Named(name) => name == topic,
            TopicPattern::Beginning(begin) => topic.starts_with(begin.as_str()),
        }
    }

    fn show(&self) -> String {
        match self {
            TopicPattern::Named(name) => name.clone(),
            TopicPattern::Beginning(begin) => format!("{begin}*"),
        }
    }
}

/// What a user may do.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Rights([Vec<TopicPattern>; Right::ALL.len()]);

impl Rights {
    /// Adds a right for the topics that `topics` names: `orders`, `orders.*` for all names that begin so, or `*` for
    /// all topics.
    ///
    /// # Errors
    /// One sentence that says what is wrong with `topics`.
    pub fn grant(&mut self, right: Right, topics: &str) -> Result<(), String> {
        if right == Right::Provision && topics != "*" {
            return Err("the right provision names no topics; write provision=*".into());
        }
        self.0[right as usize].push(TopicPattern::parse(topics)?);
        Ok(())
    }

    /// Whether the user has this right for the topic with this [escaped](names::escape) name.
    pub fn permit(&self, right: Right, topic: &str) -> bool {
        self.some(right, |topics| topics.has(topic))
    }

    /// Whether the user has this right for all topics.
    pub(crate) fn permit_everywhere(&self, right: Right) -> bool {
        self.some(right, |topics| matches!(topics, TopicPattern::Beginning(begin) if begin.is_empty()))
    }

    fn some(&self, right: Right, fits: impl Fn(&TopicPattern) -> bool) -> bool {
        let has = |right: Right| self.0[right as usize].iter().any(&fits);
        match right {
            Right::Observe => Right::FOR_TOPICS.iter().any(|right| has(*right)),
            right => has(right),
        }
    }

    /// The rights as they stand in the file of users: `publish=orders,bills consume=mails`.
    pub fn show(&self) -> String {
        let given = Right::ALL.iter().zip(&self.0).filter(|(_, topics)| !topics.is_empty());
        let words = given.map(|((_, word), topics)| {
            format!("{word}={}", topics.iter().map(TopicPattern::show).collect::<Vec<_>>().join(","))
        });
        words.collect::<Vec<_>>().join(" ")
    }
}

/// A person or a program that uses the broker.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct User {
    /// Its name.
    pub name: String,
    /// The hash of its password.
    pub hash: Secret,
    /// What it may do.
    pub rights: Rights,
}

impl User {
    /// The user's line in the file of users, without a SCRAM verifier: see [`Users::line`].
    pub fn line(&self) -> Secret {
        let words = [&self.name, self.hash.expose(), &self.rights.show()];
        Secret::new(words.join(" ").trim_end().into())
    }
}

/// Whether this can be the name of a user.
pub fn is_user_name(name: &str) -> bool {
    names::is_plain(name.strip_suffix(".dead").filter(|rest| !rest.is_empty()).unwrap_or(name))
}

/// All users, by name.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Users {
    by_name: OrderedMap<String, Arc<User>>,
    /// For those who can sign in with SCRAM. One is valid only as long as the hash of its user stays.
    verifiers: OrderedMap<String, Arc<Verifier>>,
}

impl Users {
    /// Reads the file of users. Each line has a name, the hash of the password, and the rights:
    /// `anna $argon2id$… publish=orders,bills.* observe=*`. Among the rights can be a verifier, `scram=…`. Empty lines,
    /// and lines that begin with `#`, are ignored.
    ///
    /// # Errors
    /// One sentence with the number of the line. It never quotes a hash.
    pub fn parse(text: &str) -> Result<Users, String> {
        let mut users = Users::default();
        for (number, line) in (1..).zip(text.lines()) {
            let mut words = line.split_whitespace();
            let Some(name) = words.next().filter(|name| !name.starts_with('#')) else { continue };
            let wrong = |what: String| format!("line {number}: {what}");
            if !is_user_name(name) {
                return Err(wrong("a line begins with the name of a user: 1 to 100 of A-Z a-z 0-9 . _ -".into()));
            }
            let hash = words.next().filter(|word| word.starts_with('$'));
            let hash = hash.ok_or_else(|| wrong(format!("the hash of the password of {name} is missing")))?;
            let mut rights = Rights::default();
            let mut verifier = None;
            for word in words {
                if let Some(text) = word.strip_prefix(SCRAM_PREFIX) {
                    let parsed = Verifier::parse(text).filter(|_| verifier.is_none()).ok_or_else(|| {
                        wrong(format!(
                            "the SCRAM verifier of {name} is damaged or repeated; delete the word {SCRAM_PREFIX}…, \
                             and run `plimsoll user password {name}`"
                        ))
                    })?;
                    verifier = Some(Arc::new(parsed));
                    continue;
                }
                let (right, topics) = word.split_once('=').unwrap_or_default();
                let (right, _) = Right::ALL.iter().find(|(_, word)| *word == right).ok_or_else(|| {
                    let known = Right::ALL.iter().map(|(_, word)| *word).collect::<Vec<_>>().join(", ");
                    wrong(format!("a right of {name} is none of {known}; write publish=orders"))
                })?;
                for topics in topics.split(',') {
                    rights.grant(*right, topics).map_err(wrong)?;
                }
            }
            let user = User { name: name.into(), hash: Secret::new(hash.into()), rights };
            if users.insert(user).is_some() {
                return Err(wrong(format!("{name} stands there twice")));
            }
            users.verifiers.extend(verifier.map(|verifier| (name.into(), verifier)));
        }
        Ok(users)
    }

    /// Adds a user. Returns the user that had this name. Its SCRAM verifier stays only if the hash is the same.
    pub fn insert(&mut self, user: User) -> Option<Arc<User>> {
        if self.get(&user.name).is_some_and(|old| old.hash != user.hash) {
            self.verifiers.remove(&user.name);
        }
        self.by_name.insert(user.name.clone(), Arc::new(user))
    }

    /// Removes a user.
    pub fn remove(&mut self, name: &str) -> Option<Arc<User>> {
        self.verifiers.remove(name);
        self.by_name.remove(name)
    }

    /// The user of this name.
    pub fn get(&self, name: &str) -> Option<&Arc<User>> {
        self.by_name.get(name)
    }

    /// All users, sorted by name.
    pub fn iter(&self) -> impl Iterator<Item = &Arc<User>> {
        self.by_name.values()
    }

    /// As [`Users::insert`], for a user who can also sign in with SCRAM. `random` must be new and secret. `pbkdf2` gets
    /// a salt and a number of iterations, and returns the PBKDF2 of the password with HMAC-SHA-256 and HMAC-SHA-512.
    pub fn insert_with_scram(
        &mut self,
        user: User,
        random: [[u8; 16]; 2],
        pbkdf2: impl FnOnce(&[u8], NonZeroU32) -> ([u8; 32], [u8; 64]),
    ) -> Option<Arc<User>> {
        let [salt, first_seed] = random;
        let verifier = Verifier::new(salt, self.seed().unwrap_or(Seed(first_seed)), pbkdf2);
        self.verifiers.insert(user.name.clone(), Arc::new(verifier));
        self.by_name.insert(user.name.clone(), Arc::new(user))
    }

    /// Whether this user can sign in with SCRAM.
    pub fn has_scram(&self, name: &str) -> bool {
        self.verifiers.contains_key(name)
    }

    /// A user's line in the file of users, with its SCRAM verifier.
    pub fn line(&self, name: &str) -> Option<Secret> {
        let user = self.get(name)?;
        let Some(verifier) = self.verifier(name) else { return Some(user.line()) };
        // The rights come last, where people add to them.
        let (hash, verifier, rights) = (user.hash.expose(), verifier.render(), user.rights.show());
        let space = if rights.is_empty() { "" } else { " " };
        Some(Secret::new([name, " ", hash, " ", SCRAM_PREFIX, verifier.expose(), space, &rights].concat()))
    }

    pub(crate) fn all_have_scram(&self) -> bool {
        self.verifiers.len() == self.by_name.len()
    }

    pub(crate) fn verifier(&self, name: &str) -> Option<&Arc<Verifier>> {
        self.verifiers.get(name)
    }

    /// A client can't tell which of the two it has met. The decoy is always made, so that both take the same time.
    pub(crate) fn verifier_or_decoy(&self, name: &str) -> Arc<Verifier> {
        let decoy = Arc::new(self.seed().unwrap_or_default().decoy(name));
        self.verifier(name).cloned().unwrap_or(decoy)
    }

    fn seed(&self) -> Option<Seed> {
        self.verifiers.values().next().map(|verifier| verifier.seed)
    }
}

/// Who a client is, as far as its connection shows it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub enum Identity {
    /// Not known. If the broker has users, the client must sign in.
    #[default]
    Unknown,
    /// The broker's operator, who may do everything: the user that runs the broker, or root, on a Unix socket of this
    /// machine.
    Operator,
    /// The name that its certificate proves.
    Named(String),
}

/// The part of a client's address that its other connections share: the address without the port.
pub(crate) fn host(peer: &str) -> &str {
    peer.rsplit_once(':').map_or(peer, |(host, _)| host)
}

/// Whether a client with this address is on the broker's machine.
pub(crate) fn is_local(peer: &str) -> bool {
    // What is no address of the network is the name of a local client.
    address_of(peer).is_none_or(|address| address.is_loopback())
}

pub(crate) fn address_of(peer: &str) -> Option<IpAddr> {
    let host = host(peer).trim_start_matches('[').trim_end_matches(']');
    host.parse::<IpAddr>().ok().map(|address| address.to_canonical())
}

/// The end of the address of a connection over which the broker's own process reads the metrics. It gets a place when
/// other clients have taken all, so that the metrics and the page can show that (P13).
pub const METRICS_PEER: &str = "/metrics";

/// What everybody could do who reaches an address on which the broker listens. `None`: nothing, so the broker may
/// listen there.
pub fn exposure(is_local: bool, has_tls: bool, has_users: bool) -> Option<&'static str> {
    match (is_local, has_tls, has_users) {
        (true, ..) | (_, true, true) => None,
        (_, _, false) => Some("everybody who reaches this address may read, publish and delete everything"),
        (_, false, true) => Some("everybody on the way to this address can read messages and passwords"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = "\
# Who may use the broker
anna $argon2id$hash publish=orders,bills.* observe=*

bert $argon2id$other manage=*
nobody $argon2id$third
";

    #[test]
    fn a_file_of_users_is_read_as_it_is_written() {
        let users = Users::parse(FILE).expect("a valid file");
        let lines: Vec<String> = users.iter().map(|user| user.line().expose().into()).collect();
        let written: Vec<&str> = FILE.lines().filter(|line| line.contains('$')).collect();
        assert_eq!(lines, written);
        assert_eq!(Users::parse(&lines.join("\n")), Ok(users));
    }

    #[test]
    fn a_scram_verifier_is_kept_in_the_file_and_ends_with_its_password() {
        let mut users = Users::parse(FILE).expect("a valid file");
        let [anna, nobody] = ["anna", "nobody"].map(|name| User::clone(users.get(name).expect("a user")));
        for user in [anna.clone(), nobody] {
            users.insert_with_scram(user, [[1; 16]; 2], |_, _| ([2; 32], [3; 64]));
        }
        let lines: Vec<String> = users.iter().map(|it| users.line(&it.name).expect("a user").expose().into()).collect();
        assert_eq!(Users::parse(&lines.join("\n")).as_ref(), Ok(&users));

        users.insert(User { rights: Rights::default(), ..anna.clone() });
        assert!(users.has_scram("anna") && !users.has_scram("bert"));
        users.insert(User { hash: Secret::new("$new".into()), ..anna });
        users.remove("nobody");
        assert!(!users.has_scram("anna") && !users.has_scram("nobody"));
    }

    #[test]
    fn a_right_is_for_the_topics_that_it_names() {
        let users = Users::parse(FILE).expect("a valid file");
        let may = |name: &str, right, topic: &str| users.get(name).expect("a user").rights.permit(right, topic);
        for (topic, publishes) in [("orders", true), ("orders2", false), ("bills.eu", true), ("bills", false)] {
            assert_eq!(may("anna", Right::Publish, topic), publishes, "{topic}");
            assert!(!may("anna", Right::Consume, topic) && !may("anna", Right::Manage, topic));
            assert!(may("anna", Right::Observe, topic) && may("bert", Right::Observe, topic));
            assert!(may("bert", Right::Manage, topic) && !may("bert", Right::Publish, topic));
            assert!(Right::FOR_TOPICS.iter().all(|right| !may("nobody", *right, topic)));
        }
        let rights = &users.get("anna").expect("a user").rights;
        assert!(rights.permit_everywhere(Right::Observe) && !rights.permit_everywhere(Right::Publish));
    }

    #[test]
    fn the_table_of_rights_begins_with_the_closed_one_and_is_in_the_order_of_the_enum() {
        for (index, (right, word)) in Right::ALL.iter().enumerate() {
            assert_eq!(*right as usize, index, "{word}");
        }
    }

    #[test]
    fn an_added_right_is_kept_in_the_file_and_gives_no_other() {
        let line = "anna $argon2id$hash manage=bills transact=orders";
        let users = Users::parse(line).expect("a valid file");
        let anna = users.get("anna").expect("a user");
        assert_eq!(anna.line().expose(), line);
        assert!(anna.rights.permit(Right::Transact, "orders") && !anna.rights.permit(Right::Transact, "bills"));
        assert!(Right::FOR_TOPICS.iter().all(|right| !anna.rights.permit(*right, "orders")));
    }

    #[test]
    fn a_mistake_names_its_line_and_shows_no_hash() {
        for (text, what) in [
            ("anna", "line 1: the hash of the password of anna is missing"),
            ("\nanna publish=a $argon2id$x", "line 2: the hash"),
            ("a/b $argon2id$x", "line 1: a line begins with the name of a user"),
            ("a $argon2id$x publish", "line 1: a right of a is none of publish, consume, manage, observe"),
            ("a $argon2id$x $argon2id$x", "line 1: a right of a is none of"),
            ("a $argon2id$x scram=argon2id", "line 1: the SCRAM verifier of a is damaged"),
            ("a $argon2id$x publish=", "line 1: '' is no topic"),
            ("a $argon2id$x publish=a*b", "line 1: 'a*b' is no topic"),
            ("a $argon2id$x\na $argon2id$x", "line 2: a stands there twice"),
        ] {
            let told = Users::parse(text).expect_err(text);
            assert!(told.starts_with(what) && !told.contains("argon2id"), "{text:?}: {told}");
        }
    }

    #[test]
    fn nothing_secret_is_in_the_debug_output() {
        let rendered = format!("{:?}", Users::parse(FILE));
        assert!(
            rendered.contains("anna") && !rendered.contains("argon2id") && !rendered.contains("hash\""),
            "{rendered}"
        );
    }

    #[test]
    fn an_address_is_local_or_not() {
        for (peer, expected) in [
            ("127.0.0.1:5", true),
            ("[::1]:5", true),
            ("[::ffff:127.0.0.1]:5", true),
            ("uid=1000:77", true),
            ("192.0.2.1:5", false),
            ("[2001:db8::1]:5", false),
        ] {
            assert_eq!(is_local(peer), expected, "{peer}");
        }
        assert_eq!((host("192.0.2.1:5"), host("[2001:db8::1]:5")), ("192.0.2.1", "[2001:db8::1]"));
    }

    #[test]
    fn only_tls_and_users_together_open_a_foreign_address() {
        for (has_tls, has_users) in [(false, false), (false, true), (true, false), (true, true)] {
            assert_eq!(exposure(true, has_tls, has_users), None);
            assert_eq!(exposure(false, has_tls, has_users).is_none(), has_tls && has_users);
        }
    }
}
