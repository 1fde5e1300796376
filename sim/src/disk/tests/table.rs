//! What each file system leaves after a power loss, for typical sequences of effects: what the profiles allow, and what real file
//! systems were seen to leave.

use super::*;

/// What happened to a file, in one word.
pub(super) fn describe(found: Option<&[u8]>, old: &[u8], new: &[u8]) -> &'static str {
    let Some(found) = found else { return "absent" };
    let is_zero = |bytes: &[u8]| bytes.iter().all(|byte| *byte == 0);
    let sector_of = |bytes: &[u8], at: usize, length: usize| -> Vec<u8> {
        let mut sector = bytes.get(at..).unwrap_or(&[]).to_vec();
        sector.resize(length, 0);
        sector
    };
    let clean = found.chunks(512).enumerate().all(|(index, chunk)| {
        let is = |bytes| sector_of(bytes, index * 512, chunk.len()) == chunk;
        is_zero(chunk) || is(old) || is(new)
    });
    match () {
        _ if found.is_empty() => "empty",
        _ if found == new => "new",
        _ if found == old => "old",
        _ if is_zero(found) && found.len() == new.len() => "zeros",
        _ if !clean => "garbage",
        _ if found.len() != new.len() && found.len() != old.len() => "other-size",
        _ => "mixed",
    }
}

