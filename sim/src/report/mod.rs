//! Shows a run as an HTML page. Each step is a row; clients, the broker's memory, the page cache and the platter are columns. The
//! Plimsoll line separates what survives a power loss from what may be lost.
//!
//! The page is a single file without scripts or external resources, so it can be sent by mail.

use crate::promise::PROMISES;
use crate::trace::{Kind, Lane, Line};
use crate::verdict::{Finished, Verdict};
use std::fmt::Write;

/// The page shows at most this many steps. Of a longer run it shows the first steps, which say what kind of run it is, and the last
/// ones, which say what went wrong.
const STEPS_MAX: usize = 900;
const FIRST_STEPS: usize = 150;

const STYLE: &str = include_str!("style.css");

/// Renders a run whose trace was recorded in words.
pub fn render(finished: &Finished, title: &str) -> String {
    let lines = finished.trace.lines.as_deref().unwrap_or_default();
    let mut page = String::new();
    let has_failed = finished.verdict != Verdict::Clean;
    write!(
        page,
        "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n<meta name=\"viewport\" content=\"width=device-width\">\n\
         <title>{title}</title>\n<style>\n{STYLE}</style>\n</head>\n<body>\n<header>\n<h1>{title}</h1>\n\
         <p class=\"verdict {class}\"><strong>{promise}</strong> {words}{link}</p>\n",
        title = escape(title),
        class = if has_failed { "broken" } else { "kept" },
        promise = if has_failed { name_of(finished.verdict.promise()) } else { "All promises were kept.".into() },
        link = if has_failed { " – <a href=\"#broken\">show the step</a>" } else { "" },
        words = if has_failed { escape(finished.verdict.words()) } else { String::new() },
    )
    .expect("a string");
    figures(&mut page, finished);
    page.push_str(LEGEND);
    decisions(&mut page, finished);
    page.push_str("</header>\n");
    table(&mut page, lines, has_failed);
    page.push_str("</body>\n</html>\n");
    page
}

/// The promise with its name: `P4, readers below the line:`.
fn name_of(promise: &str) -> String {
    match PROMISES.iter().find(|(number, _)| *number == promise) {
        Some((number, name)) => format!("{number}, {name}:"),
        None => format!("{promise}:"),
    }
}

const LEGEND: &str = "<p>Each row is a step, in the order in which they happened. A message moves from left to right: a client sends it, the \
broker keeps it in memory, a write copies it into the <em>page cache</em>, and a <em>force</em> (fsync) copies it onto the <em>platter</em>. \
When the process is killed, its memory is lost. When the power is lost, the page cache is lost, too. The blue line between cache and \
platter is the <em>Plimsoll line</em>: everything to the right of it must survive. Its numbers are the durable watermark.</p>\n";

fn figures(page: &mut String, finished: &Finished) {
    let stats = &finished.stats;
    let figures = [
        ("steps", finished.steps),
        ("requests answered", stats.requests),
        ("forces", stats.forces),
        ("rolls", stats.rolls),
        ("starts", stats.starts),
        ("kills", stats.kills),
        ("power losses", stats.power_losses),
        ("injected faults", stats.faults),
    ];
    page.push_str("<ul class=\"figures\">\n");
    for (name, value) in figures {
        writeln!(page, "<li><b>{value}</b> {name}</li>").expect("a string");
    }
    page.push_str("</ul>\n");
}

/// The tape of the run. A long one is folded.
fn decisions(page: &mut String, finished: &Finished) {
    let lines = &finished.tape.lines;
    if lines.is_empty() {
        return;
    }
    let open = if lines.len() <= 40 { " open" } else { "" };
    write!(page, "<details{open}><summary>The {} decisions of this run (its tape)</summary>\n<ol>\n", lines.len())
        .expect("a string");
    for line in lines {
        writeln!(page, "<li>{}</li>", escape(&line.to_string())).expect("a string");
    }
    page.push_str("</ol></details>\n");
}

