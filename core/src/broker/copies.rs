//! The copies of the data directory on other disks. `copies/` has what happens in them.

use super::timers::Timer;
use super::{Broker, Phase};
use crate::copies::{
    Choice, Copies, CopyStatus, Location, NotBegun, SharedCopies, State, Unmade, begin_run, end_run, make_copy, reader,
    show_life,
};
use crate::effect::{CopyId, EffectId, Effects, FieldValue, Halt, HaltKind, IoError, IoErrorKind};
use crate::error::{Code, RequestError};
use crate::format::layout;
use crate::io::{Io, IoResult, LogKey, Owner};
use crate::log::commit::Answer;
use crate::protocol::{Level, Reply, Ticket};
use crate::recovery::reading::list_or_nothing;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::cell::RefCell;

/// How often the broker checks whether the copies answer.
const LOOK_NS: u64 = 100_000_000;
/// How often it writes a sign of life into the object store. Each one costs a request there.
const SHOW_LIFE_NS: u64 = 5_000_000_000;

impl Broker {
    /// Serves from the directory that was chosen, and uses the others as its copies. Call this before the first event.
    pub fn serve_from(&mut self, choice: &Choice) {
        self.io.go_on_from(choice.last);
        self.membership = choice.membership;
        if choice.copies.is_empty() {
            return;
        }
        let copies = Copies::new(choice, &self.memory, self.config.memory_bytes);
        self.copies = Some(Rc::new(RefCell::new(copies)));
        self.report("DIRECTORY", Vec::from([("path", FieldValue::Text(choice.name.clone()))]));
        if choice.instead {
            let reason = "the directory from which a broker has served before is missing: messages that were only DURABLE can be missing";
            self.report("SERVING_FROM_COPY", Vec::from([("reason", FieldValue::Text(reason.into()))]));
        }
        for start in &choice.copies {
            if let Some(reason) = &start.left_out {
                self.report_copy("COPY_LEFT_OUT", &start.name, reason);
            }
        }
    }

    /// Says where all directories and the store are, by [`CopyId`]. Call this after [`Broker::serve_from`].
    pub fn locate_copies(&mut self, locations: Vec<Location>) {
        if let Some(copies) = &self.copies {
            let all = &mut copies.borrow_mut().locations.all;
            assert_eq!(all.len(), locations.len(), "one for each directory, and one for the store");
            *all = locations;
        }
    }

    /// Whether a message can reach the level `REPLICATED`.
    pub(super) fn has_copies(&self) -> bool {
        self.copies.is_some()
    }

    /// Fails if a request asks for a level that can't be reached without copies.
    pub(super) fn can_reach(&self, level: Level) -> Result<(), RequestError> {
        if !level.definition().needs_copies || self.has_copies() {
            return Ok(());
        }
        let sentence = format!(
            "this broker has no copies of its data, so nothing can reach the level {}; start it with --copy and a directory on another disk, \
             or ask for DURABLE",
            level.as_str()
        );
        Err(RequestError::new(Code::NoCopies, sentence))
    }

    /// Answers a request whose result is durable, when it has the level that the request has named.
    pub(super) fn answer_at(
        &mut self,
        ticket: Ticket,
        level: Option<Level>,
        number: u64,
        make: fn(u64, Option<Level>) -> Reply,
    ) {
        match self.copies.as_ref().filter(|_| level.is_some_and(|level| level.definition().needs_copies)) {
            Some(copies) => copies.borrow_mut().hold_reply(self.now().monotonic_ns, ticket, number, make),
            None => self.clients.answer(ticket, &make(number, level.map(|_| Level::Durable))),
        }
    }

    pub(super) fn copies_status(&self) -> Vec<(String, CopyStatus)> {
        self.copies.as_ref().map_or_else(Vec::new, |copies| copies.borrow().status(self.now().monotonic_ns))
    }

    /// Passes on all effects that were emitted.
    pub(super) fn pass_on(&mut self, effects: &mut dyn Effects) {
        match self.copies.clone() {
            None => self.io.drain(effects),
            Some(copies) => {
                copies.borrow_mut().drain(&self.io, effects);
                self.watch_copies(&copies);
            }
        }
    }

    pub(super) fn effect_ended(&mut self, id: EffectId, succeeded: bool) {
        if let Some(copies) = &self.copies {
            copies.borrow_mut().completed(self.io.now().monotonic_ns, id, succeeded);
        }
    }

    /// An effect was carried out in a copy too.
    pub(super) fn followed(&mut self, copy: CopyId, id: EffectId, result: IoResult<()>) {
        let ended = self.copies.as_ref().map(|copies| copies.borrow_mut().followed(copy, id, result));
        if let Some(Err(error)) = ended {
            self.copy_has_failed(copy, &error);
        }
    }

