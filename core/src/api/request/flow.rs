//! The commands for one flow. `broker/flows/commands.rs` runs them, and checks their rights for the topic of its
//! follow-up.

use super::table::commands;
use crate::access::Right::{Observe, Publish};
use crate::api::{FlowJobView, FlowView, JobSelection, Reply};
use crate::format::flow::{FlowDefinition, JobKey};
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

commands! {
    FlowCommand for Request::Flow { name: String };

    OpenFlow { definition: Rc<FlowDefinition> } verb "FLOW", needs Publish, changes true;

    /// `anyway`: nothing that has failed holds up the follow-up.
    CloseFlow { anyway: bool } verb "FLOW", needs Publish, changes true;

    /// Leaves its jobs alone.
    CancelFlow verb "FLOW", needs Publish, changes true, returns Vec<FlowView> { Reply::Flows(views) => views };

    /// Forgets a flow that has ended.
    DeleteFlow verb "FLOW", needs Publish, changes true;

    ShowFlow verb "FLOW", needs Observe, returns Vec<FlowView> { Reply::Flows(views) => views };

    /// The next few of its jobs in the topics that the client may observe. An empty reply ends the list.
    ListFlowJobs { selection: JobSelection, after: Option<JobKey> }
        verb "FLOWJOBS", needs Observe, returns Vec<FlowJobView> { Reply::FlowJobs(jobs) => jobs };
}
