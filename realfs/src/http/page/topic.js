// The page of a topic: its problems, charts, consumers and messages, and the tabs for partitions and settings.

import { DEAD, broker, hasPriorities, isBrokersOwn, jobs, sourceOf } from "./broker.js";
import { charts, recall } from "./charts.js";
import { address, el, facts, named, note, pages, show, table, trail } from "./dom.js";
import { failedIn, failedList, failedVersion } from "./failed.js";
import { age, bytes, count, duration, groupState, many } from "./format.js";
import { pauseButton } from "./group-actions.js";
import { messageList } from "./messages.js";
import { groupAddress, problemList, problemsOf } from "./problems.js";
import { publisher } from "./publish.js";
import { resetButton } from "./reset.js";
import { settingsTab } from "./settings.js";

/** @typedef {import("./broker.js").Topic} Topic */
/** @typedef {import("./broker.js").Consumer} Consumer */
/** @typedef {import("./dom.js").Column<Consumer>} Column */
/** @typedef {import("./dom.js").View} View */

const TABS = { overview: "Overview", partitions: "Partitions", settings: "Settings" };

/** The offsets that each partition has. */
const marks = () => ["start", ...(broker.status.copy.length ? ["replicated"] : []), "durable", "written", "next"];

/** @param {import("./broker.js").Partition[]} partitions */
function firstMessage(partitions) {
  const seconds = Math.max(...partitions.map(({ metrics }) => metrics.oldest_message_age_seconds ?? 0));
  return seconds ? `${duration(seconds)} ago` : "–";
}

/** @param {Topic} topic */
function summary(topic) {
  const { partitions, isPartitioned, metrics } = topic, parts = hasPriorities(topic) ? "priorities" : "partitions";
  /** @type {[string, string][]} */
  const numbers = isPartitioned
    ? [[parts, count(partitions.length)], ["published", count(metrics.published_messages_total)]]
    : marks().map((mark) => [mark, count(metrics[`${mark}_offset`])]);
  return facts([...numbers, ["size", bytes(metrics.bytes)], ["first message", firstMessage(partitions)]]);
}

/** Names those that `retain-consumed` waits for. @param {Consumer[]} consumers */
function retentionNote(consumers) {
  const NAMED = 3, holders = consumers.filter((one) => one.metrics.holds_retention).map((one) => one.name);
  const more = holders.length > NAMED ? " and others" : "";
  return holders.length ? note(`Retention waits for ${holders.slice(0, NAMED).join(", ")}${more}.`) : null;
}

/** @type {Column[]} */
const LAST_COLUMNS = [
  { head: "Oldest", kind: "number", cell: age },
  { head: "State", cell: groupState },
  { head: "", kind: "buttons", cell: (one) => [one.isQueue ? null : resetButton(one), pauseButton(one)] },
];

/** @param {Consumer[]} queues @param {() => void} redraw */
function queueTable(queues, redraw) {
  /** @param {string} head @param {(one: Consumer) => string} number @returns {Column} */
  const tab = (head, number) => ({
    head, kind: "number",
    cell: (one) => el("a", { href: address("queue", one.topic, one.name, head.toLowerCase()), class: head === "Failed" && number(one) !== "0" && "pill" }, number(one)),
  });
  const blocked = (/** @type {Consumer} */ one) => count(jobs(one.metrics).blocked);
  return table([
    { head: "Work queue", cell: (one) => named(one.name, address("queue", one.topic, one.name)) },
    tab("Ready", (one) => count(jobs(one.metrics).ready)),
    ...(queues.some((one) => one.metrics.blocked_messages) ? [tab("Blocked", blocked)] : []),
    tab("Scheduled", (one) => count(jobs(one.metrics).scheduled)),
    tab("Running", (one) => count(jobs(one.metrics).running)),
    tab("Retrying", (one) => count(jobs(one.metrics).retrying)),
    tab("Failed", (one) => failedIn(one.topic, one.name, redraw)), ...LAST_COLUMNS,
  ], queues);
}

/** @param {Consumer[]} groups */
const groupTable = (groups) => table([
  { head: "Group", cell: (one) => named(one.name, groupAddress(one)) },
  { head: "Lag", kind: "number", cell: (one) => count(one.lag) }, ...LAST_COLUMNS,
], groups);

