import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { execFile } from "node:child_process";
import { createConnection } from "node:net";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { context, propagation, ROOT_CONTEXT } from "@opentelemetry/api";
import { JobFailed, NoResult, PartlyStored, Reject, RetryLater, WaitTimedOut } from "@plimsoll-broker/client";
import { startBroker } from "@plimsoll-broker/client/testing";

async function start(t: TestContext, flags: string[] = []) {
  const logged: string[] = [];
  const broker = await startBroker({ flags, log: (message) => logged.push(message) });
  t.after(() => broker.close());
  const run = promisify(execFile);
  const cli = async (...words: string[]) =>
    (await run(process.env.PLIMSOLL_BIN as string, [...words, "--address", broker.address])).stdout;
  return { broker, logged, cli };
}

async function metrics(address: string): Promise<string> {
  const socket = createConnection(Number(address.split(":")[1]), "127.0.0.1");
  socket.write("METRICS\nQUIT\n");
  return text(socket);
}

async function until(condition: () => Promise<boolean> | boolean): Promise<void> {
  while (!(await condition())) await sleep(10);
}

test("a job has progress and a result, and its id stores it once", async (t) => {
  const { broker, logged, cli } = await start(t);
  const gate = Promise.withResolvers<void>();
  const invoices = broker.queue<{ number: number }, { url: string }>("rechnungen für 100%");
  const job = await invoices.add({ number: 17 }, { id: "7:1", key: "é b", headers: { "a b": "c=%d" } });
  assert.deepEqual([job.duplicate, job.level, (await job.status())?.state], [false, "DURABLE", "ready"]);
  assert.equal((await invoices.add({ number: 17 }, { id: "7:1", key: "é b" })).duplicate, true);
  await assert.rejects(job.result({ timeout: 20 }), WaitTimedOut);
  broker.work(
    invoices.handle(async (job) => {
      job.progress(50);
      await gate.promise;
      return { url: [job.id, job.key, job.headers["a b"], job.data.number].join("|") };
    }),
  );
  await until(async () => (await invoices.get("7:1"))?.progress === "50");
  gate.resolve();
  assert.deepEqual(await invoices.result("7:1"), { url: "7:1|é b|c=%d|17" });
  assert.equal(await invoices.get("other"), undefined);
  await assert.rejects(invoices.result("other"), NoResult);
  assert.deepEqual(logged, []);
  await cli("topic", "delete", invoices.name, "--yes");
  await invoices.add({ number: 18 });
  assert.equal(await job.status(), undefined);
});

