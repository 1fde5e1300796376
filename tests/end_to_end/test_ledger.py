"""Each check of the ledger accepts what the promises allow, and finds what they forbid."""

import itertools
import unittest

from ledger import Audit, Ledger, Message, Receipt

A, B = Message("a", (("to", "x"),), (7, 0)), Message("b")


class Checks(unittest.TestCase):
    def setUp(self):
        self.now = itertools.count().__next__
        self.ledger = Ledger(self.now)
        self.account = self.ledger.account("t")
        self.account.sending([A, B])

    def expect(self, *rules, log=(A, B), committed=2):
        self.assertEqual([rule for rule, _ in self.ledger.violations("t", Audit(log, {"c": committed}))], list(rules))

    def consume(self, kind, *offsets, lease=0):
        consumer = self.account.consumer("c", kind)
        for offset in offsets:
            consumer.processed(offset, "ab"[offset], self.now(), lease)
        return consumer

    def test_a_publish_without_a_reply_may_be_missing(self):
        self.expect(log=[])

    def test_p1_lost_moved_or_changed(self):
        self.account.stored(A, Receipt(0))
        self.expect()
        for log in ([], [B, A], [Message("a", (("t", "o"),))]):
            self.expect("P1", log=log)

    def test_p1_success_without_an_offset(self):
        self.account.stored(B, Receipt())
        self.expect()
        self.expect("P1", log=[A])

    def test_p1_invented_message(self):
        self.expect("P1", log=[Message("z")])

    def test_p1_a_reused_id_must_be_reported(self):
        other = A._replace(value="z")
        self.account.sending([other])
        self.account.stored(other, Receipt(0, True))
        self.expect()
        self.account.stored(other, Receipt(0))
        self.expect("P1")

    def test_p16_stored_twice(self):
        self.account.sending([A, B])
        self.expect(log=[B, B])
        self.expect("P16", log=[B, B, B])
        self.account.may_resend = True
        self.expect(log=[B, B, B])
        self.expect("P16", log=[A, A])

    def test_p16_false_duplicate(self):
        self.account.stored(A, Receipt(0, True))
        self.expect("P16", log=[B])
        self.expect("P16", log=[B, A])

    def test_p16_new_twice(self):
        self.account.stored(A, Receipt(0, False))
        self.account.stored(A, Receipt(0, False))
        self.expect("P16")

    def test_p5_delivered_after_its_acknowledgement(self):
        self.consume("group", 0, 1, 0, 1).done(1)
        self.expect()
        self.consume("group", 1)
        self.expect("P5")

    def test_p5_committed_offset_out_of_bounds(self):
        self.consume("group", 0, 1).done(1)
        self.expect("P5", committed=1)
        self.expect("P5", committed=3)

    def test_p6_never_processed(self):
        self.consume("queue", 1)
        self.expect("P6")
        self.consume("queue", 0)
        self.expect()

    def test_p6_out_of_order(self):
        self.consume("follower", 1, 0)
        self.expect("P6")

    def test_p6_wrong_value(self):
        self.consume("group", 0).processed(1, "a", self.now())
        self.expect("P6")

    def test_p15_delivered_after_its_confirmation(self):
        queue, early = self.consume("queue", 0, 1), self.now()
        queue.done(0)
        queue.processed(0, "a", early)
        self.expect()
        self.consume("queue", 0)
        self.expect("P15")

    def test_p15_confirmation_lost_or_repeated(self):
        self.consume("queue", 0, 1).done(0)
        self.expect("P15", committed=0)
        self.consume("queue").done(0)
        self.expect("P15")

    def test_p15_two_workers_within_a_lease(self):
        self.consume("queue", 0, 1, 0, lease=10)
        self.expect("P15")
        self.ledger.outages.append((2, 3))
        self.expect()

    def test_p15_a_lease_ends(self):
        self.consume("queue", 0, 1, 0, lease=4)
        self.expect()

    def test_no_progress(self):
        self.account.stored(A, Receipt(0))
        moment, group = self.now(), self.consume("group", 0)
        self.assertEqual(self.account.idle_since(moment), ["publish", "publish with an id", "repeated id", "c"])
        for message in (A, B, Message("c", id=(7, 1))):
            self.account.stored(message, Receipt())
        group.done(0)
        self.assertEqual(self.account.idle_since(moment), [])

    def test_a_fault_of_the_client_is_reported(self):
        self.account.faults.append("it crashed")
        self.expect("client")
