//! The messages that a group has delivered: XACK, XPENDING, XCLAIM, XAUTOCLAIM, and the history of XREADGROUP.

use super::ids::{EntryId, StreamPosition};
use super::words::{StreamGroup, StreamWords};
use super::{Parsed, RunningCommand, Setup, StreamForm, error_of_redis, in_form, refuse, script, script_keeping};
use crate::api::{AsConsumer, Claim, ConsumerStatus, PendingState, PendingStatus, command};
use crate::error::RequestError;
use crate::ordered::OrderedSet;
use crate::queue_settings::QueueSetting;
use crate::wire::redis::arguments::answer;
use crate::wire::redis::encode::Write;
use crate::wire::redis::entries::Entries;
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

impl RunningCommand {
    /// At most `max` pending messages from an offset on. `filter`: their least idle time, and their consumer.
    pub(super) async fn pending(
        &self,
        of: &StreamGroup,
        (from, max): (u64, u64),
        (idle_ms, consumer): (u64, Option<&str>),
    ) -> Result<Vec<PendingStatus>, RequestError> {
        let ((topic, group), consumer) = (of.parts(), consumer.map(String::from));
        match self.client.call(command::Pending { topic, group, from, max, idle_ms, consumer }).await {
            Ok(pending) => {
                self.client.keep(size_of_val(&pending[..]));
                Ok(pending)
            }
            Err(error) => Err(of.error(error)),
        }
    }

    /// The first one has no name if there are messages that nobody has.
    pub(super) async fn consumers(&self, of: &StreamGroup) -> Result<Vec<ConsumerStatus>, RequestError> {
        let (topic, group) = of.parts();
        self.client.call(command::Consumers { topic, group }).await.map_err(|error| of.error(error))
    }

    pub(super) async fn confirm(&self, of: &StreamGroup, offsets: Vec<u64>) -> Result<(), RequestError> {
        if !offsets.is_empty() {
            let (topic, group) = of.parts();
            let request = command::Confirm { topic, group, offsets, any: true, level: None, result: None };
            self.client.call(request).await.map_err(|error| of.error(error))?;
        }
        Ok(())
    }

    /// The first offset that was not removed.
    async fn start(&self, of: &StreamGroup) -> Result<u64, RequestError> {
        self.extent(&of.key).await?.map(|extent| extent.start).ok_or_else(|| of.missing())
    }

    /// Delivers again what a consumer has. `shares_reply`: it ends before a job that has to come alone (P15).
    pub(super) async fn history(
        &self,
        of: &StreamGroup,
        consumer: &str,
        place: StreamPosition,
        max: u64,
        shares_reply: bool,
    ) -> Result<Entries, RequestError> {
        let (start, from) = (self.start(of).await?, self.offset(&of.key, place).await?);
        let (mut entries, mut tried) = (Entries::default(), Vec::new());
        loop {
            let mut only = Vec::new();
            for PendingStatus { offset, .. } in self.pending(of, (from, max), (0, Some(consumer))).await? {
                if offset < start { entries.add_removed(self.dialect, offset) } else { only.push(offset) }
            }
            if only.is_empty() {
                let ((topic, group), consumer) = (of.parts(), consumer.into());
                self.client.call(command::Member { topic, group, consumer, is_listed: true }).await?;
            }
            if only == tried {
                return Ok(entries);
            }
            let claim = Claim { own: true, idle_ms: 0, from: 0, max, only: only.clone() };
            self.claim_all(of, consumer, claim, shares_reply, &mut entries).await?;
            if entries.count() > 0 {
                return Ok(entries);
            }
            // They may have become dead letters. An empty reply would say that the consumer has no others.
            tried = only;
        }
    }

    /// Delivers about `--max-fetch-bytes` of these messages.
    async fn claim(
        &self,
        of: &StreamGroup,
        consumer: &str,
        claim: Claim,
        shares_reply: bool,
        entries: &mut Entries,
    ) -> Result<(), RequestError> {
        if !claim.only.is_empty() {
            let (topic, group) = of.parts();
            let command = command::Claim { topic, group, claim, lease_ms: self.lease_ms, meta: true, shares_reply };
            let request = AsConsumer { consumer: consumer.into(), command };
            self.collect(request, entries, u64::MAX).await.map_err(|error| of.error(error))?;
        }
        Ok(())
    }

