//! For unit tests that need a disk. Tests with crashes belong to the simulator.

mod files;

use crate::effect;
pub(crate) use files::Files;
