//! What a worker does without being asked: at a restart, with a job that hangs, and when its queue is deleted.

use super::{Gate, MAILS, Shop, Working, wait_until};
use plimsoll_client::FailedPage;
use plimsoll_client::JobName;
use plimsoll_client::Publication;
use plimsoll_client::{Code, Failed, JobState, Level, Notice, Reject, SeekTo};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

#[test]
fn p15_a_job_runs_once_across_a_stop_and_a_kill_of_the_broker() {
    let (mut shop, gate) = (Shop::start(&[]), Arc::new(Gate::default()));
    shop.publish(&["a"]);
    let working = Working::start(shop.worker("send").concurrency(3), gate.handler());
    wait_until("a job", || !gate.came().is_empty());
    assert!(shop.broker.take().unwrap().stop().success());
    shop.start_broker();
    shop.broker = None;
    shop.start_broker();
    wait_until("idle slots", || shop.queue("send").waiting == 2);
    assert!(shop.client().reserve(MAILS, "send", 1, 0, 1000, false).unwrap().is_empty());
    gate.open();
    shop.wait_for_confirmed("send", 1);
    assert_eq!(gate.came(), [(0, 1)]);
    assert!(working.stop().iter().all(|notice| matches!(notice, Notice::Retrying(_))));
}

#[test]
fn p15_a_worker_that_stops_together_with_the_broker_confirms_its_job() {
    let (mut shop, gate) = (Shop::start(&[]), Arc::new(Gate::default()));
    shop.publish(&["a"]);
    let working = Working::start(shop.worker("send"), gate.handler());
    wait_until("a job", || !gate.came().is_empty());
    working.stopper.stop();
    assert!(shop.broker.take().unwrap().stop().success());
    gate.open();
    thread::sleep(Duration::from_secs(7));
    shop.start_broker();
    working.stop();
    assert_eq!(shop.queue("send").confirmed, 1);
}

#[test]
fn p15_a_job_that_hangs_holds_one_slot_and_uses_one_delivery() {
    let (shop, gate) = (Shop::start(&[("timeout-ms", "100"), ("max-deliveries", "2")]), Arc::new(Gate::default()));
    shop.publish(&["hangs"]);
    let hang = gate.handler();
    let working =
        Working::start(
            shop.worker("send").concurrency(2),
            move |job| if job.value == b"ok" { Ok(()) } else { hang(job) },
        );
    let client = shop.client();
    let counts = Mutex::new(client);
    let counts = || counts.lock().unwrap().queues(MAILS).unwrap().remove(0);
    wait_until("hung", || counts().hung == 1);
    shop.publish(&["ok"]);
    wait_until("done", || counts().done == 1);
    assert_eq!((gate.came(), counts().stuck_workers), (vec![(0, 1)], 0));

    shop.publish(&["hangs too"]);
    working.wait_for(|notice| matches!(notice, Notice::Stuck { slots: 2, .. }));
    wait_until("stuck", || counts().stuck_workers == 1);
    shop.client().configure(MAILS, "send", &[("timeout-ms", "default")]).unwrap();
    gate.open();
    shop.wait_for_confirmed("send", 3);
    assert_eq!((gate.came().len(), counts().hung), (4, 0));
    working.stop();
}

#[test]
fn p15_a_job_that_hangs_gets_no_second_slot_after_a_restart() {
    let (mut shop, gate) = (Shop::start(&[("timeout-ms", "100")]), Arc::new(Gate::default()));
    shop.publish(&["hangs"]);
    let working = Working::start(shop.worker("send").concurrency(3), gate.handler());
    working.wait_for(|notice| matches!(notice, Notice::TimedOut { .. }));
    shop.broker = None;
    shop.start_broker();
    wait_until("idle slots", || shop.queue("send").waiting == 2);
    thread::sleep(Duration::from_millis(300));
    assert_eq!(gate.came().len(), 1);
    working.stopper.stop();
    working.wait_for(|notice| matches!(notice, Notice::StopWaits { offset: 0, .. }));
    gate.open();
    working.stop();
}

