// Numbers, times and states as people read them.

export const NAMES = new Intl.Collator("en", { numeric: true });

/** Spells out the characters that would turn the text around them, so that "evil" can't show as "live". @param {string} text */
export const unturned = (text) =>
  text.replace(/\p{Bidi_Control}/gu, (found) => `\\u{${found.charCodeAt(0).toString(16)}}`);

/** The name of a message or a job, as every command takes it. @param {{partition: number, offset: number}} of */
export const position = (of) => `${of.partition}:${of.offset ?? "?"}`;

/** @param {Partial<import("./broker.js").Consumer>} group */
export function groupState({ kafka, metrics, isServed }) {
  if (kafka) return `${kafka.state}, ${many(kafka.members, "member")}`;
  if (metrics?.paused) return "paused";
  return isServed ? "connected" : "no consumer now";
}

/** @param {number} number */
export const count = (number) => number.toLocaleString("en");

/** @param {number} number @param {string} one @param {string} [more] */
export const many = (number, one, more = `${one}s`) => `${count(number)} ${number === 1 ? one : more}`;

/** A rate. A small one must not look like none. @param {number | null} number */
export function rate(number) {
  if (number === null) return "…";
  if (number > 0 && number < 0.1) return "< 0.1";
  return number.toLocaleString("en", { maximumFractionDigits: number < 10 ? 1 : 0 });
}

/** @param {number} number */
export function bytes(number) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let at = 0;
  for (; number >= 1024 && at < units.length - 1; at++) number /= 1024;
  return `${number >= 10 || at === 0 ? Math.round(number) : number.toFixed(1)} ${units[at]}`;
}

/** @param {number} seconds */
export function duration(seconds) {
  if (seconds === 0) return "0 s";
  if (seconds < 0.001) return `${Math.round(seconds * 1e6)} µs`;
  if (seconds < 1) return `${Math.round(seconds * 1e3)} ms`;
  if (seconds < 120) return `${Math.round(seconds)} s`;
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
  if (seconds < 172800) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} days`;
}

/** The age of the oldest message that waits. @param {{lag: number, age: number | null}} of */
export function age(of) {
  if (of.age === null) return of.lag ? "?" : "–";
  return of.age ? duration(of.age) : "–";
}

/** A date and a time in the browser's zone. Swedish writes them as ISO 8601 does. @param {number | null} ms */
export const moment = (ms) => (ms === null ? "–" : new Date(ms).toLocaleString("sv"));

/** Why a ready job waits. @param {string} limit */
export const limitText = (limit) => (limit === "key-pause" ? "a worker has paused the key" : `limited by ${limit}`);
