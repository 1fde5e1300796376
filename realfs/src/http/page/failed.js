// Failed jobs: their list, their number in one queue, and the buttons that retry or discard them.

import { api, sentence } from "./api.js";
import { DEAD, broker, sum } from "./broker.js";
import { actButton, address, button, confirmed, el, named, toast } from "./dom.js";
import { count, many, moment, position } from "./format.js";
import { inTurn, pagedList } from "./list.js";
import { shown } from "./value.js";

/** @typedef {import("./api.js").Message & import("./api.js").Located} Letter */
/** @typedef {{log: string, from?: number, end?: number}} Range Offsets in a log of dead letters. */
/** @typedef {{queue?: string, key?: string, text?: string, ignore_case?: boolean}} Filter */
/** @typedef {Filter & {ranges: Range[]}} Chosen */

/** The logs of dead letters in which failed jobs of a topic wait. @param {string} topic */
const deadLogs = (topic) => broker.topics.get(topic + DEAD)?.partitions.filter((one) => one.open) ?? [];

/** How a request names a log of dead letters. @param {string} log */
function source(log) {
  const topic = log.slice(0, -DEAD.length);
  return { topic, own_log: broker.topics.get(topic)?.isPartitioned };
}

/**
 * Repeats a request until it has gone through all that is chosen. For a count, `counted` tells where the jobs are.
 * @param {string} operation @param {Chosen} chosen
 */
async function through(operation, { ranges, ...filter }) {
  let total = 0;
  /** @type {Range[]} */
  const counted = [];
  for (const range of ranges) {
    for (let from = range.from ?? 0; from !== null;) {
      if (total) toast(`${many(total, "job")} so far …`);
      const part = await api(operation, { ...source(range.log), ...filter, from, end: range.end });
      if (part.count) counted.push({ log: range.log, from, end: part.end });
      total += part.count;
      from = part.next;
    }
  }
  return { total, counted };
}

/** @param {number} missed @param {string} why */
const shortfall = (missed, why) => (missed > 0 ? ` ${count(missed)} could not be: ${why}` : "");

/** @param {Chosen} chosen @param {number} expected */
async function retry(chosen, expected) {
  const { total } = await through("retry-failed", chosen);
  const why = "the queue is gone, or somebody else was faster.";
  if (!total) throw new Error(`Nothing was retried: ${why}`);
  return `${many(total, "job is", "jobs are")} retried.${shortfall(expected - total, why)}`;
}

/** @param {Chosen} chosen @param {number} expected */
async function discard(chosen, expected) {
  const { total } = await through("discard-failed", chosen), why = "somebody else was faster, and may have retried.";
  if (!total) throw new Error(`Nothing was discarded: ${why}`);
  return `${many(total, "job was", "jobs were")} discarded.${shortfall(expected - total, why)}`;
}

/** @param {Chosen} chosen @param {number} number */
const askToDiscard = (chosen, number) => confirmed({
  title: `Discard ${many(number, "failed job")}?`, yes: `Discard ${count(number)}`, danger: true,
  body: [`${many(number, "job")} will be marked as done, and can't be retried any more.`],
  act: () => discard(chosen, number),
});

/** @param {Chosen} chosen @param {number} number */
const askToRetry = (chosen, number) => confirmed({
  title: `Retry ${many(number, "failed job")}?`, yes: `Retry ${count(number)}`,
  body: [`Each goes back to ${chosen.queue ?? "its own work queue"}. No other work queue or group gets it again.`],
  act: () => retry(chosen, number),
});

/**
 * Counts first, and then acts only on what was counted.
 * @param {string} verb @param {string} topic @param {Filter} filter @param {typeof askToRetry} ask
 */
function forAll(verb, topic, filter, ask) {
  return button(`${verb} all${filter.key || filter.text ? " found" : ""}`, verb + JSON.stringify(filter), async () => {
    try {
      const { total, counted } = await through("count-failed", { ...filter, ranges: deadLogs(topic) });
      toast(total ? "" : "There is no such job any more.");
      if (total) ask({ ...filter, ranges: counted }, total);
    } catch (error) {
      toast(sentence(error));
    }
  });
}

/** What the broker has noted in a dead letter, after the job's headers. @param {Letter} letter @param {string} what */
const noted = (letter, what) => letter.headers.filter(([name]) => name === `dead-${what}`).at(-1)?.[1];