fn table(page: &mut String, lines: &[Line], has_failed: bool) {
    page.push_str(
        "<table>\n<colgroup><col class=\"time\"><col class=\"clients\"><col class=\"memory\"><col class=\"cache\"><col class=\"line\">\
         <col class=\"platter\"></colgroup>\n<thead><tr><th>ms</th><th>clients</th><th>broker (memory)</th><th>page cache</th>\
         <th class=\"line\" title=\"the Plimsoll line\"></th><th>platter</th></tr></thead>\n<tbody>\n",
    );
    let cut = lines.len().saturating_sub(STEPS_MAX);
    let mut watermark = None;
    for (at, step) in lines.iter().enumerate() {
        if cut > 0 && (FIRST_STEPS..FIRST_STEPS + cut).contains(&at) {
            if at == FIRST_STEPS {
                writeln!(page, "<tr class=\"cut\"><td></td><td colspan=\"5\">{cut} steps are not shown</td></tr>")
                    .expect("a string");
            }
            watermark = step.watermark.or(watermark);
            continue;
        }
        let is_last = at + 1 == lines.len();
        row(page, step, is_last && has_failed, &mut watermark);
    }
    page.push_str("</tbody>\n</table>\n");
}

/// Writes a step. `watermark` is the one that was shown last; a row shows the watermark only when it has changed.
fn row(page: &mut String, step: &Line, is_break: bool, watermark: &mut Option<u64>) {
    let ms = step.at_ns as f64 / 1e6;
    let text = escape(&step.text);
    let moved = step.watermark.filter(|_| step.watermark != *watermark);
    *watermark = step.watermark.or(*watermark);
    let mark = moved.map_or(String::new(), |mark| format!("<span>{mark}</span>"));
    let (column, text) = match step.lane {
        _ if is_break => return whole_row(page, "break\" id=\"broken", ms, &text),
        Lane::World if step.kind == Kind::Crash => return whole_row(page, "crash", ms, &format!("{BOLT}{text}")),
        Lane::World => return whole_row(page, "world", ms, &text),
        Lane::Auditor => (0, format!("<i>auditor</i> {text}")),
        Lane::Client(number) => (0, format!("<i class=\"c{}\">client {number}</i> {text}", number % 6)),
        Lane::Broker => (1, text),
        Lane::Cache => (2, text),
        Lane::Disk => (3, text),
    };
    let class = match step.kind {
        Kind::Failure => " class=\"failed\"",
        Kind::Lost => " class=\"lost\"",
        Kind::Kept => " class=\"left\"",
        Kind::Reply => " class=\"reply\"",
        Kind::Plain | Kind::Crash if step.lane == Lane::Disk => " class=\"forced\"",
        Kind::Plain | Kind::Crash => "",
    };
    write!(page, "<tr><td>{ms:.3}</td>").expect("a string");
    for at in 0..4 {
        if at == 3 {
            write!(page, "<td class=\"line\">{mark}</td>").expect("a string");
        }
        match column == at {
            true => write!(page, "<td{class}>{text}</td>").expect("a string"),
            false => page.push_str("<td></td>"),
        }
    }
    page.push_str("</tr>\n");
}

fn whole_row(page: &mut String, class: &str, ms: f64, text: &str) {
    writeln!(page, "<tr class=\"{class}\"><td>{ms:.3}</td><td colspan=\"5\">{text}</td></tr>").expect("a string");
}

const BOLT: &str = "<svg viewBox=\"0 0 10 16\" width=\"10\" height=\"16\" aria-hidden=\"true\"><path d=\"M6 0 0 9h4l-1 7 7-10H5z\"/></svg> ";

fn escape(text: &str) -> String {
    text.chars().fold(String::new(), |mut out, c| {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            c if c.is_control() => out.push('·'),
            c => out.push(c),
        }
        out
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch;

    #[test]
    fn a_page_is_complete_and_loads_nothing() {
        let page = render(&batch::record_seed(3, None), "Seed 3 & <others>");
        assert!(page.ends_with("</html>\n"));
        assert!(page.contains("Seed 3 &amp; &lt;others&gt;"));
        for foreign in ["http:", "https:", "<script", "src=", "@import"] {
            assert!(!page.contains(foreign), "{foreign}");
        }
        let rows = page.matches("<tr").count();
        assert!((50..STEPS_MAX + 10).contains(&rows), "{rows} rows");
    }
}