    /// The durable watermark of a log has moved. When the copies have forced the messages below it, these are replicated.
    pub(super) fn will_be_replicated(&mut self, key: LogKey, mark: u64) {
        let Some(copies) = &self.copies else { return };
        let (mut copies, log) = (copies.borrow_mut(), self.logs[key].borrow());
        copies.durable_moved(key, mark);
        if !log.commit.waiting[Level::Replicated].is_empty() || log.rules.visible == Level::Replicated {
            copies.hurry();
        }
    }

    /// The broker serves. From now on the copies are made.
    pub(super) fn begin_copies(&mut self) {
        if let Some(copies) = self.copies.clone() {
            for key in self.logs.keys() {
                let durable = self.logs[key].borrow().durable();
                copies.borrow_mut().durable_is(key, durable);
            }
            copies.borrow_mut().hurry();
            self.look_after_copies();
            self.show_life_again();
        }
    }

    /// Writes signs of life into the object store from now on, for standbys. So a broker that serves nobody finds out too that another one has taken over.
    pub(super) fn show_life_again(&mut self) {
        if !self.has_ended() {
            self.timers.set(self.now().monotonic_ns + SHOW_LIFE_NS, Timer::Alive);
            self.show_life();
        }
        if self.is_serving() {
            self.probe_directories();
            self.heal_for_readers();
            self.save_history();
        }
    }

    /// Otherwise only the next force would show that a directory was emptied, and an idle broker has none.
    fn probe_directories(&mut self) {
        let Some(copies) = self.copies.clone() else { return };
        let members = copies.borrow().member_directories();
        for copy in members {
            let config = self.config.clone();
            let list = |io: Io| async move { list_or_nothing(&reader(&io, copy, &config), layout::TOPICS).await };
            self.spawn(None, list, move |broker, listed| {
                if listed.is_ok_and(|entries| !entries.iter().any(|entry| entry.is_dir)) {
                    broker.lose_copy(copy, "its topics have vanished");
                }
            });
        }
    }

    /// Crash story: under load a sign of life took longer than the time to the next one. Both wrote the same file, the second
    /// found the file of the first, and the copy was given up. So there is one at a time.
    fn show_life(&mut self) {
        let Some(copies) = self.copies.clone() else { return };
        let Some(store) = copies.borrow().claimed_store() else { return };
        if core::mem::replace(&mut copies.borrow_mut().is_showing_life, true) {
            return;
        }
        let write = |io: Io| show_life(io.on_copy(store));
        self.spawn(None, write, move |broker, shown| {
            copies.borrow_mut().is_showing_life = false;
            if let Err(error) = shown {
                broker.copy_has_failed(store, &error);
            }
        });
    }

    /// Does what has become possible for the copies. Tasks that make a copy can wait for something else than an effect of their own.
    pub(super) fn go_on_copying(&mut self) {
        let Some(copies) = self.copies.clone() else { return };
        while let Some(task) = self.io.time_out() {
            self.poll_task(task);
        }
        if self.has_ended() {
            return;
        }
        let tasks = copies.borrow().tasks();
        tasks.into_iter().for_each(|task| self.poll_task(task));
        if core::mem::take(&mut copies.borrow_mut().is_heartbeat_due) {
            self.show_life();
        }
        let too_far_behind = copies.borrow_mut().go_on(self.now().monotonic_ns);
        if let Some(store) = too_far_behind {
            self.lose_copy(store, "it is too far behind; it is brought up to date from the files");
        }
        self.go_on_healing();
        while let Some((key, mark)) = self.next_replicated() {
            self.logs[key].borrow_mut().set_mark(Level::Replicated, mark);
            self.mark_moved(key, Level::Replicated);
        }
        let now_ns = self.now().monotonic_ns;
        while let Some(held) = copies.borrow_mut().next_reply(now_ns) {
            self.clients.answer(held.ticket, &(held.make)(held.number, Some(Level::Replicated)));
        }
        if self.phase == Phase::Serving && copies.borrow().needs_run(self.now().monotonic_ns) {
            self.change_run(&copies);
        }
    }

    fn next_replicated(&mut self) -> Option<(LogKey, u64)> {
        loop {
            let now_ns = self.now().monotonic_ns;
            let (key, mark) = self.copies.as_ref()?.borrow_mut().next_mark(now_ns)?;
            // The log may have been deleted.
            if self.logs.has(key) {
                return Some((key, mark));
            }
        }
    }

