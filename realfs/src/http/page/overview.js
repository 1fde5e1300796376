// The first page: problems, charts, and a table of the topics.

import { DEAD, broker, hasTransactions, isInternal } from "./broker.js";
import { charts, current, recall, sparkline } from "./charts.js";
import { address, button, el, heading, named, note, pages, show, table } from "./dom.js";
import { NAMES, age, bytes, count, duration, many, rate } from "./format.js";
import { allProblems, dotted, failedAddress, problemList, problemsOf, severity } from "./problems.js";
import { createButton } from "./settings.js";

/** @typedef {import("./broker.js").Topic} Topic */

/** How many topics a sentence names. */
const NAMED = 10;

/** It is still there when one comes back from a topic. */
const chosen = { filter: "", order: "Topic", page: 0, showsInternal: false };

/** @param {string} text */
const figure = (text) => el("span", { class: text === "0" || text === "–" ? "figure soft" : "figure" }, text);

/** @type {(import("./dom.js").Column<Topic> & {head: string, size: (topic: Topic) => number})[]} */
const COLUMNS = [
  {
    head: "Topic", size: (topic) => severity(problemsOf(topic)),
    cell: (topic) => dotted(problemsOf(topic), named(topic.name, address("topic", topic.name))),
  },
  {
    head: "Partitions", kind: "number wide", size: (topic) => topic.partitions.length,
    cell: (topic) => count(topic.partitions.length),
  },
  {
    head: "In/s", kind: "number charted", size: (topic) => current(topic, "published") ?? 0,
    cell: (topic) => [figure(rate(current(topic, "published"))), sparkline(topic, "published")],
  },
  {
    head: "Out/s", kind: "number charted wide", size: (topic) => current(topic, "delivered") ?? 0,
    cell: (topic) => [figure(rate(current(topic, "delivered"))), sparkline(topic, "delivered")],
  },
  {
    head: "Lag", kind: "number charted", size: (topic) => topic.lag,
    cell: (topic) => [figure(topic.consumers.length ? count(topic.lag) : "–"), sparkline(topic, "lag")],
  },
  { head: "Oldest", kind: "number", size: (topic) => topic.age ?? 0, cell: (topic) => figure(age(topic)) },
  {
    head: "Failed", kind: "number", size: (topic) => topic.failed,
    cell: (topic) => (topic.failed ? el("a", { class: "pill", href: failedAddress(topic) }, count(topic.failed)) : figure("–")),
  },
  { head: "Size", kind: "number wide", size: (topic) => topic.metrics.bytes, cell: (topic) => bytes(topic.metrics.bytes) },
];

function found() {
  const text = chosen.filter.trim().toLowerCase(), { size } = COLUMNS.find(({ head }) => head === chosen.order) ?? COLUMNS[0];
  return [...broker.topics.values()]
    .filter(({ name }) => name.toLowerCase().includes(text) && (chosen.showsInternal || !isInternal(name)))
    .map((topic) => ({ topic, size: size(topic) }))
    .sort((one, other) => other.size - one.size || NAMES.compare(one.topic.name, other.topic.name))
    .map(({ topic }) => topic);
}

/** Copies of the data directory, on other disks or in an object store. */
function copies() {
  if (!broker.status.copy.length) return note("This broker has no copies. With the flag --copy it also survives the loss of a disk or of the machine.");
  return table([
    { head: "Copy", cell: (one) => el("code", null, one.directory) },
    { head: "State", cell: (one) => (one.complete ? "complete" : one.left_out ? "left out" : "not complete") },
    { head: "Behind", kind: "number", cell: (one) => (one.behind_bytes ? duration(one.behind_seconds) : "–") },
  ], /** @type {import("./broker.js").Metrics[]} */ (broker.status.copy));
}

