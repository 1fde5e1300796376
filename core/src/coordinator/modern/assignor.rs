//! Computes which member should have which partition.

use crate::format::consumer_group::{Assignor, SubscribedTopics, TopicIdPartition};
use crate::ordered::{OrderedMap, OrderedSet, sort_by_key};
use alloc::vec;
use alloc::vec::Vec;

/// Members with different subscriptions can need several rounds until they are balanced (P13).
const ROUNDS_MAX: usize = 16;

/// A member, as the assignors see it.
pub(super) struct Candidate<'a> {
    pub(super) topics: &'a OrderedSet<u128>,
    /// Its last target.
    pub(super) before: &'a OrderedSet<TopicIdPartition>,
}

/// Lists of members, each with the topics that have exactly these subscribers.
type TopicsBySubscribers = OrderedMap<Vec<usize>, Vec<u128>>;

/// The target of each member. Every partition of a topic with a subscriber is in exactly one.
pub(super) fn assign(
    assignor: Assignor,
    topics: &SubscribedTopics,
    members: &[Candidate<'_>],
) -> Vec<OrderedSet<TopicIdPartition>> {
    let subscribers = topics_by_subscribers(members);
    match assignor {
        Assignor::Uniform => uniform(topics, members, subscribers),
        Assignor::Range => range(topics, members.len(), subscribers),
    }
}

/// The members that share one set of topics form a *class*. So the work does not grow with members times topics.
fn topics_by_subscribers(members: &[Candidate<'_>]) -> TopicsBySubscribers {
    let mut classes: Vec<Vec<usize>> = Vec::new();
    let mut class_by_address = OrderedMap::new();
    let mut classes_by_topic: OrderedMap<u128, Vec<usize>> = OrderedMap::new();
    for (member, candidate) in members.iter().enumerate() {
        let class = *class_by_address.entry(core::ptr::from_ref(candidate.topics)).or_insert(classes.len());
        if class == classes.len() {
            classes.push(Vec::new());
            for topic_id in candidate.topics {
                classes_by_topic.entry(*topic_id).or_default().push(class);
            }
        }
        classes[class].push(member);
    }
    let mut topics_by_classes: OrderedMap<Vec<usize>, Vec<u128>> = OrderedMap::new();
    for (topic_id, of_topic) in classes_by_topic {
        topics_by_classes.entry(of_topic).or_default().push(topic_id);
    }
    let mut by_subscribers = OrderedMap::new();
    for (of_topics, topic_ids) in topics_by_classes {
        let mut subscribers = Vec::from_iter(of_topics.iter().flat_map(|class| &classes[*class]).copied());
        subscribers.sort_unstable();
        by_subscribers.insert(subscribers, topic_ids);
    }
    by_subscribers
}

/// Topics with as many partitions and the same subscribers are split in the same way, so that members can join them.
fn range(
    topics: &SubscribedTopics,
    members: usize,
    subscribers: TopicsBySubscribers,
) -> Vec<OrderedSet<TopicIdPartition>> {
    let mut targets = vec![OrderedSet::new(); members];
    for (subscribers, topic_ids) in subscribers {
        for topic_id in topic_ids {
            let mut partitions = partitions_of(topics, topic_id);
            for (served, member) in subscribers.iter().enumerate().take(partitions.len()) {
                let count = partitions.len().div_ceil(subscribers.len() - served);
                targets[*member].extend(partitions.by_ref().take(count));
            }
        }
    }
    targets
}

/// Gives the members about as many partitions each, and moves few.
fn uniform(
    topics: &SubscribedTopics,
    members: &[Candidate<'_>],
    subscribers: TopicsBySubscribers,
) -> Vec<OrderedSet<TopicIdPartition>> {
    let mut owners = OrderedMap::new();
    for (member, candidate) in members.iter().enumerate() {
        owners.extend(candidate.before.iter().map(|partition| (*partition, member)));
    }
    let (mut pools, mut loads) = (Vec::new(), vec![0; members.len()]);
    for (subscribers, topic_ids) in subscribers {
        let mut partitions = Vec::from_iter(topic_ids.into_iter().flat_map(|id| partitions_of(topics, id)));
        // So a member that gives up its last partitions gives up some of each topic.
        sort_by_key(&mut partitions, |partition| partition.index);
        let mut pool =
            PartitionPool { free: Vec::new(), held: subscribers.into_iter().map(|it| (it, Vec::new())).collect() };
        for partition in partitions {
            match owners.get(&partition).filter(|owner| pool.held.contains_key(owner)) {
                Some(owner) => pool.give(*owner, partition, &mut loads),
                None => pool.free.push(partition),
            }
        }
        // So each new topic is dealt out in turn.
        pool.free.sort_unstable();
        pools.push(pool);
    }
    // Those with the fewest choices come first.
    sort_by_key(&mut pools, |pool| pool.held.len());
    for pool in &mut pools {
        pool.deal_out(&mut loads);
    }
    for _ in 0..ROUNDS_MAX {
        let moved: usize = pools.iter_mut().map(|pool| pool.balance(&mut loads)).sum();
        if moved == 0 {
            break;
        }
    }
    let mut targets = vec![OrderedSet::new(); members.len()];
    for (member, partitions) in pools.into_iter().flat_map(|pool| pool.held) {
        targets[member].extend(partitions);
    }
    targets
}

fn partitions_of(topics: &SubscribedTopics, topic_id: u128) -> impl ExactSizeIterator<Item = TopicIdPartition> {
    (0..topics[&topic_id].partitions).map(move |index| TopicIdPartition { topic_id, index })
}

/// The partitions of the topics that have the same subscribers. A member's *load* counts its partitions in all pools.
struct PartitionPool {
    free: Vec<TopicIdPartition>,
    held: OrderedMap<usize, Vec<TopicIdPartition>>,
}

impl PartitionPool {
    fn give(&mut self, member: usize, partition: TopicIdPartition, loads: &mut [usize]) {
        self.held.entry(member).or_default().push(partition);
        loads[member] += 1;
    }

    /// Its subscribers as pairs of load and member.
    fn by_load(&self, loads: &[usize]) -> OrderedSet<(usize, usize)> {
        self.held.keys().map(|member| (loads[*member], *member)).collect()
    }

    fn deal_out(&mut self, loads: &mut [usize]) {
        let mut by_load = self.by_load(loads);
        for partition in core::mem::take(&mut self.free) {
            let (_, lightest) = by_load.pop_first().expect("a pool has subscribers");
            self.give(lightest, partition, loads);
            by_load.insert((loads[lightest], lightest));
        }
    }

    /// Returns how many partitions it has moved.
    fn balance(&mut self, loads: &mut [usize]) -> usize {
        let (mut by_load, mut moved) = (self.by_load(loads), 0);
        while let Some((high, heaviest)) = by_load.pop_last()
            && let Some(&(low, lightest)) = by_load.first()
            && high > low + 1
        {
            let Some(partition) = self.held.get_mut(&heaviest).and_then(Vec::pop) else { continue };
            loads[heaviest] -= 1;
            self.give(lightest, partition, loads);
            by_load.pop_first();
            by_load.extend([(loads[heaviest], heaviest), (loads[lightest], lightest)]);
            moved += 1;
        }
        moved
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::consumer_group::SubscribedTopic;
    use proptest::collection::vec as vec_of;
    use proptest::prelude::*;

    type Targets = Vec<OrderedSet<TopicIdPartition>>;

    fn run(assignor: Assignor, counts: &[u32], subscriptions: &[OrderedSet<u128>], before: &Targets) -> Targets {
        let topic = |partitions: &u32| SubscribedTopic { name: "t".into(), partitions: *partitions };
        let none = OrderedSet::new();
        let before = before.iter().chain(core::iter::repeat(&none));
        let members = subscriptions.iter().zip(before).map(|(topics, before)| Candidate { topics, before });
        assign(assignor, &(0..).zip(counts.iter().map(topic)).collect(), &Vec::from_iter(members))
    }

    proptest! {
        #[test]
        fn every_partition_goes_to_one_subscriber_and_stays_there(
            counts in vec_of(1..20u32, 4),
            earlier in vec_of(vec_of(0..4u128, 0..4).prop_map(OrderedSet::from_iter), 0..7),
            subscriptions in vec_of(vec_of(0..4u128, 0..4).prop_map(OrderedSet::from_iter), 0..7),
        ) {
            for assignor in [Assignor::Uniform, Assignor::Range] {
                let targets = run(assignor, &counts, &subscriptions, &run(assignor, &counts, &earlier, &Vec::new()));
                for (topic_id, count) in (0..).zip(&counts) {
                    let subscribers = || (0..targets.len()).filter(|it| subscriptions[*it].contains(&topic_id));
                    for index in 0..*count {
                        let partition = TopicIdPartition { topic_id, index };
                        let owners = Vec::from_iter((0..targets.len()).filter(|it| targets[*it].contains(&partition)));
                        prop_assert_eq!(owners.len(), subscribers().count().min(1));
                        for owner in owners {
                            prop_assert!(subscriptions[owner].contains(&topic_id));
                            let is_even = subscribers().all(|other| targets[owner].len() <= targets[other].len() + 1);
                            prop_assert!(is_even || assignor == Assignor::Range);
                        }
                    }
                }
                prop_assert_eq!(run(assignor, &counts, &subscriptions, &targets), targets);
            }
        }

        #[test]
        fn uniform_moves_only_the_partitions_of_a_member_that_joins_or_leaves(
            counts in vec_of(1..20u32, 3),
            members in 1..9usize,
        ) {
            let subscriptions = vec![OrderedSet::from([0, 1, 2]); members + 1];
            let before = run(Assignor::Uniform, &counts, &subscriptions[1..], &Vec::new());
            let joined = run(Assignor::Uniform, &counts, &subscriptions, &before);
            let left = run(Assignor::Uniform, &counts, &subscriptions[1..], &joined);
            for member in 0..members {
                prop_assert!(joined[member].is_subset(&before[member]) && joined[member].is_subset(&left[member]));
            }
        }
    }

    #[test]
    fn range_splits_equal_topics_alike() {
        let targets = run(Assignor::Range, &[5, 5], &vec![OrderedSet::from([0, 1]); 2], &Vec::new());
        let indexes = |member: usize| Vec::from_iter(targets[member].iter().map(|partition| partition.index));
        assert_eq!((indexes(0), indexes(1)), (vec![0, 1, 2, 0, 1, 2], vec![3, 4, 3, 4]));
    }
}
