//! The lease and the delays of `queue work`: those of its flags, or else those of the queue's settings.

use super::super::values;
use std::time::Duration;

/// The shortest lease. A shorter one could end before the worker extends it.
const LEASE_MIN: Duration = Duration::from_secs(1);
const LEASE: Duration = Duration::from_secs(30);
const DELAY: Duration = Duration::from_secs(1);
const DELAY_MAX: Duration = Duration::from_secs(300);

/// The flags.
#[derive(clap::Args, Debug)]
pub(super) struct Terms {
    /// The duration of a lease. If the worker hangs, another one gets the message after this time [default: the queue's lease, or 30s]
    #[arg(long, value_name = "TIME", value_parser = lease)]
    pub(super) lease: Option<Duration>,
    /// If the command fails, the message can be reserved again after this time [default: the queue's retry, or 1s]
    #[arg(long, value_name = "TIME", value_parser = values::duration)]
    delay: Option<Duration>,
    /// The longest delay. The delay doubles with each delivery [default: with the queue's retry its retry-max, or 5m]
    #[arg(long, value_name = "TIME", value_parser = values::duration)]
    delay_max: Option<Duration>,
    #[arg(long = "timeout", hide = true, value_name = "TIME", value_parser = no_timeout)]
    _timeout: Option<String>,
}

fn no_timeout(_: &str) -> Result<String, &'static str> {
    Err("the timeout is a setting of the queue; set it with `plimsoll queue alter QUEUE --timeout TIME`")
}

fn lease(text: &str) -> Result<Duration, String> {
    values::duration(text).and_then(|lease| match lease < LEASE_MIN {
        true => Err("must be at least 1s".to_owned()),
        false => Ok(lease),
    })
}

/// The settings of a queue, as the broker lists them. There are none if the queue does not exist yet.
#[derive(Default)]
pub(super) struct Settings(pub(super) Vec<(String, String)>);

impl Settings {
    pub(super) fn number(&self, name: &str) -> Option<u64> {
        self.0.iter().find(|(known, _)| known == name)?.1.parse().ok()
    }

    pub(super) fn time(&self, name: &str) -> Option<Duration> {
        self.number(name).filter(|ms| *ms > 0).map(Duration::from_millis)
    }
}

impl Terms {
    pub(super) fn lease(&self, queue: &Settings) -> Duration {
        self.lease.or(queue.time("lease-ms")).unwrap_or(LEASE).max(LEASE_MIN)
    }

    /// The delay to ask for after this delivery has failed. With 0 the broker takes that of the queue.
    pub(super) fn delay(&self, queue: &Settings, deliveries: u64) -> Duration {
        let retry = queue.time("retry-ms");
        if retry.is_some() && self.delay.is_none() && self.delay_max.is_none() {
            return Duration::ZERO;
        }
        let doubled = deliveries.saturating_sub(1).min(31);
        let delay = self.delay.or(retry).unwrap_or(DELAY).saturating_mul(1 << doubled);
        // `--delay 0s` goes before the queue's setting too.
        let least = Duration::from_millis(retry.is_some().into());
        delay.min(self.delay_max.unwrap_or(DELAY_MAX)).max(least)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_go_before_the_queue_and_the_queue_before_the_defaults() {
        let time = |ms: Option<u64>| ms.map(Duration::from_millis);
        let queue = |retry: &str| Settings(vec![("retry-ms".into(), retry.into()), ("lease-ms".into(), "200".into())]);
        for (delay, delay_max, retry, third) in [
            (None, None, "0", 4000),
            (None, None, "50", 0),
            (None, Some(150), "50", 150),
            (Some(10), None, "50", 40),
            (Some(0), None, "50", 1),
            (Some(0), None, "0", 0),
        ] {
            let terms = Terms { lease: None, delay: time(delay), delay_max: time(delay_max), _timeout: None };
            assert_eq!(terms.delay(&queue(retry), 3).as_millis(), third, "{terms:?} {retry}");
            assert_eq!((terms.lease(&queue(retry)), terms.lease(&Settings::default())), (LEASE_MIN, LEASE));
        }
    }
}
