// What the thread of keeper.ts runs. It has a connection only while the worker's event loop is blocked.

import { setTimeout as sleep } from "node:timers/promises";
import { workerData } from "node:worker_threads";
import { Connector } from "../connector.ts";
import type { Link } from "../link.ts";
import { ADDRESS, BEATS, type KeeperData, SHORTEST_LEASE_MS, TICK_MS } from "./keeper.ts";

const { addresses, options, introduction, queues, shared } = workerData as KeeperData;
const connector = new Connector(addresses, options);
let link: Link | undefined;

async function renew(): Promise<void> {
  if (link === undefined || link.error !== undefined) {
    link = await connector.open(addresses[Atomics.load(shared, ADDRESS)] as string);
    for (const request of introduction) await link.ask(request);
  }
  await Promise.allSettled(queues.map((queue) => link?.ask({ data: `RENEW ${queue}\n`, reply: "OK" })));
}

let beats = 0;
let renewedAt = performance.now();
for (;;) {
  await sleep(TICK_MS);
  const now = performance.now();
  if (Atomics.load(shared, BEATS) !== beats) {
    beats = Atomics.load(shared, BEATS);
    renewedAt = now;
    link?.close("the worker runs again");
  } else if (now - renewedAt >= Math.max(Atomics.load(shared, SHORTEST_LEASE_MS) / 4, 1.5 * TICK_MS)) {
    renewedAt = now;
    // The worker tells of an outage when it runs again.
    await renew().catch(() => link?.close("the broker does not serve"));
  }
}
