//! The second table of `coverage`: how many obligations of each promise were checked, and how many excused.

use plimsoll_sim::excuse::{Excuse, Obligations};
use serde_json::{Value, json};

/// P17 is no obligation within a run: `run --twice` checks it.
fn promises() -> impl Iterator<Item = String> {
    (1..=28).filter(|number| *number != 17).map(|number| format!("P{number}"))
}

pub(super) fn print(obligations: &Obligations) {
    println!("{:<8}{:>10}{:>10}{:>8}  excuses", "promise", "checked", "excused", "share");
    for promise in promises() {
        let (checked, by_excuse) = (obligations.checked(&promise), obligations.excused(&promise));
        let excused: u64 = by_excuse.iter().map(|(_, count)| count).sum();
        let per_mille = (1000 * excused).div_ceil((checked + excused).max(1));
        let share = format!("{}.{} %", per_mille / 10, per_mille % 10);
        let excuses: String = by_excuse.iter().map(|(excuse, count)| format!("  {}={count}", excuse.name())).collect();
        println!("{promise:<8}{checked:>10}{excused:>10}{share:>8}{excuses}");
    }
}

pub(super) fn print_reasons() {
    for excuse in Excuse::ALL {
        println!("excuse {}\n    {}", excuse.name(), excuse.quote());
    }
}

pub(super) fn to_json(obligations: &Obligations) -> Value {
    let mut rows = json!({});
    for promise in promises() {
        let excused = obligations.excused(&promise).into_iter().map(|(excuse, count)| (excuse.name(), count));
        rows[&promise] = json!({"checked": obligations.checked(&promise), "excused": Value::from_iter(excused)});
    }
    rows
}