    /// Gives up copies that don't answer, makes those that were lost, and answers publishes that have waited too long for a copy.
    pub(super) fn look_after_copies(&mut self) {
        let Some(copies) = self.copies.clone() else { return };
        if self.has_ended() {
            return;
        }
        let now_ns = self.now().monotonic_ns;
        copies.borrow_mut().is_watched = false;
        let timeout_ms = self.config.copy_timeout_ms;
        let too_silent = copies.borrow().too_silent(now_ns, timeout_ms, self.phase == Phase::Serving);
        for (copy, silence_ms) in too_silent {
            self.lose_copy(copy, &format!("it has not answered for {silence_ms} ms"));
        }
        let (is_store_silent, news) = copies.borrow_mut().silent_store(now_ns, timeout_ms);
        if let Some(name) = news {
            let reason = format!("the store has not answered for {timeout_ms} ms; nobody waits for it until it does");
            self.report_copy("COPY_SILENT", &name, &reason);
        }
        if self.phase == Phase::Serving {
            let to_make = copies.borrow().to_make(now_ns);
            to_make.into_iter().for_each(|copy| self.make_copy(copy));
        }
        if is_store_silent || !copies.borrow().is_replicating() {
            self.stop_waiting_for_copies(now_ns);
        }
    }

    /// Sets the timer that looks after the copies, while that is needed.
    fn watch_copies(&mut self, copies: &SharedCopies) {
        if self.has_ended() || matches!(self.phase, Phase::New | Phase::Starting) {
            return;
        }
        let mut copies = copies.borrow_mut();
        if !copies.is_watched && (copies.need_watching() || !copies.is_replicating()) {
            copies.is_watched = true;
            self.timers.set(self.now().monotonic_ns + LOOK_NS, Timer::Copies);
        }
    }

    /// There are too few copies. Who has waited too long gets the level that was reached.
    fn stop_waiting_for_copies(&mut self, now_ns: u64) {
        let wait_ms = if self.phase == Phase::Serving { self.config.replicated_wait_ms } else { 0 };
        let since_max_ns = now_ns.saturating_sub(wait_ms * 1_000_000);
        let has_waited =
            |answer: &Answer| matches!(answer, Answer::Published { since_ns, .. } if *since_ns <= since_max_ns);
        for log in self.logs.iter() {
            let mut log = log.borrow_mut();
            let durable = log.durable();
            let waiting = &mut log.commit.waiting[Level::Replicated];
            while let Some(waiter) =
                waiting.pop_front_if(|waiter| waiter.offset < durable && has_waited(&waiter.answer))
            {
                if let Answer::Published { batch, since_ns } = waiter.answer {
                    self.metrics.acknowledged(Level::Durable, now_ns.saturating_sub(since_ns));
                    let reply = Reply::Published { offset: waiter.offset, level: Level::Durable, batch };
                    self.clients.answer(waiter.ticket, &reply);
                }
            }
        }
        let Some(copies) = self.copies.clone() else { return };
        while let Some(held) = copies.borrow_mut().next_late_reply(since_max_ns) {
            self.clients.answer(held.ticket, &(held.make)(held.number, Some(Level::Durable)));
        }
    }

    fn make_copy(&mut self, id: CopyId) {
        let Some(copies) = self.copies.clone() else { return };
        copies.borrow_mut().get_mut(id).state = State::Making;
        let follows = self.io.owned_by(Owner::Follower(id)).on_copy(id);
        let (making, expected, reserve) = (copies.clone(), self.expected_paths(), self.ballast_sizes().reserve);
        let task = self.spawn(
            None,
            |io| make_copy(io, follows, making, id, expected, reserve),
            move |broker, made| match made {
                Ok(()) => broker.copy_is_made(id),
                Err(Unmade::Copy(error)) => broker.copy_has_failed(id, &error),
                Err(Unmade::First(error)) => broker.lose_copy(id, &format!("it can't be made: {error}")),
            },
        );
        copies.borrow_mut().get_mut(id).task = Some(task);
    }

    fn copy_is_made(&mut self, id: CopyId) {
        self.save_history();
        let Some(copies) = &self.copies else { return };
        let mut copies = copies.borrow_mut();
        let copy = copies.get_mut(id);
        (copy.state, copy.task) = (State::Whole, None);
    }

    fn copy_has_failed(&mut self, id: CopyId, error: &IoError) {
        match error.kind {
            IoErrorKind::Superseded => self.superseded(id, error),
            _ => self.lose_copy(id, &error.to_string()),
        }
    }

