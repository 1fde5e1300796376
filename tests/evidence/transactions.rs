//! P21: a worker that confirms its job and publishes its results in one transaction does so exactly once.

use crate::rig::Run;
use plimsoll_tests::pipeline::{Finish, Pipeline, SETTINGS, Tally};

const KILLS: u64 = 20;

pub(crate) fn pipeline(run: &Run) -> String {
    let (orders, Tally { missing, twice, foreign, undone }) = under_kills(run, Finish::Together);
    format!(
        "each of the 6 topics has the {orders} events: {missing} missing, {twice} twice, {foreign} that nobody sent; {undone} answered \
         jobs were undone"
    )
}

pub(crate) fn pipeline_without(run: &Run) -> String {
    let (_, tally) = under_kills(run, Finish::OneByOne);
    format!("{} missing, {} twice", tally.missing, if tally.twice > 0 { "some" } else { "none" })
}

fn under_kills(run: &Run, finish: Finish) -> (usize, Tally) {
    let mut broker = run.broker(&run.data(), SETTINGS);
    let mut pipeline = Pipeline::fill(broker.address(), finish);
    for kill in 1..=KILLS {
        pipeline.work_until(broker.address(), (kill, KILLS), || broker.kill());
        drop(broker);
        broker = run.broker(&run.data(), SETTINGS);
    }
    let (orders, tally) = (pipeline.orders(), pipeline.finish(broker.address()));
    run.note(format!("{tally:?}"));
    assert!(broker.stop().success());
    (orders, tally)
}
