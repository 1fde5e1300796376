//! A partition alone: without a broker, sessions or a codec.

use super::*;
use crate::api::{Attributes, Body, Content, QueueStatus, Reply, Request, command};
use crate::config::Config;
use crate::effect::Effect;
use crate::event::Now;
use crate::io::{EffectOwner, poll};
use crate::log::{LogParts, LogStorage, create};
use crate::operation::{CallerControl, HandlerResult, Output, Principal};
use crate::settings::{Setting, Settings};
use crate::testing::Files;
use crate::units::Instant;
use alloc::collections::VecDeque;
use bytes::Bytes;
use core::pin::pin;

struct Rig {
    cx: Context,
    partition: Partition,
    files: Files,
    effects: VecDeque<(EffectId, Effect)>,
    /// What the partition has left for others.
    notices: Vec<Notice>,
    results: Vec<(u64, Reply)>,
    operations: u64,
}

fn caller(connection: u64) -> CallerControl {
    CallerControl::new(ConnectionId(connection), "test:1".into(), Principal::Operator)
}

fn reserve() -> Request {
    command::Reserve {
        topic: None,
        group: "q".into(),
        makes: true,
        max: 9,
        wait_ms: 9,
        lease_ms: Some(9),
        meta: false,
        shares_reply: false,
    }
    .into()
}

fn fetch() -> Request {
    command::Fetch { topic: None, group: "g".into(), max: 9, wait_ms: 9, meta: false }.into()
}

impl Rig {
    fn new(settings: Settings) -> Rig {
        let (mut cx, mut files) = (Context::new(Config { space_ahead: 0, ..Config::default() }), Files::default());
        cx.io.set_now(Now { monotonic_ns: 1, wall_ms: 1 });
        cx.enter(Phase::Serving);
        let toml = TopicToml::new([1; 16], 1, settings);
        let parts =
            LogParts::of_topic(cx.io.clone(), &cx.config, &LogStorage::new(&cx.config, &cx.memory), "orders", &toml);
        let mut creating = pin!(create::create(cx.io.owned_by(EffectOwner::Task(TaskId::ONLY)), parts, toml.render()));
        let log = loop {
            if let Some(log) = poll(creating.as_mut()) {
                break log.unwrap();
            }
            let mut effects: Vec<(EffectId, Effect)> = Vec::new();
            cx.io.drain(&mut effects);
            effects.iter().for_each(|(id, effect)| drop(cx.io.complete(*id, files.carry_out(effect).unwrap())));
        };
        let partition = Partition::new(&mut cx, log, toml, Vec::new());
        Rig { cx, partition, files, effects: VecDeque::new(), notices: Vec::new(), results: Vec::new(), operations: 0 }
    }

    fn operation(&mut self, caller: &Caller) -> Operation {
        self.operations += 1;
        let id = OperationId { connection: caller.connection(), request: self.operations };
        Operation {
            id,
            caller: caller.clone(),
            received: Instant(1),
            deadline: None,
            has_stream_rules: false,
            is_of_redis: false,
            knows_partitions: false,
            is_in_rotation: false,
            place_in_take: None,
            is_held_change: false,
            needs: Default::default(),
            delayed_since: None,
        }
    }

    fn publish(&mut self, level: Level) {
        let content = Content::Message { attributes: Attributes::default(), value: Body::One(Bytes::from("x")) };
        let op = self.operation(&caller(9));
        let publish = Publish { topic: None, level, id: None, priority: 0, flow: None, content };
        let outcome = self.partition.append(&mut self.cx, &op, &publish, Publisher::Client);
        assert!(matches!(outcome, Ok(HandlerOutcome::Pending)));
    }

    fn execute(&mut self, caller: &Caller, request: &Request) -> HandlerResult {
        let op = self.operation(caller);
        let outcome = self.partition.execute(&mut self.cx, &op, request, 0);
        if let Ok(HandlerOutcome::Wait(wait)) = &outcome {
            wait.causes.iter().for_each(|cause| self.partition.wait(cause.clone(), op.id));
        }
        outcome
    }

    /// Drives the partition until nothing happens any more, or the next effect is one that `stops`.
    fn run_until(&mut self, stops: impl Fn(&Effect) -> bool) {
        loop {
            self.cx.outbox.drain(|operation, output| {
                let reply = match *output {
                    Output::Published { offset, level, batch } => Reply::Published { offset: offset.0, level, batch },
                    Output::Reply(ref reply) | Output::Held(ref reply) => reply.clone(),
                    Output::Refused(ref error) => panic!("{operation:?} was refused: {error}"),
                    _ => return,
                };
                self.results.push((operation.request, reply));
            });
            let mut emitted: Vec<(EffectId, Effect)> = Vec::new();
            self.cx.io.drain(&mut emitted);
            self.effects.extend(emitted);
            match self.cx.next_notice() {
                Some(Notice::Resume(task)) => self.partition.resume(&mut self.cx, task),
                Some(notice) => self.notices.push(notice),
                None if let Some(log) = self.cx.next_to_pump() => self.partition.pump(&mut self.cx, log),
                None => {
                    let Some((id, effect)) = self.effects.pop_front_if(|(_, effect)| !stops(effect)) else { return };
                    match self.cx.io.complete(id, self.files.carry_out(&effect).unwrap()) {
                        Some((EffectOwner::Task(task), _)) => self.partition.resume(&mut self.cx, task),
                        Some((EffectOwner::Log(log, work), _)) => {
                            self.partition.completed(&mut self.cx, log, work, id, Ok(()))
                        }
                        _ => {}
                    }
                }
            }
        }
    }

