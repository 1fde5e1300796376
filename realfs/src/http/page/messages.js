// The messages of all partitions of a topic: the newest first, or in a search the oldest.

import { api } from "./api.js";
import { DEAD } from "./broker.js";
import { choice, el, field, named } from "./dom.js";
import { jobName } from "./failed.js";
import { count, moment, position } from "./format.js";
import { pagedList } from "./list.js";
import { shown } from "./value.js";

const LIVE_MS = 1000;

/** @typedef {import("./api.js").Message & import("./api.js").Located} Row */

/** @param {import("./broker.js").Topic} topic @returns {import("./dom.js").Column<Row>} */
function nameColumn({ name, isPartitioned }) {
  // The offset of a dead letter would look like the name of another job.
  if (name.endsWith(DEAD)) return { head: "Job", cell: jobName };
  if (isPartitioned) return { head: "Position", cell: position };
  return { head: "Offset", cell: (one) => (one.offset === null ? "–" : count(one.offset)) };
}

/** @param {import("./broker.js").Topic} topic @param {string} [only] The partition that is chosen at first. */
export function messageList(topic, only) {
  const indexes = [...new Set(topic.partitions.map(({ index }) => String(index)))].map((index) => [index, index]);
  const list = pagedList({
    async load({ key, text, offset, time, partition }, cursor, max, ignoresCase) {
      const part = await api("browse", {
        topic: topic.name, partition: partition && Number(partition), key, text, cursor, max, ignore_case: ignoresCase,
        from: Number(offset ?? 0), time_ms: time && new Date(time).getTime(),
        newest_first: !(key || text || offset || time),
      });
      return { rows: /** @type {Row[]} */ (part.messages), next: part.next, progress: `${count(part.left)} to go` };
    },
    fields: [
      topic.isPartitioned ? choice("Partition", "partition", [["", "all"], ...indexes], only) : null,
      field("From offset", "offset", { type: "number", min: 0 }),
      field("From time", "time", { type: "datetime-local", step: 1 }),
    ],
    empty: "This topic has no messages.",
    columns: [
      { ...nameColumn(topic), kind: "tight" },
      { head: "Time", kind: "tight", cell: (one) => moment(one.time_ms) },
      { head: "Key", kind: "label", cell: (one) => named(one.key ?? "–") },
      {
        head: "Message", kind: "body",
        cell: (one) => (one.damage ? el("p", { class: "error" }, one.damage) : shown(one.log, one)),
      },
    ],
  });
  const isLive = el("input", { type: "checkbox", name: "live" });
  const title = "Shows new messages as they come, on the first page and without a search";
  const live = el("label", { class: "inline", title }, isLive, "Live");
  const timer = setInterval(() => {
    if (!live.isConnected) clearInterval(timer);
    else if (isLive.checked && !document.hidden) list.refresh();
  }, LIVE_MS);
  return { ...list, nodes: [live, ...list.nodes] };
}
