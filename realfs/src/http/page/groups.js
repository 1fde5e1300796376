// The list of all groups and work queues.

import { broker, jobs } from "./broker.js";
import { address, el, heading, named, note, pages, show, table } from "./dom.js";
import { failedIn } from "./failed.js";
import { NAMES, age, count, groupState } from "./format.js";
import { jobSearch } from "./job.js";
import { dotted, groupAddress, problemsOfGroup } from "./problems.js";

/** @typedef {import("./broker.js").Group} Group */

const TOPICS_NAMED = 3;

/** @param {string[]} topics */
export function topicLinks(topics) {
  const links = topics.slice(0, TOPICS_NAMED).map((topic) => named(topic, address("topic", topic)));
  return el("div", null, links, topics.length > links.length ? `and ${topics.length - links.length} more` : null);
}

/** @param {Group} group @param {() => void} redraw */
function failedCell({ consumers: [queue] }, redraw) {
  if (!queue?.isQueue) return "–";
  const failed = failedIn(queue.topic, queue.name, redraw);
  const href = address("queue", queue.topic, queue.name, "failed");
  return failed === "0" ? failed : el("a", { class: "pill", href }, failed);
}

/** @param {() => void} redraw @returns {import("./dom.js").Column<Group>[]} */
const columns = (redraw) => [
  {
    head: "Group",
    cell: (one) => dotted(problemsOfGroup(one), named(one.name, groupAddress(one.consumers[0] ?? one))),
  },
  { head: "Kind", cell: (one) => (one.kafka ? "Kafka" : one.consumers[0].isQueue ? "work queue" : "ordered") },
  { head: "Topics", cell: (one) => topicLinks(one.consumers.map(({ topic }) => topic)) },
  { head: "State", cell: (one) => groupState(one.consumers[0] ?? one) },
  { head: "Lag", kind: "number", cell: (one) => count(one.lag) },
  { head: "Oldest", kind: "number", cell: age },
  {
    head: "Running", kind: "number",
    cell: ({ consumers: [one] }) => (one?.isQueue ? count(jobs(one.metrics).running) : "–"),
  },
  { head: "Failed", kind: "number", cell: (one) => failedCell(one, redraw) },
];

/** @returns {import("./dom.js").View} */
export function groupsView() {
  const list = el("div"), paging = { page: 0 }, filter = el("input", { type: "search", autocomplete: "off" });
  filter.oninput = () => { paging.page = 0; update(); };

  function update() {
    const text = filter.value.trim().toLowerCase();
    const matches = (/** @type {string} */ name) => name.toLowerCase().includes(text);
    const found = broker.groups.filter((one) => matches(one.name) || one.consumers.some(({ topic }) => matches(topic)));
    const { rows, pager } = pages(found.sort((one, other) => NAMES.compare(one.name, other.name)), paging, update);
    const none = text ? "No group or its topic has this in its name." : "A group appears when it begins to consume.";
    show(list, [rows.length ? table(columns(update), rows) : note(none), pager]);
  }

  const head = heading(["Groups and work queues"], el("label", { class: "inline" }, "Filter", filter));
  return { nodes: [head, list, jobSearch()], update };
}