    /// Goes on until the reply is full, for a command that has no cursor to say what is left.
    async fn claim_all(
        &self,
        of: &StreamGroup,
        consumer: &str,
        mut claim: Claim,
        shares_reply: bool,
        entries: &mut Entries,
    ) -> Result<(), RequestError> {
        let before = entries.count();
        loop {
            let count = entries.count();
            match self.claim(of, consumer, claim.clone(), shares_reply, entries).await {
                Err(error) if count == before => return Err(error),
                // What was delivered must reach the client, also after an error.
                _ if entries.count() == count || self.is_full() => return Ok(()),
                _ => {}
            }
            let delivered: OrderedSet<u64> = entries.offsets().skip(count as usize).collect();
            claim.only.retain(|offset| !delivered.contains(offset));
            // Such a queue chooses the size of a batch, so that one job does not fail others (P15).
            if claim.only.is_empty() || self.has_delivery_limit(of).await {
                return Ok(());
            }
        }
    }

    async fn has_delivery_limit(&self, of: &StreamGroup) -> bool {
        let (topic, group) = of.parts();
        let reply = self.client.call(command::Configure { topic, group, change: Box::default() }).await;
        matches!(reply, Ok(settings) if settings.get_or_default(QueueSetting::MaxDeliveries) > 0)
    }
}

pub(super) fn xack(_: Setup, words: &mut StreamWords<'_>) -> Parsed {
    let ((topic, group), mut offsets) = (words.group()?.parts(), words.offsets());
    words.peek().map(|word| EntryId::parse(word, 0)).transpose()?;
    offsets.sort_unstable();
    offsets.dedup();
    Ok(match offsets.is_empty() {
        true => answer(|out| out.integer(0)),
        false => in_form(
            command::Confirm { topic, group, offsets, any: true, level: None, result: None }.into(),
            StreamForm::Number,
        ),
    })
}

/// `XPENDING <stream> <group> [[IDLE <ms>] <first> <last> <count> [<consumer>]]`
pub(super) fn xpending(setup: Setup, words: &mut StreamWords<'_>) -> Parsed {
    let group = words.group()?;
    if words.peek().is_none() {
        return script(setup, async move |run, out| {
            write_summary(run, out, run.consumers(&group).await?);
            Ok(())
        });
    }
    let idle_ms = if words.takes("IDLE") { words.count()? } else { 0 };
    let (first, last, max) =
        (StreamPosition::first(words.next()?)?, StreamPosition::last(words.next()?)?, words.count()?);
    let consumer = words.peek().map(|_| words.consumer()).transpose()?;
    script(setup, async move |run, out| {
        let (from, end) = (run.offset(&group.key, first).await?, run.offset(&group.key, last).await?);
        let mut pending = run.pending(&group, (from, max), (idle_ms, consumer.as_deref())).await?;
        pending.retain(|pending| pending.offset < end);
        out.array(pending.len() as u64);
        for pending in &pending {
            out.array(4);
            out.id(pending.offset);
            out.bulk(holder(pending).as_bytes());
            out.integer(pending.idle_ms);
            out.integer(pending.deliveries.into());
        }
        Ok(())
    })
}

/// Empty: nobody has it.
pub(super) fn holder(pending: &PendingStatus) -> &str {
    if let PendingState::Reserved { peer, .. } = &pending.state { peer } else { "" }
}

/// How many messages are pending, the lowest and the highest id, and who has them.
fn write_summary(run: &RunningCommand, out: &mut Vec<u8>, mut consumers: Vec<ConsumerStatus>) {
    consumers.retain(|consumer| consumer.reserved > 0);
    out.array(4);
    out.integer(consumers.iter().map(|consumer| consumer.reserved).sum());
    let (firsts, lasts) = (consumers.iter().map(|it| it.first), consumers.iter().map(|it| it.last));
    let Some((first, last)) = firsts.min().zip(lasts.max()) else {
        run.dialect.null(out);
        run.dialect.null(out);
        return run.dialect.nothing(out);
    };
    out.id(first);
    out.id(last);
    consumers.retain(|consumer| !consumer.name.is_empty());
    out.array(consumers.len() as u64);
    for consumer in consumers {
        out.array(2);
        out.bulk(consumer.name.as_bytes());
        out.bulk(format!("{}", consumer.reserved).as_bytes());
    }
}

/// What XCLAIM and XAUTOCLAIM have in common.
struct Claimer {
    group: StreamGroup,
    consumer: String,
    idle_ms: u64,
    /// JUSTID.
    delivers_nothing: bool,
    /// The reply says where to go on.
    has_cursor: bool,
}

impl Claimer {
    fn parse(words: &mut StreamWords<'_>) -> Result<Claimer, RequestError> {
        Ok(Claimer {
            group: words.group()?,
            consumer: words.consumer()?,
            idle_ms: words.count()?,
            delivers_nothing: false,
            has_cursor: false,
        })
    }

