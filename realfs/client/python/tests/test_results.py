"""What a call reports is what happened: arguments, duplicates, levels, lost connections and TLS."""

import array
import itertools
import pickle
import random
import ssl
import subprocess
import tempfile
from urllib.parse import quote

from plimsoll import (
    CannotConnect,
    Client,
    ConnectionLost,
    Diverged,
    Level,
    LevelNotReached,
    Publication,
    Refused,
    Transaction,
    Unpublished,
)

from .support import Case, WithAsyncio, values


class Blocking(Case):
    def test_a_wrong_argument_is_named_and_nothing_is_sent(self):
        requests, client = self.script(), self.connect()
        wrong = {
            "id": ["", b"12", 1001, (1,), (1, 2, 3), (1, -1), (2**64, 1), (1, 1.5), {1, 2}, {0: 1, 1: 2}],
            "headers": ["to", ["to"], ("to", "me"), {None: "c"}, {"a": 1}],
            "value": [5, None, ["a"], {"a": 1}],
            "key": [5, ["a"]],
            "topic": ["", b"a", ["a"], "@a"],
            "level": [3, "safe"],
            "sent_ms": [1.5, True, "1 key=x"],
        }
        for argument, cases in wrong.items():
            for case in cases:
                with self.subTest(case), self.assertRaisesRegex((TypeError, ValueError), argument.rstrip("s")):
                    client.publish(**{"value": "x", argument: case})
        for named, call in [
            ("messages", lambda: client.publish_batch("abc")),
            ("header", lambda: client.publish_batch([Publication("x", headers={None: "k"})])),
            ("messages", lambda: client.publish_all(b"abc")),
            ("message", lambda: client.publish_all(["a", 5])),
            ("window", lambda: client.publish_all(["a"], window=0)),
            ("producer", lambda: client.publish_all(["a"], producer="shop")),
            ("group", lambda: client.fetch(None)),
            ("wait_ms", lambda: client.fetch("g", wait_ms=0.5)),
            ("queue", lambda: client.confirm("@jobs", 1, 2)),
            ("offset", lambda: client.confirm("q", [1, 2])),
            ("offset", lambda: client.ack("g", None)),
            ("offset", lambda: client.read(-1)),
            ("lease_ms", lambda: client.reserve("q", lease_ms="long")),
            ("topic", lambda: client.delete(None, "g")),
            ("retain_ms", lambda: client.create("t", retain_ms="1 on-full=drop")),
            ("tls", lambda: Client(self.address, tls="cert.pem")),
            ("timeout", lambda: Client(self.address, timeout=None)),
            ("address", lambda: Client(f"tcp://{self.address}")),
        ]:
            with self.subTest(named), self.assertRaisesRegex((TypeError, ValueError), named):
                call()
        self.assertEqual(requests, [])

    def test_mappings_and_buffers_are_stored_whole(self):
        self.start()
        client, numbers = self.connect(), array.array("i", [1, 2])
        client.publish(memoryview(numbers), headers={"to": "x"}, level="durable")
        client.publish_batch(["a", Publication(bytearray(b"b"), headers={"to": b"y"})])
        found = [(message.value, dict(message.headers)) for message in client.read(0)]
        self.assertEqual(found, [(numbers.tobytes(), {"to": b"x"}), (b"a", {}), (b"b", {"to": b"y"})])

    def test_duplicates_are_marked(self):
        self.start()
        client = self.connect()
        self.assertEqual([outcome.duplicate for outcome in client.publish_all(["mon1", "mon2"], producer=17)], [False, False])
        self.restart()
        self.assertEqual([outcome.duplicate for outcome in client.publish_all(["tue1", "tue2", "tue3"], producer=17)], [True, True, False])
        self.assertEqual([client.publish_batch(["a", "b"], id=(1, 1)).duplicate for _ in range(2)], [False, True])
        self.assertIn("duplicate=True", repr(client.publish("x", id=(17, 0))))

    def test_a_request_without_a_level_asks_for_the_default(self):
        requests, client = self.script("OK 0 REPLICATED", "FORCED REPLICATED"), self.connect()
        self.assertEqual([client.publish("a").level, client.force()], [Level.REPLICATED] * 2)
        self.assertEqual(requests, [b"PUBN DEFAULT 1\na\n", b"FORCE DEFAULT\n"])

    def test_a_level_that_the_broker_cannot_reach_is_refused(self):
        self.start()
        client, level = self.connect(), Level.REPLICATED
        client.publish("a")
        [message], [job] = client.fetch("g"), client.reserve("q")
        for call in (
            lambda: client.publish("b", level=level),
            lambda: client.commit(Transaction().publish("b"), level=level),
            lambda: client.ack("g", message, level=level),
            lambda: client.confirm("q", job, level=level),
            lambda: client.force(level),
        ):
            self.assertRaisesRegex(Refused, "NO_COPIES", call)
        self.assertEqual([outcome.code for outcome in client.publish_all(["b"], level=level)], ["NO_COPIES"])
        self.assertEqual(client.ack("g", message, level=Level.DURABLE), 1)

    def test_what_the_guide_of_0_7_0_shows_about_levels_still_runs(self):
        self.start()
        client = self.connect(strict_level=True)
        self.assertIs(client.publish("a").degraded, False)
        self.assertIs(client.commit(Transaction().publish("b")).degraded, False)
        self.assertTrue(issubclass(LevelNotReached, Exception))

    def test_fields_are_decoded(self):
        draw = random.Random(1)
        texts = ["".join(draw.choices("a2F %=+\n\x1bé語", k=8)) for _ in range(200)]
        self.script("".join(f"TOPIC quarantined={quote(text, safe='+')}\n" for text in texts) + "END 200")
        self.assertEqual(self.connect().topics(), [{"quarantined": text} for text in texts])

    def test_only_a_publish_with_an_id_is_repeated(self):
        requests, client = self.script(None, None, "ERR STOPPING now", "OK 0 DURABLE duplicate=yes"), self.connect()
        self.assertRaises(ConnectionLost, client.publish, "a")
        self.assertTrue(client.publish("b", id=(1, 2)).duplicate)
        self.assertEqual(requests, [b"PUBN DEFAULT 1\na\n"] + [b"PUBN DEFAULT 1 id=1:2\nb\n"] * 3)
        self.assertRaises(ConnectionLost, self.connect(retry_for=0.1).publish, "never answered", id=(1, 3))

    def test_a_refused_repetition_leaves_the_outcome_unknown(self):
        self.script(*[None, "ERR DISK_FULL no room"] * 2)
        client = self.connect()
        self.assertRaisesRegex(ConnectionLost, "DISK_FULL", client.publish, "a", id=(1, 1))
        self.assertIsInstance(next(client.publish_all(["a"], producer=1)), ConnectionLost)

    def test_outcomes_keep_the_order_of_the_messages(self):
        requests = self.script("ERR QUEUE_FULL later", "OK 0 DURABLE", "OK 1 DURABLE")
        outcomes = list(self.connect().publish_all(["a", "b"]))
        self.assertEqual([requests[1 + outcome.offset].split()[-1] for outcome in outcomes], [b"a", b"b"])

    def test_an_idle_client_reconnects_and_reports_what_it_has_lost(self):
        self.start()
        client, careful = self.connect(), self.connect()
        careful.publish("a", level=Level.WRITTEN)
        careful.force()
        client.publish("b", level=Level.ACCEPTED)
        client.ack("settled", client.fetch("settled")[-1].offset)
        client.fetch("g")
        client.reserve("q")
        self.restart()
        client.publish("c")
        self.assertEqual(client.fetch("settled")[-1].value, b"c")
        self.assertRaises(ConnectionLost, client.ack, "g", 0)
        self.assertRaises(ConnectionLost, client.confirm, "q", 0)
        self.assertRaisesRegex(Refused, "NOT_RESERVED", client.confirm, "q", 0)
        self.assertRaisesRegex(ConnectionLost, "publish them again", client.force)
        self.assertEqual([client.force(), careful.force()], [Level.DURABLE] * 2)

    def test_tls_errors_name_their_cause(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        cert, key = f"{directory.name}/cert.pem", f"{directory.name}/key.pem"
        request = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=broker -addext subjectAltName=IP:127.0.0.1"
        subprocess.run([*request.split(), "-out", cert, "-keyout", key], check=True, capture_output=True)
        self.start("--tls-cert", cert, "--tls-key", key)
        self.assertRaisesRegex(CannotConnect, "requires TLS; pass tls=", self.connect().publish, "a")
        self.assertRaisesRegex(CannotConnect, "self.signed.*cafile=", self.connect(tls=True).publish, "a")
        trusting = ssl.create_default_context(cafile=cert)
        client, large = self.connect(tls=trusting), [str(number % 10) * 60_000 for number in range(50)]
        list(client.publish_all(large))
        self.restart()
        client.publish("last")
        self.assertEqual(values(client), [*large, "last"])
        self.address = f"localhost:{self.broker.port}"
        self.assertRaisesRegex(CannotConnect, "subjectAltName", self.connect(tls=trusting).ping)
        other = f"{directory.name}/other.pem"
        request = request.replace("=broker", "=other") + " -addext basicConstraints=critical,CA:FALSE"
        subprocess.run([*request.split(), "-out", other, "-keyout", f"{other}.key"], check=True, capture_output=True)
        self.start("--tls-cert", cert, "--tls-key", key, "--tls-client-ca", cert)
        self.assertRaisesRegex(CannotConnect, "requires a client certificate", self.connect(tls=trusting).ping)
        trusting.load_cert_chain(other, f"{other}.key")
        self.assertRaisesRegex(CannotConnect, "refuses the client certificate", self.connect(tls=trusting).ping)
        self.script(enable=b"\x15\x03\x03\x00\x02\x02\x32")
        self.assertRaisesRegex(CannotConnect, "requires TLS", self.connect().ping)
        self.start()
        self.assertRaisesRegex(CannotConnect, "leave out tls=", self.connect(tls=trusting, timeout=2, retry_for=0).ping)


class Asynchronous(WithAsyncio, Blocking):
    pass


class PublishAll(Case):
    def setUp(self):
        self.start("--empty-values", "off")
        self.client = self.connect()

    def test_it_publishes_without_being_iterated(self):
        kept = self.client.publish_all(["a", "b"])
        self.client.publish_all(letter for letter in "cd")
        with self.assertWarnsRegex(RuntimeWarning, "each character"):
            self.client.publish_all("ef")
        with self.assertWarnsRegex(RuntimeWarning, "each key"):
            self.client.publish_all(dict.fromkeys("gg"))
        self.assertEqual(values(self.client), list("abcdefg"))
        self.assertEqual([outcome.offset for outcome in kept.wait()], [0, 1])

    def test_a_failure_is_raised_and_logged(self):
        self.assertRaisesRegex(Refused, "EMPTY", self.client.publish_all(["a", ""]).wait)
        with self.assertLogs("plimsoll", "ERROR") as logs:
            self.client.publish_all(["a", "b"], topic="nowhere")
        self.assertRegex(logs.output[0], "2 of its messages: NO_TOPIC")
        self.assertRaisesRegex(Unpublished, "NO_TOPIC", self.client.force)

    def test_the_loop_and_the_source_can_use_the_client(self):
        endless = (self.client.topics()[0]["name"] for _ in itertools.count())
        for outcome in itertools.islice(self.client.publish_all(endless), 5):
            own = self.client.publish("own")
            self.assertEqual([values(self.client)[result.offset] for result in (outcome, own)], ["default", "own"])

    def test_an_error_of_the_source_follows_the_outcomes(self):
        outcomes = self.client.publish_all(str(1 / number) for number in (2, 1, 0))
        self.assertEqual([next(outcomes).offset, next(outcomes).offset], [0, 1])
        self.assertRaises(ZeroDivisionError, next, outcomes)


class Errors(Case):
    def test_the_cause_is_a_field(self):
        for reply, cause in [
            ("HALTED;cause=fenced in other words", "fenced"),
            ("HALTED;cause=other fenced: not really", None),
            ("HALTED fenced: without the field", None),
        ]:
            self.script(f"ERR {reply}")
            with self.assertRaises(Refused) as raised:
                self.connect().ping()
            refused = raised.exception
            self.assertEqual((refused.code, refused.cause), ("HALTED", cause))
            self.assertEqual(str(refused), f"HALTED {reply.partition(' ')[2]}")

    def test_the_broker_names_the_refused_part(self):
        self.start()
        with self.assertRaises(Refused) as raised:
            self.connect().commit(Transaction().publish("a").publish("b", topic="nowhere"))
        self.assertEqual((raised.exception.code, raised.exception.part_index), ("NO_TOPIC", 1))

    def test_they_survive_a_process_pool(self):
        for error in (Refused("EMPTY", "no value"), Diverged("a:1", 2), ConnectionLost("cut")):
            copy = pickle.loads(pickle.dumps(error))
            self.assertEqual((type(copy), str(copy), vars(copy)), (type(error), str(error), vars(error)))
