//! The file `topics/.settings`: what the primary of a pair goes by. Its successor reads it (`pair/agreement.rs`).
//!
//! It is lines of words, and a line with their checksum. All that stands there twice, so that one flipped bit loses
//! nothing. An unknown line is passed over.

use crate::access::Users;
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// Values of settings by their names. Each is one word.
pub(crate) type ComparedSettings = OrderedMap<String, String>;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct SettingsFile {
    /// Identifies the directories whose broker wrote the file. A takeover changes the id.
    pub(crate) writer: u64,
    /// The values that are in effect.
    pub(crate) values: ComparedSettings,
    /// The settings whose values are a predecessor's.
    pub(crate) held: OrderedSet<String>,
    /// The differences that the operator has accepted: two values, sorted.
    pub(crate) accepted: OrderedMap<String, [String; 2]>,
    /// The users, with their password hashes. For that reason no backup includes this file.
    pub(crate) users: Users,
    /// The link addresses of the writer's partner.
    pub(crate) partner: Vec<String>,
}

impl SettingsFile {
    pub(crate) fn render(&self) -> Vec<u8> {
        let mut text = format!("writer {:016x}\n", self.writer);
        for (name, value) in &self.values {
            text += &format!("{} {name} {value}\n", if self.held.contains(name) { "held" } else { "own" });
        }
        for (name, [one, other]) in &self.accepted {
            text += &format!("accepted {name} {one} {other}\n");
        }
        for line in self.users.iter().filter_map(|user| self.users.line(&user.name)) {
            text += &format!("user {}\n", line.expose());
        }
        text.extend(self.partner.iter().map(|address| format!("partner {address}\n")));
        text += &checksum_line(text.as_bytes());
        text.repeat(2).into_bytes()
    }

    /// Parses the first intact half of the file. `None`: both halves are damaged.
    pub(crate) fn parse(file: &[u8]) -> Option<SettingsFile> {
        let (first, second) = file.split_at(file.len() / 2);
        parse_half(first).or_else(|| parse_half(second))
    }
}

/// The link addresses of the other machine in this file.
pub fn partner_in(file: &[u8]) -> Vec<String> {
    SettingsFile::parse(file).unwrap_or_default().partner
}

fn checksum_line(lines: &[u8]) -> String {
    format!("crc32c {:08x}\n", crc32c::crc32c(lines))
}

fn parse_half(half: &[u8]) -> Option<SettingsFile> {
    let (lines, last) = half.split_at(half.len().checked_sub(checksum_line(&[]).len())?);
    if last != checksum_line(lines).as_bytes() {
        return None;
    }
    let (mut file, mut users) = (SettingsFile::default(), String::new());
    for line in str::from_utf8(lines).ok()?.lines() {
        match Vec::from_iter(line.split(' '))[..] {
            ["writer", writer] => file.writer = u64::from_str_radix(writer, 16).ok()?,
            [kind @ ("own" | "held"), name, value] => {
                file.values.insert(name.into(), value.into());
                file.held.extend((kind == "held").then(|| name.into()));
            }
            ["accepted", name, one, other] => drop(file.accepted.insert(name.into(), [one.into(), other.into()])),
            ["partner", address] => file.partner.push(address.into()),
            ["user", ref words @ ..] => users += &format!("{}\n", words.join(" ")),
            _ => {}
        }
    }
    // A later version may know more rights. Then nobody can sign in, and the other lines still hold.
    file.users = Users::parse(&users).unwrap_or_default();
    Some(file)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_comes_back_with_any_one_bit_flipped_and_never_wrong() {
        let file = SettingsFile {
            writer: 7,
            values: [("retain-age".into(), "5".into()), ("users".into(), "set#1".into())].into(),
            held: ["users".into()].into(),
            accepted: [("gather".into(), ["1".into(), "2".into()])].into(),
            users: Users::parse("anna $argon2id$hash publish=a%20b observe=*").expect("a user"),
            partner: ["[::1]:7719".into()].into(),
        };
        let bytes = file.render();
        for bit in 0..bytes.len() * 8 {
            let mut damaged = bytes.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(SettingsFile::parse(&damaged).as_ref(), Some(&file));
            damaged[(bit / 8 + bytes.len() / 2) % bytes.len()] ^= 1;
            assert_eq!(SettingsFile::parse(&damaged), None);
        }
        assert_eq!(SettingsFile::parse(&[]), None);
    }
}