    /// Writes the messages or their ids. Returns the last offset.
    async fn claim(
        &self,
        run: &RunningCommand,
        out: &mut Vec<u8>,
        only: Vec<u64>,
    ) -> Result<Option<u64>, RequestError> {
        let claim = Claim { own: false, idle_ms: self.idle_ms, from: 0, max: u64::MAX, only };
        if !self.delivers_nothing || claim.only.is_empty() {
            let mut entries = Entries::default();
            match self.has_cursor {
                true => run.claim(&self.group, &self.consumer, claim, false, &mut entries).await?,
                false => run.claim_all(&self.group, &self.consumer, claim, false, &mut entries).await?,
            }
            entries.write(out);
            return Ok(entries.offsets().next_back());
        }
        let (topic, group) = self.group.parts();
        let command = command::Reassign { topic, group, claim, lease_ms: run.lease_ms };
        let reply = run.client.call(AsConsumer { consumer: self.consumer.clone(), command }).await;
        let offsets = reply.map_err(|error| self.group.error(error))?;
        write_ids(out, &offsets);
        Ok(offsets.last().copied())
    }
}

fn write_ids(out: &mut Vec<u8>, offsets: &[u64]) {
    out.array(offsets.len() as u64);
    offsets.iter().for_each(|offset| out.id(*offset));
}

/// `XCLAIM <stream> <group> <consumer> <idle ms> <id>… [JUSTID]`
pub(super) fn xclaim(setup: Setup, words: &mut StreamWords<'_>) -> Parsed {
    let (mut claimer, offsets) = (Claimer::parse(words)?, words.offsets());
    claimer.delivers_nothing = words.takes("JUSTID");
    if let Some(option) = ["IDLE", "TIME", "RETRYCOUNT", "FORCE", "LASTID"].into_iter().find(|it| words.takes(it)) {
        return refuse(
            &format!("{option} in XCLAIM"),
            "the broker counts the deliveries and their times; leave it out",
        );
    }
    script_keeping(size_of_val(&offsets[..]), setup, async move |run, out| {
        run.pending(&claimer.group, (0, 0), (0, None)).await?;
        let start = run.start(&claimer.group).await?;
        let (removed, only) = offsets.into_iter().partition(|offset| *offset < start);
        run.confirm(&claimer.group, removed).await?;
        claimer.claim(run, out, only).await.map(drop)
    })
}

/// `XAUTOCLAIM <stream> <group> <consumer> <idle ms> <first> [COUNT <count>] [JUSTID]`
pub(super) fn xautoclaim(setup: Setup, words: &mut StreamWords<'_>) -> Parsed {
    /// As in Redis: the default of COUNT, and how many messages are looked at for each.
    const MAX: u64 = 100;
    const ATTEMPTS: u64 = 10;
    let (mut claimer, first, mut max) = (Claimer::parse(words)?, StreamPosition::first(words.next()?)?, MAX);
    claimer.has_cursor = true;
    loop {
        match words.takes("COUNT") {
            true => max = words.count()?,
            false if words.takes("JUSTID") => claimer.delivers_nothing = true,
            false => break,
        }
    }
    if max == 0 {
        return Err(error_of_redis("COUNT must be > 0"));
    }
    script(setup, async move |run, out| {
        let (group, attempts) = (&claimer.group, max.saturating_mul(ATTEMPTS));
        let (start, from) = (run.start(group).await?, run.offset(&group.key, first).await?);
        let pending = run.pending(group, (from, attempts.saturating_add(1)), (0, None)).await?;
        let (mut removed, mut only, mut seen) = (Vec::new(), Vec::new(), 0);
        while let Some(next) =
            pending.get(seen).filter(|_| (seen as u64) < attempts && ((removed.len() + only.len()) as u64) < max)
        {
            if next.offset < start {
                removed.push(next.offset);
            } else if next.idle_ms >= claimer.idle_ms {
                only.push(next.offset);
            }
            seen += 1;
        }
        run.confirm(group, removed.clone()).await?;
        let mut claimed = Vec::new();
        let last = claimer.claim(run, &mut claimed, only.clone()).await?;
        // What did not fit into the reply comes next.
        let left_out = last.and_then(|last| only.into_iter().find(|offset| *offset > last));
        out.array(3);
        match left_out.or(pending.get(seen).map(|next| next.offset)) {
            Some(next) => out.id(next),
            None => out.bulk(b"0-0"),
        }
        out.append(&mut claimed);
        write_ids(out, &removed);
        Ok(())
    })
}
