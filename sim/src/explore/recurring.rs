//! Schedules (P27). One runs through all faults of the storm, and a review tries what that one can't show.

use super::state::{Flow, MILLIS, World, fail};
use crate::check::schedules::{self, NAME, PROMISE, TOPIC};
use crate::feature::Hazard;
use crate::history::timetable::PERIOD_MS;
use plimsoll_core::effect::ConnectionId;

const EVERY_SECOND: &str = "cron=*%20*%20*%20*%20*%20*";
pub(super) const KEEPS_ALL: &str = "retain-ms=0 compact=no dedup-sequences=0";

impl World {
    /// The schedule is set early, so that it meets many faults.
    pub(super) fn weight_of_schedule(&self) -> u32 {
        match (self.has_schedule, self.history.timetable.is_used) {
            (false, _) => 0,
            (true, false) => 600,
            (true, true) => 100,
        }
    }

    /// Any request can be refused or interrupted.
    pub(super) fn schedule_is_changed(&mut self) -> Flow {
        let (operator, began_ms) = (self.machine.connect(), self.machine.now.wall_ms);
        let is_first = !std::mem::replace(&mut self.history.timetable.is_used, true);
        let action =
            if is_first { "set" } else { self.dice.pick("action", &["set", "set", "resume", "pause", "wait"]) };
        let request = match action {
            "wait" => return self.wait(2500),
            "set" => {
                self.command(operator, &format!("CREATE @{TOPIC} {KEEPS_ALL}"))?;
                format!("set {EVERY_SECOND} value={}", self.dice.pick("body", &["a", "a", "b"]))
            }
            _ => action.to_owned(),
        };
        let before = self.history.timetable.is_paused;
        if action != "set" {
            self.history.timetable.is_paused = None;
        }
        let reply = self.command(operator, &format!("SCHEDULE @{TOPIC} {NAME} {request}"))?;
        self.machine.disconnect(operator);
        // A refusal can come after the change. To set a schedule that exists begins nothing.
        if action == "resume" || before.is_none() {
            self.history.timetable.begins_anew(began_ms, self.machine.now.wall_ms);
        }
        if reply.starts_with("SCHEDULE ") {
            let is_paused = reply.contains(" paused=yes ");
            let expected = if action == "set" { before } else { Some(action == "pause") };
            self.history.excuses.check(PROMISE);
            if expected.is_some_and(|expected| expected != is_paused) {
                return fail(PROMISE, format!("after a state of paused={before:?}, {action} is answered {reply}"));
            }
            self.history.timetable.is_paused = Some(is_paused);
            self.history.count("changes of schedules");
        }
        self.pause()
    }

    /// When the faults have stopped, the schedule catches up. Then it is deleted, so that the disks come to rest.
    pub(super) fn schedule_catches_up(&mut self) -> Flow {
        if !self.history.timetable.is_used {
            return Ok(());
        }
        if self.history.timetable.is_paused == Some(false) {
            // The clock may have been set back.
            let until_ms = self.machine.now.wall_ms;
            self.eventually(|world| {
                let last_ms = schedules::runs(TOPIC, world.disk()).pop().map(|(_, time_ms)| time_ms);
                let is_current = last_ms.is_some_and(|last_ms| last_ms >= until_ms);
                Ok((!is_current).then(|| format!("the last run is that of {last_ms:?}, and not of {until_ms}")))
            })?;
        }
        let operator = self.machine.connect();
        self.eventually(|world| {
            let reply = world.command(operator, &format!("SCHEDULE @{TOPIC} {NAME} delete"))?;
            let is_gone = ["SCHEDULE ", "ERR NO_GROUP", "ERR NO_TOPIC"].iter().any(|start| reply.starts_with(start));
            Ok((!is_gone).then(|| format!("the deletion of a schedule is answered {reply}")))
        })?;
        self.machine.disconnect(operator);
        self.until_quiet(None)?;
        let disk = self.machine.disk(self.primary());
        schedules::runs_are_right(&mut self.history, disk)?;
        self.history.timetable.is_used = false;
        Ok(())
    }

    pub(super) fn review_schedules(&mut self) -> Flow {
        let operator = self.machine.connect();
        self.must_answer("P3", operator, &format!("CREATE @watched {KEEPS_ALL}"), "CREATED")?;
        self.summer_time_changes_no_count(operator)?;
        self.runs_wait_for_their_queue(operator)?;
        self.set_back_clock_repeats_no_run()?;
        self.only_latest_run_follows_downtime()?;
        self.waiting_runs_outlast_a_crash()?;
        self.no_run_begins_beside_a_retry()
    }

    /// On the last Sunday of March Berlin's clocks lack 02:30, and in October they show it twice.
    fn summer_time_changes_no_count(&mut self, operator: ConnectionId) -> Flow {
        for (cron, later_years) in [("30 2 * 3 0L", [1, 2]), ("15,45 2 * 10 0L", [0, 1])] {
            let request = format!("SCHEDULE @watched yearly set cron={} zone=Europe/Berlin", cron.replace(' ', "%20"));
            let reply = self.command(operator, &request)?;
            let times = reply.split(' ').find_map(|word| word.strip_prefix("nextLocal=")).unwrap_or_default();
            let years = Vec::from_iter(times.split(',').filter_map(|time| time.get(..4)?.parse::<u32>().ok()));
            self.history.excuses.check(PROMISE);
            if !matches!(years[..], [first, second, third] if [second, third] == later_years.map(|later| first + later))
            {
                return fail(PROMISE, format!("a time of a schedule does not come once a year: {reply}"));
            }
        }
        self.must_answer(PROMISE, operator, "SCHEDULE @watched yearly delete", "SCHEDULE ")
    }