/** What a topic of dead letters has in the place of charts. @param {string} source @returns {View} */
function openLetters(source) {
  const told = el("div"), list = failedList(source);
  function update() {
    const failed = broker.topics.get(source)?.failed ?? 0;
    show(told, [el("p", null, "This topic holds the failed jobs of ", named(source, address("topic", source)), `. ${many(failed, "is", "are")} neither retried nor discarded.`)]);
    list.follow(failedVersion(source));
  }
  return { nodes: [told, ...list.nodes], update };
}

/** @param {Topic} first The topic when the tab is opened. @param {string} [partition] @returns {View} */
function overviewTab(first, partition) {
  const { name } = first, problems = problemList(), curves = el("div", { class: "charts" }), consumers = el("div");
  const source = sourceOf(name), letters = source && openLetters(source.name), messages = messageList(first, partition);

  function update() {
    const topic = broker.topics.get(name);
    if (!topic) return;
    problems.update(problemsOf(topic));
    const queues = topic.consumers.filter((one) => one.isQueue), groups = topic.consumers.filter((one) => !one.isQueue);
    const toFailed = el("a", { href: address("topic", name + DEAD) }, "Failed jobs of all queues");
    show(consumers, [
      queues.length ? queueTable(queues, update) : null,
      groups.length ? groupTable(groups) : null,
      topic.consumers.length || letters ? null : note("No group and no work queue reads this topic."),
      broker.topics.has(name + DEAD) ? el("p", null, toFailed) : null,
    ]);
    if (letters) {
      letters.update();
    } else {
      show(curves, charts([topic], topic));
      recall([name], () => curves.isConnected && update());
    }
    // Once there are messages, they hold still to be read.
    messages.follow(topic.metrics.durable_offset > topic.metrics.start_offset);
  }

  return {
    nodes: [
      problems.node, ...(letters ? letters.nodes : [curves]), consumers,
      el("h2", null, letters ? "All dead letters, also retried and discarded ones" : "Messages"), ...messages.nodes,
      ...(letters || isBrokersOwn(name) ? [] : publisher(first)),
    ],
    update,
  };
}

/** @param {string} name @returns {View} */
function partitionsTab(name) {
  const list = el("div"), paging = { page: 0 };
  /** @type {import("./dom.js").Column<import("./broker.js").Partition>[]} */
  const columns = [
    { head: "Partition", cell: (one) => named(one.log, address("topic", name, "overview", String(one.index))) },
    { head: "Size", kind: "number", cell: (one) => bytes(one.metrics.bytes) },
    { head: "First message", kind: "number", cell: (one) => firstMessage([one]) },
  ];
  for (const mark of marks()) {
    const head = mark[0].toUpperCase() + mark.slice(1);
    columns.push({ head, kind: "number", cell: (one) => count(one.metrics[`${mark}_offset`]) });
  }
  function update() {
    const { rows, pager } = pages(broker.topics.get(name)?.partitions ?? [], paging, update);
    show(list, [table(columns, rows), pager]);
  }
  return { nodes: [list], update };
}

/** @param {string} name @param {string} [wanted] @param {string} [partition] @returns {View} */
export function topicView(name, wanted = "overview", partition) {
  const tab = Object.hasOwn(TABS, wanted) ? wanted : "overview", head = el("div"), body = el("div");
  const tabs = Object.entries(TABS).map(([key, text]) =>
    el("a", { href: address("topic", name, key), "data-key": key, "aria-current": key === tab && "page" }, text));
  /** @type {View | undefined} */
  let view;
  // Forms and columns depend on the partitions, so the tab is built again when their number changes.
  let builtFor = 0;

  function update() {
    const topic = broker.topics.get(name);
    body.hidden = !topic;
    if (!topic) {
      builtFor = 0;
      const or = broker.status.broker.quarantined_topics && ", or it is damaged and not served: plimsoll status tells";
      return show(head, [el("p", { class: "error" }, `There is no topic of this name${or || ""}.`)]);
    }
    show(head, [summary(topic), retentionNote(topic.consumers)]);
    if (builtFor !== topic.partitions.length) {
      builtFor = topic.partitions.length;
      if (tab === "overview") view = overviewTab(topic, partition);
      else view = tab === "settings" ? settingsTab(name) : partitionsTab(name);
      body.replaceChildren(el("nav", { class: "tabs" }, tabs), ...view.nodes.filter((node) => node !== null));
    }
    view?.update();
  }

  return { nodes: [trail(named(name)), el("h2", null, name), head, body], update };
}
