// The list of all work queues, with their jobs by state.

import { broker, doneRate, jobs, limitOf } from "./broker.js";
import { address, el, heading, named, note, pages, show, table } from "./dom.js";
import { failedIn } from "./failed.js";
import { NAMES, age, count, rate } from "./format.js";
import { jobSearch } from "./job.js";
import { dotted, problemsOfConsumer } from "./problems.js";

/** @typedef {import("./broker.js").Consumer} Queue */

/** A number that leads to its jobs. @param {Queue} queue @param {string} tab @param {string} text */
function tabLink({ topic, name }, tab, text) {
  if (text === "0") return el("span", { class: "soft" }, text);
  return el("a", { class: tab === "failed" && "pill", href: address("queue", topic, name, tab) }, text);
}

/** @param {string} head @param {keyof ReturnType<typeof jobs>} tab @returns {import("./dom.js").Column<Queue>} */
const stateColumn = (head, tab) =>
  ({ head, kind: "number", cell: (one) => tabLink(one, tab, count(jobs(one.metrics)[tab])) });

/** @param {Queue} queue */
function nameCell(queue) {
  const name = named(queue.name, address("queue", queue.topic, queue.name));
  const paused = queue.metrics.paused ? el("span", { class: "pill quiet" }, "paused") : null;
  const limited = limitOf(queue) && el("span", { class: "pill quiet" }, `limited by ${limitOf(queue)}`);
  return dotted(problemsOfConsumer(queue), el("span", { class: "dotted-name" }, name, paused ?? limited));
}

/** @param {() => void} redraw @returns {import("./dom.js").Column<Queue>[]} */
const columns = (redraw) => [
  { head: "Queue", cell: nameCell },
  { head: "Topic", cell: (one) => named(one.topic, address("topic", one.topic)) },
  stateColumn("Ready", "ready"),
  stateColumn("Scheduled", "scheduled"),
  stateColumn("Running", "running"),
  stateColumn("Retrying", "retrying"),
  { head: "Failed", kind: "number", cell: (one) => tabLink(one, "failed", failedIn(one.topic, one.name, redraw)) },
  { head: "Done", kind: "number", cell: (one) => tabLink(one, "done", count(one.metrics.done_messages_total)) },
  { head: "Done/s", kind: "number", cell: (one) => rate(doneRate(one)) },
  { head: "Oldest", kind: "number", cell: age },
];

/** @returns {import("./dom.js").View} */
export function queuesView() {
  const list = el("div"), paging = { page: 0 }, filter = el("input", { type: "search", autocomplete: "off" });
  filter.oninput = () => { paging.page = 0; update(); };

  function update() {
    const text = filter.value.trim().toLowerCase();
    const queues = [...broker.topics.values()].flatMap((topic) => topic.consumers).filter((one) => one.isQueue);
    const found = queues.filter(({ name, topic }) => [name, topic].some((it) => it.toLowerCase().includes(text)));
    found.sort((one, other) => NAMES.compare(one.name, other.name) || NAMES.compare(one.topic, other.topic));
    const { rows, pager } = pages(found, paging, update);
    const none = text ? "No queue or its topic has this in its name." : "A queue appears when its first worker starts.";
    const about = note("Done counts since the broker has started.");
    show(list, rows.length ? [table(columns(update), rows, "stacked queues"), pager, about] : [note(none)]);
  }

  const head = heading(["Work queues"], el("label", { class: "inline" }, "Filter", filter));
  return { nodes: [head, list, jobSearch()], update };
}
