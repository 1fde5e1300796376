//! The settings of a topic: one table, from which requests, `topic.toml`, the defaults of the broker, the answers
//! to `SETTINGS` and the flags of the command line are made.

pub use crate::engine::settings::{
    Change, Definition, DefinitionV2, Origin, Policy, SETTINGS, SETTINGS_V2, Setting, SettingV2, Settings, Unit,
    effective,
};
