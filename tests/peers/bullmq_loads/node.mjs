// The loads of tests/peers/bullmq for BullMQ and for our TypeScript library, each with its defaults.

import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

const [side, port, load, countText, sizeText] = process.argv.slice(2);
const [count, size] = [Number(countText), Number(sizeText)];
const text = "x".repeat(size);

async function bullmq() {
  const { Queue, Worker } = await import("bullmq");
  const connection = { host: "127.0.0.1", port: Number(port) };
  const queue = new Queue("q", { connection });
  return {
    add: (data) => queue.add("job", data),
    addAll: (all) => queue.addBulk(all.map((data) => ({ name: "job", data }))),
    work(concurrency, handle) {
      const worker = new Worker("q", async (job) => handle(job.data), { connection, concurrency });
      return () => worker.close();
    },
  };
}

async function plimsoll() {
  const broker = (await import(process.env.LIBRARY)).connect(`127.0.0.1:${port}`);
  const queue = broker.queue("q");
  return {
    add: (data) => queue.add(data),
    addAll: (all) => queue.addAll(all.map((data) => ({ data }))),
    work(concurrency, handle) {
      const worker = broker.work(queue.handle(async (job) => handle(job.data)), { concurrency });
      return () => worker.close();
    },
  };
}

const library = await { bullmq, plimsoll }[side]();

async function addInBulk() {
  const atOnce = size > 1000 ? 100 : 1000;
  for (let added = 0; added < count; added += atOnce) {
    await library.addAll(Array.from({ length: Math.min(atOnce, count - added) }, () => ({ text })));
  }
}

/** The time ends with the last handler. Each library has then settled all but a few jobs. */
function work(concurrency, onJob = () => {}) {
  const { promise, resolve } = Promise.withResolvers();
  let done = 0;
  library.work(concurrency, (data) => {
    onJob(data);
    if (++done === count) resolve();
  });
  return promise;
}

const delays = [];
const loads = {
  async add() {
    for (let added = 0; added < count; added++) await library.add({ text });
  },
  bulk: addInBulk,
  work: () => work(Number(load.split("-")[1])),
  async delay() {
    const working = work(1, ({ sent }) => sent && delays.push(performance.now() - sent));
    await sleep(500);
    for (let added = 1; added < count; added++) await Promise.all([library.add({ text, sent: performance.now() }), sleep(5)]);
    await working;
  },
};

await (load.startsWith("work") ? addInBulk() : library.add({ text }));
console.log("begin");
await once(process.stdin, "data");
const [begun, usage] = [performance.now(), process.cpuUsage()];
await loads[load.split("-")[0]]();
const { user, system } = process.cpuUsage(usage);
const figures = { seconds: (performance.now() - begun) / 1000, client: (user + system) / 1e6 };
process.stdout.write(JSON.stringify(load === "delay" ? { ...figures, delays } : figures), () => process.exit());
