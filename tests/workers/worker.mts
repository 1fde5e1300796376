// The TypeScript worker of the scenarios. `run` describes what it does.

import { existsSync, writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, Reject } from "../../realfs/client/typescript/src/index.ts";

const [address, gate = ""] = process.argv.slice(2);
const broker = connect(address);
const out = broker.topic("out");

const handler = broker.queue<{ name: string; action: string }, string>("work").handle(async (job) => {
  const { name, action } = job.data;
  writeSync(1, `begin ${name} ${job.deliveries}\n`);
  while (action === "hold" && !existsSync(gate)) await sleep(10);
  while (action === "block" && !existsSync(gate)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
  if (action === "hang") await sleep(60_000, null, { signal: job.signal }).finally(() => writeSync(1, `told ${name}\n`));
  if (action === "fail") throw new Error("out of paper");
  if (action === "reject") throw new Reject("no such address");
  job.publish(out, name);
  return name;
});
await broker.work(handler, { concurrency: 2 }).done;
