//! The library takes the name of a topic for all its partitions.

use super::*;
use plimsoll_client::{AsyncClient, Batch, Delivered, Message, Position, Publisher};
use std::collections::BTreeSet;
use std::os::unix::fs::FileExt;

const ORDERS: &str = "orders";
const WAIT_MS: u64 = 10_000;
const LEASE_MS: u64 = 600_000;

fn start(partitions: u32) -> (Shop, Client) {
    let shop = Shop::start(&[]);
    let mut client = shop.client();
    client.create("orders", &[("partitions", &partitions.to_string())]).unwrap();
    (shop, client)
}

/// Publishes two messages to each partition, and returns their positions in order.
fn fill(client: &mut Client) -> Vec<Position> {
    let mut positions = Vec::new();
    for partition in client.partitions("orders").unwrap() {
        for _ in 0..2 {
            let receipt = client.publish(&partition.name, Level::Durable, &Publication::new(b"order")).unwrap();
            assert_eq!(receipt.position.partition, partition.index);
            positions.push(receipt.position);
        }
    }
    positions
}

fn messages(batch: Batch<'_>) -> impl Iterator<Item = Message<'_>> {
    batch.iter().filter_map(|delivered| match delivered {
        Delivered::Message(message) => Some(message),
        Delivered::Gap { .. } => None,
    })
}

fn reserve(client: &mut Client, count: usize) -> Vec<Position> {
    let mut next = || client.reserve(ORDERS, "bill", 1, WAIT_MS, LEASE_MS, false).unwrap().last_position().unwrap();
    let mut jobs: Vec<Position> = (0..count).map(|_| next()).collect();
    jobs.sort();
    jobs
}

fn failed_jobs(client: &mut Client) -> BTreeSet<Position> {
    let letters = client.failed(ORDERS, &Failed::of("bill"), FailedPage::new(0, 100)).unwrap();
    messages(letters).map(|letter| letter.position()).collect()
}

fn in_each(partitions: u32, offset: u64) -> Vec<Position> {
    (0..partitions).map(|partition| Position::new(partition, offset)).collect()
}

#[test]
fn a_position_is_two_numbers() {
    for text in ["2:17", "0:0", "4294967295:18446744073709551615"] {
        assert_eq!(text.parse::<Position>().unwrap().to_string(), text);
    }
    assert_eq!("2:17".parse(), Ok(Position::new(2, 17)));
    for text in ["", "17", "2:", ":17", "+2:17", "2:-1", "2:17:1", "2: 17", "4294967296:0", "2:17\n"] {
        let error = text.parse::<Position>().unwrap_err().to_string();
        assert!(error.ends_with("such as 2:17") && !error.contains('\n'), "{error}");
    }
}

#[test]
fn every_publish_goes_by_key_and_tells_its_position() {
    for partitions in [1, 3] {
        let (shop, mut client) = start(partitions);
        let mut publisher = Publisher::new(shop.client(), ORDERS, Level::Durable, 4, false).with_receipts();
        let mut used = BTreeSet::new();
        for key in ["a", "b", "c", "d", "e", "f", "g", "h"] {
            let job = Publication::new(key.as_bytes()).key(key.as_bytes());
            let first = client.publish(ORDERS, Level::Durable, &job.id(key)).unwrap().position;
            let after = |count| first.with_offset(first.offset + count);
            assert_eq!(client.publish(ORDERS, Level::Durable, &job.id(key)).unwrap().position, after(0));
            assert_eq!(client.publish_batch(ORDERS, Level::Durable, None, &[job, job]).unwrap().position, after(1));
            let committed =
                client.commit(Level::Durable, Transaction::new().publish(MAILS, &job).publish(ORDERS, &job));
            assert_eq!(committed.unwrap().position(1), Some(after(3)));
            publisher.push(&job).unwrap();
            publisher.settle().unwrap();
            assert_eq!(publisher.take_receipts(), [(0, after(4))]);
            assert_eq!(publisher.summary().last_position, Some(after(4)));
            let read = messages(client.read(ORDERS, first, 1, 0, false).unwrap()).next().unwrap();
            assert_eq!((read.position(), read.value), (first, key.as_bytes()));
            used.insert(first.partition);
        }
        assert_eq!(used, (0..partitions).collect());
    }
}

#[test]
fn p6_an_ordered_group_reads_each_partition_in_order() {
    for partitions in [1, 3] {
        let (_shop, mut client) = start(partitions);
        let (published, mut read) = (fill(&mut client), Vec::new());
        while read.len() < published.len() {
            let last = client.fetch(ORDERS, "audit", 1, WAIT_MS, false).unwrap().last_position().unwrap();
            if last.offset == 0 {
                assert_eq!(client.ack(ORDERS, "audit", last, Level::Durable).unwrap().committed, 1);
            } else {
                client.commit(Level::Durable, Transaction::new().ack(ORDERS, "audit", last)).unwrap();
            }
            read.push(last);
        }
        read.sort_by_key(|position| position.partition);
        assert_eq!(read, published);
        let groups = client.groups(ORDERS).unwrap();
        let committed: Vec<_> = groups.iter().map(|group| Position::new(group.partition, group.committed)).collect();
        assert_eq!(committed, in_each(partitions, 2));
        let last = Position::new(partitions - 1, 1);
        assert_eq!(client.seek(ORDERS, "audit", SeekTo::Position(last)), Ok(vec![last]));
        assert_eq!(client.fetch(ORDERS, "audit", 9, WAIT_MS, false).unwrap().last_position(), Some(last));
    }
}

#[test]
fn seek_find_pause_and_purge_cover_all_partitions() {
    for partitions in [1, 3] {
        let (_shop, mut client) = start(partitions);
        fill(&mut client);
        assert_eq!(client.status(ORDERS).unwrap().durable, 2 * u64::from(partitions));
        assert_eq!(client.find_time(ORDERS, 0), Ok(in_each(partitions, 0)));
        assert_eq!(client.seek(ORDERS, "audit", SeekTo::End), Ok(in_each(partitions, 2)));
        assert_eq!(client.seek(ORDERS, "audit", SeekTo::Start), Ok(in_each(partitions, 0)));
        client.pause(ORDERS, "audit").unwrap();
        assert!(client.fetch(ORDERS, "audit", 1, 0, false).unwrap().is_empty());
        client.resume(ORDERS, "audit").unwrap();
        let second = Position::new(partitions - 1, 1);
        assert_eq!(client.purge(ORDERS, SeekTo::Position(second)), Ok(vec![second]));
        assert_eq!(client.purge(ORDERS, SeekTo::End), Ok(in_each(partitions, 2)));
        let gap = client.fetch(ORDERS, "audit", 1, WAIT_MS, false).unwrap().last_position().unwrap();
        assert_eq!(client.ack(ORDERS, "audit", gap, Level::Durable).unwrap().committed, 2);
        client.delete_group("orders", "audit").unwrap();
        assert_eq!(client.groups(ORDERS), Ok(vec![]));
    }
}

#[test]
fn a_queue_of_one_partition_is_extended_to_all() {
    let (_shop, mut client) = start(3);
    for name in ["orders#1", "orders"] {
        assert_eq!(client.open(name, "bill", SeekTo::Start), Ok(vec![Position::new(1, 0)]));
    }
    assert_eq!(client.extend_queue(ORDERS, "bill", SeekTo::Start), Ok(in_each(3, 0)));
}

#[test]
fn p15_jobs_are_settled_by_their_names() {
    for partitions in [1, 3] {
        let (_shop, mut client) = start(partitions);
        let jobs = fill(&mut client);
        assert_eq!(reserve(&mut client, jobs.len()), jobs);
        let last = jobs[jobs.len() - 1];
        client.extend(ORDERS, "bill", last, LEASE_MS).unwrap();
        client.steal(ORDERS, "bill", last).unwrap();
        assert_eq!(reserve(&mut client, 1), [last]);
        client.confirm(ORDERS, "bill", &in_each(partitions, 0), Level::Durable).unwrap();
        let pending: Vec<_> = client.pending(ORDERS, "bill", 0, 9).unwrap().iter().map(|job| job.position()).collect();
        assert_eq!(pending, in_each(partitions, 1));
        client.commit(Level::Durable, Transaction::new().confirm(ORDERS, "bill", &pending)).unwrap();
        assert_eq!(client.pending(ORDERS, "bill", 0, 9), Ok(vec![]));
        let waiting = fill(&mut client);
        let due: Vec<_> = client.due(ORDERS, "bill", 0, 9).unwrap().iter().map(|job| job.position()).collect();
        assert_eq!(due, waiting);
        assert!(client.cancel(ORDERS, "bill", &[Position::new(partitions, 2)]).is_err());
        assert_eq!(client.cancel(ORDERS, "bill", &waiting), Ok(waiting.len() as u64));
    }
}

#[test]
fn a_failed_job_keeps_its_name_also_when_the_topic_grows() {
    let (shop, mut client) = start(1);
    client.create_queue(ORDERS, "bill", SeekTo::Start, &[("max-deliveries", "1")]).unwrap();
    let mut expected = BTreeSet::new();
    for partitions in ["1", "3"] {
        client.alter("orders", &[("partitions", partitions)], false).unwrap();
        let count = fill(&mut client).len();
        // In reverse, so that no letter has the offset of its job.
        for job in reserve(&mut client, count).into_iter().rev() {
            client.abort(ORDERS, "bill", job, 0, "no paper").unwrap();
            expected.insert(job);
            wait_until("a dead letter", || failed_jobs(&mut shop.client()) == expected);
        }
    }
    let all = Failed::of("bill");
    let letters = client.failed(ORDERS, &all, FailedPage::new(0, 100)).unwrap();
    let logs: Vec<_> = letters.by_log().map(|batch| (batch.log().unwrap(), batch.messages())).collect();
    assert_eq!(logs, ["orders.dead", "orders#0.dead", "orders#1.dead", "orders#2.dead"].map(|log| (log, 2)));
    assert_eq!(
        client
            .failed(ORDERS, &all, FailedPage { own_log: true, since_creation: true, ..FailedPage::new(1, 100) })
            .unwrap()
            .messages(),
        1
    );
    let (discarded, retried) = ([Position::new(0, 0), Position::new(0, 3), Position::new(1, 1)], Position::new(2, 0));
    assert_eq!(client.discard(ORDERS, &all, Some(&discarded)), Ok(3));
    assert_eq!(client.retry(ORDERS, &all, Some(&[retried])), Ok(1));
    expected.retain(|job| !discarded.contains(job) && *job != retried);
    assert_eq!(failed_jobs(&mut client), expected);
    assert_eq!(reserve(&mut client, 1), [Position::new(2, 2)]);
}

#[test]
fn a_letter_keeps_its_position_when_the_topic_grows() {
    let (shop, mut client) = start(1);
    client.create_queue(ORDERS, "bill", SeekTo::Start, &[("max-deliveries", "1")]).unwrap();
    let fail = |client: &mut Client| {
        let count = fill(client).len();
        for job in reserve(client, count) {
            client.abort(ORDERS, "bill", job, 0, "no paper").unwrap();
            wait_until("a dead letter", || failed_jobs(&mut shop.client()).contains(&job));
        }
    };
    let all = Failed::of("bill");
    fail(&mut client);
    assert_eq!(client.discard(ORDERS, &all, Some(&[Position::bare(1)])), Ok(1));
    client.alter("orders", &[("partitions", "2")], false).unwrap();
    fail(&mut client);

    assert_eq!(failed_jobs(&mut client).len(), 5);

    assert_eq!(client.discard(ORDERS, &all, Some(&[Position::bare(0)])), Ok(1));
    assert_eq!(client.discard("orders#1", &all, Some(&[Position::bare(0)])), Ok(1));
    let left = [Position::new(0, 2), Position::new(0, 3), Position::new(1, 1)];
    assert_eq!(failed_jobs(&mut client), BTreeSet::from(left));
}

#[test]
fn p15_one_worker_takes_jobs_from_all_partitions_in_turn() {
    let (shop, mut client) = start(3);
    client.create_queue(ORDERS, "bill", SeekTo::Start, &[("max-deliveries", "1")]).unwrap();
    let (jobs, (sender, ran)) = (fill(&mut client), channel());
    let working = Working::start(Worker::new(&shop.address, ORDERS, "bill"), move |job| {
        sender.send(job.position())?;
        if job.position() == Position::new(2, 1) { Err("no paper".into()) } else { Ok(()) }
    });
    let mut ran: Vec<Position> = jobs.iter().map(|_| ran.recv_timeout(PATIENCE).unwrap()).collect();
    assert_eq!(working.stop().iter().map(Notice::to_string).collect::<Vec<_>>(), ["job 2:1 failed: no paper"]);
    assert!(ran.is_sorted_by_key(|job| job.offset), "{ran:?}");
    ran.sort();
    assert_eq!(ran, jobs);
}

#[test]
fn a_worker_reports_partitions_without_its_queue_and_leaves_them_alone() {
    let (shop, mut client) = start(3);
    client.open("orders#1", "bill", SeekTo::Start).unwrap();
    let notices = Working::start(Worker::new(&shop.address, ORDERS, "bill").concurrency(2), |_| Ok(())).stop();
    assert!(matches!(notices[..], [Notice::QueuePartial { missing: 2, .. }]), "{notices:?}");
    assert_eq!(client.queues(ORDERS).unwrap().len(), 1);
}

#[test]
fn a_worker_serves_the_healthy_partitions_beside_a_missing_one() {
    let (mut shop, mut client) = start(3);
    client.open(ORDERS, "bill", SeekTo::Start).unwrap();
    let (data, gate) = (shop.data.path().join("data"), Arc::new(Gate::default()));
    assert!(shop.broker.take().unwrap().stop().success());
    std::fs::remove_dir_all(data.join("topics/orders%231")).unwrap();
    shop.broker = Some(Broker::start(&data, &["--listen", &shop.address, "--serve-healthy"]));
    gate.open();
    let working = Working::start(Worker::new(&shop.address, ORDERS, "bill"), gate.handler());
    working.wait_for(|notice| matches!(notice, Notice::Retrying(_)));
    shop.client().publish("orders#2", Level::Durable, &Publication::new(b"order")).unwrap();
    wait_until("a job", || gate.came().len() == 1);
    working.stop();
}

#[test]
fn p7_a_worker_reports_the_jobs_that_wait_for_a_damaged_one() {
    let (address, data) = (lasting_address(), tempfile::tempdir().unwrap());
    let broker = Broker::start(&data.path().join("data"), &["--listen", &address, "--recent-bytes", "off"]);
    let shop = Shop { broker: Some(broker), address, data };
    let mut client = shop.client();
    for value in [b"paid", b"sent"] {
        client.publish("default", Level::Durable, &Publication::new(value).key(b"anna")).unwrap();
    }
    client.create_queue("default", "bill", SeekTo::Start, &[("order", "key")]).unwrap();
    wait_until("the keys", || shop.client().queues("default").unwrap()[0].blocked == 1);
    let path = shop.data.path().join("data/topics/default/log/00000000000000000000.log");
    let at = std::fs::read(&path).unwrap().windows(4).position(|bytes| bytes == b"paid").unwrap();
    std::fs::File::options().write(true).open(&path).unwrap().write_all_at(b"P", at as u64).unwrap();

    let working = Working::start(Worker::new(&shop.address, "default", "bill").concurrency(2), |_| Ok(()));
    working.wait_for(|notice| matches!(notice, Notice::DamagedJobs { damaged: 1, blocked: 1, .. }));
    working.stop();
}

#[test]
fn an_async_client_keeps_its_partitions_on_a_new_connection() {
    let (mut shop, mut client) = start(3);
    client.open(ORDERS, "bill", SeekTo::Start).unwrap();
    let jobs = fill(&mut client);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let task = runtime.spawn(async move {
        let mut client = AsyncClient::connect(&shop.address, Options::default()).await?;
        client.cancel(ORDERS, "bill", &jobs[..3]).await?;
        shop.broker = None;
        assert!(client.ping().await.is_err());
        shop.start_broker();
        client.cancel(ORDERS, "bill", &jobs).await
    });
    assert_eq!(runtime.block_on(task).unwrap(), Ok(3));
}

#[test]
fn a_consumer_of_dead_letters_gets_all_of_them_when_the_topic_grows() {
    let (shop, mut client) = start(1);
    client.create_queue(ORDERS, "bill", SeekTo::Start, &[]).unwrap();
    client.create("orders.dead", &[]).unwrap();
    let (mut consumer, mut failed, mut seen) = (shop.client(), BTreeSet::new(), Vec::new());
    for partitions in ["1", "3"] {
        client.alter(ORDERS, &[("partitions", partitions)], false).unwrap();
        let count = fill(&mut client).len();
        for job in reserve(&mut client, count) {
            client.reject(ORDERS, "bill", job, "no paper").unwrap();
            failed.insert(job);
        }
        while seen.len() < failed.len() {
            let letters = consumer.fetch("orders.dead", "audit", 1, WAIT_MS, true).unwrap();
            seen.extend(messages(letters).map(|letter| letter.failed_job().unwrap()));
            if let Some(last) = letters.last_position() {
                consumer.ack("orders.dead", "audit", last, Level::Default).unwrap();
            }
        }
    }
    assert_eq!(BTreeSet::from_iter(seen), failed);
    assert!(client.groups("orders.dead").unwrap().iter().all(|group| group.lag == 0));
}
