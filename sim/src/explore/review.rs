//! At the end of some runs the operator sends the requests that no client of the history has.

use super::state::{Flow, World, fail};
use crate::check::format;
use crate::feature::Hazard;
use crate::stored::Layer;
use crate::stored::image::LogImage;
use plimsoll_core::effect::ConnectionId;
use plimsoll_core::format::names::escape;

impl World {
    pub(super) fn review(&mut self) -> Flow {
        self.lower_levels();
        let operator = self.machine.connect();
        for log in self.history.live_logs() {
            self.marks_and_times_are_right(operator, log)?;
        }
        self.create_own_topic(operator)?;
        self.force_is_durable(operator)?;
        self.claims_respect_leases(operator)?;
        self.lost_reply_is_repeated()?;
        self.queue_keeps_its_beginning(operator)?;
        self.hung_job_times_out()?;
        self.promotion_is_durable()?;
        self.worker_is_spared()?;
        self.limits_let_jobs_go_on()?;
        self.review_schedules()
    }

    /// A script counts on the moment of each reply and delivery, which slow copies would shift.
    pub(super) fn lower_levels(&mut self) {
        if std::mem::take(&mut self.history.replicates_by_default) {
            self.machine.lower_levels();
            self.machine.reconfigure();
        }
    }

    /// The topic `own` keeps everything, and the history does not know it.
    pub(super) fn create_own_topic(&mut self, operator: ConnectionId) -> Flow {
        self.must_answer("P3", operator, "CREATE @own retain-ms=0 compact=no", "CREATED")
    }

    /// The reply has to begin so.
    pub(super) fn must_answer(
        &mut self,
        promise: &'static str,
        client: ConnectionId,
        request: &str,
        reply: &str,
    ) -> Flow {
        let answer = self.command(client, request)?;
        self.history.excuses.check(promise);
        if !answer.starts_with(reply) {
            return fail(promise, format!("{request:.80} is answered {answer:?}, and not {reply:?}"));
        }
        Ok(())
    }

    /// A search by time passes no message of that time or later, also if the clock was set back.
    fn marks_and_times_are_right(&mut self, operator: ConnectionId, log: usize) -> Flow {
        let name = escape(&self.history.address(log)).into_owned();
        let status = self.command(operator, &format!("STATUS @{name}"))?;
        let marks = ["start=", "durable=", "written=", "next="].map(|field| number_after(field, &status));
        self.history.excuses.check("P2");
        if !marks.is_sorted() || marks[1] < Some(self.history.logs[log].durable_end(u64::MAX)) {
            return fail("P2", format!("the marks of {name} are wrong: {status}"));
        }
        let mut times = Vec::new();
        for line in self.command(operator, &format!("READ @{name} 0 1000 0 META"))?.lines() {
            times.extend(number_after("MSGX ", line).zip(number_after(" time=", line)));
        }
        let Some((_, middle)) = times.get(times.len() / 2) else { return Ok(()) };
        for time in [*middle, middle + 1] {
            let reply = self.command(operator, &format!("FIND @{name} time={time}"))?;
            let Some(found) = number_after("FOUND ", &reply) else {
                return fail("P6", format!("FIND is answered {reply}"));
            };
            let left = self.image_of(log).messages;
            let is_wrong = |(offset, own): &&(u64, u64)| if *own >= time { *offset < found } else { *offset == found };
            self.history.excuses.check("P6");
            if let Some((offset, own)) = times.iter().filter(|(offset, _)| left.contains_key(offset)).find(is_wrong) {
                return fail(
                    "P6",
                    format!("{name} has the time {time} from offset {found} on, but {offset} has {own}"),
                );
            }
        }
        Ok(())
    }

    fn force_is_durable(&mut self, operator: ConnectionId) -> Flow {
        for value in ["first", "second"] {
            self.must_answer("P3", operator, &format!("PUB @own ACCEPTED {value}"), "OK")?;
        }
        self.must_answer("P3", operator, "FORCE DURABLE", "FORCED DURABLE")?;
        if LogImage::read("own", self.disk()).end < 2 {
            return fail("P3", "FORCE is answered, and the platter lacks a message");
        }
        Ok(())
    }

    fn claims_respect_leases(&mut self, operator: ConnectionId) -> Flow {
        let other = self.machine.connect();
        self.must_answer("P6", operator, "RESERVE @own work 1 0 2000", "MSG 0 first")?;
        self.must_answer("P15", other, "CLAIM @own work 9 1000 2000", "END 0")?;
        self.must_answer("P15", other, "CONFIRM @own work 0", "ERR NOT_RESERVED")?;
        self.wait(2100)?;
        self.must_answer("P6", other, "CLAIM @own work 9 1000 2000", "MSG 0 first")
    }

