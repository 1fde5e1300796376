//! Decides which settings the primary of a pair goes by, and in which the two machines differ.
//!
//! A successor **holds** each value of its predecessor that keeps more than its own (`protection.rs`). It lets one go
//! when its own keeps as much, when its standby has the same as itself, or when the operator accepts the difference.
//! A change of a primary's own settings is never held: the operator has made it for the machine that serves.

use super::compared::{self, CLIENT_AUTHORITIES, Difference, PASSWORDS, USERS};
use super::protection;
use crate::access::Users;
use crate::config::Config;
use crate::copies::settings_file::{ComparedSettings, SettingsFile};
use crate::ordered::OrderedMap;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

pub(crate) struct Agreement {
    writer: u64,
    /// This machine's own configuration, without held values.
    config: Rc<Config>,
    own: ComparedSettings,
    held: ComparedSettings,
    /// The predecessor's users. They are in effect while `held` contains [`USERS`].
    held_users: Users,
    accepted: OrderedMap<String, [String; 2]>,
    /// The standby's settings, as it last reported them. Empty: the standby was not heard, or its version reports none.
    standby: ComparedSettings,
    /// See [`SettingsFile::partner`].
    partner: Vec<String>,
}

impl Agreement {
    /// Builds the agreement when a primary starts. `file`: the settings that the last primary stored. `heard`: those
    /// that it last sent on the link, which are newer if it had lost the store.
    pub(super) fn new(config: Rc<Config>, writer: u64, file: SettingsFile, heard: ComparedSettings) -> Agreement {
        let SettingsFile { writer: last_writer, mut values, held, accepted, users, partner } = file;
        let mut agreement = Agreement {
            writer,
            own: compared::values_of(&config),
            config,
            held: ComparedSettings::new(),
            held_users: users,
            accepted,
            standby: ComparedSettings::new(),
            partner: if last_writer == writer { partner } else { Vec::new() },
        };
        if last_writer == writer {
            values.retain(|name, _| held.contains(name));
            agreement.hold(values);
        } else {
            agreement.hold(values);
            agreement.hold(heard);
        }
        agreement
    }

    /// Holds each of `values` that keeps more than the value in effect, unless the operator has accepted that
    /// difference.
    fn hold(&mut self, values: ComparedSettings) {
        let in_effect = self.values();
        for (name, value) in values {
            if protection::must_hold(&in_effect, &name, &value) && !self.is_accepted(&name, &value) {
                self.held.insert(name, value);
            }
        }
    }

    fn is_accepted(&self, name: &str, other: &str) -> bool {
        self.own.get(name).is_some_and(|own| self.accepted.get(name) == Some(&sorted(own, other)))
    }

    pub(crate) fn own_config(&self) -> &Config {
        &self.config
    }

    /// The configuration that is to be in effect.
    pub(crate) fn config(&self) -> Config {
        let mut config = Config::clone(&self.config);
        for (name, value) in &self.held {
            protection::apply(&mut config, name, value);
        }
        if self.held.contains_key(USERS) {
            config.users = Some(self.held_users.clone());
        } else if self.held.contains_key(CLIENT_AUTHORITIES) {
            config.users = Some(Users::default());
        }
        config
    }

    /// The values that are in effect.
    pub(super) fn values(&self) -> ComparedSettings {
        self.own.clone().into_iter().chain(self.held.clone()).collect()
    }

    pub(super) fn held(&self) -> &ComparedSettings {
        &self.held
    }

    pub(super) fn file(&self) -> SettingsFile {
        SettingsFile {
            writer: self.writer,
            values: self.values(),
            held: self.held.keys().cloned().collect(),
            accepted: self.accepted.clone(),
            users: self.config().users.unwrap_or_default(),
            partner: self.partner.clone(),
        }
    }

    /// Records the other machine's link addresses, and returns whether they have changed. An earlier version sends no
    /// addresses, and then the old ones stay.
    pub(super) fn remember_partner(&mut self, link_addresses: &[String]) -> bool {
        let is_news = !link_addresses.is_empty() && self.partner != link_addresses;
        if is_news {
            self.partner = link_addresses.to_vec();
        }
        is_news
    }

