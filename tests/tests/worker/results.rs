//! A handler's results are published in the transaction that confirms its job (P21).

use super::*;
use std::io::{BufRead, BufReader, Write};
use std::net::{Shutdown, TcpListener, TcpStream};

const SENT: &str = "sent";

fn shop_with_results(settings: &[(&str, &str)]) -> Shop {
    let shop = Shop::start(settings);
    shop.client().create("sent", &[]).unwrap();
    shop
}

/// Publishes `<value> <deliveries>`.
fn result_of(job: &Delivery, mut results: Transaction) -> Transaction {
    let text = format!("{} {}", job.value.escape_ascii(), job.deliveries);
    results.publish(SENT, &Publication::new(text.as_bytes()));
    results
}

fn gated(gate: &Arc<Gate>) -> impl Fn(Delivery) -> Result<Transaction, HandlerError> + use<> {
    let wait = gate.handler();
    move |job| wait(job.clone()).map(|()| result_of(&job, Transaction::new()))
}

fn sent(shop: &Shop) -> Vec<String> {
    shop.broker.as_ref().unwrap().read_all(SENT).into_iter().map(|value| String::from_utf8(value).unwrap()).collect()
}

fn named() -> Options {
    Options { consumer: Some("mailer".into()), ..Options::default() }
}

/// A proxy for two connections. It closes the first instead of passing on a reply that begins with `lost`.
fn losing_proxy(shop: &Shop, lost: &'static str) -> (String, JoinHandle<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (address, broker) = (listener.local_addr().unwrap().to_string(), shop.address.clone());
    let thread = thread::spawn(move || {
        for is_first in [true, false] {
            let (client, broker) = (listener.accept().unwrap().0, TcpStream::connect(&broker).unwrap());
            thread::scope(|scope| {
                scope.spawn(|| {
                    let _ = std::io::copy(&mut &client, &mut &broker);
                    let _ = broker.shutdown(Shutdown::Both);
                });
                for line in BufReader::new(&broker).lines().map_while(Result::ok) {
                    if (is_first && line.starts_with(lost)) || writeln!(&client, "{line}").is_err() {
                        break;
                    }
                }
                let _ = client.shutdown(Shutdown::Both);
            });
        }
    });
    (address, thread)
}

#[test]
fn p21_results_are_published_once_after_a_lost_reply() {
    for options in [Options::default(), named()] {
        let shop = shop_with_results(&[]);
        shop.publish(&["a"]);
        let (address, proxy) = losing_proxy(&shop, "COMMITTED");
        let worker = Worker::new(&address, MAILS, "send").options(options);
        let working = Working::with_results(worker, |job| Ok(result_of(&job, Transaction::new())));
        working.wait_for(|notice| matches!(notice, Notice::Retrying(_)));
        shop.wait_for_confirmed("send", 1);
        let notices = working.stop();
        proxy.join().unwrap();
        assert!(notices.iter().all(|notice| matches!(notice, Notice::LeaseLost { .. })), "{notices:?}");
        assert_eq!(sent(&shop), ["a 1"]);
    }
}

#[test]
fn p21_of_two_overlapping_runs_one_publishes() {
    for options in [Options::default(), named()] {
        let (shop, gate) = (shop_with_results(&[]), Arc::new(Gate::default()));
        shop.publish(&["a"]);
        let working = Working::with_results(shop.worker("send").options(options.clone()), gated(&gate));
        wait_until("a job", || gate.came().len() == 1);
        let other = Working::with_results(shop.worker("send").options(options), gated(&gate));
        shop.client().steal(MAILS, "send", Position::bare(0)).unwrap();
        wait_until("a second run", || gate.came().len() == 2);
        gate.open();
        let notices = [working.stop(), other.stop()].concat();
        assert!(matches!(notices[..], [Notice::LeaseLost { offset: 0, .. }]), "{notices:?}");
        assert_eq!((sent(&shop).len(), shop.queue("send").confirmed), (1, 1));
    }
}

#[test]
fn p21_a_run_whose_lease_has_expired_publishes_nothing() {
    let (shop, gate) = (shop_with_results(&[("lease-ms", "600000")]), Arc::new(Gate::default()));
    shop.publish(&["a"]);
    let working = Working::with_results(shop.worker("send").options(named()), gated(&gate));
    wait_until("a job", || gate.came().len() == 1);
    Client::connect(&shop.address, named()).unwrap().extend(MAILS, "send", Position::bare(0), 1).unwrap();
    wait_until("expired", || shop.queue("send").reserved == 0);
    gate.open();
    shop.wait_for_confirmed("send", 1);
    working.stop();
    assert_eq!(sent(&shop), ["a 2"]);
}

