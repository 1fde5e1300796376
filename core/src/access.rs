//! Users and their rights, and the file that lists them.

pub use crate::engine::access::{Identity, METRICS_PEER, Right, RightV2, Rights, User, Users, exposure, is_user_name};
