// Asks for /console.json again and again, and shows the view that the address names: the overview, #queues,
// #flows, #schedules, #groups, #transactions, #topic/<name>/<tab>/<partition>, #queue/<topic>/<name>/<tab>,
// #group/<topic>/<name>, #job/<topic>/<name> or #kafka/<group>.
// A list adds its search after a question mark.

import { broker, isInternal, learn } from "./broker.js";
import { byId } from "./dom.js";
import { flowsView } from "./flows.js";
import { bytes, many, unturned } from "./format.js";
import { kafkaGroupView, orderedGroupView } from "./group.js";
import { groupsView } from "./groups.js";
import { jobView } from "./job.js";
import { overview } from "./overview.js";
import { queueView } from "./queue.js";
import { queuesView } from "./queues.js";
import { schedulesView } from "./schedules.js";
import { topicView } from "./topic.js";
import { transactionsView } from "./transactions.js";

/** The answer grows with the number of partitions, and so does the pause. */
const pauseMs = () => Math.min(5000, Math.max(2000, 5 * (broker.status.topic?.length ?? 0)));
/** The broker uses its numbers again for half a second. Only later ones show a change. */
const CACHED_MS = 550;
const PATIENCE_MS = 15_000;

/** @type {import("./dom.js").View | null} */
let view = null;

function place() {
  try {
    return location.hash.slice(1).split("?")[0].split("/").map(decodeURIComponent);
  } catch {
    return [];
  }
}

/** @param {string[]} parts */
function viewAt([kind, first, second, third]) {
  if (kind === "queues") return queuesView();
  if (kind === "flows") return flowsView();
  if (kind === "schedules") return schedulesView();
  if (kind === "groups") return groupsView();
  if (kind === "transactions") return transactionsView();
  if (kind === "kafka" && first) return kafkaGroupView(first);
  // Metrics and alerts name partitions, so a link may too.
  const owner = broker.owners.get(first), topic = owner?.topic ?? first;
  if (kind === "queue" && second) return queueView(topic, second, third);
  if (kind === "job" && second) return jobView(topic, second);
  if (kind === "group" && second) return orderedGroupView(topic, second);
  if (kind === "topic" && topic) return topicView(topic, second, topic === first ? third : String(owner?.index));
  return overview();
}

function open() {
  if (!broker.status.state) return;
  const parts = place(), wasOnTab = document.activeElement?.closest(".tabs");
  const isAboutQueues = ["queues", "queue", "job"].includes(parts[0]);
  const isAboutGroups = ["groups", "group", "kafka"].includes(parts[0]);
  byId("to-queues").ariaCurrent = String(isAboutQueues);
  byId("to-groups").ariaCurrent = String(isAboutGroups);
  byId("to-flows").ariaCurrent = String(parts[0] === "flows");
  byId("to-schedules").ariaCurrent = String(parts[0] === "schedules");
  byId("to-topics").ariaCurrent = String(!isAboutQueues && !isAboutGroups && !["flows", "schedules"].includes(parts[0]));
  view = viewAt(parts);
  document.title = unturned([...parts.slice(1, 3).reverse(), "Plimsoll"].join(" – "));
  byId("main").replaceChildren(...view.nodes.filter((node) => node !== null));
  view.update();
  if (wasOnTab) /** @type {HTMLElement | null} */ (document.querySelector(".tabs [aria-current]"))?.focus();
  scrollTo(0, 0);
}

/** Says why the numbers on the page are old. @param {string} text Empty: they are not. */
function trouble(text) {
  byId("trouble").textContent = unturned(text);
  byId("main").classList.toggle("stale", text !== "");
}

async function refresh() {
  let status;
  try {
    // A relative address would inherit a password from that of the page, and the browser refuses to fetch those.
    const answer = await fetch(`${location.origin}/console.json`, { signal: AbortSignal.timeout(PATIENCE_MS) });
    status = await answer.json();
    if (!answer.ok) return trouble(status.detail);
  } catch {
    return trouble("The broker does not answer. This page keeps trying.");
  }
  byId("version").textContent = `Version ${status.build[0].version}`;
  if (status.state !== "serving") return trouble(status.reason ?? `The broker does not serve: ${status.state}.`);
  trouble("");
  learn(status);
  const topics = [...broker.topics.keys()].filter((name) => !isInternal(name)).length;
  const { broker: all, disk, process } = status;
  byId("state").textContent = [
    many(all.connections, "client"), many(topics, "topic"), `${bytes(all.disk_bytes)} on disk`,
    disk?.free_bytes !== undefined && `${bytes(disk.free_bytes)} free`, `${bytes(process.resident_memory_bytes)} of memory`,
  ].filter(Boolean).join(" · ");
  if (view) view.update(); else open();
}

async function keepFresh() {
  try {
    if (!document.hidden || !view) await refresh();
  } finally {
    setTimeout(keepFresh, pauseMs());
  }
}

addEventListener("hashchange", open);
addEventListener("changed", () => setTimeout(refresh, CACHED_MS));
// The page of a new topic opens when the numbers have it, so that it does not begin with an error.
addEventListener("created", (event) => setTimeout(async () => {
  await refresh();
  location.hash = /** @type {CustomEvent<string>} */ (event).detail;
}, CACHED_MS));
keepFresh();
