use super::*;
use crate::api::Claim;
use crate::effect::ConnectionId;

const BOUNDS: QueueLimits = QueueLimits { held_max: 10, pending_max: 10, deliveries_max: None, worker: None };
const NOW: Now = Now { monotonic_ns: 5, wall_ms: 0 };

fn ticket(connection: u64) -> OperationId {
    OperationId { connection: ConnectionId(connection), request: 0 }
}

fn consumer(connection: u64) -> Consumer {
    Consumer::Connection(ConnectionId(connection))
}

fn alone_at(ns: u64) -> Delivery {
    Delivery::new(Instant(ns), 1)
}

/// Connection 1 reads this many messages.
fn reading(count: u64) -> LeaseTable {
    let mut leases = LeaseTable::default();
    leases.take(count, Offset(9), BOUNDS, Reader { consumer: &consumer(1), by: ticket(1) }, Instant(0));
    leases
}

fn claim(leases: &mut LeaseTable, connection: u64, only: &[u64]) -> Vec<TakenMessage> {
    let claim = Claim { own: false, idle_ms: 0, from: 0, max: 9, only: only.to_vec() };
    let reader = Reader { consumer: &consumer(connection), by: ticket(connection) };
    leases.claim(
        &claim,
        None,
        false,
        ClaimLimits { free_slots: u64::MAX, spends_tokens: true },
        reader,
        Instant(5)..Instant(99),
    )
}

/// Even with the longest possible lease, the message belongs to the consumer and counts as delivered.
#[test]
fn p15_a_lease_without_an_end_is_a_lease() {
    let mut leases = reading(1);
    assert_eq!((leases.holder(Offset(0)), leases.checkpoint(NOW).pending[&0].deliveries), (None, 0));
    leases.deliver(Offset(0), alone_at(5), u64::MAX);
    assert_eq!((leases.holder(Offset(0)), leases.checkpoint(NOW).pending[&0].deliveries), (Some(&consumer(1)), 1));
}

/// A gap removes the message that is just being read for the connection, but none that the connection has already.
#[test]
fn p15_what_a_consumer_has_stays_its_own_when_it_is_gone_from_the_log() {
    let mut leases = reading(3);
    [1, 2].into_iter().for_each(|offset| leases.deliver(Offset(offset), alone_at(0), 99));
    assert_eq!(leases.gone(Offset(0)..Offset(5), ticket(1)), [(0, 1), (3, 2)]);
    let is_held: Vec<bool> = (0..4).map(|offset| leases.holder(Offset(offset)).is_some()).collect();
    assert_eq!(is_held, [false, true, true, false]);
}

#[test]
fn p15_a_message_is_read_for_one_operation_at_a_time() {
    let mut leases = reading(2);
    leases.deliver(Offset(1), alone_at(0), 99);
    assert_eq!(claim(&mut leases, 2, &[0, 1, 1]), [TakenMessage { offset: Offset(1), deliveries: 2 }]);
    assert_eq!(claim(&mut leases, 3, &[]), []);
    assert!(leases.is_read_by(Offset(0), ticket(1)) && leases.is_read_by(Offset(1), ticket(2)));
}

#[test]
fn p15_a_claim_that_delivers_nothing_changes_nothing() {
    let mut leases = reading(1);
    leases.deliver(Offset(0), alone_at(0), 99);
    let before = leases.pending.by_offset().clone();
    claim(&mut leases, 2, &[]);
    assert!(leases.is_unconfirmed(Offset(0)), "the first consumer may still finish it");
    leases.put_back(Offset(0), Instant(7), |_| true);
    assert_eq!(
        (leases.pending.by_offset(), leases.pending.lease_ends().len(), leases.reserved_by(&consumer(2))),
        (&before, 1, 0)
    );

    claim(&mut leases, 2, &[]);
    leases.put_back(Offset(0), Instant(7), |_| false);
    assert_eq!((leases.holder(Offset(0)), leases.is_delayed(Offset(0), Instant(6))), (None, true));
}

#[test]
fn p13_messages_that_wait_for_a_retry_count_only_towards_all_that_are_pending() {
    let (mut leases, bounds) = (LeaseTable::default(), QueueLimits { held_max: 2, pending_max: 5, ..BOUNDS });
    let reader = Reader { consumer: &consumer(1), by: ticket(1) };
    for expected in [2, 2, 1, 0] {
        let taken = leases.take(9, Offset(9), bounds, reader, Instant(0));
        assert_eq!(taken.len(), expected);
        taken.iter().for_each(|taken| leases.postpone(taken.offset, Instant(50)));
    }
    assert!(!leases.has_ready(Offset(9), bounds, Instant(0)));
    assert_eq!(leases.take(9, Offset(9), bounds, reader, Instant(50)).len(), 2);
}