/** Both machines, and the topics whose last messages a takeover can leave behind. */
function pair() {
  const [own] = broker.status.pair;
  if (!own) return [];
  const standby = own.ready ? "ready to take over" : `not ready: ${own.obstacle}`;
  const machines = [
    { role: "Primary", address: "this machine", state: "serving", setAside: own.set_aside_messages },
    { role: "Standby", address: own.partner || "none", state: standby, setAside: own.partner_set_aside_messages },
  ];
  const exposed = [...broker.topics.values()].filter(({ metrics }) => metrics.publishes_below_replicated_total);
  const links = exposed.slice(0, NAMED).flatMap(({ name }) => [named(name, address("topic", name)), " "]);
  const more = exposed.length > NAMED ? `and ${count(exposed.length - NAMED)} more` : "";
  const [promise] = broker.status.pair_promise;
  const risk = promise?.covers_durable
    ? "A takeover can lose the last messages of these topics, which get some below DURABLE: "
    : "A takeover can set aside the last messages of these topics, which get some below REPLICATED: ";
  return [
    el("h2", null, "The pair"),
    table([
      { head: "Role", cell: (one) => one.role },
      { head: "Machine", cell: (one) => one.address },
      { head: "State", cell: (one) => one.state },
      { head: "Set aside", kind: "number", cell: (one) => (one.setAside ? count(one.setAside) : "–") },
    ], machines),
    ...(promise ? [el("p", null, `${promise.description[0].toUpperCase()}${promise.description.slice(1)}.`)] : []),
    exposed.length ? el("p", null, risk, links, more) : note("Every publish has waited for replication."),
  ];
}

function transactionsLink() {
  if (!hasTransactions()) return null;
  return el("p", null, el("a", { href: "#transactions" }, many(broker.transactions.length, "open Kafka transaction")));
}

function lastStart() {
  const { broker: all, process } = broker.status;
  const torn = all.start_torn_tails ? ` It cut off ${many(all.start_torn_tails, "torn tail")}, which is normal after a crash.` : "";
  const ago = duration(Math.max(0, Date.now() / 1000 - process.start_time_seconds));
  const found = `It found ${many(all.start_topics, "partition")} and read ${bytes(all.start_read_bytes)}.`;
  return note(`It started ${ago} ago, in ${duration(all.start_seconds)}. ${found}${torn}`);
}

/** @returns {import("./dom.js").View} */
export function overview() {
  const verdict = el("div"), problems = problemList(), curves = el("div", { class: "charts" }), list = el("div"), rest = el("div");
  /** @param {Partial<typeof chosen>} change */
  const choose = (change) => { Object.assign(chosen, { page: 0 }, change); update(); };
  const filter = el("input", { type: "search", value: chosen.filter, autocomplete: "off" });
  filter.oninput = () => choose({ filter: filter.value });
  const internal = el("input", { type: "checkbox", checked: chosen.showsInternal });
  internal.onchange = () => choose({ showsInternal: internal.checked });

  function update() {
    const wrong = allProblems();
    show(verdict, [wrong.length ? el("h2", null, many(wrong.length, "problem")) : el("h2", { class: "fine" }, "Nothing is wrong")]);
    problems.update(wrong);
    const charted = [...broker.topics.values()].filter(({ name }) => !name.endsWith(DEAD) && !isInternal(name));
    show(curves, charts(charted, null));

    const { rows, pager } = pages(found(), chosen, update);
    const columns = COLUMNS.map((column) => ({
      ...column, head: button(column.head, `order ${column.head}`, () => choose({ order: column.head }), { "aria-pressed": String(column.head === chosen.order) }),
    }));
    show(list, [rows.length ? table(columns, rows, "topics") : note("No topic has this in its name."), pager]);
    show(rest, [transactionsLink(), copies(), lastStart(), ...pair()]);
    recall(rows.map(({ name }) => name), () => list.isConnected && update());
  }

  const head = heading(["Topics"], el("label", { class: "inline" }, internal, "Show internal"),
    el("label", { class: "inline" }, "Filter", filter), createButton());
  return { nodes: [verdict, problems.node, curves, head, list, el("h2", null, "The broker"), rest], update };
}
