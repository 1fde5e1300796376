//! Single requests that no run of a broker makes: probes, and uploads in parts.

use super::link::Link;
use super::process::place_behind;
use super::world::World;
use crate::place::StoreLocation;
use crate::probe;
use chrono::TimeDelta;
use futures::StreamExt;
use object_store::{ObjectStore, ObjectStoreExt};

/// So many of 1,000 first attempts are lost.
fn place_that_loses(loss_rate: u64) -> (Link, StoreLocation) {
    let link = Link::new(World::new(0, None), 1);
    link.world.state().loss_rate = Some(loss_rate);
    let place = place_behind(&link, TimeDelta::zero());
    (link, place)
}

async fn count_objects(link: &Link) -> usize {
    link.world.objects.list(None).count().await
}

#[tokio::test(start_paused = true)]
async fn a_probe_passes_and_leaves_nothing_although_every_first_attempt_is_lost() {
    let (link, place) = place_that_loses(1000);
    for _ in 0..20 {
        assert_eq!(probe::write(&place).await, Ok(()));
        assert_eq!(count_objects(&link).await, 0);
    }
}

#[tokio::test(start_paused = true)]
async fn a_probe_fails_while_a_right_is_missing_and_leaves_at_most_one_object() {
    let (link, place) = place_that_loses(0);
    for (denied, left) in [("put ", 0), ("delete ", 1), ("put ", 1)] {
        link.state().denied = Some(denied);
        for _ in 0..3 {
            let error = probe::write(&place).await.unwrap_err();
            assert!(error.detail.contains("access is denied"), "{denied}: {error}");
            assert_eq!(count_objects(&link).await, left, "{denied}");
        }
    }
    link.state().denied = None;
    assert_eq!(probe::write(&place).await, Ok(()));
    assert_eq!(count_objects(&link).await, 0);
}

#[tokio::test(start_paused = true)]
async fn an_upload_has_each_part_once_although_every_first_attempt_is_lost() {
    let (link, place) = place_that_loses(1000);
    for number in 0..10 {
        let path = place.path(&format!("table-{number}"));
        let mut upload = place.objects.put_multipart(&path).await.unwrap();
        let parts = ["one ", "two ", "three"].map(|part| upload.put_part(part.into()));
        futures::future::try_join_all(parts).await.unwrap();
        upload.complete().await.unwrap();
        assert_eq!(link.world.objects.get(&path).await.unwrap().bytes().await.unwrap(), "one two three");
    }
    assert_eq!(link.world.state().history.violations, Vec::<String>::new());
}
