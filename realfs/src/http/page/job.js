// The page of one job, which tells what has become of it in each work queue, and the search for it.

import { api, sentence } from "./api.js";
import { broker, isInternal } from "./broker.js";
import { address, button, choice, el, entered, field, form, heading, named, note, show, table, trail } from "./dom.js";
import { count, duration, limitText, many, moment, position } from "./format.js";
import { jobActions } from "./job-actions.js";
import { shown } from "./value.js";

/**
 * @typedef {object} Step One message of a job in one queue.
 * @property {string} job
 * @property {number} partition
 * @property {number} offset
 * @property {string} queue
 * @property {boolean} paused
 * @property {string} state
 * @property {number | null} time_ms
 * @property {number | null} at_ms
 * @property {string | null} behind
 * @property {string | null} limited_by
 * @property {number | null} deliveries
 * @property {string | null} worker
 * @property {number | null} running_ms
 * @property {number | null} ran_ms
 * @property {boolean} slow
 * @property {number | null} due_ms
 * @property {string | null} error
 * @property {string | null} reason
 * @property {boolean} settled
 * @property {string | null} retry
 * @property {string | null} progress
 * @property {string | {base64: string} | null} result
 * @property {string | null} result_state
 */

/** A search by key shows so many of the newest jobs of each partition, and as many retries. */
const FOUND_MAX = 10;
/** @type {Record<string, string>} */
const WHY_NO_RESULT = {
  dropped: "its result was dropped for lack of room",
  missing: "its result has expired, or was not stored",
  omitted: "its result is left out, because those of other queues are large",
};
const IS_POSITION = /^\d+:\d+$/;

/** @param {string} topic @param {{partition: number, offset: number}} job */
export const jobLink = (topic, job) => el("a", { href: address("job", topic, position(job)) }, position(job));

/** @param {string} [topic] Without one, the form offers all topics that have work queues. @param {string} [name] */
export function jobSearch(topic, name = "") {
  const visible = [...broker.topics.values()].filter((one) => !isInternal(one.name));
  const withQueues = visible.filter((one) => one.consumers.some(({ isQueue }) => isQueue));
  if (!topic && !withQueues.length) return null;
  const search = form(() => {
    const filled = entered(search);
    if (filled.job?.trim()) location.hash = address("job", topic ?? filled.topic, filled.job.trim());
  }, topic ? null : choice("Topic", "topic", withQueues.map((one) => [one.name, one.name])),
  field("Job", "job", { type: "search", placeholder: "id, key or 0:17", value: name }),
  el("button", { type: "submit" }, "Find job"));
  return search;
}

/** @param {Step} step */
function progressOrResult({ progress, result, result_state: state }) {
  if (progress) return el("pre", null, `Progress: ${progress}`);
  if (result === null) return state ? note(WHY_NO_RESULT[state]) : null;
  if (result === "") return note("its result is empty");
  return el("pre", null, typeof result === "string" ? `Result: ${result}` : `Result in base64: ${result.base64}`);
}

/** @param {Step} step */
function details(step) {
  const settled = step.retry ? `retried as ${step.retry}` : step.settled && "discarded, or its retry is forgotten";
  const isRemoved = step.time_ms === null;
  const whyUnknown = isRemoved ? "the job was removed" : "the queue was moved past it, or records were removed";
  /** @type {Record<string, unknown[]>} */
  const byState = {
    scheduled: [`due at ${moment(step.at_ms)}`],
    blocked: [step.behind ? `waits for ${step.behind}, which has its key` : "waits for a transaction or for copies"],
    ready: [step.limited_by && limitText(step.limited_by)],
    replaced: ["by a later job of its key"],
    running: [
      `on ${step.worker}`, step.running_ms !== null && `for ${duration(step.running_ms / 1000)}`,
      step.slow && "far longer than others",
    ],
    retrying: [`in ${duration((step.due_ms ?? 0) / 1000)}`],
    done: [
      step.at_ms && `at ${moment(step.at_ms)}`, step.worker && `on ${step.worker}`,
      step.ran_ms !== null && `ran for ${duration(step.ran_ms / 1000)}`,
    ],
    failed: [step.at_ms && `at ${moment(step.at_ms)}`, settled],
    skipped: ["the queue begins after it"],
    unknown: [`no longer known: ${whyUnknown}`],
  };
  const waits = ["scheduled", "blocked", "ready", "retrying"].includes(step.state);
  const deliveries = step.deliveries && many(step.deliveries, "delivery", "deliveries");
  const parts = [...(byState[step.state] ?? []), waits && step.paused && "the queue is paused", deliveries];
  const error = step.error ?? step.reason;
  return [parts.filter(Boolean).join(" · "), progressOrResult(step), error ? el("pre", { class: "error" }, error) : null];
}

