//! A consumer of `t.dead` gets the letters of all partitions that `t` has or had (P6).

use crate::common::plain;
use crate::kafka_client::Kafka;
use plimsoll_sim::kafka::wire::Parts;
use serde_json::{Value, json};

fn fail_a_job(k: &mut Kafka, log: &str) {
    k.expect(&format!("PUB @{log} DURABLE job"), "OK …");
    k.expect(&format!("RESERVE @{log} q 1 0 9000"), "…END 1");
}

fn topics(k: &mut Kafka, requested: Value) -> Vec<Value> {
    k.call("Metadata", json!({"topics": requested})).list("topics").to_vec()
}

/// How many letters each partition of `t.dead` has.
fn letters(k: &mut Kafka) -> Vec<usize> {
    let count = topics(k, json!([{"name": "t.dead"}]))[0].list("partitions").len() as u32;
    (0..count).map(|index| k.read(("t.dead", index), 0).len()).collect()
}

#[test]
fn p6_letters_and_commits_keep_their_partitions_when_the_topic_grows_or_is_created_again() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t max-deliveries=1", "CREATED t");
    fail_a_job(&mut k, "t");
    assert_eq!((letters(&mut k), k.commit(("t.dead", 0), json!({"offset": 1}))), (vec![1], 0));
    k.expect("ALTER @t partitions=3", "ALTERED t");
    for log in ["t#0", "t#2", "t#2"] {
        fail_a_job(&mut k, log);
    }
    assert_eq!((letters(&mut k), k.commit(("t.dead", 3), json!({"offset": 2}))), (vec![1, 1, 0, 2], 0));
    k.expect("GROUPS @t#1.dead", "…kafka…END 1");
    for count in [2, 1] {
        k.expect("DELETE @t", "DELETED t");
        k.expect(&format!("CREATE @t partitions={count}"), "CREATED t");
        k.restart();
        assert_eq!(letters(&mut k), [1, 1, 0, 2]);
        assert_eq!([0, 1, 3].map(|index| k.committed(("t.dead", index))), [Ok(1), Ok(-1), Ok(2)]);
        k.expect("GROUPS @t#1.dead", "…kafka…END 1");
        let reserved = k.line(&format!("ENABLE partitions{}", "\nRESERVE @t.dead alerts 9 0 9000".repeat(4)));
        assert_eq!(reserved.matches("job").count(), 4, "{reserved}");
    }
    k.call("DeleteTopics", json!({"names": ["t.dead"], "topics": [{"name": "t.dead"}]}));
    assert!(!k.line("TOPICS").contains(".dead"));
}

#[test]
fn a_pattern_finds_each_letter_once_and_goes_on_from_a_commit_for_a_single_log() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t partitions=2 max-deliveries=1", "CREATED t");
    assert!(letters(&mut k).is_empty());
    fail_a_job(&mut k, "t#1");
    assert_eq!(k.commit(("t#1.dead", 0), json!({"offset": 1})), 0);
    let mut all = topics(&mut k, Value::Null);
    all.retain(|topic| topic.text("name").ends_with(".dead"));
    assert_eq!((all.len(), all[0].list("partitions").len()), (1, 3));
    assert_eq!((k.committed(("t.dead", 2)), k.offsets(("t#1.dead", 0))), (Ok(1), vec![0]));
}

#[test]
fn p6_a_share_group_gets_the_letters_of_all_partitions() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t partitions=2 max-deliveries=1", "CREATED t");
    k.call("ShareGroupHeartbeat", json!({"group": "g", "member": "a", "names": ["t.dead"]}));
    fail_a_job(&mut k, "t#1");
    let heard = k.call("ShareGroupHeartbeat", json!({"group": "g", "member": "a", "epoch": 1}));
    fail_a_job(&mut k, "t#0");
    let partitions = json!([{"index": 0}, {"index": 1}, {"index": 2}]);
    let topics = json!([{"id": heard["assignment"]["topics"][0]["id"], "partitions": partitions}]);
    let fetch = json!({"group": "g", "member": "a", "max": 1 << 20, "max_records": 9, "topics": topics});
    assert_eq!(k.call("ShareFetch", fetch).partitions().flat_map(|part| part.list("acquired")).count(), 2);
}

#[test]
fn p14_the_letters_of_a_topic_whose_name_looks_like_a_partition_stay_its_own() {
    let mut k = Kafka::new(plain());
    for topic in ["t", "t#1"] {
        k.expect(&format!("CREATE @{topic} max-deliveries=1"), "CREATED …");
        fail_a_job(&mut k, topic);
    }
    k.restart();
    assert_eq!(letters(&mut k), [1]);
    k.expect("PARTITIONS @t.dead", "PARTITION name=t.dead index=0 | END 1");
}
