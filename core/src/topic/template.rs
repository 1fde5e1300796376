//! The work queues and ordered groups that belong to a whole topic. A new partition has them before it gets a message.

use crate::ordered::OrderedSet;
use crate::queue_settings::QueueSettings;
use alloc::string::String;
use alloc::vec::Vec;

/// The work queues and ordered groups that each new partition of a topic gets.
#[derive(Clone, Default)]
pub(crate) struct Template {
    pub(crate) queues: Vec<QueueTemplate>,
    /// The folders of the ordered groups that get an offset file.
    pub(crate) groups: Vec<String>,
    /// The folders of the queues and groups that are paused.
    pub(crate) paused: OrderedSet<String>,
}

/// A work queue that belongs to a whole topic.
#[derive(Clone)]
pub(crate) struct QueueTemplate {
    /// Escaped.
    pub(crate) name: String,
    pub(crate) settings: QueueSettings,
}
