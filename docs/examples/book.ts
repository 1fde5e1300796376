import { connect } from "@plimsoll-broker/client";

await using broker = connect("127.0.0.1:7717");
const pages = broker.queue<number, string>("pages", { maxDeliveries: 5, timeout: "5m" });
const books = broker.queue<{ title: string }, string>("books");

const render = pages.handle((job) => {
  job.progress("half");
  return `page ${job.data}`;
});
const bind = books.handle(async (job) => `${job.data.title}: ${await job.results(pages)}`);
broker.work([render, bind], { concurrency: 8 });

const page = await pages.add(0, { id: "cover" });
console.log(await page.result());

const after = pages.jobs([{ data: 1 }, { data: 2 }, { data: 3 }]);
const book = await books.add({ title: "Atlas" }, { id: "atlas", after });
console.log(await book.result());
