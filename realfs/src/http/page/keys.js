// The keys of a work queue that have the most waiting jobs.

import { api, sentence } from "./api.js";
import { el, named, show, table } from "./dom.js";
import { count, limitText } from "./format.js";

/** @typedef {{key: string | {base64: string} | null, waiting: number, running: number, limited_by: string | null}} Backlog */

/** @param {Backlog} backlog */
function keyCell({ key }) {
  if (key === null) return el("span", { class: "soft" }, "no key");
  return named(typeof key === "string" ? key : `base64 ${key.base64}`);
}

/** @type {import("./dom.js").Column<Backlog>[]} */
const COLUMNS = [
  { head: "Key", cell: keyCell },
  { head: "Waiting", kind: "number", cell: (one) => count(one.waiting) },
  { head: "Running", kind: "number", cell: (one) => count(one.running) },
  { head: "Held back", cell: (one) => (one.limited_by ? limitText(one.limited_by) : "–") },
];

/** @param {string} topic @param {string} queue */
export function keyList(topic, queue) {
  const node = el("div");
  let isLoading = false;

  async function load() {
    /** @type {{keys: Backlog[]}} */
    const { keys } = await api("keys", { topic, queue });
    return keys.length ? [el("h2", null, "Keys with the most jobs"), table(COLUMNS, keys)] : [];
  }

  /** @param {boolean} hasKeys */
  async function update(hasKeys) {
    if (isLoading) return;
    isLoading = true;
    show(node, hasKeys ? await load().catch((error) => [el("p", { class: "error" }, sentence(error))]) : []);
    isLoading = false;
  }
  return { node, update };
}