    fn runs_wait_for_their_queue(&mut self, operator: ConnectionId) -> Flow {
        self.must_answer("P3", operator, "OPEN @watched work start", "OPENED")?;
        let set = format!("SCHEDULE @watched often set {EVERY_SECOND} overlap=skip value=x");
        self.must_answer(PROMISE, operator, &set, "SCHEDULE ")?;
        self.wait(3100)?;
        self.must_answer(PROMISE, operator, "RESERVE @watched work 9 0 2000", "MSG 0 x\nEND 1")?;
        self.wait(1100)?;
        self.must_answer(PROMISE, operator, "RESERVE @watched work 9 0 2000", "END 0")?;
        self.must_answer("P15", operator, "CONFIRM @watched work 0", "CONFIRMED")?;
        self.must_answer(PROMISE, operator, "RESERVE @watched work 9 1100 2000", "MSG 1 x\nEND 1")?;
        self.must_answer(PROMISE, operator, &set.replace("skip", "allow"), "SCHEDULE ")
    }

    /// The storm seldom sets the clock back while its schedule runs.
    fn set_back_clock_repeats_no_run(&mut self) -> Flow {
        self.wait(2100)?;
        self.set_clock_by(-3000);
        self.wait(4100)?;
        self.history.excuses.check(PROMISE);
        let runs = schedules::runs("watched", self.disk());
        match runs.is_sorted_by(|(_, earlier_ms), (_, later_ms)| earlier_ms < later_ms) {
            true => Ok(()),
            false => fail(PROMISE, format!("the clock was set back by 3 s, and the runs are {runs:?}")),
        }
    }

    fn only_latest_run_follows_downtime(&mut self) -> Flow {
        self.wait(2100)?;
        self.crash(Hazard::Kill);
        let down_ms = self.machine.now.wall_ms;
        self.machine.wait(10_000 * MILLIS);
        self.serve()?;
        let up_ms = self.machine.now.wall_ms;
        let operator = self.machine.connect();
        // The run can have to wait for new segments.
        self.eventually(|world| {
            let last_ms = schedules::runs("watched", world.disk()).pop().map(|(_, time_ms)| time_ms);
            Ok((last_ms <= Some(down_ms)).then(|| format!("no run follows the start at {up_ms}")))
        })?;
        self.must_answer(PROMISE, operator, "SCHEDULE @watched often delete", "SCHEDULE ")?;
        let mut missed = schedules::runs("watched", self.disk());
        missed.retain(|(_, time_ms)| (down_ms + 1..=up_ms).contains(time_ms));
        match missed[..] {
            [(_, time_ms)] if time_ms > up_ms - PERIOD_MS => Ok(()),
            _ => fail(PROMISE, format!("no broker served from {down_ms} to {up_ms}, and the runs are {missed:?}")),
        }
    }

    fn waiting_runs_outlast_a_crash(&mut self) -> Flow {
        let operator = self.machine.connect();
        self.must_answer(
            PROMISE,
            operator,
            &format!("SCHEDULE @watched often set {EVERY_SECOND} value=x"),
            "SCHEDULE ",
        )?;
        self.must_answer("P3", operator, "ALTER @watched max-message-bytes=1", "ALTERED")?;
        let first_ms = self.machine.now.wall_ms / PERIOD_MS * PERIOD_MS + PERIOD_MS;
        self.wait(3100)?;
        self.crash(Hazard::Kill);
        self.machine.wait(2000 * MILLIS);
        self.serve()?;
        let operator = self.machine.connect();
        self.must_answer("P3", operator, "ALTER @watched max-message-bytes=default", "ALTERED")?;
        self.eventually(|world| {
            let times =
                Vec::from_iter(schedules::runs("watched", world.disk()).into_iter().map(|(_, time_ms)| time_ms));
            let has_both = times.contains(&first_ms) && times.contains(&(first_ms + PERIOD_MS));
            Ok((!has_both).then(|| format!("runs have waited from {first_ms} on, and the runs are {times:?}")))
        })?;
        self.must_answer(PROMISE, operator, "SCHEDULE @watched often delete", "SCHEDULE ")
    }

    fn no_run_begins_beside_a_retry(&mut self) -> Flow {
        let operator = self.machine.connect();
        let set = format!("SCHEDULE @retried often set {EVERY_SECOND} overlap=skip value=x");
        for (request, reply) in [
            (&*format!("CREATE @retried {KEEPS_ALL}"), "CREATED"),
            ("OPEN @retried work start", "OPENED"),
            (&set, "SCHEDULE "),
            ("RESERVE @retried work 9 3000 2000", "MSG 0 x\nEND 1"),
            ("SCHEDULE @retried often pause", "SCHEDULE "),
            ("REJECT @retried work 0", "REJECTED"),
            ("RETRY @retried work all", "RETRIED 1"),
            ("SCHEDULE @retried often resume", "SCHEDULE "),
        ] {
            self.must_answer("P15", operator, request, reply)?;
        }
        self.wait(2100)?;
        self.must_answer(PROMISE, operator, "RESERVE @retried work 9 0 2000", "MSG 1 x\nEND 1")?;
        self.must_answer(PROMISE, operator, "SCHEDULE @retried often delete", "SCHEDULE ")
    }
}
