// Shows a message: its value as formatted JSON, as text or in hexadecimal, with its id and headers.

import { api, sentence } from "./api.js";
import { button, el, toast } from "./dom.js";
import { bytes } from "./format.js";

/** /api/messages cuts a value off behind so many bytes. */
const SHOWN_BYTES = 1000;
/** An object or an array that is no longer than this stays in one line. */
const LINE = 48;
/** Longer JSON gets no colours, and deeper JSON no more indentation: the browser would stall. */
const COLOURED = 50_000, DEPTH_MAX = 20;
/** A value with more lines or characters is collapsed at first. */
const OPEN_LINES = 6, OPEN_CHARACTERS = 300;
const TOKEN = /"(?:[^"\\]|\\.)*"?|[{[]\s*[}\]]|[{}[\],:]|[^\s"{}[\],:]+/g;

/** @param {string} text @param {boolean} isCut */
function isJson(text, isCut) {
  if (isCut) return /^\s*(\[\s*)*(\{\s*"|\[\s*["\d-])/.test(text);
  try {
    return typeof JSON.parse(text) === "object";
  } catch {
    return false;
  }
}

/** Whether the object or array that begins at this token fits into a line. @param {string[]} tokens @param {number} at */
function isShort(tokens, at) {
  for (let length = 0, depth = 0; at < tokens.length; at++) {
    length += tokens[at].length;
    if (length > LINE) break;
    depth += Number(tokens[at] === "{" || tokens[at] === "[") - Number(tokens[at] === "}" || tokens[at] === "]");
    if (depth === 0) return true;
  }
  return false;
}

/** A string of JSON with its \u escapes as letters. Those that can't be seen stay escaped. @param {string} token */
function decoded(token) {
  if (!token.includes("\\")) return token;
  try {
    const escapedUnit = (/** @type {string} */ unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
    const escaped = (/** @type {string} */ text) => text.split("").map(escapedUnit).join("");
    return JSON.stringify(JSON.parse(token)).replace(/[\p{C}\p{Zl}\p{Zp}]/gu, escaped);
  } catch {
    // It was cut off.
    return token;
  }
}

/**
 * Moves only white space, and decodes strings. JSON.stringify would round large numbers, reorder keys and drop double
 * ones.
 * @param {string} text
 */
function formatted(text) {
  const tokens = text.match(TOKEN) ?? [];
  /** @type {boolean[]} For each object or array that is open: whether it is short. */
  const open = [];
  const gap = (inLine = open.at(-1)) => (inLine ? " " : `\n${"  ".repeat(Math.min(open.length, DEPTH_MAX))}`);
  const parts = tokens.map((token, at) => {
    if (token === "{" || token === "[") { open.push(isShort(tokens, at)); return token + gap(); }
    if (token === "}" || token === "]") return gap(open.pop()) + token;
    if (token === ",") return token + gap();
    if (token === ":") return ": ";
    if (text.length > COLOURED) return decoded(token);
    const kind = tokens[at + 1] === ":" ? "key" : token.startsWith('"') ? "string" : "literal";
    return el("span", { class: kind }, decoded(token));
  });
  return text.length > COLOURED ? [parts.join("")] : parts;
}

/** @param {string} hex */
const bytesOf = (hex) => Uint8Array.from(hex.match(/../g) ?? [], (pair) => parseInt(pair, 16));

/** Lines of 16 bytes, or of 8 on a narrow screen, each with its position and its letters. @param {string} hex */
function dump(hex) {
  const width = matchMedia("(max-width: 75rem)").matches ? 8 : 16;
  return (hex.match(new RegExp(`.{1,${2 * width}}`, "g")) ?? []).map((line, at) => {
    const letters = String.fromCharCode(...bytesOf(line).map((byte) => (byte >= 32 && byte < 127 ? byte : 46)));
    const place = (at * width).toString(16).padStart(width === 8 ? 4 : 6, "0");
    return `${place}  ${line.replace(/../g, "$& ").padEnd(3 * width + 1)}${letters}`;
  }).join("\n");
}

/** Collapses a long value, and returns the button that opens it. @param {HTMLElement} text @param {string} key */
function collapse(text, key) {
  const content = text.textContent ?? "";
  const isLong = content.split("\n").length > OPEN_LINES || content.length > OPEN_CHARACTERS;
  if (!isLong) return null;
  text.classList.add("collapsed");
  const toggle = button("Expand", key, () => {
    const isCollapsed = toggle.parentElement?.firstElementChild?.classList.toggle("collapsed");
    toggle.textContent = isCollapsed ? "Expand" : "Collapse";
  });
  return toggle;
}

/** @param {import("./api.js").Message} message @param {boolean} isCut */
function value({ value: text, hex }, isCut) {
  if (hex) return el("pre", { class: "hex" }, dump(hex), isCut ? " …" : null);
  return el("pre", null, isJson(text, isCut) ? formatted(text) : text, isCut ? " …" : null);
}

/** @param {string} topic @param {number} offset @returns {Promise<import("./api.js").Message>} */
async function wholeMessage(topic, offset) {
  const [found] = (await api("messages", { topic, from: offset, max: 1, whole: true })).messages;
  if (found?.offset !== offset) throw new Error("The message is gone.");
  return found;
}

/** @param {string} topic @param {number} offset */
const downloadButton = (topic, offset) => button("Download", `download ${topic} ${offset}`, async () => {
  try {
    const href = URL.createObjectURL(new Blob([bytesOf((await wholeMessage(topic, offset)).hex ?? "")]));
    el("a", { href, download: `${topic}-${offset}.bin` }).click();
    URL.revokeObjectURL(href);
  } catch (error) {
    toast(sentence(error));
  }
});

/** A null value and an empty one mean different things. @param {import("./api.js").Message} message */
function withoutValue({ tombstone }) {
  if (!tombstone) return el("i", { class: "soft" }, "empty");
  return el("span", { class: "tombstone", title: "Its value is null. Compaction deletes its key." }, "tombstone");
}

/**
 * @param {string} topic The name of its log. @param {import("./api.js").Message} message
 * @param {(header: string) => boolean} [isHidden]
 */
export function shown(topic, message, isHidden = () => false) {
  const isCut = message.bytes > SHOWN_BYTES;
  const whole = button(`Show all ${bytes(message.bytes)}`, `whole ${topic} ${message.offset}`, async () => {
    try {
      node.firstElementChild?.replaceWith(value(await wholeMessage(topic, message.offset), false));
      node.firstElementChild?.classList.add("whole");
      whole.remove();
      if (toggle) toggle.textContent = "Collapse";
    } catch (error) {
      toast(sentence(error));
    }
  });
  const headers = message.headers.flatMap(([name, text], at) => (isHidden(name) ? []
    : el("span", null, `${name}: `, message.null_headers.includes(at) ? el("i", null, "null") : text)));
  if (message.id_text) headers.unshift(el("span", null, "id ", el("b", null, message.id_text)));
  const text = message.bytes ? value(message, isCut) : withoutValue(message);
  const toggle = collapse(text, `expand ${topic} ${message.offset}`);
  const node = el("div", { class: "message", "data-own": `${topic} ${message.offset}` },
    text, headers.length ? el("p", { class: "headers" }, headers) : null, toggle, isCut ? whole : null,
    message.hex ? downloadButton(topic, message.offset) : null);
  return node;
}
