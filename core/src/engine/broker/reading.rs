//! Reading from several topics, and waiting for any of them.

use super::Broker;
use crate::engine::budget::meter;
use crate::engine::error::Code;
use crate::engine::format::names;
use crate::engine::operation::{Cause, HandlerResult, Operation, Outcome, Wait};
use crate::engine::partition::{Read, Source};
use crate::engine::protocol::{Awaited, ReadFrom, Reply, Request, TopicRef, name_of};
use alloc::boxed::Box;
use alloc::vec::Vec;

impl Broker {
    pub(super) fn read(
        &mut self,
        op: &Operation,
        from: &[(TopicRef, ReadFrom)],
        max: u64,
        wait_ms: u64,
        meta: bool,
    ) -> HandlerResult {
        let mut read = Read { from: Vec::new(), resolved: Vec::new(), max, wait_ms, meta };
        let (mut causes, mut resolved) = (Vec::new(), Vec::new());
        for (topic, place) in from {
            let set = if op.knows_partitions { self.partitions.set_of(name_of(topic)) } else { None };
            let index = set.map(|set| set.index);
            let partition = self.partitions.find(name_of(topic))?;
            let (next, has_messages) = partition.locate(&self.cx, *place)?;
            read.from.extend(has_messages.then(|| Source {
                topic: topic.clone(),
                log: partition.log().clone(),
                next,
                index,
            }));
            causes.push(Cause::Visible(partition.id()));
            resolved.push((topic.clone(), ReadFrom::Offset(next.0)));
        }
        if let Some(first) = read.from.first().and_then(|first| self.partitions.get_mut(first.log.key().partition)) {
            return Ok(first.read(&mut self.cx, op, Read { resolved, ..read }));
        }
        let mut outcome = Outcome::no_messages(&self.cx.config, self.cx.now(), causes, wait_ms);
        if let Outcome::Wait(wait) = &mut outcome {
            // After the wait the request reads from the same offsets. The end will be another one then.
            wait.request = Some(Box::new(Request::Read { from: resolved, max, wait_ms, meta }));
        }
        Ok(outcome)
    }

    /// See [`Request::Await`].
    pub(super) fn await_any(&mut self, op: &Operation, awaited: &[(TopicRef, Awaited)], wait_ms: u64) -> HandlerResult {
        self.cx.io.spend(awaited.len() as u64 * meter::TOPIC);
        let (mut causes, mut ready, mut awaited) = (Vec::new(), Vec::new(), awaited.to_vec());
        for (index, (topic, what)) in awaited.iter_mut().enumerate() {
            let cause = match (self.partitions.find(name_of(topic)), &*what) {
                (Ok(partition), _) => {
                    if let Awaited::Offset(offset) = *what {
                        *what = Awaited::OffsetOrDeletion(offset);
                    }
                    partition.cause_of(&self.cx, what)?
                }
                (Err(error), Awaited::Offset(_)) if error.code == Code::NoTopic => {
                    Some(Cause::Topic(names::folder(name_of(topic)).into()))
                }
                (Err(error), Awaited::OffsetOrDeletion(_)) if error.code == Code::NoTopic => None,
                (Err(error), _) => return Err(error),
            };
            ready.extend(cause.is_none().then_some(index));
            causes.extend(cause);
        }
        if !ready.is_empty() {
            return Ok(Outcome::Done(Reply::Ready(ready)));
        }
        // Without a limit of time, the connection of a client that was killed would stay for ever.
        if wait_ms == 0 || op.caller.has_ended() {
            return Ok(Outcome::Done(Reply::nothing()));
        }
        // Otherwise one message would run it again for each time that its topic is named (P13).
        causes.sort_unstable();
        causes.dedup();
        let deadline = (wait_ms < u64::MAX).then(|| self.cx.now().after_ms(wait_ms));
        Ok(Outcome::Wait(Wait { causes, deadline, request: Some(Box::new(Request::Await { awaited, wait_ms })) }))
    }
}
