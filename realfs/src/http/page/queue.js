// The page of a work queue, with a tab for each state of its jobs.

import { api } from "./api.js";
import { broker, hasPriorities, jobs, limitOf } from "./broker.js";
import { queueCharts, recall } from "./charts.js";
import { address, el, facts, heading, named, show, trail } from "./dom.js";
import { failedIn, failedList, failedVersion } from "./failed.js";
import { age, count, duration, many, moment } from "./format.js";
import { deleteButton, extendButton, pauseButton } from "./group-actions.js";
import { jobActions } from "./job-actions.js";
import { jobLink, jobSearch } from "./job.js";
import { keyList } from "./keys.js";
import { inTurn, pagedList } from "./list.js";
import { shown } from "./value.js";
import { workerList } from "./workers.js";

/**
 * @typedef {object} Job
 * @property {number} offset
 * @property {"ready" | "blocked" | "scheduled" | "delayed" | "reserved" | "dying"} state
 * @property {number} deliveries
 * @property {number | null} ms Until it is due, or until its lease ends.
 * @property {string | null} [peer]
 * @property {number | null} [running_ms]
 * @property {boolean} [slow]
 * @property {string | null} [error]
 * @property {import("./api.js").Message} [message] Missing if it can't be read.
 */

/**
 * @typedef {object} DoneJob
 * @property {string} log
 * @property {number} partition
 * @property {number} offset
 * @property {number} at_ms
 * @property {number} deliveries
 * @property {number | null} ran_ms
 * @property {string | null} worker
 * @property {import("./api.js").Message | null} message
 */

/** @typedef {"ready" | "blocked" | "scheduled" | "running" | "retrying"} JobTab */

const TABS = {
  ready: "Ready", blocked: "Blocked", scheduled: "Scheduled",
  running: "Running", retrying: "Retrying", failed: "Failed", done: "Done",
};

/** @param {Job} job */
function state({ state, ms, peer, deliveries, running_ms: runningMs, slow, error }) {
  const left = duration((ms ?? 0) / 1000);
  const [text, more] = {
    ready: ["ready"], blocked: ["waits for its key"], dying: ["has failed"],
    scheduled: [`due in ${left}`, moment(Date.now() + (ms ?? 0)).slice(0, -3)],
    delayed: [`retry in ${left}`],
    reserved: [peer ?? "", `running for ${duration((runningMs ?? 0) / 1000)}`],
  }[state];
  const notes = [more, deliveries && many(deliveries, "delivery", "deliveries")].filter(Boolean).join(" · ");
  const warning = slow ? el("span", { class: "pill" }, "slow") : null;
  return [text, warning, el("p", { class: "headers", title: error ?? false }, notes)];
}

/** @param {{log: string, message?: import("./api.js").Message | null}} job */
const messageOf = ({ log, message }) =>
  (message ? shown(log, message) : el("span", { class: "soft" }, "It is gone or damaged, or you may not read it."));

/** The words of the broker's list, as the page of a job has them. @type {Record<string, string>} */
const STATE_NAMES = { reserved: "running", delayed: "retrying" };

/** @param {string} topic @param {string} queue @param {Job & import("./api.js").Located} job */
const actions = (topic, queue, job) =>
  jobActions(STATE_NAMES[job.state] ?? job.state, { ...job, topic, queue, worker: job.peer });

/** @param {{name: string, value: string, is_time: boolean}} setting @returns {[string, string]} */
function shownSetting({ name, value, is_time: isTime }) {
  return [name, isTime && value !== "off" ? duration(Number(value) / 1000) : value];
}

/** @param {string} topic @param {string} name */
const findQueue = (topic, name) => broker.topics.get(topic)?.consumers.find((one) => one.isQueue && one.name === name);

/** Spares a request for each empty partition. @param {string} topic @param {string} queue @param {JobTab} tab */
function partitionsWithJobs(topic, queue, tab) {
  const shares = [...findQueue(topic, queue)?.shares ?? []];
  if (hasPriorities(broker.topics.get(topic))) shares.reverse();
  return shares.filter(({ metrics }) => shares.length === 1 || jobs(metrics)[tab]).map(({ partition }) => partition);
}

/** @param {import("./broker.js").Consumer} queue */
function scopeNote(queue) {
  const all = broker.topics.get(queue.topic)?.partitions.length ?? 0, own = queue.shares.length;
  return own < all ? el("p", null, `It gets jobs from only ${own} of ${all} partitions. `, extendButton(queue)) : null;
}

/** @param {import("./broker.js").Consumer} queue */
function readyByPriority({ topic, shares }) {
  if (!hasPriorities(broker.topics.get(topic))) return null;
  const highestFirst = [...shares].reverse();
  return facts(highestFirst.map((it) => [`ready with priority ${it.partition.index}`, count(jobs(it.metrics).ready)]));
}

/** @param {import("./broker.js").Consumer} queue @returns {[string, string][]} */
function rareCounts({ metrics }) {
  const all = { "replaced": metrics.replaced_messages_total, "dropped results": metrics.dropped_results_total };
  return Object.entries(all).filter(([, number]) => number).map(([name, number]) => [name, count(number)]);
}

/** @type {import("./dom.js").Column<Job & import("./api.js").Located>} */
const ERROR_COLUMN = {
  head: "Last error", kind: "body", cell: (job) => (job.error ? el("pre", { class: "error" }, job.error) : "–"),
};

