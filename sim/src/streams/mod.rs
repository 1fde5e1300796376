//! Clients that send the commands of Redis for streams, while the broker is killed, loses power, and finds its disk full.
//!
//! Their streams have names that need escaping and shortening, and their entries have empty values and fields in any order. `ledger.rs` says
//! what must hold. Whether a reply is that of Redis is not checked here: a real Redis does that in `tests/tests/like_redis.rs`.

mod ledger;
mod resp;

use crate::disk::Seeded;
use crate::driver::rig::{CLIENTS, Rig, small_config};
pub use crate::promise::Counts;
use crate::promise::{Broken, Check};
use ledger::{Command, GROUPS, Ledger, STREAMS};
use plimsoll_core::config::Config;

/// Runs a seed. `change` can change the settings, and `tell` gets everything that happens.
///
/// # Errors
/// A promise was broken.
pub fn run(seed: u64, change: &dyn Fn(&mut Config), tell: &dyn Fn(&str)) -> Result<Counts, Broken> {
    let mut random = Seeded::new(seed, 0);
    let mut config = small_config(&mut random);
    change(&mut config);
    let mut world = Rig::<Ledger>::start(random, config, tell)?.live(|world| world.act_on_streams())?;
    world.audit_streams()?;
    Ok(world.ledger.counts)
}

impl Rig<'_, Ledger> {
    /// A client sends a command. It may have sent others whose replies have not come.
    fn act_on_streams(&mut self) {
        let mut below = |end: usize| self.random.below(end as u64) as usize;
        let (client, stream, group) = (below(CLIENTS), below(STREAMS), below(GROUPS));
        let offset = below(self.ledger.end(stream) as usize + 1) as u64;
        let (count, blocks) = (1 + below(4) as u64, below(3) == 0);
        let command = match below(40) {
            0..12 => Command::Add { stream, keep: None },
            12..14 => Command::Add { stream, keep: Some(3 + 3 * count) },
            14 => Command::Trim { stream, from: offset / 2 },
            15..19 => Command::Create { stream, group },
            19..27 => {
                Command::ReadGroup { streams: below(2).min(stream)..stream + 1, group, count, blocks, confirms: false }
            }
            27 => Command::ReadGroup { streams: stream..stream + 1, group: GROUPS - 1, count, blocks, confirms: true },
            28..34 => Command::Ack { stream, group, offset: self.ledger.to_confirm(stream, group, offset) },
            34 => Command::AutoClaim { stream, group, just_ids: blocks },
            35 => Command::Rewind { stream, group },
            36..38 => Command::Read { from: offset, count, blocks },
            _ => Command::Range { stream, is_reverse: blocks },
        };
        if self.unanswered(client) < 3 {
            self.send(client, command);
        }
    }

    /// Reads every stream, and everything that its groups still have to deliver.
    fn audit_streams(&mut self) -> Check {
        for stream in 0..STREAMS {
            self.ask(Command::Range { stream, is_reverse: false })?;
            for group in 0..GROUPS {
                self.ledger.forget_deliveries(stream, group);
                let mut before = None;
                while before.replace(self.ledger.counts.delivered) != Some(self.ledger.counts.delivered) {
                    self.ask(Command::ReadGroup {
                        streams: stream..stream + 1,
                        group,
                        count: 50,
                        blocks: false,
                        confirms: false,
                    })?;
                }
                self.ledger.has_delivered_the_rest(stream, group)?;
            }
        }
        Ok(())
    }
}
