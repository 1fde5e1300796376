//! Reads the flows from their log.

use super::{FlowKeeping, FlowTaskResult, UNREADABLE};
use crate::broker::{BrokerTaskResult, state_log};
use crate::context::notice::Notice;
use crate::effect::FieldValue;
use crate::format::flow::{Flow, FlowRecord, FlowStage, JobKey, Page, PageKey, QueuePlace};
use crate::format::layout::FLOWS;
use crate::io::Io;
use crate::log::LogHandle;
use crate::ordered::OrderedMap;
use crate::recovery::start::RecoveredDirectory;
use crate::units::Offset;
use alloc::boxed::Box;
use alloc::rc::Rc;

/// What the log has.
#[derive(Default)]
pub(in crate::broker) struct LoadedFlows {
    /// Each with the offset of its latest message.
    flows: OrderedMap<Rc<str>, (u64, Flow)>,
    pages: OrderedMap<PageKey, Page>,
    /// By the ids of the queues. All pages of a queue share one.
    places: OrderedMap<u64, Rc<QueuePlace>>,
    /// A repair has given up messages below this offset.
    lost_end: u64,
}

/// `None`: the log is damaged.
pub(in crate::broker) async fn load_at_start(io: &Io, started: &RecoveredDirectory) -> Option<LoadedFlows> {
    if started.quarantined.iter().any(|damaged| damaged.topic == FLOWS) {
        return None;
    }
    match started.logs.iter().find(|found| found.topic == FLOWS) {
        Some(found) => load(io, &found.log).await,
        None => Some(LoadedFlows::default()),
    }
}

async fn load(io: &Io, log: &LogHandle) -> Option<LoadedFlows> {
    let (mut loaded, mut are_all_known) = (LoadedFlows::default(), true);
    let lost_end = state_log::replay(io, log, |offset, message| match FlowRecord::parse(message) {
        Some(FlowRecord::Flow(name, Some(flow))) => drop(loaded.flows.insert(name, (offset, flow))),
        Some(FlowRecord::Flow(name, None)) => drop(loaded.flows.remove(&name)),
        Some(FlowRecord::Page(key, Some(Page { place, jobs }))) => {
            let place = loaded.places.entry(key.first.queue_id).or_insert(place).clone();
            loaded.pages.insert(key, Page { place, jobs });
        }
        Some(FlowRecord::Page(key, None)) => drop(loaded.pages.remove(&key)),
        None => are_all_known = false,
    })
    .await?;
    are_all_known.then_some(LoadedFlows { lost_end, ..loaded })
}

impl FlowKeeping<'_> {
    /// Goes by what was read. If that has failed, reads again soon.
    pub(in crate::broker) fn loaded(&mut self, loaded: Option<LoadedFlows>) {
        let was_unreadable = core::mem::replace(&mut self.flows.is_unreadable, loaded.is_none());
        if let Some(loaded) = loaded {
            return self.take_up(loaded);
        }
        if !was_unreadable {
            self.cx.report("WARN", [("message", FieldValue::Text(UNREADABLE.into()))]);
            self.cx.notify(Notice::Damaged);
        }
        if let Some(partition) = self.partitions.named(FLOWS).filter(|_| self.cx.is_serving()) {
            let log = partition.log().clone();
            self.tasks.spawn(self.cx, log.in_use(), |io| async move {
                io.sleep(state_log::RETRY_NS).await;
                BrokerTaskResult::Flows(Box::new(FlowTaskResult::Loaded(load(&io, &log).await)))
            });
        }
    }

    fn take_up(&mut self, LoadedFlows { flows, pages, places, lost_end }: LoadedFlows) {
        let has_any = !flows.is_empty() || !pages.is_empty();
        for (name, (offset, mut flow)) in flows {
            // What was lost may have been some of its jobs, or its end. Only a client's later decision settles that.
            if lost_end > flow.number
                && !flow.stage.has_ended()
                && (offset < lost_end || flow.stage != FlowStage::ClosedAnyway)
            {
                flow.is_in_doubt = true;
                flow.stage = if flow.stage == FlowStage::Open { FlowStage::Open } else { FlowStage::Closed };
            }
            self.flows.table.set(&name, flow, Offset(0));
        }
        for (key, page) in pages {
            self.flows.table.set_page(key, page);
        }
        for (queue_id, place) in places {
            self.update_watch(queue_id, &place);
        }
        for (_, letter) in core::mem::take(&mut self.flows.held_letters) {
            self.note_dead_letter(letter);
        }
        if has_any {
            self.flows.search_from = Some(JobKey::default());
            self.look_within(0);
        }
    }
}
