// The last hour, from /api/history, as charts.

import { api } from "./api.js";
import { doneRate, jobs, perSecond } from "./broker.js";
import { el, svg } from "./dom.js";
import { count, duration, rate } from "./format.js";

/** @typedef {import("./broker.js").Topic} Topic */
/** @typedef {(number | null)[]} Series Its last value belongs to the last sample. */

const FRESH_MS = 5000;
const WIDTH = 300, HEIGHT = 60;

/** @typedef {Record<string, Series>} Named */
/** @type {{seconds_ago: number[], all: Named, topics: Record<string, Named>, queue?: Named}} */
let past = { seconds_ago: [], all: {}, topics: {} };
let asked = { names: "", at: -Infinity }, isAsking = false;

/**
 * Gets the history of the broker and of these topics, in one request, unless it is fresh.
 * @param {string[]} topics @param {() => void} then @param {[string, string]} [queue] A topic and a name.
 */
export async function recall(topics, then, queue) {
  const names = JSON.stringify([[...topics].sort(), queue]);
  if (isAsking || (names === asked.names && performance.now() - asked.at < FRESH_MS)) return;
  if (names !== asked.names) delete past.queue;
  [isAsking, asked] = [true, { names, at: performance.now() }];
  // If the broker does not answer, the head of the page says so.
  past = await api("history", { topics, queue }).catch(() => past);
  isAsking = false;
  then();
}

/** @param {Topic | null} topic Null: the whole broker. @param {string} name @returns {Series} */
const series = (topic, name) => (topic ? past.topics[topic.name] : past.all)?.[name] ?? [];

/** The rate of now, or that of the last sample until the page has its own. @param {Topic} topic @param {import("./broker.js").Counter} counter */
export const current = (topic, counter) => perSecond(topic, counter) ?? series(topic, counter).at(-1) ?? null;

/** @param {Series} values */
function plot(values) {
  const ago = past.seconds_ago.slice(past.seconds_ago.length - values.length);
  const newest = ago.at(-1) ?? 0, span = (past.seconds_ago[0] ?? 0) - newest || 1;
  const most = Math.max(0, ...values.map((value) => value ?? 0));
  const points = values.flatMap((value, at) => (value === null ? [] : [{
    value, ago: ago[at], x: Math.round(WIDTH * (1 - (ago[at] - newest) / span)), y: (HEIGHT - 1 - ((HEIGHT - 3) * value) / (most || 1)).toFixed(1),
  }]));
  const line = points.map(({ x, y }) => `${x} ${y}`).join("L");
  const shapes = points.length < 2 ? [] : [
    svg("path", { class: "area", d: `M${points[0].x} ${HEIGHT}L${line}V${HEIGHT}Z` }), svg("path", { class: "line", d: `M${line}` }),
  ];
  return { points, most, shapes };
}

const FRAME = { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none" };

/** A chart for a row of a table. @param {Topic} topic @param {string} name */
export function sparkline(topic, name) {
  const { most, shapes } = plot(series(topic, name));
  return svg("svg", { class: `spark ${name}`, "aria-hidden": "true", ...FRAME }, most ? shapes : []);
}

/** @param {string} title @param {string} name @param {Series} values @param {number | null} now @param {(value: number) => string} write */
function chart(title, name, values, now, write) {
  const { points, most, shapes } = plot(values);
  const hints = points.slice(1).map(({ x, value, ago }, at) =>
    svg("rect", { x: points[at].x, width: x - points[at].x, height: HEIGHT }, svg("title", null, `${write(value)}, ${duration(ago)} ago`)));
  return el("figure", null,
    el("figcaption", null, title, el("b", null, now === null ? "–" : write(now))),
    svg("svg", { class: `chart ${most ? name : "flat"}`, role: "img", "aria-label": `${title}: at most ${write(most)}`, ...FRAME }, shapes, hints),
    el("p", null, shapes.length ? [el("span", null, `last ${duration(past.seconds_ago[0])}`), el("span", null, `peak ${write(Math.max(most, now ?? 0))}`)] : "No history yet"));
}

/** @param {Topic[]} topics Their sum is the value of now. @param {Topic | null} of Whose history is shown. Null: the broker's. */
export function charts(topics, of) {
  /** @param {string} title @param {import("./broker.js").Counter} counter */
  function ofRate(title, counter) {
    const rates = topics.map((topic) => perSecond(topic, counter)), values = series(of, counter);
    const now = rates.includes(null) ? values.at(-1) ?? null : rates.map(Number).reduce((sum, one) => sum + one, 0);
    return chart(title, counter, values, now, (value) => `${rate(value)}/s`);
  }
  const forces = series(null, "force_seconds");
  return [
    ofRate("Published", "published"), ofRate("Delivered", "delivered"),
    chart("Lag", "lag", series(of, "lag"), topics.reduce((sum, topic) => sum + topic.lag, 0), count),
    ofRate("Failing", "failed"),
    of ? null : chart("Time of a force", "force", forces, forces.at(-1) ?? null, duration),
  ];
}

/** Of the queue that was recalled last. @param {import("./broker.js").Consumer} queue */
export function queueCharts(queue) {
  const now = jobs(queue.metrics), failed = past.queue?.failed ?? [], done = past.queue?.done ?? [];
  return [
    chart("Ready", "lag", past.queue?.ready ?? [], now.ready, count),
    chart("Running", "published", past.queue?.running ?? [], now.running, count),
    chart("Retrying", "failed", past.queue?.retrying ?? [], now.retrying, count),
    chart("Failing", "failed", failed, failed.at(-1) ?? null, (value) => `${rate(value)}/s`),
    chart("Done", "delivered", done, doneRate(queue) ?? done.at(-1) ?? null, (value) => `${rate(value)}/s`),
  ];
}