/** @param {string} topic @param {string} queue @param {JobTab} tab */
const jobList = (topic, queue, tab) => pagedList({
  load: (filter, cursor, max, anyCase) => inTurn(partitionsWithJobs(topic, queue, tab), cursor, async (log, from) => {
    const wanted = { state: tab, exact_state: true, ...filter, ignore_case: anyCase };
    const part = await api("jobs", { topic: log, queue, ...wanted, from, max });
    return { rows: /** @type {Job[]} */ (part.jobs), next: part.next };
  }),
  columns: [
    { head: "Job", kind: "tight", cell: (job) => jobLink(topic, job) },
    { head: "Published", kind: "tight", cell: (job) => moment(job.message?.time_ms ?? null) },
    { head: "Key", kind: "label", cell: (job) => named(job.message?.key ?? "–") },
    { head: "Message", kind: "body", cell: messageOf },
    ...(tab === "retrying" ? [ERROR_COLUMN] : []),
    { head: tab === "running" ? "Worker" : "State", kind: "tight", cell: (job) => el("div", null, state(job)) },
    { head: "", kind: "buttons", cell: (job) => actions(topic, queue, job) },
  ],
  empty: `No job is ${tab}.`,
});

/** @param {DoneJob} job */
function lastRun({ worker, ran_ms: ranMs, deliveries }) {
  const notes = [ranMs !== null && `ran for ${duration(ranMs / 1000)}`, many(deliveries, "delivery", "deliveries")];
  return el("div", null, worker ?? "–", el("p", { class: "headers" }, notes.filter(Boolean).join(" · ")));
}

/** @param {string} topic @param {string} queue */
const doneList = (topic, queue) => pagedList({
  async load(filter, cursor, max, anyCase) {
    const part = await api("done", { topic, queue, ...filter, ignore_case: anyCase, from: cursor?.from, max });
    const next = part.next === null ? null : { from: part.next };
    return { rows: /** @type {DoneJob[]} */ (part.jobs), next, progress: "among the latest" };
  },
  columns: [
    { head: "Job", kind: "tight", cell: (job) => jobLink(topic, job) },
    { head: "Done", kind: "tight", cell: (job) => moment(job.at_ms) },
    { head: "Key", kind: "label", cell: (job) => named(job.message?.key ?? "–") },
    { head: "Message", kind: "body", cell: messageOf },
    { head: "Worker", kind: "tight", cell: lastRun },
  ],
  empty: "No job was done since the broker has started.",
});

/** @param {string} topic @param {string} queue @param {string} tab */
function listOf(topic, queue, tab) {
  if (tab === "failed") return failedList(topic, queue);
  return tab === "done" ? doneList(topic, queue) : jobList(topic, queue, /** @type {JobTab} */ (tab));
}

/** @param {string} topic @param {string} name @param {string} [wanted] @returns {import("./dom.js").View} */
export function queueView(topic, name, wanted = "ready") {
  const tab = Object.hasOwn(TABS, wanted) ? wanted : "ready", head = el("div");
  const list = listOf(topic, name, tab);
  /** @type {[string, string][]} */
  let settings = [];
  const workers = workerList(topic, name), backlogs = keyList(topic, name);

  async function readSettings() {
    const log = findQueue(topic, name)?.shares[0].partition.log;
    // If the broker does not answer, the head of the page says so.
    const answer = log && await api("queue", { topic: log, queue: name }).catch(() => null);
    if (answer) settings = answer.settings.map(shownSetting);
    drawHead();
  }

  function drawHead() {
    const queue = findQueue(topic, name);
    if (!queue) return show(head, [el("p", { class: "error" }, "There is no work queue of this name.")]);
    const counts = Object.entries(jobs(queue.metrics)).map(([key, number]) => [key, count(number)]);
    const numbers = Object.fromEntries(counts);
    numbers.failed = failedIn(topic, name, drawHead);
    numbers.done = count(queue.metrics.done_messages_total);
    // Few queues ever have a blocked job.
    const keys = Object.entries(TABS).filter(([key]) => key !== "blocked" || key === tab || numbers.blocked !== "0");
    const tabs = keys.map(([key, text]) => {
      const isLoud = key === "failed" && numbers.failed !== "0";
      const pill = el("span", { class: isLoud ? "pill" : "pill quiet" }, numbers[key]);
      const href = address("queue", topic, name, key);
      return el("a", { href, "data-key": key, "aria-current": key === tab && "page" }, text, " ", pill);
    });
    const paused = queue.metrics.paused ? el("span", { class: "pill" }, "paused") : null;
    const limited = limitOf(queue) && el("span", { class: "pill quiet" }, `limited by ${limitOf(queue)}`);
    show(head, [
      heading([name, paused ?? limited], pauseButton(queue), deleteButton(queue)),
      facts([
        ["oldest", age(queue)], ["idle workers", count(queue.metrics.waiting_consumers)],
        ["failed ever", count(queue.metrics.dead_letters_total)], ...rareCounts(queue),
      ]),
      readyByPriority(queue),
      el("div", { class: "soft" }, settings.length ? facts(settings) : null),
      scopeNote(queue),
      el("div", { class: "charts" }, queueCharts(queue)),
      el("nav", { class: "tabs" }, tabs),
    ]);
  }

  function update() {
    recall([], () => head.isConnected && drawHead(), [topic, name]);
    drawHead();
    readSettings();
    if (findQueue(topic, name)) workers.update();
    backlogs.update(Boolean(findQueue(topic, name)?.metrics.keys));
    list.follow(tab === "failed" ? failedVersion(topic) : broker.status);
  }
  const path = trail(named(topic, address("topic", topic)), named(name));
  const search = [el("h2", null, "Find a job"), jobSearch(topic)];
  return { nodes: [path, head, ...list.nodes, backlogs.node, workers.node, ...search], update };
}