/** The position that the job has in its topic. @param {Letter} letter */
export function jobName(letter) {
  const offset = noted(letter, "offset");
  return offset ? position({ partition: letter.partition, offset: Number(offset) }) : "–";
}

/** @param {string} topic @param {Letter} letter */
function linkToJob(topic, letter) {
  const name = jobName(letter);
  return name === "–" ? name : el("a", { href: address("job", topic, name) }, name);
}

/** @param {Letter} letter */
function failure(letter) {
  const error = noted(letter, "error"), deliveries = noted(letter, "deliveries");
  const how = [noted(letter, "reason"), deliveries && many(Number(deliveries), "delivery", "deliveries"), moment(letter.time_ms)];
  return [error ? el("pre", { class: "error" }, error) : null, el("p", { class: "headers" }, how.filter(Boolean).join(" · "))];
}

/** @param {string} topic @param {string} [queue] Without it: of all queues. */
export function failedList(topic, queue) {
  /** @type {import("./dom.js").Column<Letter>[]} */
  const columns = [
    { head: "Job", kind: "tight", cell: (letter) => linkToJob(topic, letter) },
    { head: "Queue", kind: "label", cell: (letter) => { const name = noted(letter, "group"); return name ? named(name, address("queue", topic, name, "failed")) : "–"; } },
    { head: "Key", kind: "label", cell: (letter) => named(letter.key ?? "–") },
    { head: "Message", kind: "body", cell: (letter) => shown(letter.log, letter, (name) => name.startsWith("dead-")) },
    { head: "Error", kind: "body", cell: failure },
    { head: "", kind: "buttons", cell: ({ log, offset }) => {
      const one = { queue, ranges: [{ log, from: offset, end: offset + 1 }] };
      return [
        actButton("Retry", `retry ${log} ${offset}`, () => retry(one, 1)),
        button("Discard", `discard ${log} ${offset}`, () => askToDiscard(one, 1)),
      ];
    } },
  ];
  return pagedList({
    load: (entered, cursor, max, anyCase) => inTurn(deadLogs(topic), cursor, async (log, from) => {
      const filter = { ...entered, ignore_case: anyCase };
      // One more than is shown tells whether there is a next page.
      /** @type {{messages: import("./api.js").Message[], next: number | null}} */
      const { messages, next } = await api("failed", { ...source(log), queue, ...filter, from, max: max + 1 });
      return { rows: messages.slice(0, max), next: messages[max]?.offset ?? next };
    }),
    columns: columns.filter(({ head }) => !queue || head !== "Queue"),
    actions: (filter, anyCase) => [
      forAll("Retry", topic, { queue, ...filter, ignore_case: anyCase }, askToRetry),
      forAll("Discard", topic, { queue, ...filter, ignore_case: anyCase }, askToDiscard),
    ],
    empty: "No failed job waits for a retry.",
  });
}

/** It changes when a job of the topic fails, or is retried or discarded. @param {string} topic */
export function failedVersion(topic) {
  const dead = broker.topics.get(topic + DEAD);
  return `${dead?.metrics.durable_offset} ${dead?.open}`;
}

/** @type {Map<string, {version: string, text: string}>} */
const counts = new Map();
let isCounting = false;
const COUNTING_MS = 2000;

/** The number, with a plus if there was no time to count all. @param {string} topic @param {string} queue */
async function countBriefly(topic, queue) {
  const logs = deadLogs(topic), parts = [], begun = performance.now();
  for (const { log } of logs) {
    parts.push(await api("count-failed", { ...source(log), queue }));
    if (performance.now() - begun > COUNTING_MS) break;
  }
  const isComplete = parts.length === logs.length && parts.every((part) => part.next === null);
  return count(sum(parts, (part) => part.count)) + (isComplete ? "" : "+");
}

/**
 * How many failed jobs a queue has. The broker measures that only for the topic, so they are counted when that has changed.
 * @param {string} topic @param {string} queue @param {() => void} then Is called when there is a newer number.
 */
export function failedIn(topic, queue, then) {
  if (!broker.topics.get(topic)?.failed) return "0";
  const key = address(topic, queue), version = failedVersion(topic), known = counts.get(key);
  if (known?.version !== version && !isCounting) {
    isCounting = true;
    countBriefly(topic, queue).catch(() => "?").then((text) => {
      counts.set(key, { version, text });
      isCounting = false;
      then();
    });
  }
  return known?.text ?? "…";
}
