// realfs/client/typescript/examples/jobs.ts with BullMQ, to compare their lengths. BullMQ has no limits for a key, so
// this counts them in Redis. To run it, put it in place of jobs.ts, and pass a Redis client in place of the broker.

import { DelayedError, FlowProducer, type Job, type Processor, Queue, QueueEvents, Worker } from "bullmq";
import type { Redis } from "ioredis";
import { cleanUp, index, renderInvoice, renderPage, sendToPartner, zip } from "./services.ts";

export function shopJobs(connection: Redis) {
  const retries = { attempts: 20, backoff: { type: "exponential", delay: 1000 }, removeOnComplete: { age: 86_400 } };
  const queue = (name: string) => new Queue(name, { connection, defaultJobOptions: retries });
  const [invoices, imports, reindex, nightly] = ["invoices", "imports", "reindex", "nightly"].map(queue);
  const flows = new FlowProducer({ connection });
  const withResult = (job: Job) => ({
    result: () => job.waitUntilFinished(new QueueEvents(job.queueName, { connection })),
  });
  async function later(job: Job, token: string | undefined) {
    await job.moveToDelayed(Date.now() + 200, token);
    throw new DelayedError();
  }
  const processors: Record<string, Processor> = {
    invoices: async (job) => ({
      url: await renderInvoice(job.data, (done) => job.updateProgress(done), AbortSignal.timeout(300_000)),
    }),
    async imports(job, token) {
      const { key, sku } = job.data;
      const second = `rate:${key}:${Math.floor(Date.now() / 1000)}`;
      const running = await connection.incr(`running:${key}`);
      try {
        if (running > 2 || (await connection.exists(`paused:${key}`))) return await later(job, token);
        const [[, begun]] = await connection.multi().incr(second).expire(second, 2).exec();
        if (begun > 50) return await later(job, token);
        if ((await sendToPartner(key, sku)) !== 429) return;
        await connection.set(`paused:${key}`, 1, "PX", 200);
        await later(job, token);
      } finally {
        await connection.decr(`running:${key}`);
      }
    },
    reindex: async ({ data }) => index(data.doc, data.version),
    pages: async ({ data }) => ({ number: data, page: await renderPage(data) }),
    async books(job) {
      const pages = Object.values(await job.getChildrenValues()).sort((one, other) => one.number - other.number);
      return zip(job.data, pages.map(({ page }) => page));
    },
    nightly: async () => cleanUp(),
  };
  return {
    bill: (number: number) => invoices.add("bill", number, { jobId: `invoice-${number}`, attempts: 10 }).then(withResult),
    importAll: (key: string, skus: string[]) =>
      imports.addBulk(skus.map((sku) => ({ name: "import", data: { key, sku }, opts: { jobId: `${key}/${sku}` } }))),
    changed: (doc: string, version: number) =>
      reindex.add("index", { doc, version }, { delay: 1000, deduplication: { id: doc, ttl: 1000, extend: true, replace: true } }),
    async bind(title: string, numbers: number[]) {
      const children = numbers.map((data) => ({ name: "page", queueName: "pages", data, opts: retries }));
      const book = { name: "book", queueName: "books", data: title, opts: { ...retries, jobId: title }, children };
      return withResult((await flows.add(book)).job);
    },
    async work() {
      await nightly.upsertJobScheduler("clean-up", { pattern: "0 3 * * *", tz: "Europe/Berlin" });
      const workers = Object.entries(processors).map(([name, run]) => new Worker(name, run, { connection, concurrency: 8 }));
      process.once("SIGTERM", () => Promise.all(workers.map((worker) => worker.close())));
    },
  };
}
