// Waits until no queue has anything to do, for tests.

import { setTimeout as sleep } from "node:timers/promises";
import { WaitTimedOut } from "./errors.ts";
import { type Fields, fields } from "./replies.ts";
import type { Session } from "./session.ts";

const POLL_MS = 10;
const UNFINISHED = { ready: "ready", reserved: "running", delayed: "retrying", dying: "failing" };

export async function awaitIdle(session: Session, timeoutMs: number): Promise<void> {
  const deadline = Date.now() + timeoutMs;
  const list = async (request: string) => (await session.repeat({ data: `${request}\n` })).map(fields);
  for (let busy = await whatIsBusy(list, deadline); busy !== undefined; busy = await whatIsBusy(list, deadline)) {
    if (Date.now() >= deadline) throw new WaitTimedOut(`${busy}; see that a worker serves it, or wait longer`);
    await sleep(POLL_MS);
  }
}

async function whatIsBusy(list: (request: string) => Promise<Fields[]>, deadline: number): Promise<string | undefined> {
  const logs = await list("TOPICS");
  for (const log of logs) {
    const topic = `@${encodeURIComponent(log.name ?? "")}`;
    if (log.durable !== log.next) return `topic ${JSON.stringify(log.name)} is still writing`;
    for (const queue of await list(`QUEUES ${topic}`)) {
      const label = `queue ${JSON.stringify(queue.name)}`;
      for (const [field, state] of Object.entries(UNFINISHED)) {
        if (Number(queue[field]) > 0) return `${label} has jobs that are ${state}: ${queue[field]}`;
      }
      if (!Number(queue.scheduled)) continue;
      const scheduled = await list(`WAITING ${topic} ${encodeURIComponent(queue.name ?? "")} scheduled 0 10000`);
      // If the list is shorter than the count, some have become due meanwhile.
      const hasChanged = scheduled.length < Math.min(Number(queue.scheduled), 10_000);
      if (hasChanged || scheduled.some((job) => Number(job.at) < deadline))
        return `${label} has jobs that are due soon`;
    }
  }
  const due = (await list("FLOWS state=running")).find((flow) => flow.unfinished === "0");
  if (due !== undefined) return `the follow-up of flow ${JSON.stringify(due.name)} is due`;
  // A job may have added another one to a queue that was looked at before.
  const ends = (topics: Fields[]) => topics.map((log) => `${log.name} ${log.next}`).join();
  return ends(await list("TOPICS")) === ends(logs) ? undefined : "jobs are still being added";
}
