use super::*;
use crate::config::ROWS;
use crate::settings::{SETTINGS, Setting};
use alloc::format;

fn with(settings: &[(&str, u64)]) -> Config {
    let mut config = Config::default();
    for (name, value) in settings {
        assert!(compared::values_of(&config).contains_key(*name), "{name}");
        protection::apply(&mut config, name, &format!("{value}"));
    }
    config
}

fn with_users(file: &str) -> Config {
    Config { users: Some(Users::parse(file).expect("users")), ..Config::default() }
}

fn first(config: &Config) -> Agreement {
    Agreement::new(Rc::new(config.clone()), 1, SettingsFile::default(), ComparedSettings::new())
}

fn start(before: &Agreement, writer: u64, config: &Config) -> Agreement {
    let file = SettingsFile::parse(&before.file().render()).expect("a whole file");
    Agreement::new(Rc::new(config.clone()), writer, file, ComparedSettings::new())
}

fn successor(before: &Agreement, config: &Config) -> Agreement {
    start(before, before.writer + 1, config)
}

fn open(agreement: &Agreement) -> Vec<String> {
    agreement.differences().into_iter().filter(|it| !it.is_accepted).map(|it| it.setting).collect()
}

#[test]
fn a_successor_holds_each_value_that_keeps_more_and_no_other() {
    for (name, safer, weaker) in [
        ("retain-age", 0, 5),
        ("retain-age", 9, 5),
        ("retain-bytes", 0, 5),
        ("retain-consumed", 0, 1),
        ("capacity", 9, 5),
        ("on-full", 0, 1),
        ("dedup-sequences", 5, 0),
        ("dedup-age", 0, 5),
        ("dedup-texts", 5, 0),
        ("pack-below-percent", 0, 50),
        ("max-deliveries", 0, 5),
        ("visible", 1, 0),
        ("compact", 0, 2),
        ("compact", 1, 2),
        ("compact-lag", 5, 0),
        ("tombstone-age", 9, 5),
        ("compact-max-lag", 0, 5),
        ("total-capacity", 0, 5),
        ("kafka-group-expiry", 0, 5),
        ("transactional-id-expiry", 9, 5),
        ("max-producers", 9, 5),
        ("replicate", 0, 1),
    ] {
        let (safer, weaker) = (with(&[(name, safer)]), with(&[(name, weaker)]));
        let holding = successor(&first(&safer), &weaker);
        assert_eq!((holding.config(), open(&holding)), (safer.clone(), [name.into()].into()), "{name}");
        let free = successor(&first(&weaker), &safer);
        assert_eq!((free.config(), open(&free)), (safer, Vec::new()), "{name}");
    }
}

#[test]
fn turning_compaction_off_does_not_turn_retention_on() {
    let [compacting, retaining] = [1, 0].map(|compact| with(&[("compact", compact), ("retain-age", 5)]));
    assert_eq!(successor(&first(&compacting), &retaining).config(), compacting);
    assert_eq!(successor(&first(&retaining), &compacting).config(), retaining);
}

#[test]
fn a_value_is_held_through_restarts_reloads_and_takeovers_until_both_machines_agree() {
    let [long, short, shorter] = [9, 5, 3].map(|age| with(&[("retain-age", age)]));
    let mut held = successor(&first(&long), &short);
    held = start(&held, held.writer, &short);
    held.reconfigure(shorter.clone());
    held = successor(&held, &short);
    for standby in [compared::values_of(&long), compared::values_of(&shorter), ComparedSettings::new()] {
        held.compare(standby);
        assert_eq!(held.config(), long);
    }
    held.compare(compared::values_of(&short));
    assert_eq!((held.config(), held.differences()), (short.clone(), Vec::new()));
    assert_eq!(successor(&held, &short).config(), short);
}

#[test]
fn a_primary_gets_what_it_is_given_and_its_successor_goes_by_that() {
    let [long, short] = [9, 5].map(|age| with(&[("retain-age", age)]));
    let mut own = start(&first(&long), 1, &short);
    assert_eq!(own.config(), short);
    own.reconfigure(long.clone());
    assert_eq!(successor(&own, &short).config(), long);
}

#[test]
fn what_was_heard_counts_beside_the_file() {
    let (stored, heard) = (with(&[("retain-age", 5), ("capacity", 9)]), with(&[("retain-age", 9), ("capacity", 5)]));
    let own = Rc::new(with(&[("retain-age", 1), ("capacity", 1)]));
    let agreement = Agreement::new(own, 2, first(&stored).file(), compared::values_of(&heard));
    assert_eq!(agreement.config(), with(&[("retain-age", 9), ("capacity", 9)]));
}