    fn run(&mut self) {
        self.run_until(|_| false);
    }

    fn retried(&self) -> Vec<u64> {
        let retried = |notice: &Notice| if let Notice::Retry(id) = notice { Some(id.request) } else { None };
        self.notices.iter().filter_map(retried).collect()
    }

    /// With one message, and the work queue `q`.
    fn with_queue(settings: Settings) -> Rig {
        let mut rig = Rig::new(settings);
        rig.publish(Level::Durable);
        assert!(matches!(rig.execute(&caller(9), &reserve()), Ok(HandlerOutcome::Wait(_))));
        rig.run();
        assert_eq!(rig.retried(), [2], "the queue is there");
        rig
    }

    fn queue(&self) -> QueueStatus {
        self.partition.queue_status(&self.cx).next().unwrap()
    }
}

#[test]
fn p3_p4_the_force_answers_the_producer_and_wakes_the_consumer() {
    let (mut rig, consumer) = (Rig::new(Settings::NONE), caller(1));
    assert!(matches!(rig.execute(&consumer, &fetch()), Ok(HandlerOutcome::Wait(_))));
    rig.publish(Level::Written);
    rig.publish(Level::Durable);

    rig.run_until(|effect| matches!(effect, Effect::Force { .. }));
    assert_eq!(rig.results, [(2, Reply::Published { offset: 0, level: Level::Written, batch: None })]);
    assert!(rig.retried().is_empty());

    rig.run();
    assert_eq!(rig.results[1..], [(3, Reply::Published { offset: 1, level: Level::Durable, batch: None })]);
    assert!(rig.notices.iter().any(|notice| matches!(notice, Notice::Durable(log) if log.is_of_topic())));
    assert_eq!(rig.retried(), [1]);

    assert!(matches!(rig.execute(&consumer, &fetch()), Ok(HandlerOutcome::Blocking { .. })));
    rig.run();
    assert!(matches!(&rig.results[2], (4, Reply::Messages { messages, .. }) if messages.count() == 2));
}

#[test]
fn p6_a_group_is_free_when_its_holder_is_gone() {
    let (mut rig, first, second) = (Rig::new(Settings::NONE), caller(1), caller(2));
    assert!(rig.execute(&first, &fetch()).is_ok());
    assert_eq!(rig.execute(&second, &fetch()).unwrap_err().code(), crate::error::Code::GroupBusy);
    drop(first);
    assert!(rig.execute(&second, &fetch()).is_ok());
}

#[test]
fn p15_a_message_that_was_read_for_a_closed_connection_was_not_delivered() {
    let (mut rig, worker) = (Rig::with_queue(Settings::NONE), caller(1));
    assert!(matches!(rig.execute(&worker, &reserve()), Ok(HandlerOutcome::Blocking { .. })));
    assert_eq!((rig.queue().reserved, rig.queue().ready), (1, 0));
    drop(worker);
    rig.run();
    assert_eq!((rig.queue().reserved, rig.queue().ready, rig.partition.delivered()), (0, 1, 0));
}

#[test]
fn p15_a_dead_letter_is_a_notice_and_stays_pending_until_it_is_published() {
    let mut settings = Settings::NONE;
    settings.set(Setting::MaxDeliveries, Some(1));
    let (mut rig, worker) = (Rig::with_queue(settings), caller(1));
    rig.execute(&worker, &reserve()).unwrap();
    rig.run();
    rig.execute(
        &worker,
        &command::Abort { topic: None, group: "q".into(), offset: 0, delay_ms: None, error: None }.into(),
    )
    .unwrap();
    let has_letter = |rig: &Rig| rig.notices.iter().any(|notice| matches!(notice, Notice::DeadLetter(_)));

    rig.run_until(|effect| matches!(effect, Effect::Force { .. }));
    assert!(!has_letter(&rig), "its sequence must be durable first");
    rig.run();
    let Some(Notice::DeadLetter(letter)) = rig.notices.pop() else { panic!("{:?}", rig.notices) };
    assert_eq!(
        (letter.publish.topic.as_deref(), letter.offset, rig.queue().dying),
        (Some("orders.dead"), Offset(0), 1)
    );

    rig.partition.dead_lettered(&mut rig.cx, letter.queue, letter.offset);
    assert_eq!((rig.queue().pending, rig.queue().confirmed), (0, 1));
}
