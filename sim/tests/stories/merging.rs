//! The crash stories of merges.

use super::scene::{Scene, Told, error};
use plimsoll_core::config::Config;
use plimsoll_core::effect::Effect;
use plimsoll_sim::disk::POSIX;

/// Four closed segments with one message each, in a topic that is compacted from now on.
fn rolled(config: Config) -> Scene {
    let mut scene = Scene::started(config, &POSIX);
    scene.ask("ALTER @default roll-ms=100");
    for name in ["a", "b", "c", "d"] {
        scene.publish("DURABLE", name);
        pass_seconds(&mut scene, 2);
    }
    assert_eq!(scene.bases(), [0, 1, 2, 3, 4]);
    scene.ask("ALTER @default compact=yes");
    scene
}

fn pass_seconds(scene: &mut Scene, seconds: u64) {
    for _ in 0..seconds {
        scene.wait_ms(1000);
        // A request lets the broker see the time.
        scene.ask("PING");
    }
}

/// The force fails that should make the first removal durable. The merge after the restart removes the other segments.
pub(super) fn the_segment_that_came_back(config: Config) -> Told {
    for seed in 0..20 {
        let mut scene = rolled(config.clone());
        let forces = std::cell::Cell::new(0);
        // The first two are for the name of the merged file, and for its marker.
        let is_third = move |effect: &Effect, path: &str| {
            matches!(effect, Effect::ForceDir { .. }) && path == super::LOG_DIR && forces.replace(forces.get() + 1) == 2
        };
        scene.fail(is_third, error());
        pass_seconds(&mut scene, 5);
        scene.kill();
        assert_eq!(scene.bases(), [0, 2, 3, 4]);
        scene.start()?;
        pass_seconds(&mut scene, 5);
        assert_eq!(scene.bases(), [0, 4]);
        scene.lose_power_by_seed(seed);
        scene.start()?;
        scene.check()?;
    }
    Ok(())
}
