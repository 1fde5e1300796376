//! Everything that is measured: by the broker, by this process, and the age of the messages that consumers have not got yet.
//!
//! It is taken at most twice a second, however many pages and monitors ask. So they can't load the broker.

use super::access::Access;
use super::caller::Caller;
use super::family::Family;
use super::{console, process};
use crate::ages::{self, Ages};
use plimsoll_client::{Client, Code, Error, Measured};
use plimsoll_core::broker::metrics::SCOPES;
use plimsoll_core::metric::{Metric, MetricKind};
use serde_json::Value;
use std::path::PathBuf;
use std::sync::{Arc, LazyLock, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// How long an answer may be used again.
const FRESH: Duration = Duration::from_millis(500);

const READY: Metric = Metric {
    name: "ready",
    kind: MetricKind::Gauge,
    help: "1 if the broker takes requests, 0 while it starts or stops",
};
const STANDBY: Metric = Metric { name: "standby", kind: MetricKind::Gauge, help: "1 while the process is a standby" };
const NO_STORE: Metric = Metric {
    name: "standby_store_unavailable",
    kind: MetricKind::Gauge,
    help: "1 if this is a standby that could not take over, because its store is empty or can't be read",
};
const SILENCE: Metric = Metric {
    name: "standby_silence_seconds",
    kind: MetricKind::Gauge,
    help: "For how long this standby has seen no write of the other broker",
};
const AGE: Metric = Metric {
    name: ages::NAME,
    kind: MetricKind::Gauge,
    help: "Age of the oldest message that is not acknowledged or confirmed, in a work queue since it is due. 0: there is none",
};
const AGE_IN_TOPIC: Metric = Metric { help: "Age of the first message that is still there. 0: there is none", ..AGE };

/// All metrics: those of the broker, and those that are added here.
pub(super) static FAMILIES: LazyLock<Vec<Family>> = LazyLock::new(|| {
    let of_broker = SCOPES.iter().map(|scope| {
        let mut metrics = (scope.metrics)();
        metrics.extend(match scope.name {
            "broker" => vec![READY, STANDBY, NO_STORE, SILENCE],
            "topic" => vec![AGE_IN_TOPIC],
            "group" | "queue" => vec![AGE],
            _ => Vec::new(),
        });
        Family { scope: scope.name, labels: scope.labels, metrics }
    });
    of_broker.chain(process::families()).collect()
});

/// The values that say whether the process serves or waits.
pub(super) fn role(is_ready: bool, is_standby: bool, lacks_store: bool, silence: Option<Duration>) -> Measured {
    let flags = [(READY, is_ready), (STANDBY, is_standby), (NO_STORE, lacks_store)];
    let mut fields = Vec::from(flags.map(|(metric, flag)| (metric.name, u8::from(flag).to_string())));
    fields.extend(silence.map(|silence| (SILENCE.name, silence.as_secs().to_string())));
    Measured::new("broker", fields)
}

/// How much is asked of the broker.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Detail {
    Metrics,
    /// Also what only the page needs.
    Console,
}

/// What was measured at one moment.
pub(super) struct Measurement {
    pub(super) all: Vec<Measured>,
    /// See [`console::describe`].
    pub(super) console: Option<Value>,
    /// Why the broker has not answered.
    pub(super) trouble: Option<Error>,
}

pub(super) struct Measures {
    access: Access,
    data: PathBuf,
    last: Mutex<Last>,
}

#[derive(Default)]
struct Last {
    client: Option<Client>,
    taken: Option<(Instant, Arc<Measurement>)>,
    ages: Ages,
}

impl Measures {
    pub(super) fn new(access: Access, data: PathBuf) -> Measures {
        Measures { access, data, last: Mutex::default() }
    }

    /// What is measured now, or was half a second ago. Who has signed in gets what this user may see, and nothing that was
    /// measured for others.
    pub(super) fn take(&self, caller: &Caller, detail: Detail) -> Arc<Measurement> {
        if caller.login.is_some() {
            return Arc::new(self.measure(
                caller,
                detail,
                || self.access.open(caller),
                &mut None,
                &mut Ages::default(),
            ));
        }
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((at, taken)) = &last.taken
            && at.elapsed() < FRESH
            && (detail == Detail::Metrics || taken.console.is_some() || taken.trouble.is_some())
        {
            return taken.clone();
        }
        let Last { client, ages, taken } = &mut *last;
        // Two measurements of thousands of topics would take twice the memory.
        *taken = None;
        let taken = Arc::new(self.measure(caller, detail, || self.access.open_unknown(), client, ages));
        last.taken = Some((Instant::now(), taken.clone()));
        taken
    }

    /// Frees the memory of the last measurement.
    pub(super) fn forget(&self) {
        self.last.lock().unwrap_or_else(PoisonError::into_inner).taken = None;
    }

    /// Measures with this client, or connects. Keeps the client if it can be used again.
    fn measure(
        &self,
        caller: &Caller,
        detail: Detail,
        connect: impl FnOnce() -> Result<Client, Error>,
        kept: &mut Option<Client>,
        ages: &mut Ages,
    ) -> Measurement {
        let usual = kept.take().map_or_else(connect, Ok);
        let mut console = None;
        let mut ask = |client: Result<Client, Error>| -> Result<Vec<Measured>, Error> {
            let mut client = client?;
            let mut all = client.metrics()?;
            if detail == Detail::Console {
                console = Some(console::describe(&mut client)?);
            }
            ages.add(&mut client, &mut all)?;
            *kept = Some(client);
            Ok(all)
        };
        let request = match ask(usual) {
            Err(error) if error.is(Code::TooManyConnections) => ask(self.access.open_in_reserve(caller)),
            request => request,
        };
        let (mut all, trouble) = match request {
            Ok(all) => (all, None),
            Err(error) => (Vec::new(), Some(error)),
        };
        let is_full = all.iter().find_map(|of| of.value("disk_full")) == Some("1");
        all.push(role(trouble.is_none(), false, false, None));
        all.extend(process::measure(&self.data, is_full));
        all.push(process::event_loop(self.access.longest_turn()));
        Measurement { all, console, trouble }
    }
}
