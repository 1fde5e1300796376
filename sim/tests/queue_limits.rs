//! The `concurrency` and the `rate` of a work queue hold for all its partitions and consumers together (P26).

use crate::common::{plain, started};
use plimsoll_core::effect::ConnectionId;
use plimsoll_sim::harness::Harness;

struct Shop(Harness);

impl Shop {
    /// The topic `t` has four partitions with five jobs each, and the queue `q`.
    fn new(settings: &str) -> Shop {
        let mut shop = Shop(started(plain()));
        let operator = shop.worker();
        shop.expect(operator, "CREATE @t partitions=4", "CREATED");
        shop.expect(operator, &format!("OPEN @t q start {settings}"), "OPENED");
        for job in 0..20 {
            shop.expect(operator, &format!("PUB @t%23{} DURABLE x", job % 4), "OK");
        }
        shop
    }

    fn worker(&mut self) -> ConnectionId {
        let connection = self.0.connect();
        self.expect(connection, "ENABLE partitions job-details", "ENABLED");
        connection
    }

    #[track_caller]
    fn expect(&mut self, connection: ConnectionId, request: &str, part: &str) {
        let reply = self.0.ask(connection, format!("{request}\n").as_bytes());
        assert!(reply.contains(part), "{request}: {reply}");
    }

    /// A worker that has asked this partition for a job, and waits.
    fn waits_at(&mut self, partition: u32) -> ConnectionId {
        let worker = self.worker();
        assert_eq!(self.0.ask(worker, format!("RESERVE @t%23{partition} q 9 60000 600000\n").as_bytes()), "");
        worker
    }

    fn jobs_of(&mut self, worker: ConnectionId) -> usize {
        self.0.replies(worker).matches("MSG ").count()
    }
}

#[test]
fn p26_four_partitions_hand_out_no_more_than_the_concurrency_and_each_end_of_a_job_frees_its_slot() {
    for end in ["CONFIRM @t q 0:0", "ABORT @t q 0:0 60000", "RELEASE @t q 0:0 60000", "REJECT @t q 0:0", "QUIT"] {
        let mut shop = Shop::new("concurrency=2");
        let (first, second) = (shop.worker(), shop.worker());
        shop.expect(first, "RESERVE @t q 1 0 60000", "END 1");
        shop.expect(second, "RESERVE @t q 9 0 60000", "END 1");
        shop.expect(second, "RESERVE @t q 9 0 60000", "END 0");
        shop.expect(second, "QUEUES @t", "limitedBy=concurrency");
        let waiting = shop.waits_at(3);
        shop.expect(first, end, "");
        shop.0.advance_ms(1);
        assert_eq!(shop.jobs_of(waiting), 1, "{end}");
    }
}

#[test]
fn p26_a_higher_limit_and_the_deletion_of_a_partitions_queue_wake_the_workers() {
    for (change, jobs) in
        [("CONFIGURE @t q concurrency=3", 2), ("CONFIGURE @t q concurrency=0", 5), ("DELETE @t%230 q", 1)]
    {
        let mut shop = Shop::new("concurrency=1");
        let first = shop.worker();
        shop.expect(first, "RESERVE @t%230 q 9 0 60000", "END 1");
        let waiting = shop.waits_at(2);
        shop.expect(first, change, "");
        // A change reaches the partitions one by one, so the first reply may be under the old limit.
        let woken_with = shop.jobs_of(waiting);
        assert!((1..=jobs).contains(&woken_with), "{change}: {woken_with}");
        shop.expect(waiting, "RESERVE @t%232 q 9 0 600000", &format!("END {}", jobs - woken_with));
    }
}

#[test]
fn p26_the_workers_of_single_partitions_take_turns_at_the_rate() {
    let mut shop = Shop::new("rate=5");
    let first = shop.worker();
    shop.expect(first, "RESERVE @t%230 q 9 0 60000", "END 1");
    shop.expect(first, "QUEUES @t", "limitedBy=rate");
    let workers = [0, 0, 1, 2].map(|partition| shop.waits_at(partition));
    for expected in [[0, 0, 1, 0], [0, 0, 0, 1], [1, 0, 0, 0], [0, 1, 0, 0]] {
        shop.0.advance_ms(199);
        assert_eq!(workers.map(|worker| shop.jobs_of(worker)), [0; 4]);
        shop.0.advance_ms(1);
        assert_eq!(workers.map(|worker| shop.jobs_of(worker)), expected);
    }
}

#[test]
fn p26_a_restart_causes_no_burst_and_counts_the_leases_that_it_keeps() {
    let mut shop = Shop::new("rate=100 rate-period-ms=100000 concurrency=4");
    let worker = shop.worker();
    shop.expect(worker, "WORKER token=1", "OK");
    shop.expect(worker, "RESERVE @t q 9 0 60000", "END 3");
    shop.0.kill_and_restart(plain());
    let worker = shop.worker();
    shop.expect(worker, "RESERVE @t q 9 0 60000", "END 0");
    shop.0.advance_ms(10_000);
    shop.expect(worker, "RESERVE @t q 9 0 60000", "END 1");
}

