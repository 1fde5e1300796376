//! `/metrics`: the text format of Prometheus, version 0.0.4.

use super::family::Family;
use super::measures::FAMILIES;
use plimsoll_client::Measured;
use plimsoll_core::metric::{Metric, MetricKind};
use std::collections::BTreeMap;
use std::fmt::Write;

/// The content type.
pub(super) const KIND: &str = "text/plain; version=0.0.4; charset=utf-8";

/// Writes all values, those of one metric after each other.
pub(super) fn write(all: &[Measured]) -> String {
    let mut of_scope: BTreeMap<&str, Vec<&Measured>> = BTreeMap::new();
    for measured in all {
        of_scope.entry(&measured.scope).or_default().push(measured);
    }
    let mut out = String::with_capacity(64 << 10);
    for family in FAMILIES.iter() {
        let measured = of_scope.remove(family.scope).unwrap_or_default();
        // The labels are written once for each thing, and not for each of its values.
        let labelled: Vec<(String, &Measured)> = measured.into_iter().map(|of| (labels(family, of), of)).collect();
        for (at, metric) in family.metrics.iter().enumerate() {
            write_metric(&mut out, family, metric, at, &labelled);
        }
    }
    out
}

fn write_metric(out: &mut String, family: &Family, metric: &Metric, at: usize, labelled: &[(String, &Measured)]) {
    let Metric { name, kind, help } = metric;
    let name = match family.scope {
        "broker" => format!("plimsoll_{name}"),
        "process" => format!("process_{name}"),
        scope => format!("plimsoll_{scope}_{name}"),
    };
    let kind = match kind {
        MetricKind::Counter => "counter",
        MetricKind::Gauge => "gauge",
        MetricKind::Histogram => "histogram",
    };
    let mut is_first = true;
    for (labels, of) in labelled {
        // Nearly always the value stands in its place.
        let expected = of.field(family.labels.len() + at).filter(|(known, _)| *known == metric.name);
        let Some(value) = expected.map(|(_, value)| value).or_else(|| of.value(metric.name)) else { continue };
        if std::mem::take(&mut is_first) {
            let _ = writeln!(out, "# HELP {name} {help}\n# TYPE {name} {kind}");
        }
        if metric.kind == MetricKind::Histogram {
            write_histogram(out, &name, labels, value);
            continue;
        }
        out.push_str(&name);
        if !labels.is_empty() {
            out.extend(["{", labels, "}"]);
        }
        out.extend([" ", value, "\n"]);
    }
}

/// `<bound>:<number>,…,inf:<number>,sum:<sum>`, as the broker tells it.
fn write_histogram(out: &mut String, name: &str, labels: &str, value: &str) {
    let comma = if labels.is_empty() { "" } else { "," };
    let own = if labels.is_empty() { String::new() } else { format!("{{{labels}}}") };
    for (bound, number) in value.split(',').filter_map(|part| part.split_once(':')) {
        let _ = match bound {
            "sum" => writeln!(out, "{name}_sum{own} {number}"),
            "inf" => {
                writeln!(out, "{name}_bucket{{{labels}{comma}le=\"+Inf\"}} {number}\n{name}_count{own} {number}")
            }
            bound => writeln!(out, "{name}_bucket{{{labels}{comma}le=\"{bound}\"}} {number}"),
        };
    }
}

/// `topic="orders",group="billing"`.
fn labels(family: &Family, of: &Measured) -> String {
    let own = of.fields().take(family.labels.len()).filter(|(name, _)| family.labels.contains(name));
    own.map(|(name, value)| format!("{name}=\"{}\"", escape(value))).collect::<Vec<_>>().join(",")
}

/// The format has these three escapes and no others.
fn escape(label: &str) -> String {
    label.replace('\\', r"\\").replace('"', "\\\"").replace('\n', r"\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_of_one_metric_stand_together_under_their_help() {
        let measured = |scope: &str, fields: &[(&str, &str)]| Measured::new(scope, fields.iter().copied());
        let text = write(&[
            measured("topic", &[("topic", "a"), ("bytes", "1"), ("segments", "2")]),
            measured("publish", &[("level", "DURABLE"), ("seconds", "0.001:2,inf:3,sum:0.5")]),
            measured("topic", &[("topic", "b"), ("bytes", "3")]),
        ]);
        let lines: Vec<&str> = text.lines().filter(|line| !line.starts_with("# HELP")).collect();
        let expected = [
            "# TYPE plimsoll_publish_seconds histogram",
            "plimsoll_publish_seconds_bucket{level=\"DURABLE\",le=\"0.001\"} 2",
            "plimsoll_publish_seconds_bucket{level=\"DURABLE\",le=\"+Inf\"} 3",
            "plimsoll_publish_seconds_count{level=\"DURABLE\"} 3",
            "plimsoll_publish_seconds_sum{level=\"DURABLE\"} 0.5",
            "# TYPE plimsoll_topic_bytes gauge",
            "plimsoll_topic_bytes{topic=\"a\"} 1",
            "plimsoll_topic_bytes{topic=\"b\"} 3",
            "# TYPE plimsoll_topic_segments gauge",
            "plimsoll_topic_segments{topic=\"a\"} 2",
        ];
        assert_eq!(lines, expected);
    }
}