    /// Another broker has taken over, or is about to. It has everything that was answered `REPLICATED`.
    fn superseded(&mut self, store: CopyId, error: &IoError) {
        let Some(copies) = self.copies.clone().filter(|_| !self.has_ended()) else { return };
        // Before the store has everything, the broker does not know what it has.
        let was_complete = copies.borrow_mut().get_mut(store).state == State::Member;
        for key in self.topics.by_name().filter(|_| was_complete) {
            let log = self.logs[key].borrow();
            let (replicated, durable) = (log.marks()[Level::Replicated], log.durable());
            if replicated < durable {
                let fields = [
                    ("topic", FieldValue::Text(log.name.to_string())),
                    ("from", FieldValue::Number(replicated)),
                    ("next", FieldValue::Number(durable)),
                ];
                self.report("ONLY_HERE", fields.into());
            }
        }
        self.halt_with(Halt { kind: HaltKind::Superseded, reason: error.to_string() });
    }

    pub(super) fn lose_copy(&mut self, id: CopyId, reason: &str) {
        let Some(copies) = self.copies.clone() else { return };
        let (name, was_known) = {
            let mut copies = copies.borrow_mut();
            let copy = copies.get_mut(id);
            (copy.name.clone(), matches!(copy.state, State::Lost { .. }))
        };
        if was_known {
            return;
        }
        let task = copies.borrow_mut().lose(id, self.now().monotonic_ns);
        if let Some(task) = task {
            self.tasks.drop_task(task);
        }
        self.save_history();
        if copies.borrow_mut().get_mut(id).is_news(reason) {
            self.report_copy("COPY_LOST", &name, reason);
        }
    }

    /// Other copies are answered for: begins a new run.
    fn change_run(&mut self, copies: &SharedCopies) {
        let shared = copies.clone();
        let task = self.spawn(
            None,
            |io| begin_run(io, shared),
            |broker, begun| {
                if broker.run_has_changed(begun) {
                    broker.report_copies();
                    broker.show_life();
                }
            },
        );
        copies.borrow_mut().run_task = Some(task);
    }

    /// Returns whether everything was written.
    fn run_has_changed(&mut self, changed: Result<(), NotBegun>) -> bool {
        let Some(copies) = self.copies.clone() else { return false };
        copies.borrow_mut().run_task = None;
        match changed {
            Ok(()) => return true,
            Err(NotBegun::Copy(copy, error)) => self.copy_has_failed(copy, &error),
            Err(NotBegun::Full) => copies.borrow_mut().run_after_ns = self.now().monotonic_ns + LOOK_NS,
            Err(NotBegun::First(error)) => self.halt("writing which copies there are", &error),
        }
        false
    }

    fn report_copies(&self) {
        let Some(copies) = &self.copies else { return };
        let copies = copies.borrow();
        let members = copies.iter().filter(|(_, copy)| copy.state == State::Member);
        let names: Vec<&str> = members.map(|(_, copy)| copy.name.as_str()).collect();
        let fields = [
            ("needed", FieldValue::Number(copies.needed())),
            ("complete", FieldValue::Number(names.len() as u64 + 1)),
            ("copies", FieldValue::Text(names.join(" "))),
        ];
        self.report("COPIES", fields.into());
    }

    /// The broker stops. A copy that is not complete is made again by the next start.
    pub(super) fn stop_making_copies(&mut self) {
        let Some(copies) = self.copies.clone() else { return };
        copies.borrow_mut().hurry_from_now_on();
        self.stop_scrubbing_copies();
        self.io.hurry();
        let now_ns = self.now().monotonic_ns;
        let making: Vec<CopyId> =
            copies.borrow().iter().filter(|(_, copy)| copy.state == State::Making).map(|(id, _)| id).collect();
        for id in making {
            let task = copies.borrow_mut().lose(id, now_ns);
            task.into_iter().for_each(|task| self.tasks.drop_task(task));
        }
    }

    /// Whether the copies that are answered for have everything. One that does not answer is given up after `--copy-timeout`.
    pub(super) fn copies_are_up_to_date(&self) -> bool {
        self.copies.as_ref().is_none_or(|copies| copies.borrow().are_up_to_date())
    }

    /// Nothing more will be written. Notes that all copies have the same, if they do. Returns whether that was done before.
    pub(super) fn run_has_ended(&mut self) -> bool {
        let Some(copies) = self.copies.clone() else { return true };
        if copies.borrow().has_ended || !copies.borrow().can_end_clean() {
            return true;
        }
        copies.borrow_mut().has_ended = true;
        let shared = copies.clone();
        let task = self.spawn(
            None,
            |io| end_run(io, shared),
            |broker, ended| {
                broker.run_has_changed(ended);
            },
        );
        copies.borrow_mut().run_task = Some(task);
        false
    }

    fn report_copy(&self, name: &'static str, directory: &str, reason: &str) {
        let text = |text: &str| FieldValue::Text(text.to_string());
        self.report(name, Vec::from([("directory", text(directory)), ("reason", text(reason))]));
    }
}
