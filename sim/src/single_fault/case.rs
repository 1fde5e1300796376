//! The combinations, and those that have no meaning.

use std::fmt;

/// One fault or mistake. `faults.rs` says what it is in each place.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fault {
    /// A process or a connection ends.
    Kill,
    /// A process, a disk or a service stops answering.
    Hang,
    /// There is no room.
    FullDisk,
    /// A bit flips in stored messages.
    FlippedBit,
    /// Requests are refused.
    Refusal,
    /// Requests get no answer.
    LostRequest,
    /// There is more work than time.
    Overload,
    /// The two machines have different settings.
    OtherSettings,
    /// The content is that of 20 s before.
    OldImage,
}

/// Where it strikes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Place {
    /// The machine that serves when the moment begins.
    Primary,
    /// The other one.
    Standby,
    /// The object store.
    Store,
    /// The link between the machines.
    Link,
}

/// When it strikes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Moment {
    /// The pair is ready.
    Steady,
    /// A switch-over has just been ordered.
    SwitchOver,
    /// A primary that was replaced has just been started again.
    Return,
}

/// What the operator does next, to the machine that serves.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Step {
    /// Nothing.
    Nothing,
    /// Orders a switch-over, which may be refused.
    SwitchOver,
    /// Stops it for minutes.
    Sigterm,
    /// Resets it, without a clean stop. It is back after 20 s.
    Reboot,
}

/// One combination.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Case {
    /// What goes wrong.
    pub fault: Fault,
    /// Where.
    pub place: Place,
    /// When.
    pub moment: Moment,
    /// What follows.
    pub step: Step,
    /// Both machines have `--replicate direct`.
    pub is_direct: bool,
}

const FAULTS: [(Fault, &str); 9] = [
    (Fault::Kill, "kill"),
    (Fault::Hang, "hang"),
    (Fault::FullDisk, "full-disk"),
    (Fault::FlippedBit, "flipped-bit"),
    (Fault::Refusal, "refusal"),
    (Fault::LostRequest, "lost-request"),
    (Fault::Overload, "overload"),
    (Fault::OtherSettings, "other-settings"),
    (Fault::OldImage, "old-image"),
];
const PLACES: [(Place, &str); 4] =
    [(Place::Primary, "primary"), (Place::Standby, "standby"), (Place::Store, "store"), (Place::Link, "link")];
const MOMENTS: [(Moment, &str); 3] =
    [(Moment::Steady, "steady"), (Moment::SwitchOver, "switching"), (Moment::Return, "returning")];
const STEPS: [(Step, &str); 4] = [
    (Step::Nothing, "nothing"),
    (Step::SwitchOver, "switch-over"),
    (Step::Sigterm, "sigterm"),
    (Step::Reboot, "reboot"),
];

impl Case {
    /// All combinations, also those without meaning.
    pub fn all() -> Vec<Case> {
        let mut all = Vec::new();
        for (fault, _) in FAULTS {
            for (place, _) in PLACES {
                for (moment, _) in MOMENTS {
                    all.extend(STEPS.map(|(step, _)| Case { fault, place, moment, step, is_direct: false }));
                }
            }
        }
        let direct: Vec<Case> = all.iter().map(|case| Case { is_direct: true, ..*case }).collect();
        [all, direct].concat()
    }

    /// Why this combination has no meaning, if so.
    pub fn why_meaningless(self) -> Option<&'static str> {
        match (self.fault, self.place) {
            (Fault::FullDisk, Place::Link) => Some("the link stores nothing"),
            (Fault::FlippedBit, Place::Link) => Some("its encryption ends the connection, which is a kill"),
            (Fault::OldImage, Place::Link) => Some("its encryption refuses a repeated message, which is a kill"),
            (Fault::OtherSettings, Place::Store | Place::Link) => Some("only the machines have settings"),
            _ => None,
        }
    }
}

/// As in `full-disk/standby/steady/reboot/store`. The last word is the value of `--replicate`.
impl fmt::Display for Case {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Case { fault, place, moment, step, is_direct } = *self;
        let words = [name(&FAULTS, fault), name(&PLACES, place), name(&MOMENTS, moment), name(&STEPS, step)];
        write!(out, "{}/{}", words.join("/"), if is_direct { "direct" } else { "store" })
    }
}

fn name<T: PartialEq>(table: &[(T, &'static str)], value: T) -> &'static str {
    table.iter().find(|(other, _)| *other == value).expect("each value has a row").1
}