#[test]
fn p21_after_a_failover_no_other_job_at_the_same_offset_is_confirmed() {
    let (mut shop, gate) = (shop_with_results(&[("lease-ms", "600000")]), Arc::new(Gate::default()));
    let successor = shop_with_results(&[]);
    shop.publish(&["lost"]);
    successor.publish(&["other"]);
    let mut sibling = Client::connect(&successor.address, named()).unwrap();
    assert_eq!(sibling.reserve(MAILS, "send", 1, 10_000, 600_000, false).unwrap().messages(), 1);
    let worker = Worker::new(&format!("{},{}", shop.address, successor.address), MAILS, "send").options(named());
    let working = Working::with_results(worker, gated(&gate));
    wait_until("a job", || gate.came().len() == 1);
    shop.broker = None;
    gate.open();
    working.wait_for(|notice| *notice == Notice::LeaseLost { offset: 0, error: Error::JobChanged });
    working.stop();
    assert_eq!((sent(&successor).len(), successor.queue("send").reserved), (0, 1));
}

#[test]
fn p21_refused_results_fail_the_job() {
    let shop = shop_with_results(&[("max-deliveries", "1")]);
    shop.publish(&["nowhere", ""]);
    let working = Working::with_results(shop.worker("send"), |job| {
        let mut results = result_of(&job, Transaction::new());
        results.publish(str::from_utf8(&job.value)?, &Publication::new(b"x"));
        Ok(results)
    });
    shop.wait_for_confirmed("send", 2);
    assert_eq!((working.stop().len(), sent(&shop).len()), (2, 0));
    let refused = Failed { text: Some(b"its results were refused"), ..Failed::of("send") };
    assert_eq!(shop.client().failed(MAILS, &refused, FailedPage::new(0, 10)).unwrap().messages(), 2);
}

#[test]
fn p21_a_job_waits_while_the_topic_of_its_results_is_full() {
    let shop = shop_with_results(&[]);
    let mut client = shop.client();
    let filler = vec![b'x'; 1 << 19];
    for _ in 0..3 {
        client.publish(SENT, Level::Durable, &Publication::new(&filler)).unwrap();
    }
    client.alter("sent", &[("capacity-bytes", &(1 << 20).to_string())], false).unwrap();
    shop.publish(&["a"]);
    let working = Working::with_results(shop.worker("send"), |job| Ok(result_of(&job, Transaction::new())));
    working.wait_for(|notice| matches!(notice, Notice::Retrying(error) if error.is(Code::OverCapacity)));
    client.alter("sent", &[("capacity-bytes", "0")], false).unwrap();
    shop.wait_for_confirmed("send", 1);
    assert_eq!(working.stop(), []);
    assert_eq!(sent(&shop)[3..], ["a 1"]);
}

#[test]
fn p16_a_job_whose_results_are_a_duplicate_is_confirmed() {
    let shop = shop_with_results(&[]);
    shop.publish(&["a", "a"]);
    let working = Working::with_results(shop.worker("send"), |job| Ok(result_of(&job, Transaction::with_id("x"))));
    shop.wait_for_confirmed("send", 2);
    assert_eq!(working.stop(), []);
    assert_eq!(sent(&shop), ["a 1"]);
}

#[test]
fn a_job_is_confirmed_after_its_topic_has_grown() {
    let (shop, gate) = (shop_with_results(&[]), Arc::new(Gate::default()));
    shop.publish(&["a"]);
    let working = Working::with_results(shop.worker("send"), gated(&gate));
    wait_until("a job", || gate.came().len() == 1);
    shop.client().alter("mails", &[("partitions", "3")], false).unwrap();
    shop.client().publish("mails#2", Level::Durable, &Publication::new(b"b")).unwrap();
    gate.open();
    wait_until("the job of the new partition", || gate.came().len() == 2 || working.thread.is_finished());
    assert_eq!(working.stop(), []);
    assert_eq!(sent(&shop), ["a 1", "b 1"]);
}

#[test]
fn a_task_returns_results_too() {
    let shop = shop_with_results(&[]);
    shop.publish(&["a"]);
    let worker = shop.worker("send");
    let stopper = worker.stopper();
    let work = worker.run_with_results_async(move |job| {
        stopper.stop();
        async move { Ok(result_of(&job, Transaction::new())) }
    });
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(runtime.spawn(work)).unwrap().unwrap();
    assert_eq!(sent(&shop), ["a 1"]);
}
