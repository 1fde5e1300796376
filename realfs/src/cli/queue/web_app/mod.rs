//! `queue work --url`: posts each job to a web application, whose status confirms it.
//!
//! A request that was sent is a delivery, unless the application declines it.

mod breaker;
mod exchange;
mod request;
mod turns;

pub(super) use turns::Turn;

use super::super::exec::Task;
use super::super::failure::{Failure, complain};
use super::super::signals::StopRequests;
use super::ending::{Ending, SpecialCodes, Verdict};
use crate::{escape, text};
use breaker::{Attempt, Breaker, News};
use exchange::{Answer, Endpoint};
use hyper::header::HeaderValue;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};
use turns::{Next, Turns};

/// A slot without a turn looks this often whether it may go on.
const LOOK: Duration = Duration::from_millis(20);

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
    codes: SpecialCodes,
    turns: Turns,
    stop_requests: StopRequests,
}

impl WebApp {
    pub(super) fn new(args: &Args, codes: SpecialCodes, is_insecure: bool) -> Result<WebApp, Failure> {
        let url = args.url.as_deref().expect("either --exec or --url is required");
        let mut endpoint = Endpoint::new(url, args.url_ca.as_deref()).map_err(Failure::Usage)?;
        let authorization = args.secret_file.as_deref().map(authorization).transpose()?;
        if authorization.is_some() && !is_insecure {
            endpoint.protect_secret().map_err(Failure::Usage)?;
        }
        let stop_requests =
            StopRequests::take().map_err(|error| Failure::Usage(format!("cannot listen for signals: {error}")))?;
        Ok(WebApp { endpoint, authorization, codes, turns: Turns::new(), stop_requests })
    }

    pub(super) fn stop_requests(&self) -> &StopRequests {
        &self.stop_requests
    }

    /// Waits until a slot may reserve a job. `None`: the worker stops.
    /// Fails if the application takes no job for `wait`.
    pub(super) fn await_turn(
        &self,
        wait: Option<Duration>,
        is_stopping: impl Fn() -> bool,
    ) -> Result<Option<Turn<'_>>, Failure> {
        while !is_stopping() {
            let why = self.turns.with_breaker(|breaker, now| breaker.reason_to_give_up(wait?, now).map(escape::text));
            if let Some(why) = why {
                let (url, advice) =
                    (&self.endpoint.url, "check the application, --url and --reject-on, or raise --wait");
                return Err(Failure::Refused(format!("{url} takes no jobs ({why}); {advice}")));
            }
            match self.turns.next() {
                Next::Go(turn) => return Ok(Some(turn)),
                Next::Wait => thread::sleep(LOOK),
                Next::Probe(_probe) => match self.endpoint.check_connection() {
                    Ok(()) => self.record(|breaker, _| breaker.record_reachable()),
                    Err(why) => self.record(|breaker, now| breaker.record_unreachable(&why, now)),
                },
            }
        }
        Ok(None)
    }

    /// Whether the queue may look empty only because jobs were passed over for a trial.
    pub(super) fn is_searching(&self) -> bool {
        self.turns.with_breaker(|breaker, now| breaker.is_searching(now))
    }

    /// Posts a job, and waits for the whole response, or until its lease is lost.
    pub(super) fn post(&self, task: &Task, turn: &Turn<'_>, is_lost: impl Fn() -> bool) -> Ending {
        let job = task.position;
        let attempt = Attempt { job, is_retry: task.deliveries > Some(1), begun: Instant::now() };
        if let Some(delay) = self.turns.hold_back(turn, attempt) {
            return Ending::new(Verdict::Postponed { delay }, "it was not sent".to_owned());
        }
        let request = request::post(&self.endpoint, task, self.authorization.clone());
        let answer = self.endpoint.send(request, || is_lost() || self.stop_requests.is_hurried());
        let status = if let Answer::Response { status, .. } = answer { Some(status) } else { None };
        let reason = answer.describe();
        let verdict = match answer {
            Answer::Unreachable(_) => {
                self.record(|breaker, now| breaker.record_unreachable(&reason, now));
                Verdict::Postponed { delay: Duration::ZERO }
            }
            Answer::Response { status: 200..=299, .. } => {
                self.record(|breaker, now| breaker.record_success(attempt, now));
                Verdict::Done
            }
            Answer::Response { status, retry_after, .. }
                if let Some(verdict) = self.codes.verdict(status, retry_after) =>
            {
                self.record(|breaker, now| breaker.record_success(attempt, now));
                verdict
            }
            Answer::Response { status: 401 | 429, retry_after, .. } => {
                let why = format!("{reason}{}", advice(status));
                let (delay, news) =
                    self.turns.with_breaker(|breaker, now| breaker.record_decline(job, &why, retry_after, now));
                self.tell(news);
                Verdict::Postponed { delay }
            }
            Answer::Response { .. } | Answer::Broken(_) | Answer::Abandoned => {
                let why = format!("{reason}{}", advice(status));
                self.record(|breaker, now| breaker.record_failure(attempt, &why, now));
                // 502 is how a proxy passes on a broken connection.
                let has_broken_off = matches!(answer, Answer::Broken(_) | Answer::Response { status: 502, .. });
                if has_broken_off { Verdict::Interrupted } else { Verdict::Failed }
            }
        };
        let output = if let Answer::Response { body, .. } = answer { body } else { Vec::new() };
        Ending { status, output, summary: escape::text(&reason) + advice(status), ..Ending::new(verdict, reason) }
    }

    /// An interrupted job may have crashed the application, or may only have run beside the one that did.
    pub(super) fn run_alone_next_time(&self, task: &Task) {
        self.turns.run_alone(task.position);
    }

    fn record(&self, result: impl FnOnce(&mut Breaker, Instant) -> Option<News>) {
        self.tell(self.turns.with_breaker(result));
    }

    fn tell(&self, news: Option<News>) {
        let url = &self.endpoint.url;
        let line = match news {
            None => return,
            Some(News::Unavailable(why)) => format!("{url}: {}; jobs wait until it takes them", escape::text(why)),
            Some(News::Opened(why)) => {
                let why = escape::text(why);
                format!("{url}: several jobs in a row have failed ({why}); trying one at a time until one succeeds")
            }
            Some(News::Recovered) => format!("{url} takes jobs again"),
        };
        complain("queue work", line);
    }
}

fn advice(status: Option<u16>) -> &'static str {
    match status {
        Some(401 | 403) => "; check --secret-file",
        Some(300..=399 | 404 | 405) => "; check --url",
        Some(504) => "; the job may still run, so raise the timeout of the proxy",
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
