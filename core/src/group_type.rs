//! The types of Kafka's groups.

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum GroupType {
    #[default]
    Classic,
    Consumer,
    Share,
}

impl GroupType {
    pub(crate) fn name(self) -> &'static str {
        match self {
            GroupType::Classic => "classic",
            GroupType::Consumer => "consumer",
            GroupType::Share => "share",
        }
    }
}
