"""Transactions (P21), with the real broker and with scripted ones."""

from __future__ import annotations

from plimsoll import Committed, ConnectionLost, Level, Refused, Transaction

from .support import Case, WithAsyncio, values


class Blocking(Case):
    def test_a_job_and_its_results_go_together(self) -> None:
        self.start("--auto-create")
        client = self.connect()
        client.publish_batch(["a", "b"], topic="jobs")
        client.reserve("work", topic="jobs", max=2)
        done = Transaction().publish("x\ny", key="k", headers={"h": "1"}).confirm("work", 0, 1, topic="jobs").publish("z")
        self.assertEqual(client.commit(done), Committed(Level.DURABLE, (0, 2, 1), partitions=(0, 0, 0)))
        self.assertRaisesRegex(Refused, r"NOT_RESERVED part 2 \(CONFIRM @jobs\)", client.commit, done)
        self.assertEqual(values(client), ["x\ny", "z"])
        # Nothing is left unsettled, so the loss of the connection concerns nobody.
        client.fetch("audit", topic="jobs")
        self.assertEqual(client.commit(Transaction().ack("audit", 1, topic="jobs")).results, (2,))
        self.restart()
        self.assertEqual(client.fetch("audit", topic="jobs"), [])

    def test_an_id_is_known_after_a_restart_and_before_the_leases(self) -> None:
        self.start()
        client = self.connect()
        client.publish("job")
        client.reserve("work")
        done = Transaction(id=(7, 1)).confirm("work", 0).publish("one").publish("two")
        self.assertEqual(client.commit(done).results, (1, 1, 2))
        self.restart()
        self.assertEqual(client.commit(done), Committed(Level.DURABLE, (), duplicate=True))
        self.assertEqual(values(client), ["job", "one", "two"])

    def test_after_a_refused_commit_a_group_gets_its_messages_again(self) -> None:
        self.start()
        client = self.connect()
        client.publish_batch(["a", "b", "c"])
        refused = Transaction().publish("x", topic="missing").ack("audit", 0)
        for _ in range(2):
            self.assertEqual([message.value for message in client.fetch("audit", max=1)], [b"a"])
            self.assertRaisesRegex(Refused, "NO_TOPIC", client.commit, refused)
        client.create("missing")
        client.commit(refused)
        self.assertEqual([message.value for message in client.fetch("audit", max=1)], [b"b"])

    def test_several_groups_need_a_name(self) -> None:
        self.start()
        nameless, named = self.connect(), self.connect(consumer="worker-1")
        named.publish("job")
        named.reserve("work")
        named.fetch("audit")
        both = Transaction().confirm("work", 0).ack("audit", 0)
        self.assertRaisesRegex(ValueError, "consumer=", nameless.commit, both)
        self.assertEqual(named.commit(both).results, (1, 1))
        self.assertRaisesRegex(ValueError, "needs a publish", named.commit, Transaction(id=(1, 1)).ack("audit", 0))
        self.assertRaises(TypeError, named.commit, ["a"])
        self.assertRaisesRegex(Refused, "EMPTY", named.commit, Transaction())

    def test_only_a_transaction_with_an_id_is_repeated(self) -> None:
        for settles in (False, True):
            requests = self.script(None, None, "COMMITTED DURABLE duplicate=yes", None, "ERR NOT_RESERVED part 2")
            client = self.connect()
            plain, with_id = Transaction().publish("x"), Transaction(id=(7, 1)).publish("x")
            if settles:
                plain, with_id = plain.confirm("work", 0), with_id.confirm("work", 0)
            self.assertRaises(ConnectionLost, client.commit, plain)
            self.assertEqual(len(requests), 1)
            self.assertTrue(client.commit(with_id).duplicate)
            # The first attempt may have been carried out, so the refusal of the second is not passed on as one.
            self.assertRaises(ConnectionLost, client.commit, with_id)
            self.assertEqual(requests[2:], requests[1:2] * 3)

    def test_an_unknown_field_of_the_reply_is_ignored(self) -> None:
        self.script("COMMITTED DURABLE 5 later=x")
        self.assertEqual(self.connect().commit(Transaction().publish("x")).results, (5,))


class Asynchronous(WithAsyncio, Blocking):
    pass
