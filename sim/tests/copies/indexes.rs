//! Nothing heals an index, so one directory can lack it for long. That must not cost a copy.

use super::{config, started, started_with_store};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::CopyId;
use plimsoll_sim::copies::{Reach, Store};
use plimsoll_sim::disk::{Options, POSIX, Seeded, Vandal};

const INDEX: &str = "topics/t/log/00000000000000000000.index";

#[test]
fn p18_an_index_that_only_one_side_has_does_not_make_a_copy_fail() {
    // The read builds the index again.
    for request in ["DELETE @t\n", "PURGE @t 9\n", "READ @t 5 1\n"] {
        for (directories, lacking) in [(2, 0), (2, 1), (1, 0), (1, 1)] {
            let config = Config { index_stride_bytes: 150, index_bytes: 0, recent_bytes: 0, ..config() };
            let options = Options::new(&POSIX);
            let mut machine = super::lowered(config, Needed::Majority, directories, &options);
            machine.store = (directories == 1).then(|| Reach::new(&Store::new(&options), Seeded::new(0, 0)));
            let client = if directories == 1 { started_with_store(&mut machine) } else { started(&mut machine) };
            machine.ask(client, "CREATE @t\n");
            for number in 0..10 {
                machine.ask(client, &format!("PUB @t REPLICATED {number:040}\n"));
            }
            assert!(machine.content_of(CopyId(lacking)).read_file(INDEX).is_some());
            machine.tamper(CopyId(lacking), &|disk| Vandal::new(disk).delete(INDEX));

            machine.reports.clear();
            machine.ask(client, request);
            assert_eq!(machine.ask(client, "PUB REPLICATED a\n"), "OK 0 REPLICATED\n");
            let case = format!("{request:?}, {directories} directories, {lacking} lacks it");
            assert_eq!(machine.reports.iter().find(|report| report.name == "COPY_LOST"), None, "{case}");
            let [in_primary, in_copy] = [0, 1].map(|place| machine.content_of(CopyId(place)).read_file(INDEX));
            assert_eq!(in_primary.is_some(), request.starts_with("READ"), "{case}");
            assert!(in_copy.is_none() || in_copy == in_primary, "{case}");
        }
    }
}

#[test]
fn p18_a_copy_removes_a_file_that_the_primary_had_lost_before_its_removal() {
    const GROUP: &str = "topics/t/groups/g.offset";
    let mut machine = super::lowered(config(), Needed::Majority, 2, &Options::new(&POSIX));
    let client = started(&mut machine);
    machine.ask(client, "CREATE @t\n");
    machine.ask(client, "SEEK @t g 0\n");
    assert_eq!(machine.ask(client, "PUB REPLICATED a\n"), "OK 0 REPLICATED\n");
    assert!(machine.content_of(CopyId(1)).read_file(GROUP).is_some());
    machine.remove_tree(CopyId(0), GROUP);

    machine.reports.clear();
    assert!(machine.ask(client, "DELETE @t g\n").starts_with("DELETED"));
    assert_eq!(machine.ask(client, "PUB REPLICATED b\n"), "OK 1 REPLICATED\n");
    assert_eq!(machine.content_of(CopyId(1)).read_file(GROUP), None);
    assert_eq!(machine.reports.iter().find(|report| report.name == "COPY_LOST"), None);
}