/** @param {string} topic @param {number} index */
const logOf = (topic, index) => broker.topics.get(topic)?.partitions.find((one) => one.index === index)?.log ?? topic;

/** @param {Step} step */
function statePill({ state, settled, slow }) {
  const needsAttention = (state === "failed" && !settled) || slow;
  return el("span", { class: needsAttention ? "pill" : "pill quiet" }, state);
}

/** @param {string} topic @param {Step} step */
function actions(topic, step) {
  return step.settled ? null : jobActions(step.state, { ...step, topic, log: logOf(topic, step.partition) });
}

/** @param {string} topic @returns {import("./dom.js").Column<Step>[]} */
const columns = (topic) => [
  // A state without a tab leads to the first one.
  { head: "Queue", kind: "tight", cell: (step) => named(step.queue, address("queue", topic, step.queue, step.state)) },
  { head: "Job", kind: "tight", cell: (step) => step.job },
  { head: "State", kind: "tight", cell: statePill },
  { head: "Details", kind: "body", cell: details },
  { head: "", kind: "buttons", cell: (step) => actions(topic, step) },
];

/** @param {string} topic @param {string} name A position, an id or a key. @returns {import("./dom.js").View} */
export function jobView(topic, name) {
  const result = el("div"), told = el("span", { class: "soft", role: "status" });
  let isStopped = false, isLoading = false;
  const stop = button("Stop", "stop", () => { isStopped = true; }, { hidden: true });
  /** @type {{partition: number, offset: number, node: Node}[] | null} */
  let found = null;

  /** Has the broker search the topic, for a key or for an id that it no longer remembers. */
  async function search() {
    const jobs = [];
    let partitions = 1, leftOut = 0;
    stop.hidden = false;
    try {
      for (let partition = 0; partition < partitions; partition++) {
        const offsets = [], retries = [];
        let from = 0;
        while (!isStopped && result.isConnected) {
          const part = await api("search-jobs", { topic, name, partition, from });
          partitions = part.partitions;
          offsets.push(...part.found);
          retries.push(...part.retries);
          leftOut += offsets.splice(0, offsets.length - FOUND_MAX).length;
          retries.splice(0, retries.length - FOUND_MAX);
          const where = partitions > 1 ? ` partition ${partition}` : "";
          told.textContent = `Searching${where}, ${count(part.left)} to go …`;
          if (part.left === 0) break;
          from = part.next;
        }
        for (const offset of [...offsets, ...retries]) jobs.push({ partition, offset });
      }
    } finally {
      stop.hidden = true;
      told.textContent = "";
    }
    if (isStopped) told.textContent = "The search was stopped, so newer jobs may be missing.";
    else if (leftOut) told.textContent = `${many(leftOut, "older job is", "older jobs are")} left out.`;
    return jobs;
  }

  /** @param {{partition: number, offset: number}} job */
  async function withMessage({ partition, offset }) {
    const log = logOf(topic, partition);
    const [message] = (await api("messages", { topic: log, from: offset, max: 1 })).messages;
    if (message?.offset !== offset) return { partition, offset, node: note("Its message is no longer in the log.") };
    const about = note(`Published ${moment(message.time_ms)}${message.key === null ? "" : ` · key ${message.key}`}`);
    return { partition, offset, node: el("div", null, about, shown(log, message)) };
  }

  async function find() {
    /** @type {Step[]} */
    const steps = (await api("job", { topic, [IS_POSITION.test(name) ? "position" : "id"]: name })).steps;
    const retries = new Set(steps.map((step) => step.retry));
    const firsts = new Map(steps.filter((step) => !retries.has(step.job)).map((step) => [step.job, step]));
    return Promise.all((steps.length ? [...firsts.values()] : await search()).map(withMessage));
  }

  async function load() {
    found ??= await find();
    const nodes = [], seen = new Set();
    for (const job of found) {
      // A retry has the key of its job, and is among that job's steps already.
      if (seen.has(position(job))) continue;
      /** @type {Step[]} */
      const steps = (await api("job", { topic, position: position(job) })).steps;
      steps.forEach((step) => seen.add(step.job));
      const message = el("div", { "data-own": position(job) });
      if (!job.node.isConnected) message.append(job.node);
      nodes.push(el("section", null, el("h2", null, `Job ${position(job)}`), table(columns(topic), steps), message));
    }
    return nodes.length ? nodes : [note("No job of this topic has this id or key, or it was removed.")];
  }

  async function update() {
    if (isLoading) return;
    isLoading = true;
    show(result, await load().catch((error) => [el("p", { class: "error" }, sentence(error))]));
    isLoading = false;
  }

  const head = [trail(named(topic, address("topic", topic)), named(name)), heading([name]), jobSearch(topic, name)];
  return { nodes: [...head, el("p", null, told, " ", stop), result], update };
}
