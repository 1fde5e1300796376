//! The first table of `coverage`: in how many seeds two features, or a feature and a fault, have met on one topic.

use super::run::progress;
use plimsoll_sim::batch::{self, Batch};
use plimsoll_sim::excuse::Obligations;
use plimsoll_sim::explore::{self, Preset};
use plimsoll_sim::feature::{Feature, Hazard, Meetings};
use plimsoll_sim::tape::Decider;
use plimsoll_sim::verdict::Verdict;

/// Pairs that can't meet, each with the reason. Today all can.
pub(super) const IMPOSSIBLE_PAIRS: &[(&str, &str)] = &[];

pub(super) struct MeetingTable {
    /// For each feature: a cell for each feature, and then one for each fault.
    rows: Vec<Vec<u64>>,
    pub(super) obligations: Obligations,
    /// The first seed that has failed.
    pub(super) failure: Option<(u64, Verdict)>,
}

fn columns() -> impl Iterator<Item = &'static str> {
    Feature::ALL.iter().map(|feature| feature.name()).chain(Hazard::ALL.iter().map(|hazard| hazard.name()))
}

impl MeetingTable {
    pub(super) fn count(batch: &Batch) -> MeetingTable {
        let mut table = MeetingTable {
            rows: vec![vec![0; columns().count()]; Feature::ALL.len()],
            obligations: Obligations::default(),
            failure: None,
        };
        let one = |seed| (seed, explore::run(Decider::seeded(seed, false), Preset::ANY, None, false));
        let bar = progress(batch.count);
        batch::in_order(batch, &one, &mut |(seed, explored)| {
            bar.inc(1);
            table.add(&explored.meetings);
            table.obligations.merge(&explored.obligations);
            if explored.finished.verdict != Verdict::Clean {
                table.failure.get_or_insert((seed, explored.finished.verdict));
            }
            true
        });
        bar.finish_and_clear();
        table
    }

    fn add(&mut self, meetings: &Meetings) {
        for (row, feature) in self.rows.iter_mut().zip(Feature::ALL) {
            let features = Feature::ALL.iter().map(|other| meetings.have_met(*feature, *other));
            let hazards = Hazard::ALL.iter().map(|hazard| meetings.has_struck(*feature, *hazard));
            for (cell, has_met) in row.iter_mut().zip(features.chain(hazards)) {
                *cell += u64::from(has_met);
            }
        }
    }

    /// Each pair once, with its count.
    pub(super) fn cells(&self) -> Vec<(String, u64)> {
        let mut cells = Vec::new();
        for (index, (row, feature)) in self.rows.iter().zip(Feature::ALL).enumerate() {
            for (count, column) in row.iter().zip(columns()).skip(index + 1) {
                cells.push((format!("{} × {column}", feature.name()), *count));
            }
        }
        cells
    }

    /// The columns are the features, by the numbers of their rows.
    pub(super) fn print(&self) {
        let numbers: String = (1..=self.rows.len()).map(|number| format!(" {number:>4}")).collect();
        println!("{:<15}{numbers}", "");
        for (index, name) in columns().enumerate() {
            let number = if index < self.rows.len() { (index + 1).to_string() } else { String::new() };
            let counts: String = self.rows.iter().take(index + 1).map(|row| format!(" {:>4}", row[index])).collect();
            println!("{number:>2} {name:<12}{counts}");
        }
    }
}
