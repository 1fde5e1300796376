// The jobs of a shop. shop.ts adds them, and worker.ts runs them.

import { type Broker, RetryLater } from "@plimsoll-broker/client";
import { cleanUp, index, renderInvoice, renderPage, sendToPartner, zip } from "./services.ts";

export function shopJobs(broker: Broker) {
  const invoices = broker.queue<number, { url: string }>("invoices", { maxDeliveries: 10, timeout: "5m" });
  const imports = broker.queue<string>("imports", { keyConcurrency: 2, keyRate: "50/s" });
  const reindex = broker.queue<{ doc: string; version: number }>("reindex", { debounce: "1s" });
  const pages = broker.queue<number, string>("pages");
  const books = broker.queue<string, string>("books");
  const nightly = broker.queue<null>("nightly");
  const handlers = [
    invoices.handle(async (job) => ({ url: await renderInvoice(job.data, (done) => job.progress(done), job.signal) })),
    imports.handle(async ({ key = "", data }) => {
      if ((await sendToPartner(key, data)) === 429) throw new RetryLater("200ms", { pauseKey: true });
    }),
    reindex.handle(({ data }) => index(data.doc, data.version)),
    pages.handle(({ data }) => renderPage(data)),
    books.handle(async (job) => zip(job.data, await job.results(pages))),
    nightly.handle(cleanUp),
  ];
  return {
    bill: (number: number) => invoices.add(number, { id: `invoice-${number}` }),
    importAll: (key: string, skus: string[]) =>
      imports.addAll(skus.map((data) => ({ data, key, id: `${key}/${data}` }))),
    changed: (doc: string, version: number) => reindex.add({ doc, version }, { key: doc }),
    bind: (title: string, numbers: number[]) =>
      books.add(title, { id: title, after: pages.jobs(numbers.map((data) => ({ data }))) }),
    async work() {
      await nightly.schedule("clean-up", "0 3 * * *", null, { zone: "Europe/Berlin" });
      await broker.work(handlers, { concurrency: 8 }).done;
    },
  };
}