/// A row of the table: a sequence of effects, and for each profile (posix, posix-torn, ext4, ext4-writeback, xfs, btrfs) exactly
/// the words that describe `A` after a power loss. They must include the measured ones, which real file systems have left.
struct CrashCase {
    sequence: &'static str,
    run: fn(&mut Process),
    old: fn() -> Vec<u8>,
    new: fn() -> Vec<u8>,
    allowed: [&'static str; 6],
    measured: [&'static str; 6],
}

fn nothing() -> Vec<u8> {
    Vec::new()
}

pub(super) fn old_data() -> Vec<u8> {
    data(1, 700)
}

pub(super) fn new_data() -> Vec<u8> {
    data(2, 1024)
}

fn appended() -> Vec<u8> {
    [old_data(), data(2, 700)].concat()
}

const TABLE: &[CrashCase] = &[
    CrashCase {
        sequence: "append, no force",
        run: |p| {
            let a = p.durable("A", &old_data());
            p.write(a, 700, &data(2, 700));
        },
        old: old_data,
        new: appended,
        allowed: [
            "old new other-size mixed garbage",
            "old new other-size mixed garbage",
            "old new other-size mixed",
            "old new other-size mixed garbage",
            "old new other-size mixed",
            "old new other-size mixed",
        ],
        measured: [
            "old new other-size mixed garbage",
            "",
            "old new other-size mixed",
            "garbage",
            "old new mixed",
            "old new mixed",
        ],
    },
    CrashCase {
        sequence: "append, fdatasync",
        run: |p| {
            let a = p.durable("A", &old_data());
            p.write(a, 700, &data(2, 700));
            p.force(a);
        },
        old: old_data,
        new: appended,
        allowed: ["new"; 6],
        measured: ["new"; 6],
    },
    CrashCase {
        sequence: "create, write, force file, directory not forced",
        run: |p| {
            let a = p.create("A");
            p.write(a, 0, &new_data());
            p.force(a);
        },
        old: nothing,
        new: new_data,
        allowed: ["absent new", "absent new", "new", "new", "new", "new"],
        measured: ["absent new", "", "new", "new", "new", "new"],
    },
    CrashCase {
        sequence: "create A, write, no force; force another new file",
        run: |p| {
            let a = p.create("A");
            p.write(a, 0, &new_data());
            let b = p.create("B");
            p.write(b, 0, &new_data());
            p.force(b);
        },
        old: nothing,
        new: new_data,
        allowed: [
            "absent empty new other-size zeros mixed garbage",
            "absent empty new other-size zeros mixed garbage",
            "empty new other-size zeros mixed",
            "empty new other-size zeros mixed garbage",
            "empty new other-size zeros mixed",
            "absent empty new other-size zeros mixed",
        ],
        measured: ["absent empty new zeros garbage", "", "empty", "empty", "empty", "absent"],
    },
    CrashCase {
        sequence: "write tmp without force, rename over target, force directory",
        run: |p| {
            p.durable("A", &old_data());
            let tmp = p.create("A.tmp");
            p.write(tmp, 0, &new_data());
            p.rename("A.tmp", "A");
            p.force_dir("");
        },
        old: old_data,
        new: new_data,
        allowed: [
            "empty new other-size zeros mixed garbage",
            "empty new other-size zeros mixed garbage",
            "new zeros mixed",
            "new zeros mixed garbage",
            "empty new other-size zeros mixed",
            "empty new other-size zeros mixed",
        ],
        measured: ["empty new zeros garbage", "", "new zeros", "new zeros", "empty", "empty new"],
    },
    CrashCase {
        sequence: "the same without an earlier target",
        run: |p| {
            let tmp = p.create("A.tmp");
            p.write(tmp, 0, &new_data());
            p.rename("A.tmp", "A");
            p.force_dir("");
        },
        old: nothing,
        new: new_data,
        allowed: [
            "empty new other-size zeros mixed garbage",
            "empty new other-size zeros mixed garbage",
            "empty new other-size zeros mixed",
            "empty new other-size zeros mixed garbage",
            "empty new other-size zeros mixed",
            "empty new other-size zeros mixed",
        ],
        measured: ["empty new zeros garbage", "", "empty", "empty", "empty", "empty"],
    },
    CrashCase {
        sequence: "force tmp, rename, directory not forced",
        run: |p| {
            p.durable("A", &old_data());
            let tmp = p.create("A.tmp");
            p.write(tmp, 0, &new_data());
            p.force(tmp);
            p.rename("A.tmp", "A");
        },
        old: old_data,
        new: new_data,
        allowed: ["old new"; 6],
        measured: ["old new"; 6],
    },
    CrashCase {
        sequence: "the same, then force directory",
        run: |p| {
            p.durable("A", &old_data());
            let tmp = p.create("A.tmp");
            p.write(tmp, 0, &new_data());
            p.force(tmp);
            p.rename("A.tmp", "A");
            p.force_dir("");
        },
        old: old_data,
        new: new_data,
        allowed: ["new"; 6],
        measured: ["new"; 6],
    },
    CrashCase {
        sequence: "unlink A; then append and force B",
        run: |p| {
            p.durable("A", &old_data());
            let b = p.durable("B", &old_data());
            p.run(Effect::Remove { path: "A".into() });
            p.write(b, 700, &data(2, 700));
            p.force(b);
        },
        old: old_data,
        new: new_data,
        allowed: ["absent old", "absent old", "absent", "absent", "absent", "absent old"],
        measured: ["absent old", "", "absent", "absent", "absent", "old"],
    },
    CrashCase {
        sequence: "unlink A; then overwrite B in place and force it",
        run: |p| {
            p.durable("A", &old_data());
            let b = p.durable("B", &old_data());
            p.run(Effect::Remove { path: "A".into() });
            p.write(b, 0, &data(2, 700));
            p.force(b);
        },
        old: old_data,
        new: new_data,
        allowed: ["absent old"; 6],
        measured: ["absent old", "", "absent old", "absent old", "absent old", "old"],
    },
    CrashCase {
        sequence: "unlink, force directory",
        run: |p| {
            p.durable("A", &old_data());
            p.run(Effect::Remove { path: "A".into() });
            p.force_dir("");
        },
        old: old_data,
        new: new_data,
        allowed: ["absent"; 6],
        measured: ["absent"; 6],
    },
    CrashCase {
        sequence: "ftruncate smaller, no force",
        run: |p| {
            let a = p.durable("A", &data(1, 1400));
            p.run(Effect::Truncate { file: a, length: 300 });
        },
        old: || data(1, 1400),
        new: || data(1, 300),
        allowed: [
            "old new other-size mixed garbage",
            "old new other-size mixed zeros garbage",
            "old new mixed",
            "old new mixed",
            "old new mixed",
            "old new mixed",
        ],
        measured: ["old new other-size", "", "old new mixed", "old new mixed", "old new mixed", "old new"],
    },
    CrashCase {
        sequence: "ftruncate larger, write, no force",
        run: |p| {
            let a = p.durable("A", &old_data());
            p.run(Effect::Truncate { file: a, length: 1400 });
            p.write(a, 700, &data(2, 700));
        },
        old: old_data,
        new: appended,
        allowed: [
            "old new other-size mixed garbage",
            "old new other-size mixed garbage",
            "old new other-size mixed",
            "old new other-size mixed garbage",
            "old new other-size mixed",
            "old new other-size mixed",
        ],
        measured: ["old new other-size mixed garbage", "", "mixed", "mixed", "new", "old"],
    },
    CrashCase {
        sequence: "reserve and force, then write, no force",
        run: |p| {
            let a = p.create("A");
            p.run(Effect::Reserve { file: a, position: 0, length: 1024 });
            p.force(a);
            p.force_dir("");
            p.write(a, 0, &new_data());
        },
        old: || vec![0; 1024],
        new: new_data,
        allowed: [
            "old new mixed garbage",
            "old new mixed garbage",
            "old new mixed",
            "old new mixed",
            "old new mixed",
            "old new mixed",
        ],
        measured: ["old new mixed", "", "old", "old", "old", "old"],
    },
    CrashCase {
        sequence: "the last, then fdatasync",
        run: |p| {
            let a = p.create("A");
            p.run(Effect::Reserve { file: a, position: 0, length: 1024 });
            p.force(a);
            p.force_dir("");
            p.write(a, 0, &new_data());
            p.force(a);
        },
        old: || vec![0; 1024],
        new: new_data,
        allowed: ["new"; 6],
        measured: ["new"; 6],
    },
    CrashCase {
        sequence: "overwrite in place, no force",
        run: |p| {
            let a = p.durable("A", &data(1, 1024));
            p.write(a, 0, &new_data());
        },
        old: || data(1, 1024),
        new: new_data,
        allowed: [
            "old new zeros mixed garbage",
            "old new zeros mixed garbage",
            "old new mixed",
            "old new mixed",
            "old new mixed",
            "old new mixed",
        ],
        measured: ["old new mixed garbage", "", "old new mixed", "old new mixed", "old new mixed", "old new mixed"],
    },
];

pub(super) fn words(text: &str) -> BTreeSet<&str> {
    text.split_whitespace().collect()
}

#[test]
fn each_profile_leaves_exactly_what_the_table_says() {
    let mut wrong = Vec::new();
    for row in TABLE {
        for (at, profile) in Profile::all().into_iter().enumerate() {
            let mut process = Process::on(profile);
            (row.run)(&mut process);
            let (old, new) = ((row.old)(), (row.new)());
            let found = process.outcomes(|disk| describe(disk.read_file("A").as_deref(), &old, &new));
            if found != words(row.allowed[at]) {
                wrong.push(format!("{} on {}: {found:?}", row.sequence, profile.name));
            }
            let missing: Vec<&str> = words(row.measured[at]).difference(&found).copied().collect();
            if !missing.is_empty() {
                wrong.push(format!("{} on {}: measured {missing:?} can't happen", row.sequence, profile.name));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
