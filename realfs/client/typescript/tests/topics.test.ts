import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { test } from "node:test";
import { CannotConnect, ConnectionLost, connect } from "@plimsoll-broker/client";
import { startBroker } from "@plimsoll-broker/client/testing";

test("a group goes on where it has stopped, also through a restart", async () => {
  await using broker = await startBroker({ log() {} });
  const orders = broker.topic("orders");
  await assert.rejects(orders.publish("x"), { code: "NO_TOPIC", message: /create\(\)/ });
  await orders.create({ retainMs: 3_600_000, compact: false });
  const binary = Buffer.alloc(900_000, "\n\0END 1\n");
  await orders.publishAll([{ value: "a" }, { value: binary }, { value: "" }, { value: "d" }]);
  using billing = orders.consumer("billing");
  const seen: Buffer[] = [];
  for await (const message of billing) if (seen.push(message.value) === 3) break;
  await broker.restart();
  for await (const message of billing) if (seen.push(message.value) === 5) break;
  assert.deepEqual(
    seen,
    ["a", binary, "", "", "d"].map((value) => Buffer.from(value)),
  );
});

test("a transaction is carried out once, also with an acknowledgement", async () => {
  await using broker = await startBroker();
  const [orders, mails] = [broker.topic("orders"), broker.queue<string>("mails")];
  await orders.create({ partitions: 3 });
  const both = broker.transaction().publish(orders, "paid", { key: "anna" }).add(mails, "receipt");
  assert.deepEqual([(await both.commit()).duplicate, (await both.commit()).duplicate], [false, true]);
  const refused = broker.transaction().add(mails, "lost").publish(broker.topic("missing"), "x");
  await assert.rejects(refused.commit(), { code: "NO_TOPIC", part: 1 });
  using billing = orders.consumer("billing");
  const [order] = await billing.fetch({ wait: "10s" });
  assert.ok(order);
  await billing.commit(broker.transaction().add(mails, order.text()), order);
  await assert.rejects(billing.commit(broker.transaction().add(mails, "twice"), order), { code: "NOT_DELIVERED" });
  assert.equal((await mails.counts()).ready, 2);
  await broker.restart();
  await assert.rejects(billing.ack(order), ConnectionLost);
});

test("TLS and users work, and their mistakes say what to pass", async () => {
  using directory = mkdtempDisposableSync(path.join(tmpdir(), "plimsoll-tls-"));
  const [cert, key, users] = ["cert", "key", "users"].map((name) => path.join(directory.path, name));
  const subject = ["-subj", "/CN=broker", "-addext", "subjectAltName=IP:127.0.0.1"];
  const newKey = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", key];
  execFileSync("openssl", ["req", "-x509", ...newKey, "-out", cert, ...subject], { stdio: "ignore" });
  writeFileSync(users, "", { mode: 0o600 });
  const adding = ["user", "add", "anna", "--users", users, "--publish", "q", "--consume", "q", "--manage", "q"];
  execFileSync(process.env.PLIMSOLL_BIN as string, adding, { input: "correct horse\n" });
  const options = { user: "anna", password: "correct horse", tls: { ca: readFileSync(cert) } };
  await using broker = await startBroker({
    ...options,
    flags: ["--tls-cert", cert, "--tls-key", key, "--users", users],
  });
  const queue = broker.queue<number, number>("q");
  broker.work(queue.handle(({ data }) => data + 1));
  assert.equal(await (await queue.add(1)).result(), 2);
  for (const [wrong, message] of [
    [{ ...options, tls: true }, /certificate was rejected.*tls: \{ ca \}/],
    [{ ...options, tls: false }, /pass tls: true/],
    [{ ...options, password: "wrong" }, /DENIED/],
    [{ tls: options.tls }, /pass user and password|DENIED/],
  ] as const) {
    await using other = connect(broker.address, wrong);
    await assert.rejects(other.queue("q").add(1), { message });
    await assert.rejects(other.work(other.queue("q").handle(() => {})).done, { message });
  }
});

test("a broker that is away is an error after retryFor", async () => {
  await using broker = await startBroker({ retryFor: 100 });
  await broker.kill();
  await using patient = connect(broker.address);
  await assert.rejects(patient.queue("q").result("a", { timeout: 10 }), { name: "WaitTimedOut" });
  await assert.rejects(broker.queue("q").add(1), CannotConnect);
  assert.throws(() => connect("redis://localhost"), /"host:port"/);
});
