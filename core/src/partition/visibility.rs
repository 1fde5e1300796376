//! When consumers get a message (P4).

use crate::api::Level;
use crate::context::Context;
use crate::format::layout;
use crate::settings::{Setting, Settings};

/// The level that a message of this topic must have reached. `own`: the topic's own settings.
///
/// With copies that is `REPLICATED`, so that no consumer acts on a message which a lost disk takes back. Outside a
/// pair, the setting `visible` can lower it.
pub(super) fn visible_level(cx: &Context, name: &str, own: &Settings) -> Level {
    let is_replicated = match own.get(Setting::Visible).or(cx.config.topic_defaults.get(Setting::Visible)) {
        _ if layout::has_brokers_state(name) => false,
        _ if cx.replicates_durable() => true,
        Some(setting) => setting == 1,
        None => cx.awaits_copies(),
    };
    if is_replicated { Level::Replicated } else { Level::Durable }
}