#[test]
fn create_queue_refuses_other_settings() {
    let shop = Shop::start(&[("retry-ms", "5000")]);
    let create = |settings| shop.client().create_queue(MAILS, "send", SeekTo::Start, settings);
    for other in [&[("retry-ms", "1")], &[("concurrency", "1")], &[("redis-lease", "lease")]] {
        assert_eq!(create(other).unwrap_err().known_cause(), Some(plimsoll_client::Cause::OtherSettings));
    }
    let same = [("retry-ms", "5000"), ("timeout-ms", "0"), ("rate-period-ms", "1000"), ("redis-lease", "max-lease")];
    assert_eq!(create(&same), Ok(false));
    assert_eq!(create(&[("rate", "off")]), Ok(false));
}

#[test]
fn a_deleted_queue_stays_deleted_and_a_new_one_has_no_failed_jobs() {
    let shop = Shop::start(&[]);
    shop.publish(&["bad"]);
    let working = Working::start(shop.worker("send").concurrency(2), |_| Err(Reject::new("no").into()));
    let strict = Working::start(shop.worker("send").create_queue(false), |_| Err(Reject::new("no").into()));
    let failed = || shop.client().failed(MAILS, &Failed::of("send"), FailedPage::new(0, 10)).unwrap().messages();
    wait_until("a dead letter", || failed() == 1 && shop.queue("send").waiting == 3);
    shop.client().delete_group("mails", "send").unwrap();
    working.wait_for(|notice| matches!(notice, Notice::QueueDeleted { .. }));
    assert!(strict.thread.join().unwrap().unwrap_err().is(Code::NoGroup));
    assert!(shop.client().queues(MAILS).unwrap().is_empty());

    shop.client().create_queue(MAILS, "send", SeekTo::End, &[]).unwrap();
    assert_eq!((failed(), shop.client().retry(MAILS, &Failed::default(), None).unwrap()), (0, 0));
    shop.publish(&["bad again"]);
    wait_until("a new dead letter", || failed() == 1);
    working.stop();
}

#[test]
fn a_job_keeps_its_id_through_a_retry_and_tells_where_it_ran() {
    let (shop, seen) = (Shop::start(&[]), Arc::new(Mutex::new(Vec::new())));
    let mut client = shop.client();
    client.publish(MAILS, Level::Durable, &Publication::new(b"x").id("order 77: é")).unwrap();
    let ids = seen.clone();
    let working = Working::start(shop.worker("send"), move |job| {
        ids.lock().unwrap().extend(job.id_text);
        if job.offset == 0 { Err(Reject::new("no").into()) } else { Ok(()) }
    });
    shop.wait_for_confirmed("send", 1);
    let failed = client.failed_jobs_with_id(MAILS, Some("send"), "order 77: é").unwrap();
    assert_eq!(client.retry(MAILS, &Failed::of("send"), Some(&failed)), Ok(1));
    shop.wait_for_confirmed("send", 2);
    working.stop();
    assert_eq!(*seen.lock().unwrap(), ["order 77: é"; 2]);

    let [done] = &client.done(MAILS, "send", 10).unwrap()[..] else { panic!("one job is done") };
    assert!(done.worker.as_ref().unwrap().ends_with(&format!(":{}", std::process::id())) && done.ran_ms.is_some());
    assert_eq!(client.jobs_with_id(MAILS, "send", "order 77: é").unwrap(), [done.position]);
    assert_eq!(client.id_texts(MAILS, &[done.position]).unwrap()[&done.position], "order 77: é");
    let last = client.job(MAILS, JobName::Id("order 77: é")).unwrap().pop().unwrap();
    assert_eq!((last.state, last.deliveries, &last.worker), (JobState::Done, Some(1), &done.worker));
}
