//! What commands know of a pair: which machine an address leads to.

use plimsoll_client::{Client, Code, Error, Features, Measured, Options, addresses};
use plimsoll_core::copies::PairPromise;
use plimsoll_core::pair::{Difference, PairStatus};
use std::sync::OnceLock;
use std::time::Duration;

/// The pair in a reply to METRICS. `None`: the broker is in none.
pub(super) fn status_in(all: &[Measured]) -> Option<PairStatus> {
    let pair = all.iter().find(|of| of.scope == "pair")?;
    Some(PairStatus {
        is_primary: pair.number("primary")? == 1,
        partner: pair.value("partner")?.into(),
        is_linked: pair.number("linked")? == 1,
        obstacle: pair.value("obstacle")?.into(),
        set_aside: pair.number("set_aside_messages")?,
        partner_set_aside: pair.number("partner_set_aside_messages")?,
        differences: all.iter().filter(|of| of.scope == "pair_difference").filter_map(difference).collect(),
        promise: all
            .iter()
            .find(|of| of.scope == "pair_promise")
            .and_then(|of| PairPromise::of_word(of.value("state")?)),
    })
}

fn difference(of: &Measured) -> Option<Difference> {
    Some(Difference {
        setting: of.value("setting")?.into(),
        is_accepted: of.number("accepted")? == 1,
        description: of.value("description")?.into(),
    })
}

/// Asks each of these addresses once, and returns the first that is a standby.
///
/// A standby closes a connection that begins with any other request than METRICS, such as ENABLE or HELLO.
pub(super) fn find_standby(list: &str, options: &Options) -> Option<(String, PairStatus)> {
    addresses(list).into_iter().find_map(|address| {
        let status = status_in(&metrics(&address, options).ok()?)?;
        (!status.is_primary).then_some((address, status))
    })
}

/// Asks each of these addresses once, and returns the primary whose standby is `standby`, if there is one.
pub(super) fn find_primary_of(standby: &str, list: &str, options: &Options) -> Option<String> {
    addresses(list).into_iter().find(|address| {
        let status = metrics(address, options).ok().and_then(|all| status_in(&all));
        status.is_some_and(|status| status.is_primary && status.partner == standby)
    })
}

fn metrics(address: &str, options: &Options) -> Result<Vec<Measured>, Error> {
    const PATIENCE: Duration = Duration::from_secs(3);
    let options = Options { reconnect_for: Duration::ZERO, reply_timeout: PATIENCE, on_wait: None, ..options.clone() };
    Client::connect(address, Options { start_timeout: Duration::ZERO, features: Features::None, ..options })?.metrics()
}

/// The broker of the command, for the place where its failure is explained.
static FIRST_USED: OnceLock<(String, Options)> = OnceLock::new();

pub(super) fn remember(address: &str, options: &Options) {
    FIRST_USED.get_or_init(|| (address.into(), options.clone()));
}

/// For a command whose connection was closed without a word. `None`: it has not talked to a standby.
pub(super) fn advice() -> Option<String> {
    let (address, options) = FIRST_USED.get().filter(|(address, _)| addresses(address).len() == 1)?;
    let standby = match metrics(address, options) {
        Err(error) if error.is(Code::Denied) && options.login.is_none() => {
            return Some("if that is the standby of a pair, it says so only to a --user".into());
        }
        all => status_in(&all.ok()?).filter(|status| !status.is_primary)?,
    };
    Some(match standby.partner.as_str() {
        "" => format!("{address} is the standby of a pair; give --address both machines"),
        primary => format!("{address} is the standby of a pair; use --address {primary},{address}"),
    })
}
