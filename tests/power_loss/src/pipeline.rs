//! P21: the power fails again and again under a pipeline, which goes on with what is left each time.

use crate::broker::{Broker, Program};
use crate::crash::{Crashes, Kept};
use crate::device::{Disk, Failure};
use plimsoll_sim::disk::Seeded;
use plimsoll_tests::pipeline::{Finish, Pipeline, SETTINGS, Tally};

/// Runs the pipeline to its end, with so many power losses. Returns the number of orders, and what has become of them.
///
/// # Errors
/// If an image can't be mounted, or the broker does not start on it.
pub fn run(
    disk: &mut Disk,
    program: &Program,
    finish: Finish,
    (losses, seed): (u64, u64),
    progress: &mut dyn FnMut(usize, usize),
) -> Result<(usize, Tally), Failure> {
    let mut draws = Seeded::new(seed, 0);
    let mut broker = start(disk, program)?;
    let mut pipeline = Pipeline::fill(&broker.address, finish);
    for loss in 1..=losses {
        progress(loss as usize - 1, losses as usize);
        disk.store.set_overtaking(true);
        let position = pipeline.work_until(&broker.address.clone(), (loss, losses), || {
            // Before the kill, which waits for the forces that are running.
            let position = disk.store.position();
            broker.kill();
            position
        });
        lose_power(disk, position, &mut draws)?;
        broker = start(disk, program)?;
    }
    let result = (pipeline.orders(), pipeline.finish(&broker.address));
    broker.kill();
    disk.unmount()?;
    Ok(result)
}

/// Mounts the disk, and starts a broker on it.
pub(crate) fn start(disk: &mut Disk, program: &Program) -> Result<Broker, Failure> {
    disk.mount()?;
    Broker::start(&program.inside(disk), &disk.at().join("data"), SETTINGS)
        .map_err(|refused| Failure::from(format!("no start: {refused:?}")))
}

/// Gives the disk an image that a power loss at this position of its log may leave.
pub(crate) fn lose_power(disk: &mut Disk, position: usize, draws: &mut Seeded) -> Result<(), Failure> {
    disk.store.set_overtaking(false);
    let log = disk.store.log();
    let mut crashes = Crashes::new(&log);
    crashes.go_to(position);
    disk.reload(crashes.image(if draws.chance(1, 4) { Kept::Nothing } else { Kept::Some(draws.next_u64()) }))
}