#[test]
fn p26_a_claim_takes_running_jobs_at_the_limit_but_begins_no_other() {
    let mut shop = Shop::new("concurrency=2");
    let (first, second) = (shop.worker(), shop.worker());
    shop.expect(first, "RESERVE @t%230 q 2 0 60000", "END 2");
    shop.expect(first, "ABORT @t q 0:0", "ABORTED");
    shop.expect(first, "RESERVE @t%231 q 2 0 60000", "END 1");
    shop.expect(second, "CLAIM @t%230 q 9 0 60000", "MSG 1 x\nEND 1");
}

#[test]
fn p15_a_job_that_is_released_keeps_its_deliveries_and_its_promotion_across_restarts() {
    let mut shop = Shop(started(plain()));
    let mut worker = shop.worker();
    shop.expect(worker, "OPEN q start max-deliveries=1", "OPENED");
    shop.expect(worker, "PUBN DURABLE 1 delay=86400000\nx", "OK 0");
    shop.expect(worker, "PROMOTE q 0", "PROMOTED 1");
    for _ in 0..3 {
        shop.expect(worker, "WORKER token=1\nRESERVE q 1 0 60000 META", "deliveries=1");
        for request in ["WORKER token=1\nRELEASE q 0", "PING"] {
            shop.0.kill_and_restart(plain());
            worker = shop.worker();
            shop.expect(worker, request, "");
        }
    }
    shop.expect(worker, "RESERVE q 1 0 60000\nRELEASE q 0 60000\nPROMOTE q 0", "PROMOTED 1");
}

#[test]
fn p15_a_consumer_with_a_name_keeps_its_jobs_through_a_restart() {
    use crate::kafka_client::Kafka;
    use crate::streams::{resp, told};
    let redis = |k: &mut Kafka, command: &str| {
        let client = k.h.connect();
        told(&k.h.ask(client, &resp(command)))
    };
    let mut k = Kafka::new(crate::common::plain());
    k.expect("CREATE @t\nOPEN @t q start concurrency=3", "CREATED t | OPENED 0 new");
    k.expect(&"PUB @t DURABLE job\n".repeat(4), "…OK 3 DURABLE…");
    assert!(redis(&mut k, "XREADGROUP GROUP q anna COUNT 2 STREAMS t >").contains("job"));
    assert!(redis(&mut k, "XCLAIM t q bert 0 1-1 JUSTID").contains("1-1"));
    k.expect("CONSUMER cleo\nRESERVE @t q 1 0 60000", "…MSG 2 …");
    for _ in 0..2 {
        k.restart();
        assert!(!redis(&mut k, "XREADGROUP GROUP q dora STREAMS t >").contains("job"));
        for (name, id) in [("anna", "0-1"), ("bert", "1-1"), ("cleo", "2-1")] {
            let pending = redis(&mut k, &format!("XPENDING t q - + 9 {name}"));
            assert!(pending.contains(id) && pending.matches(name).count() == 1, "{pending}");
        }
    }
    k.expect("CONSUMER cleo\nCONFIRM @t q 2", "…CONFIRMED 1");
}

#[test]
fn p15_a_worker_creates_no_queue_that_repeats_work() {
    use crate::kafka_client::Kafka;
    for partitions in [1, 3] {
        let mut k = Kafka::new(crate::common::plain());
        let expect =
            |k: &mut Kafka, requests: &str, reply: &str| k.expect(&format!("ENABLE partitions\n{requests}"), reply);
        let refuses = |k: &mut Kafka, queue: &str, reason: &str| {
            let reply = format!("…ERR NO_GROUP …{reason}…plimsoll queue create…");
            expect(k, &format!("WORKER no-create\nOPEN @t {queue} start"), &reply);
            expect(k, &format!("ENABLE guarded-queues\nRESERVE @t {queue} 1 0 1000"), &reply);
            if partitions > 1 {
                expect(k, &format!("ENABLE guarded-queues\nRESERVE @t#2 {queue} 1 0 1000"), &reply);
            }
        };
        let last = if partitions > 1 { "t#2" } else { "t" };
        expect(
            &mut k,
            &format!("CREATE @t partitions={partitions}\nPUB @{last} DURABLE a\nPUB @{last} DURABLE b"),
            "…OK 1 …",
        );
        // Nothing is finished yet, also while a job runs.
        expect(&mut k, "ENABLE guarded-queues\nCONSUMER anna\nRESERVE @t send 2 0 60000", "…MSG 1 b…");
        expect(&mut k, "WORKER no-create\nOPEN @t unused start\nDELETE @t unused", "…OPENED 0 new…DELETED …");
        refuses(&mut k, "unused", "it was deleted");
        expect(&mut k, "WORKER no-create\nOPEN @t audit start", "…OPENED 0 new…");

        expect(&mut k, &format!("CONSUMER anna\nCONFIRM @{last} send 1"), "…CONFIRMED 1");
        refuses(&mut k, "sned", "that send has finished");
        expect(&mut k, "DELETE @t send", "…DELETED …");
        for _ in 0..2 {
            refuses(&mut k, "send", "it was deleted");
            refuses(&mut k, "sned", "that a deleted queue has finished");
            k.restart();
        }
        expect(&mut k, "WORKER no-create\nOPEN @t later end", "…OPENED … new…");
        expect(&mut k, "ENABLE guarded-queues\nOPEN @t send start\nRESERVE @t send 1 0 1000", "…OPENED 0 new…MSG 0 a…");
    }
}