    pub(super) fn holds_users(&self) -> bool {
        self.held.contains_key(USERS)
    }

    /// Replaces held users with the standby's, because the standby has the only file in which the operator can remove a
    /// user. Returns whether the held users have changed.
    pub(super) fn follow_users(&mut self, users: &Users) -> bool {
        let is_news = self.holds_users() && self.held_users != *users;
        if is_news {
            self.held.insert(USERS.into(), compared::of_users(users));
            self.held_users = users.clone();
        }
        is_news
    }

    /// The operator has changed this machine's settings.
    pub(super) fn reconfigure(&mut self, config: Config) {
        (self.own, self.config) = (compared::values_of(&config), Rc::new(config));
        let held = core::mem::take(&mut self.held);
        self.hold(held);
    }

    /// Marks this machine's certificate as expired once it is. Returns whether this call has marked it.
    pub(super) fn mark_if_expired(&mut self, wall_ms: i64) -> bool {
        compared::mark_if_expired(&mut self.own, &self.config, wall_ms)
    }

    /// Records the standby's current settings, and stops holding each setting on which both machines now agree.
    pub(super) fn compare(&mut self, standby: ComparedSettings) {
        self.standby = standby;
        for (name, own) in &self.own {
            if name != PASSWORDS && self.standby.get(name) == Some(own) {
                self.held.remove(name);
                self.accepted.remove(name);
            }
        }
        // The hashes of equal passwords differ if each machine has made its own. So the only sign of a mistake is that
        // the hashes of one machine have changed, and those of the other have not.
        if let Some(now) = self.passwords() {
            let before = self.accepted.get(PASSWORDS);
            if now[0] == now[1] || before.is_none_or(|before| !now.iter().any(|digest| before.contains(digest))) {
                self.accepted.insert(PASSWORDS.into(), now);
            }
        }
    }

    /// The password digests of both machines, sorted. `None`: the machines have no users, or not the same ones.
    fn passwords(&self) -> Option<[String; 2]> {
        let both = sorted(self.own.get(PASSWORDS)?, self.standby.get(PASSWORDS)?);
        (self.own.get(USERS) == self.standby.get(USERS)).then_some(both)
    }

    /// The operator accepts all differences.
    pub(super) fn accept(&mut self) {
        for (name, own) in self.own.iter().filter(|(name, _)| *name != PASSWORDS) {
            if let Some(other) = self.standby.get(name).filter(|other| *other != own).or(self.held.get(name)) {
                self.accepted.insert(name.clone(), sorted(own, other));
            }
        }
        self.accepted.extend(self.passwords().map(|both| (PASSWORDS.into(), both)));
        self.held.clear();
        debug_assert!(
            self.differences().iter().all(|difference| difference.is_accepted),
            "accepting leaves no difference open"
        );
    }

    pub(super) fn differences(&self) -> Vec<Difference> {
        let mut all = Vec::new();
        for (name, own) in &self.own {
            let standby = self.standby.get(name).filter(|other| *other != own).map(String::as_str);
            let held = self.held.get(name).map(String::as_str);
            if (standby.is_none() && held.is_none()) || (name == PASSWORDS && self.passwords().is_none()) {
                continue;
            }
            let is_accepted = held.is_none() && standby.is_some_and(|other| self.is_accepted(name, other));
            let description = match name.as_str() {
                PASSWORDS if is_accepted => "--users: the hashes differ, so the passwords can't be compared".into(),
                PASSWORDS => "--users: a password has changed on one machine only".into(),
                _ => compared::describe(name, own, standby, held),
            };
            all.push(Difference { setting: name.clone(), is_accepted, description });
        }
        all
    }
}

fn sorted(one: &str, other: &str) -> [String; 2] {
    [one.min(other).into(), one.max(other).into()]
}

#[cfg(test)]
mod tests;
