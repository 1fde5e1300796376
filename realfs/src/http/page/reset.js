// The dialog that moves a group, in one partition of a topic or in all. It says in numbers what will happen.

import { api, sentence } from "./api.js";
import { broker, hasTransactions, sum } from "./broker.js";
import { button, choice, confirmed, el, entered, field, form } from "./dom.js";
import { count, many, position } from "./format.js";
import { needsNoMembers } from "./group-actions.js";

/** @typedef {import("./broker.js").Topic} Topic */
/** @typedef {{name: string, topic: string, kafka?: import("./broker.js").KafkaGroup}} Group */
/** @typedef {{partition: import("./broker.js").Partition, offset: number}} Target */
/** @typedef {{to: string, targets: Target[]}} Plan `to` is the place as a request for all partitions names it. */

const PLACES = { start: "the first message", end: "after the last message", offset: "an offset", time: "a time" };

/** @param {Group} group */
export const resetButton = (group) =>
  button("Reset", JSON.stringify(["reset", group.topic, group.name]), () => ask(group), needsNoMembers(group.kafka));

/** @param {Group} group */
function ask(group) {
  const topic = broker.topics.get(group.topic);
  if (!topic) return;
  const offset = field("Offset", "offset", { type: "number", min: 0 });
  const time = field("Time", "time", { type: "datetime-local", step: 1 });
  const partition = choice("Partition", "log", [["", "all"], ...topic.partitions.map(({ log }) => [log, log])]);
  const told = el("p", { role: "status" });
  let run = 0;
  const preview = async () => {
    const mine = ++run, chosen = entered(fields);
    offset.hidden = chosen.to !== "offset";
    time.hidden = chosen.to !== "time";
    const text = await plan(topic, chosen).then(({ targets }) => effect(topic, group.name, targets), sentence);
    if (mine === run) told.textContent = text;
  };
  const place = choice("Continue at", "to", Object.entries(PLACES));
  const fields = form(preview, place, offset, time, topic.isPartitioned ? partition : null);
  fields.oninput = preview;
  confirmed({
    title: `Reset ${group.name} in ${topic.name}`, yes: "Reset", danger: true, body: [fields, told],
    act: async () => carryOut(topic, group, await plan(topic, entered(fields))),
  });
  preview();
}

/** @param {Topic} topic @param {Record<string, string>} chosen @returns {Promise<Plan>} */
async function plan(topic, { to, log, offset, time }) {
  const partitions = topic.partitions.filter((partition) => !log || partition.log === log);
  if (to === "offset") {
    if (partitions.length > 1) throw new Error("Choose a partition: each has its own offsets.");
    const { start_offset: start, durable_offset: end } = partitions[0].metrics, number = Number(offset);
    if (!Number.isInteger(number) || number < start || number > end) {
      throw new Error(`Enter an offset from ${count(start)} to ${count(end)}.`);
    }
    return { to: offset, targets: [{ partition: partitions[0], offset: number }] };
  }
  if (to === "time") {
    if (!time) throw new Error("Enter a time.");
    const ms = new Date(time).getTime();
    return { to: `time=${ms}`, targets: await targetsAt(topic, partitions, ms) };
  }
  // For readers a log ends before an open transaction. A search that finds nothing says where that is.
  if (to === "end" && hasTransactions()) {
    return { to, targets: await targetsAt(topic, partitions, Number.MAX_SAFE_INTEGER) };
  }
  const mark = to === "start" ? "start_offset" : "durable_offset";
  return { to, targets: partitions.map((partition) => ({ partition, offset: partition.metrics[mark] })) };
}

/** @param {Topic} topic @param {Topic["partitions"]} partitions @param {number} ms @returns {Promise<Target[]>} */
async function targetsAt(topic, partitions, ms) {
  const found = new Map((await api("find-time", { topic: topic.name, time_ms: ms })).offsets);
  return partitions.map((partition) => ({ partition, offset: found.get(partition.log) }));
}

/** @param {Topic} topic @param {string} name @param {Target[]} targets */
function effect(topic, name, targets) {
  const shares = topic.consumers.find((one) => !one.isQueue && one.name === name)?.shares ?? [];
  const committed = new Map(shares.map(({ partition, metrics }) => [partition, metrics.committed_offset]));
  const moves = targets.map(({ partition, offset }) =>
    offset - Math.max(committed.get(partition) ?? 0, partition.metrics.start_offset));
  const repeated = sum(moves, (move) => Math.max(0, -move)), skipped = sum(moves, (move) => Math.max(0, move));
  // Markers and aborted records have offsets too.
  const bound = hasTransactions() ? "Up to " : "";
  return [
    repeated && `${bound}${many(repeated, "message")} will be delivered again.`,
    skipped && `${bound}${many(skipped, "message")} will be skipped: ${name} never gets them.`,
  ].filter(Boolean).join(" ") || "Nothing changes.";
}

/** @param {Topic} topic @param {Group} group @param {Plan} plan */
async function carryOut(topic, { name, kafka }, { to, targets }) {
  if (targets.length > 1) {
    await api(kafka ? "reset-kafka-group" : "seek", { topic: topic.name, group: kafka?.id ?? name, to });
    return `${name} was reset in ${targets.length} partitions.`;
  }
  const [{ partition, offset }] = targets, place = position({ partition: partition.index, offset });
  if (kafka) await api("reset-kafka-group", { topic: topic.name, group: kafka.id, to: place });
  else await api("seek", { topic: partition.log, group: name, to: String(offset) });
  return `${name} continues at ${topic.isPartitioned ? place : `offset ${count(offset)}`}.`;
}
