//! The id of an effect. Only the facade offers it: the released trait `Effects` takes it, and cargo-semver-checks calls
//! a trait sealed if one of its arguments also has a hidden path.

/// Identifies an emitted effect. Never reused while the process runs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct EffectId(pub u64);