test("what is no JSON, too large or rejected is a dead letter at once, and can be retried", async (t) => {
  const { broker } = await start(t);
  const queue = broker.queue<string>("q");
  let isMended = false;
  const results: Record<string, unknown> = { map: [{ map: new Map() }], large: "x".repeat(300_000) };
  for (const name of ["map", "large", "reject"]) await queue.add(name, { id: name });
  await broker.topic("q").publish("{oops", { id: "text" });
  await broker.topic("q").publish(Uint8Array.of(34, 255, 34), { id: "bytes" });
  broker.work(
    queue.handle(({ data }) => {
      if (data === "reject" && !isMended) throw new Reject("no such address");
      return results[data];
    }),
  );
  await broker.idle();
  const failed = Object.fromEntries((await queue.failed()).map((job) => [job.id, `${job.deliveries} ${job.error}`]));
  assert.match(failed.map ?? "", /^1 the handler's result is no JSON/);
  assert.match(failed.large ?? "", /^1 .*large/);
  assert.match(failed.text ?? "", /^1 the job's data is no JSON/);
  assert.match(failed.bytes ?? "", /^1 the job's data is no JSON/);
  await assert.rejects(queue.result("reject"), (error) => error instanceof JobFailed && /no such/.test(error.message));
  isMended = true;
  assert.deepEqual([await queue.retry("reject"), await queue.discard("text")], [true, true]);
  assert.equal(await queue.result("reject"), undefined);
  assert.equal(await queue.retryAll(), 3);
});

test("delays, priorities, debounce and RetryLater decide when a job runs", async (t) => {
  const { broker } = await start(t);
  const urgent = broker.queue<string>("urgent", { priorities: 3 });
  const reindex = broker.queue<string>("reindex", { debounce: "1s" });
  await urgent.addAll([{ data: "low" }, { data: "high", priority: 2 }, { data: "later", delay: "1h", id: "later" }]);
  await urgent.add("never", { at: new Date(Date.now() + 3_600_000), id: "never" });
  const [first] = await reindex.addAll(["v1", "v2"].map((data) => ({ data, key: "doc" })));
  assert.deepEqual(await urgent.counts(), { scheduled: 2, blocked: 0, ready: 2, running: 0, retrying: 0 });
  const ran: string[] = [];
  broker.work([
    urgent.handle(({ data }) => void ran.push(data)),
    reindex.handle(({ data, deliveries }) => {
      if (ran.push(`${data} ${deliveries}`) === 3) throw new RetryLater(10, { pauseKey: true });
    }),
  ]);
  await broker.idle();
  assert.deepEqual([await urgent.cancel("never"), await urgent.promote("later")], [true, true]);
  await broker.idle();
  assert.deepEqual(ran, ["high", "low", "v2 1", "v2 1", "later"]);
  await assert.rejects(first?.result() as Promise<unknown>, { state: "replaced" });
});

test("a follow-up gets the results of its jobs in order, and a repeated call adds nothing", async (t) => {
  const { broker } = await start(t);
  const pages = broker.queue<number, number>("pages", { partitions: 3 });
  const books = broker.queue<string, string>("books");
  const numbers = Array.from({ length: 30 }, (_, number) => number);
  const add = (id: string) => books.add("title", { id, after: pages.jobs(numbers.map((data) => ({ data }))) });
  const book = await add("book");
  assert.deepEqual([(await add("book")).duplicate, (await book.status())?.state], [true, "blocked"]);
  await assert.rejects(books.add("title", { id: "book", after: pages.jobs([{ data: 7 }]) }), {
    detail: "other-settings",
  });
  await pages.add(1, { id: "old" });
  await assert.rejects(books.add("", { id: "refused", after: pages.jobs([{ data: 1, id: "old" }]) }), JobFailed);
  assert.equal((await books.get("refused"))?.state, "cancelled");
  await add("cancelled");
  assert.equal(await books.cancel("cancelled"), true);
  const handlers = [
    pages.handle(({ data }) => data * 2),
    books.handle(async (job) => `${job.id} ${await job.results(pages)}`),
  ];
  broker.work(handlers, { concurrency: 8 });
  assert.equal(await book.result(), `book ${numbers.map((number) => number * 2)}`);
  await assert.rejects(books.result("cancelled"), { state: "cancelled" });
});

test("a declaration applies what has changed, and leaves an operator's edit", async (t) => {
  const { broker, cli } = await start(t);
  const settings = () => cli("queue", "settings", "q", "@q");
  await broker.queue("q", { maxDeliveries: 5, rate: "100/min" }).counts();
  await cli("queue", "alter", "q", "@q", "--max-deliveries", "7");
  await broker.queue("q", { maxDeliveries: 5, rate: "100/min", timeout: "5m" }).counts();
  await broker.queue("q").counts();
  assert.match(await settings(), /max-deliveries +7\b[\s\S]*timeout +5m/);
});

test("one worker serves many queues in turn, with two connections", async (t) => {
  const { broker } = await start(t);
  const queues = Array.from({ length: 20 }, (_, number) => broker.queue<number>(`q${number}`));
  for (const [data, queue] of queues.entries()) await queue.addAll([{ data }, { data }]);
  const ran: number[] = [];
  broker.work(queues.map((queue) => queue.handle(({ data }) => void ran.push(data))));
  await until(() => ran.length === 40);
  assert.equal(new Set(ran.slice(0, 20)).size, 20);
  // The others are those of the adds and of the metrics.
  assert.match(await metrics(broker.address), / connections=4 /);
});

test("adds go through a restart once, and a bulk that fails says what it has stored", async (t) => {
  const { broker } = await start(t, ["--max-payload", "1000"]);
  const queue = broker.queue<string>("q");
  await queue.add("first");
  const adding = queue.addAll(Array.from({ length: 3000 }, () => ({ data: "x" })));
  await broker.restart();
  await adding;
  await until(async () => (await queue.counts()).ready === 3001);
  const failure = await queue.addAll([{ data: "x" }, { data: "x".repeat(2000) }]).catch((error) => error);
  assert.ok(failure instanceof PartlyStored);
  assert.deepEqual(failure.stored.map(Boolean), [true, false]);
});

test("many callers wait for results at once, also those of a schedule", async (t) => {
  const { broker } = await start(t);
  const queue = broker.queue<number, number>("q");
  await queue.schedule("nightly", "0 3 * * *", 50, { zone: "Europe/Berlin", overlap: "skip" });
  const jobs = await queue.addAll(Array.from({ length: 50 }, (_, data) => ({ data })));
  const results = Promise.all([...jobs, await queue.runSchedule("nightly")].map((job) => job.result()));
  broker.work(queue.handle(({ data }) => data));
  assert.deepEqual(await results, [...Array(51).keys()]);
  for (const _ of [1, 2]) await queue.unschedule("nightly");
  await assert.rejects(queue.runSchedule("nightly"), { detail: "no-schedule" });
});

test("the trace context reaches the handler and the jobs that follow", async (t) => {
  const storage = new AsyncLocalStorage<typeof ROOT_CONTEXT>();
  const key = Symbol("trace");
  const manager = { active: () => storage.getStore() ?? ROOT_CONTEXT, with: storage.run.bind(storage), disable() {} };
  context.setGlobalContextManager(manager as never);
  propagation.setGlobalPropagator({
    inject: (from, carrier, setter) => setter.set(carrier, "traceparent", String(from.getValue(key))),
    extract: (into, carrier, getter) => into.setValue(key, getter.get(carrier, "traceparent")),
    fields: () => ["traceparent"],
  });
  t.after(() => [context.disable(), propagation.disable()]);
  const { broker } = await start(t);
  const queue = broker.queue<string>("q");
  const add = () => queue.add("follow-up", { id: "f", after: queue.jobs([{ data: "member" }]) });
  await context.with(ROOT_CONTEXT.setValue(key, "one"), add);
  await context.with(ROOT_CONTEXT.setValue(key, "two"), add);
  const seen: string[] = [];
  broker.work(
    queue.handle((job) => {
      seen.push(`${job.data} ${context.active().getValue(key)}`);
      if (job.data === "follow-up") job.add(queue, "added");
    }),
  );
  await broker.idle();
  assert.deepEqual(seen, ["member one", "follow-up one", "added one"]);
});

test("a mistake is a TypeError that names it, and nothing is stored", async (t) => {
  const { broker } = await start(t);
  const queue = broker.queue("q");
  const mistakes: [RegExp, () => unknown][] = [
    [/no option attempts; it has .*maxDeliveries/, () => broker.queue("q", { attempts: 3 } as never)],
    [/timeout must be milliseconds/, () => broker.queue("q", { timeout: "5 minutes" as never })],
    [/no option jobId/, () => queue.add(1, { jobId: "a" } as never)],
    [/id must be/, () => queue.add(1, { id: 17 as never })],
    [/BigInt/, () => queue.addAll([{ data: 1 }, { data: 1n }])],
    [/each job must be \{ data/, () => queue.addAll([{ to: "anna" } as never])],
    [/two handlers/, () => broker.work([queue.handle(() => {}), queue.handle(() => {})])],
    [/queue.handle/, () => broker.work((() => {}) as never)],
  ];
  for (const [message, call] of mistakes) await assert.rejects(async () => call(), { name: "TypeError", message });
  assert.equal((await queue.counts()).ready, 0);
});

test("a follow-up can go on without a job that has failed", async (t) => {
  const { broker } = await start(t);
  const queue = broker.queue<string, string>("q", { maxDeliveries: 1 });
  const job = await queue.add("all", { id: "all", after: queue.jobs([{ data: "good" }, { data: "bad" }]) });
  broker.work(
    queue.handle(async (job) => {
      if (job.data === "bad") throw new Error("no");
      return job.data === "all" ? String(await job.results(queue)) : job.data;
    }),
  );
  await assert.rejects(job.result(), /skipFailed/);
  await queue.skipFailed("all");
  assert.equal(await job.result(), "good");
});

test("a queue that is created again gets its settings, and a stop does not wait for a handler that hangs", async (t) => {
  const { broker, logged, cli } = await start(t);
  const queue = broker.queue("q", { timeout: 100 });
  await queue.counts();
  const worker = broker.work(queue.handle(() => new Promise(() => {})));
  await until(async () => (await metrics(broker.address)).includes(" waiting_consumers=1"));
  await cli("queue", "delete", "q", "@q", "--yes");
  await assert.rejects(queue.counts(), { code: "NO_GROUP" });
  await cli("queue", "create", "q", "@q");
  await until(async () => /timeout +100ms/.test(await cli("queue", "settings", "q", "@q")));
  await queue.add(1);
  await until(() => logged.some((line) => line.includes("has timed out")));
  await worker.close();
});