#[test]
fn an_accepted_difference_stays_accepted_in_both_roles_until_a_value_changes() {
    let [long, short, shorter] = [9, 5, 3].map(|age| with(&[("retain-age", age)]));
    let mut primary = first(&long);
    primary.compare(compared::values_of(&short));
    assert_eq!(open(&primary), ["retain-age"]);
    primary.accept();
    let mut next = successor(&primary, &short);
    next.compare(compared::values_of(&long));
    assert_eq!((next.config(), open(&next), next.differences().len()), (short, Vec::new(), 1));
    assert_eq!(successor(&primary, &shorter).config(), long);
}

#[test]
fn every_setting_but_the_memory_is_compared() {
    let mut primary = first(&Config::default());
    let rows = ROWS.iter().map(|row| (row.name, row.range.clone()));
    let defaults = SETTINGS.iter().filter(|row| row.has_broker_default());
    for (name, range) in rows.chain(defaults.map(|row| (compared::name_of(row), row.range()))) {
        let mut seen = Vec::new();
        for value in [range.start(), range.end()] {
            let mut standby = Config::default();
            protection::apply(&mut standby, name, &format!("{value}"));
            primary.compare(compared::parse(&compared::render(&compared::values_of(&standby))));
            seen.extend(open(&primary));
        }
        seen.dedup();
        assert_eq!(seen, Vec::from_iter((name != "memory").then_some(name)));
    }
    primary.compare(compared::parse("on-full=7 later=1"));
    assert_eq!(primary.differences()[0].description, "--on-full: the primary has reject, the standby 7");
}

#[test]
fn a_successor_without_users_goes_by_those_of_its_predecessor() {
    let (guarded, open_to_all) = (with_users("anna $a publish=*"), Config::default());
    let next = successor(&first(&guarded), &open_to_all);
    assert_eq!(successor(&next, &open_to_all).config(), guarded);
    assert!(!format!("{:?}", next.differences()).contains("anna"));
    let others = with_users("bert $b publish=*");
    assert_eq!(successor(&next, &others).config(), others);
}

#[test]
fn a_successor_that_checks_nobody_is_closed_if_its_predecessor_has_checked_certificates() {
    let mut checking = Config::default();
    checking.process.client_authorities.push("a CA".into());
    let mut next = successor(&first(&checking), &Config::default());
    assert_eq!(next.config().users, Some(Users::default()));
    next.accept();
    assert_eq!(next.config().users, None);
}

#[test]
fn other_salts_raise_no_alarm_and_a_password_that_changes_on_one_machine_does() {
    let users = |hash: &str| with_users(&format!("anna ${hash} publish=a,b"));
    let mut primary = first(&users("1"));
    primary.compare(compared::values_of(&with_users("anna $2 publish=b,a")));
    assert_eq!((open(&primary), primary.differences().len()), (Vec::new(), 1));
    primary.reconfigure(users("3"));
    primary.compare(compared::values_of(&users("2")));
    assert_eq!(open(&primary), ["passwords"]);
    primary.compare(compared::values_of(&users("4")));
    assert!(open(&primary).is_empty());
    primary.compare(compared::values_of(&with_users("anna $4 publish=a")));
    assert_eq!(open(&primary), ["users"]);
}

#[test]
fn a_certificate_differs_once_it_has_expired() {
    let mut config = Config::default();
    (config.process.authority, config.process.certificate_ends_ms) = (["a CA".into()].into(), Some(100));
    let mut primary = first(&config);
    primary.compare(compared::values_of(&config));
    assert!(!primary.mark_if_expired(100) && primary.differences().is_empty());
    assert!(primary.mark_if_expired(101) && !primary.mark_if_expired(102));
    assert_eq!(open(&primary), ["tls-cert"]);
}

#[test]
fn nothing_is_removed_after_a_predecessor_that_is_not_known() {
    let own = with(&[("retain-age", 5), ("on-full", 1), ("compact", 2)]);
    let file = SettingsFile { values: protection::keeping_all(&own), ..SettingsFile::default() };
    let defaults = Agreement::new(Rc::new(own), 1, file, ComparedSettings::new()).config().topic_defaults;
    assert_eq!([Setting::RetainMs, Setting::OnFull].map(|setting| defaults.get(setting)), [Some(0); 2]);
    assert!(defaults.get(Setting::CompactLagMs) > Some(0));
}
