//! The report: a page of 80 columns, or JSON.

use super::super::bench::report::rounded;
use super::super::table::Table;
use super::checklist::{Checklist, Item};
use super::results::{Measure, Results};
use super::warnings::{Facts, Warning};
use indicatif::HumanBytes;
use serde_json::{Value, json};
use std::io::{self, Write};
use std::path::Path;

const COLUMNS: usize = 80;

pub(super) struct Page<'a> {
    /// The directory that was measured.
    pub(super) directory: &'a Path,
    pub(super) facts: &'a Facts,
    pub(super) results: &'a Results,
    pub(super) warnings: &'a [Warning],
    pub(super) checklist: &'a Checklist,
}

impl Page<'_> {
    /// One object.
    pub(super) fn json(&self) -> Value {
        let Page { facts, results, .. } = self;
        let measure = |measure: &Measure| {
            json!({
                "per_second": rounded(measure.rate(), 1),
                "p50_us": rounded(measure.micros(0.5), 1),
                "p99_us": rounded(measure.micros(0.99), 1),
            })
        };
        let cases = results.cases.iter().map(|case| {
            let mut object = json!({
                "level": case.level.as_str(),
                "producers": case.producers,
                "predicted": measure(&case.predicted),
            });
            if let Some(achieved) = &case.achieved {
                object["broker"] = measure(achieved);
                object["broker_to_predicted"] = rounded(achieved.rate() / case.predicted.rate(), 3);
            }
            object
        });
        let disks = facts.disks.iter().map(|disk| json!({ "name": disk.name, "write_cache": disk.write_cache }));
        let warnings = self.warnings.iter().map(|warning| {
            json!({
                "name": warning.name,
                "endangers_durability": warning.endangers_durability,
                "problem": warning.problem,
                "next": warning.next,
            })
        });
        let item = |Item { name, result }: &Item| {
            let (Ok(text) | Err(text)) = result;
            json!({ "name": name, "ok": result.is_ok(), "text": text })
        };
        let broker = match self.checklist {
            Checklist::NoBroker => Value::Null,
            Checklist::NotChecked(reason) => json!({ "not_checked": reason }),
            Checklist::Checked(items) => json!({ "items": Vec::from_iter(items.iter().map(item)) }),
        };
        json!({
            "directory": self.directory.to_string_lossy(),
            "file_system": facts.mount.as_ref().map(|mount| &mount.kind),
            "source": facts.mount.as_ref().map(|mount| &mount.source),
            "disks": disks.collect::<Vec<_>>(),
            "free_bytes": facts.free_bytes,
            "free_inodes": facts.free_files,
            "forces": { "append": measure(&results.append), "zeroed": measure(&results.zeroed) },
            "publishing": cases.collect::<Vec<_>>(),
            "warnings": warnings.collect::<Vec<_>>(),
            "broker": broker,
        })
    }

    /// Prints the page.
    pub(super) fn print(&self, out: &mut impl Write) -> io::Result<()> {
        writeln!(out, "{}", self.directory.display())?;
        for line in wrapped(&self.place()) {
            writeln!(out, "{line}")?;
        }
        writeln!(out)?;

        let cells = |measure: &Measure| {
            let micros = [0.5, 0.99].map(|quantile| format!("{:.0}", measure.micros(quantile)));
            [format!("{:.0}", measure.rate())].into_iter().chain(micros)
        };
        let mut table = Table::new(&["write and force", "a second", "p50 µs", "p99 µs"]);
        for (name, measure) in
            [("at the end of a file", &self.results.append), ("into zeroed space", &self.results.zeroed)]
        {
            table.row([name.to_owned()].into_iter().chain(cells(measure)));
        }
        table.print(out)?;

        writeln!(out, "\nExpect this from Plimsoll, if each producer waits for the reply:")?;
        let is_checked = self.results.cases.iter().any(|case| case.achieved.is_some());
        let of_broker = if is_checked { &["broker/s", "p50 µs", "p99 µs", "ratio"][..] } else { &[] };
        let mut table = Table::new(&[&["level", "producers", "messages/s", "p50 µs", "p99 µs"], of_broker].concat());
        for case in &self.results.cases {
            let mut row = vec![case.level.as_str().to_owned(), case.producers.to_string()];
            row.extend(cells(&case.predicted));
            if let Some(achieved) = &case.achieved {
                row.extend(cells(achieved));
                row.push(format!("{:.2}", achieved.rate() / case.predicted.rate()));
            }
            table.row(row);
        }
        table.print(out)?;

        writeln!(out)?;
        if self.warnings.is_empty() {
            writeln!(out, "Nothing is wrong with the disk.")?;
        }
        for warning in self.warnings {
            let head = if warning.endangers_durability { "DANGER: " } else { "Note: " };
            for line in wrapped(&format!("{head}{} {}", warning.problem, warning.next)) {
                writeln!(out, "{line}")?;
            }
        }
        self.print_checklist(out)
    }

    fn print_checklist(&self, out: &mut impl Write) -> io::Result<()> {
        let paragraphs = match self.checklist {
            Checklist::NoBroker => vec!["No broker serves from this directory, so no setup was checked.".to_owned()],
            Checklist::NotChecked(reason) => vec![format!("The broker's setup was not checked: {reason}")],
            Checklist::Checked(items) => {
                let line = |Item { name, result }: &Item| match result {
                    Ok(found) => format!("OK {name}: {found}"),
                    Err(problem) => format!("TO DO {name}: {problem}"),
                };
                ["The broker's setup for production:".to_owned()].into_iter().chain(items.iter().map(line)).collect()
            }
        };
        writeln!(out)?;
        for line in paragraphs.iter().flat_map(|paragraph| wrapped(paragraph)) {
            writeln!(out, "{line}")?;
        }
        Ok(())
    }

    /// `ext4 on /dev/sda2, 56 GiB free; forces flush the cache of sda`
    fn place(&self) -> String {
        let Facts { mount, disks, free_bytes, .. } = self.facts;
        let mount = mount.as_ref().map_or("unknown file system".to_owned(), |m| format!("{} on {}", m.kind, m.source));
        let disks = disks.iter().map(|disk| match disk.is_flushed() {
            true => format!("; forces flush the cache of {}", disk.name),
            false => format!("; {} says that it needs no flush", disk.name),
        });
        format!("{mount}, {} free{}", HumanBytes(*free_bytes), disks.collect::<String>())
    }
}

/// Breaks a text into lines. Each line after the first is indented.
fn wrapped(text: &str) -> Vec<String> {
    let mut lines = vec![String::new()];
    for word in text.split(' ') {
        let line = lines.last_mut().expect("there is one");
        if line.chars().count() + 1 + word.chars().count() > COLUMNS {
            lines.push(format!("  {word}"));
        } else {
            if !line.is_empty() {
                line.push(' ');
            }
            line.push_str(word);
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_has_80_columns() {
        let words = "word ".repeat(40);
        let lines = wrapped(words.trim_end());
        assert_eq!(lines.iter().map(|line| line.chars().count()).collect::<Vec<_>>(), [79, 76, 46]);
        assert_eq!(lines.iter().map(|line| line.trim()).collect::<Vec<_>>().join(" "), words.trim_end());
    }
}
