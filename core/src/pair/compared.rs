//! The settings that the two machines of a pair compare, and how a difference is told.
//!
//! The value of a setting with a row is its number. Any other is a word, perhaps with `#` and a digest, which is never
//! shown. Addresses, paths and the memory differ by nature, and are left out.

use crate::access::Users;
use crate::config::{Config, ROWS};
use crate::copies::settings_file::ComparedSettings;
use crate::settings::{Definition, SETTINGS, Unit};
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::hash::Hasher;
use siphasher::sip::SipHasher24;

/// The names and rights of the users.
pub(super) const USERS: &str = "users";
/// The hashes of the users' passwords.
pub(super) const PASSWORDS: &str = "passwords";
const CERTIFICATE: &str = "tls-cert";
pub(super) const CLIENT_AUTHORITIES: &str = "tls-client-ca";
/// The value of `users`, `tls-cert` or `tls-client-ca` on a machine that has none.
pub(super) const NONE: &str = "none";

/// A setting in which the machines of a pair differ.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Difference {
    /// The setting's flag without the dashes, or `passwords`.
    pub setting: String,
    /// Whether the difference is accepted, so that the operator need not act.
    pub is_accepted: bool,
    /// A description that anybody may see: it has no secret, and names no user.
    pub description: String,
}

pub(super) fn values_of(config: &Config) -> ComparedSettings {
    let mut values = ComparedSettings::new();
    for row in ROWS.iter().filter(|row| row.name != "memory") {
        values.insert(row.name.into(), (row.get)(config).to_string());
    }
    for row in SETTINGS.iter().filter(|row| row.has_broker_default()) {
        values.insert(name_of(row).into(), config.topic_defaults.get_or_default(row.setting).to_string());
    }
    values.insert(USERS.into(), config.users.as_ref().map_or(NONE.into(), of_users));
    if let Some(users) = &config.users {
        values.insert(PASSWORDS.into(), with_digest(users.iter().map(|user| user.hash.expose().as_bytes())));
    }
    let process = &config.process;
    for (name, parts) in [(CERTIFICATE, &process.authority), (CLIENT_AUTHORITIES, &process.client_authorities)] {
        let value = if parts.is_empty() { NONE.into() } else { with_digest(parts.iter().map(Vec::as_slice)) };
        values.insert(name.into(), value);
    }
    values.extend(process.others.iter().map(|(name, value)| (String::from(*name), value.clone())));
    values
}

/// Marks the certificate in `values` as expired once it is, and returns whether this call has marked it. So a
/// certificate that was renewed on one machine only is no difference until the other machine's has expired.
pub(super) fn mark_if_expired(values: &mut ComparedSettings, config: &Config, wall_ms: i64) -> bool {
    const EXPIRED: &str = "expired";
    config.process.certificate_ends_ms.is_some_and(|end_ms| wall_ms > end_ms)
        && values.insert(CERTIFICATE.into(), EXPIRED.into()).is_none_or(|before| before != EXPIRED)
}

/// The name under which a topic's setting is compared: its flag, or its own name if several settings share the flag.
pub(super) fn name_of(row: &Definition) -> &'static str {
    if SETTINGS.iter().filter(|other| other.flag == row.flag).count() > 1 { row.name } else { row.flag }
}

/// Renders the values for a message of the link.
pub(super) fn render(values: &ComparedSettings) -> String {
    Vec::from_iter(values.iter().map(|(name, value)| format!("{name}={value}"))).join(" ")
}

pub(super) fn parse(text: &str) -> ComparedSettings {
    let pairs = text.split_whitespace().filter_map(|word| word.split_once('='));
    pairs.map(|(name, value)| (name.into(), value.into())).collect()
}

/// Describes a difference for the operator. `standby`: the standby's value, or `None` if that is unknown or equals the
/// primary's. `held`: the predecessor's value, if it is in effect.
pub(super) fn describe(name: &str, primary: &str, standby: Option<&str>, held: Option<&str>) -> String {
    let own = show(name, primary);
    let mut text = match standby.map(|value| show(name, value)) {
        Some(other) if other != own => format!("--{name}: the primary has {own}, the standby {other}"),
        Some(_) if name == USERS => "--users: the machines have other users, or other rights".into(),
        Some(_) if name == CERTIFICATE => "--tls-cert: another authority has signed each machine's certificate".into(),
        Some(_) => format!("--{name}: the machines have other ones"),
        None => format!("--{name}: the primary has {own}"),
    };
    match held {
        Some(_) if name == USERS => text += "; the primary goes by the other machine's users",
        Some(_) if name == CLIENT_AUTHORITIES => {
            text += "; the primary asks for a password, because its predecessor asked for a certificate"
        }
        Some(value) => text += &format!("; the primary goes by {}, as its predecessor did", show(name, value)),
        None => {}
    }
    text
}

fn show(name: &str, value: &str) -> String {
    let of_broker = ROWS.iter().find(|row| row.name == name).map(|row| row.unit);
    let unit = of_broker.or_else(|| SETTINGS.iter().find(|row| name_of(row) == name).map(|row| row.unit));
    match (unit, value.parse::<u64>()) {
        // A later version can have more words.
        (Some(Unit::Words(words)), Ok(number)) if number >= words.len() as u64 => value.into(),
        (Some(unit), Ok(number)) => unit.show(number),
        _ => match (name, value.split('#').next().unwrap_or_default()) {
            (USERS, "set") => "users".into(),
            (CERTIFICATE, "set") => "a valid certificate".into(),
            (CERTIFICATE, "expired") => "an expired certificate".into(),
            (CLIENT_AUTHORITIES, "set") => "CAs".into(),
            (_, word) => word.into(),
        },
    }
}

pub(super) fn of_users(users: &Users) -> String {
    let mut lines = Vec::new();
    for user in users.iter() {
        let mut rights = Vec::new();
        for (right, topics) in user.rights.show().split(' ').filter_map(|word| word.split_once('=')) {
            rights.extend(topics.split(',').map(|topic| format!("{right}={topic}")));
        }
        rights.sort_unstable();
        rights.dedup();
        lines.push(format!("{} {} {}", user.name, users.has_scram(&user.name), rights.join(" ")));
    }
    with_digest(lines.iter().map(String::as_bytes))
}

fn with_digest<'a>(parts: impl Iterator<Item = &'a [u8]>) -> String {
    let mut hasher = SipHasher24::new();
    for part in parts {
        hasher.write(&(part.len() as u64).to_be_bytes());
        hasher.write(part);
    }
    format!("set#{:016x}", hasher.finish())
}
