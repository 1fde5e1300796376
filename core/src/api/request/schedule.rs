//! The commands for one schedule. `broker/schedules/commands.rs` runs them.

use super::table::commands;
use crate::access::Right::{Manage, Publish};
use crate::api::{Reply, TopicRef};
use crate::format::schedule::ScheduleDefinition;
use alloc::rc::Rc;
use alloc::string::String;

commands! {
    ScheduleCommand for Request::Schedule { topic: TopicRef, name: String };

    /// It also needs the right to publish.
    SetSchedule { definition: Rc<ScheduleDefinition> } verb "SCHEDULE", needs Manage, changes true;

    PauseSchedule { pauses: bool } verb "SCHEDULE", needs Manage, changes true;

    /// Publishes its job now.
    RunScheduleNow verb "SCHEDULE", needs Publish;

    DeleteSchedule verb "SCHEDULE", needs Manage, changes true;
}