    /// The broker can't know whether a consumer with a name has got its last reply.
    fn lost_reply_is_repeated(&mut self) -> Flow {
        for _ in 0..2 {
            let consumer = self.machine.connect();
            self.command(consumer, "CONSUMER anna")?;
            self.must_answer("P6", consumer, "FETCH @own readers 1 0", "MSG 0 first")?;
            self.machine.disconnect(consumer);
        }
        Ok(())
    }

    fn queue_keeps_its_beginning(&mut self, operator: ConnectionId) -> Flow {
        self.must_answer("P15", operator, "OPEN @own late end", "OPENED 2")?;
        self.crash(Hazard::PowerLoss);
        self.serve()?;
        let worker = self.machine.connect();
        self.must_answer("P15", worker, "RESERVE @own late 9 0 1000", "END 0")
    }

    fn hung_job_times_out(&mut self) -> Flow {
        let worker = self.machine.connect();
        self.must_answer("P3", worker, "CONFIGURE @own late timeout-ms=1000 max-deliveries=0", "CONFIGURED")?;
        self.must_answer("P3", worker, "PUB @own DURABLE hangs", "OK 2")?;
        self.must_answer("P6", worker, "RESERVE @own late 1 0 2000", "MSG 2 hangs")?;
        self.wait(600)?;
        self.command(worker, "EXTEND @own late 2 2000")?;
        self.wait(500)?;
        self.must_answer("P15", worker, "CONFIRM @own late 2", "ERR NOT_RESERVED")?;
        self.must_answer("P15", worker, "JOB @own 2", "JOB offset=2 partition=0 queue=late state=ready")?;
        self.must_answer("P15", worker, "CANCEL @own late 2", "CANCELLED 1")
    }

    fn worker_is_spared(&mut self) -> Flow {
        let [hung, slot, other] = [(1, 1), (1, 2), (2, 3)].map(|(worker, token)| {
            let connection = self.machine.connect();
            self.machine.send(connection, &format!("ENABLE worker={worker}\nWORKER token={token} no-create\n"));
            self.machine.take_replies(connection);
            connection
        });
        self.must_answer("P15", hung, "RESERVE @own spared 1 0 500", "ERR NO_GROUP")?;
        self.must_answer("P3", hung, "OPEN @own spared end", "OPENED")?;
        self.must_answer("P3", hung, "PUB @own DURABLE hangs", "OK 4")?;
        self.must_answer("P6", hung, "RESERVE @own spared 1 0 500", "MSG 4 hangs")?;
        self.must_answer("P15", slot, "CONFIRM @own spared 4", "ERR NOT_RESERVED")?;
        self.wait(600)?;
        self.must_answer("P15", slot, "RESERVE @own spared 1 0 500", "END 0")?;
        self.must_answer("P15", hung, "BUSY @own spared 4 60000", "OK")?;
        self.must_answer("P6", other, "RESERVE @own spared 1 0 500", "MSG 4 hangs")?;
        self.must_answer("P15", other, "ABORT @own spared 4 0", "ABORTED")?;
        self.must_answer("P15", slot, "RESERVE @own spared 1 0 500", "END 0")?;
        self.must_answer("P15", hung, "BUSY @own spared 4 0", "OK")?;
        self.must_answer("P6", slot, "RESERVE @own spared 1 0 500", "MSG 4 hangs")
    }

    fn promotion_is_durable(&mut self) -> Flow {
        let operator = self.machine.connect();
        self.must_answer("P3", operator, "PUBN @own DURABLE 5 delay=86400000\nlater", "OK 3")?;
        self.must_answer("P15", operator, "PROMOTE @own late 3", "PROMOTED 1")?;
        if !format::lists(self.disk(), Layer::Platter, "\"promoted-jobs\"") {
            return fail("P3", "a job is promoted, and an earlier release would not refuse the directory");
        }
        self.crash(Hazard::PowerLoss);
        self.serve()?;
        let worker = self.machine.connect();
        self.must_answer("P15", worker, "RESERVE @own late 9 0 1000", "MSG 3 later")
    }
}

fn number_after(prefix: &str, line: &str) -> Option<u64> {
    line.split_once(prefix)?.1.split_whitespace().next()?.parse().ok()
}
