//! `queue work --url`: posts each job to a web application, whose status confirms it.

mod crashes;
mod exchange;
mod health;
mod request;

pub(super) use crashes::Judgement;
pub(super) use health::Turn;

use super::super::exec::Task;
use super::super::failure::{Failure, complain};
use super::super::signals::StopRequests;
use super::ending::{Ending, Verdict};
use crate::{escape, text};
use crashes::JobName;
use exchange::{Answer, Endpoint};
use health::{Health, Next, Probe};
use hyper::header::HeaderValue;
use plimsoll_client::Client;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

/// While the application is down, a slot looks this often whether it may go on.
const LOOK: Duration = Duration::from_millis(20);
/// With `--wait`, the application gets at least this long to come back.
const PATIENCE_MIN: Duration = Duration::from_secs(10);

/// The flags.
#[derive(clap::Args, Debug)]
#[group(skip)]
pub(super) struct Args {
    /// Post each message to this web application, instead of running a command. A status of 2xx confirms it
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    /// File whose first line is a secret. Each message is posted with `Authorization: Bearer` and that secret.
    /// Beyond loopback that needs https, or --insecure
    #[arg(long, value_name = "FILE", conflicts_with = "exec")]
    secret_file: Option<PathBuf>,
    /// For https: the certificate that has signed the application's (PEM) [default: those that this machine trusts]
    #[arg(long, value_name = "FILE", conflicts_with = "exec")]
    url_ca: Option<PathBuf>,
}

pub(super) struct WebApp {
    endpoint: Endpoint,
    authorization: Option<HeaderValue>,
    reject_on: Vec<u16>,
    health: Health,
    stop_requests: StopRequests,
}

impl WebApp {
    pub(super) fn new(args: &Args, reject_on: Vec<u16>, is_insecure: bool) -> Result<WebApp, Failure> {
        let url = args.url.as_deref().expect("either --exec or --url is required");
        let mut endpoint = Endpoint::new(url, args.url_ca.as_deref()).map_err(Failure::Usage)?;
        let authorization = args.secret_file.as_deref().map(authorization).transpose()?;
        if authorization.is_some() && !is_insecure {
            endpoint.protect_secret().map_err(Failure::Usage)?;
        }
        let stop_requests =
            StopRequests::take().map_err(|error| Failure::Usage(format!("cannot listen for signals: {error}")))?;
        Ok(WebApp { endpoint, authorization, reject_on, health: Health::new(), stop_requests })
    }

    pub(super) fn stop_requests(&self) -> &StopRequests {
        &self.stop_requests
    }

