// The list of flows.

import { api } from "./api.js";
import { broker } from "./broker.js";
import { address, button, choice, confirmed, el, heading, named } from "./dom.js";
import { count, many, moment } from "./format.js";
import { pagedList } from "./list.js";

/**
 * @typedef {object} Flow
 * @property {string} name
 * @property {string} topic
 * @property {string} state
 * @property {boolean} closed
 * @property {number} unfinished
 * @property {number} done
 * @property {number} failed
 * @property {{topic: string, position: string, state: string} | null} failed_job
 * @property {number} opened_ms
 * @property {string | null} follow_up
 * @property {string | null} problem
 */

const STATES = ["open", "running", "failed", "done", "cancelled"];

/** @param {Flow} flow */
function actions({ name, topic, state, closed }) {
  const close = (/** @type {boolean} */ anyway) => () => confirmed({
    title: anyway ? `Go on without the failed jobs of ${name}?` : `Close ${name}?`, yes: anyway ? "Go on" : "Close",
    body: [`Its follow-up is published to ${topic} as soon as no job is unfinished.`],
    act: () => api("close-flow", { name, anyway }).then(() => `${name} is closed.`),
  });
  const cancel = () => confirmed({
    title: `Cancel ${name}?`, yes: "Cancel the flow", danger: true,
    body: ["Its follow-up will never come, and its jobs that are not running are cancelled."],
    act: () => api("cancel-flow", { name }).then(() => `${name} is cancelled.`),
  });
  const remove = () => confirmed({
    title: `Delete ${name}?`, yes: "Delete", danger: true, body: ["Its name is free again. Its jobs and their results stay."],
    act: () => api("delete-flow", { name }).then(() => `${name} was deleted.`),
  });
  if (state === "done" || state === "cancelled") return [button("Delete", `delete ${name}`, remove)];
  return [
    ...(closed ? [] : [button("Close", `close ${name}`, close(false))]),
    ...(state === "failed" ? [button("Go on anyway", `anyway ${name}`, close(true))] : []),
    button("Cancel", `cancel ${name}`, cancel),
  ];
}

/** @param {Flow} flow */
function nameCell({ name, problem, failed, failed_job: job, state }) {
  const link = job && el("a", { href: address("job", job.topic, job.position) }, `${job.topic} ${job.position}`);
  const others = failed > 1 ? `, and ${many(failed - 1, "other job")}` : "";
  const failure = job && state !== "cancelled" ? el("p", { class: "error" }, "Failed: ", link, ` (${job.state})${others}`) : null;
  return el("div", null, named(name), failure, problem ? el("p", { class: "error" }, problem) : null);
}

/** @param {Flow} flow */
const followUpCell = ({ topic, follow_up: job }) =>
  (job ? named(`${topic} ${job}`, address("job", topic, job)) : named(topic, address("topic", topic)));

/** @type {import("./dom.js").Column<Flow>[]} */
const COLUMNS = [
  { head: "Flow", cell: nameCell },
  { head: "State", kind: "tight", cell: ({ state }) => el("span", { class: state === "failed" ? "pill" : "pill quiet" }, state) },
  { head: "Jobs done", kind: "tight", cell: ({ done, unfinished, failed }) => `${count(done)} of ${count(done + unfinished + failed)}` },
  { head: "Follow-up", cell: followUpCell },
  { head: "Opened", kind: "tight", cell: ({ opened_ms: openedMs }) => moment(openedMs) },
  { head: "", kind: "buttons", cell: actions },
];

/** @returns {import("./dom.js").View} */
export function flowsView() {
  const list = pagedList({
    async load({ text = "", state }, cursor, max, ignoresCase) {
      const fold = (/** @type {string} */ it) => (ignoresCase ? it.toLowerCase() : it);
      /** @type {{flows: Flow[]}} */
      const { flows } = await api("flows", { state, after: cursor?.name });
      const rows = flows.filter(({ name, topic }) => [name, topic].some((it) => fold(it).includes(fold(text)))).slice(0, max);
      const last = (rows.length === max ? rows : flows).at(-1);
      return { rows, next: last ? { name: last.name } : null, progress: `at ${last?.name}` };
    },
    columns: COLUMNS,
    hasKeys: false,
    fields: [choice("State", "state", [["", "any"], ...STATES.map((state) => /** @type {[string, string]} */ ([state, state]))])],
    empty: "There is no flow. A flow publishes a follow-up job when a set of jobs is done: see plimsoll flow.",
  });
  return { nodes: [heading(["Flows"]), ...list.nodes], update: () => list.follow(broker.status) };
}
