//! The settings of the broker.

pub use crate::engine::config::{AtReload, Config, ConfigV2, ROWS, ROWS_V2, Reload, ReloadV2, Row, RowV2};