    /// Waits until a slot may reserve a job. `None`: the worker stops. Fails if the application is down for `patience`.
    pub(super) fn await_turn(
        &self,
        patience: Option<Duration>,
        is_stopping: impl Fn() -> bool,
    ) -> Result<Option<Turn<'_>>, Failure> {
        while !is_stopping() {
            if let Some((down_for, why)) = self.health.outage()
                && patience.is_some_and(|patience| down_for >= patience.max(PATIENCE_MIN))
            {
                let (url, advice) = (&self.endpoint.url, "check the application and --url, or raise --wait");
                return Err(Failure::Refused(format!("{url} takes no jobs ({}); {advice}", escape::text(why))));
            }
            match self.health.next() {
                Next::Go(turn) => return Ok(Some(turn)),
                Next::Wait => thread::sleep(LOOK),
                Next::Probe(probe) => match self.probe(probe, &is_stopping) {
                    Ok(()) => self.health.record_up(),
                    Err(why) => self.record_down(probe, &why, None),
                },
            }
        }
        Ok(None)
    }

    /// Finds out whether the application is there, without giving it a job.
    fn probe(&self, probe: Probe, is_stopping: impl Fn() -> bool) -> Result<(), String> {
        if probe == Probe::Connect {
            return self.endpoint.check_connection();
        }
        match self.endpoint.probe(request::options(&self.endpoint), is_stopping) {
            Answer::Response { status: status @ 502..=504, .. } => Err(format!("HTTP {status}")),
            Answer::Response { .. } => Ok(()),
            Answer::Unreachable(why) | Answer::Broken(why) => Err(why),
            Answer::Abandoned => Err("it does not answer".to_owned()),
        }
    }

    /// Posts a job, and waits for the whole response, or until its lease is lost.
    pub(super) fn post(&self, task: &Task, is_lost: impl Fn() -> bool) -> Ending {
        let at_once = Verdict::Postponed { delay: Duration::ZERO };
        // The slot may have waited for this job since before the outage.
        if self.health.is_down() {
            return Ending::new(at_once, "the application is down".to_owned());
        }
        let request = request::post(&self.endpoint, task, self.authorization.clone());
        let answer = self.endpoint.send(request, || is_lost() || self.stop_requests.is_hurried());
        let status = if let Answer::Response { status, .. } = answer { Some(status) } else { None };
        let reason = answer.describe();
        let verdict = match answer {
            Answer::Abandoned => Verdict::Failed,
            Answer::Unreachable(_) => {
                self.record_down(Probe::Connect, &reason, None);
                at_once
            }
            Answer::Response { status: 200..=299, .. } => self.record_answer(task, Verdict::Done),
            Answer::Response { status, .. } if self.reject_on.contains(&status) => {
                self.record_answer(task, Verdict::Rejected)
            }
            // A proxy says that its application is gone.
            Answer::Broken(_) | Answer::Response { status: 502 | 504, .. } => {
                self.record_down(Probe::Request, &reason, None);
                Verdict::Interrupted
            }
            Answer::Response { status, retry_after, .. } if self.refuses_all_jobs(status) => {
                self.record_down(Probe::Request, &format!("{reason}{}", advice(status)), retry_after);
                Verdict::Postponed { delay: self.health.postpone(task.position) }
            }
            Answer::Response { .. } => self.record_answer(task, Verdict::Failed),
        };
        Ending { status, summary: escape::text(&reason), ..Ending::new(verdict, reason) }
    }

    /// Decides whether a job is to blame for the crash that has interrupted it. The worker must still have its lease.
    pub(super) fn judge(&self, client: &mut Client, task: &Task) -> Judgement {
        let (queue, offset) = (task.group.clone().unwrap_or_default(), task.position.offset);
        let own = JobName { log: task.log.clone(), queue, offset };
        let judgement = self.health.judge(task.position, crashes::other_running_jobs(client, &task.topic, &own));
        thread::sleep(crashes::GRACE);
        judgement
    }

    /// Whether this status is about the application or the worker's flags, and not about the job.
    fn refuses_all_jobs(&self, status: u16) -> bool {
        match status {
            401 | 429 | 503 => true,
            300..=399 | 403..=405 => !self.health.has_confirmed(),
            _ => false,
        }
    }

    fn record_answer(&self, task: &Task, verdict: Verdict) -> Verdict {
        if self.health.record_answer(task.position, verdict == Verdict::Done) {
            complain("queue work", format_args!("{} takes jobs again", self.endpoint.url));
        }
        verdict
    }

    fn record_down(&self, probe: Probe, why: &str, retry_after: Option<Duration>) {
        if self.health.record_down(probe, why, retry_after) {
            let (url, why) = (&self.endpoint.url, escape::text(why));
            complain("queue work", format_args!("{url}: {why}; jobs wait until it takes them"));
        }
    }
}

fn advice(status: u16) -> &'static str {
    match status {
        401 | 403 => "; check --secret-file",
        300..=399 | 404 | 405 => "; check --url",
        _ => "",
    }
}

fn authorization(path: &Path) -> Result<HeaderValue, Failure> {
    let unusable = |why: &str| Failure::Usage(format!("cannot use the secret in {}: {why}", path.display()));
    let content = text::read_file(path, text::SMALL_FILE_BYTES_MAX).map_err(|error| unusable(&error.to_string()))?;
    let secret = content.split(['\n', '\r']).next().unwrap_or_default().trim();
    if secret.is_empty() || !secret.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(unusable("its first line must be ASCII without spaces; `openssl rand -hex 32` makes one"));
    }
    let mut value = HeaderValue::try_from(format!("Bearer {secret}")).expect("it is visible ASCII");
    value.set_sensitive(true);
    Ok(value)
}
