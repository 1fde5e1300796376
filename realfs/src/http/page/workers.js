// The workers of a work queue, and the members of its share group.

import { api, sentence } from "./api.js";
import { el, named, note, show, table } from "./dom.js";
import { count } from "./format.js";

/** @typedef {{name: string, slots: number, running: number, hung: number, stuck: boolean}} Worker */
/** @typedef {{id: string, client: string, host: string}} Member */

const SHOWN_MAX = 50;

/** @template T @param {string} title @param {import("./dom.js").Column<T>[]} columns @param {T[]} rows */
const section = (title, columns, rows) => [
  el("h2", null, title),
  table(columns, rows.slice(0, SHOWN_MAX)),
  rows.length > SHOWN_MAX ? note(`… and ${count(rows.length - SHOWN_MAX)} more.`) : null,
];

/** @param {Worker} worker */
const hungCell = ({ hung, stuck }) => (hung ? el("span", { class: "pill" }, stuck ? "every slot" : count(hung)) : "–");

/** @param {Worker[]} workers */
const workerSection = (workers) => section("Workers", [
  { head: "Worker", cell: (one) => named(one.name) },
  { head: "Slots", kind: "number", cell: (one) => count(one.slots) },
  { head: "Running", kind: "number", cell: (one) => count(one.running) },
  { head: "Hung", kind: "number", cell: hungCell },
], workers.sort((one, other) => other.hung - one.hung || other.running - one.running));

/** @param {Member[]} members */
const memberSection = (members) => section("Members of its share group", [
  { head: "Member", cell: (one) => named(one.id) },
  { head: "Client", cell: (one) => named(one.client) },
  { head: "Host", cell: (one) => named(one.host) },
], members);

/** @param {string} topic @param {string} queue */
export function workerList(topic, queue) {
  const node = el("div");
  let isLoading = false;

  async function load() {
    /** @type {{workers: Worker[], members: Member[]}} */
    const { workers, members } = await api("workers", { topic, queue });
    const none = [el("h2", null, "Workers"), note("None is listed. Some clients appear only with their first job.")];
    return [...(workers.length ? workerSection(workers) : none), ...(members.length ? memberSection(members) : [])];
  }

  async function update() {
    if (isLoading) return;
    isLoading = true;
    show(node, await load().catch((error) => [el("p", { class: "error" }, sentence(error))]));
    isLoading = false;
  }
  return { node, update };
}
