//! Whether a request asks for partitions. The released schemas of answers forbid further fields, and a client that was
//! generated from them may refuse one. So only a caller who asks is told of partitions and positions.

use serde::Deserialize;
use utoipa::IntoParams;

/// What the name of a topic stands for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::http) enum Scope {
    /// All its partitions.
    Topic,
    /// The log of just that name, for a caller who knows only offsets. A topic with several partitions is refused.
    OneLog,
}

impl Scope {
    /// The value of a field that only a caller who has asked for partitions gets.
    pub(super) fn show<T>(self, value: T) -> Option<T> {
        (self == Scope::Topic).then_some(value)
    }
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct ScopeQuery {
    /// Cover all partitions of a topic, and tell partitions and positions in the answer
    #[serde(default)]
    #[param(default = false)]
    pub(super) partitions: bool,
}
