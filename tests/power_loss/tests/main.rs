//! The module gives these tests one prefix in tests/needs/table.

mod rig;
