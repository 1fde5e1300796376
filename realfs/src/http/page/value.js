// Shows a message: its value as formatted JSON, or else as text, with its key and headers.

import { api, sentence } from "./api.js";
import { button, el, toast } from "./dom.js";
import { bytes } from "./format.js";

/** /api/messages cuts a value off behind so many bytes. */
const SHOWN_BYTES = 1000;
/** JSON that is no longer than this stays in one line. */
const LINE = 72;
/** Longer JSON gets no colours, and deeper JSON no more indentation: the browser would stall. */
const COLOURED = 50_000, DEPTH_MAX = 20;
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

/** Moves only white space. JSON.stringify would round large numbers, reorder keys and drop double ones. @param {string} text */
function formatted(text) {
  const tokens = text.match(TOKEN) ?? [], isShort = tokens.join("").length <= LINE;
  let depth = 0;
  const gap = () => (isShort ? " " : `\n${"  ".repeat(Math.max(0, Math.min(depth, DEPTH_MAX)))}`);
  const parts = tokens.map((token, at) => {
    if (token === "{" || token === "[") { depth++; return token + gap(); }
    if (token === "}" || token === "]") { depth--; return gap() + token; }
    if (token === ",") return token + gap();
    if (token === ":") return ": ";
    if (text.length > COLOURED) return token;
    return el("span", { class: tokens[at + 1] === ":" ? "key" : token.startsWith('"') ? "string" : "literal" }, token);
  });
  return text.length > COLOURED ? [parts.join("")] : parts;
}

/** @param {string} text @param {boolean} isCut */
const value = (text, isCut) => el("pre", null, isJson(text, isCut) ? formatted(text) : text, isCut ? " …" : null);

/** @param {string} topic @param {import("./api.js").Message} message */
export function shown(topic, message) {
  const isCut = message.bytes > SHOWN_BYTES;
  const whole = button(`Show all ${bytes(message.bytes)}`, `whole ${message.offset}`, async () => {
    try {
      const [found] = (await api("messages", { topic, from: message.offset, max: 1, whole: true })).messages;
      if (found?.offset !== message.offset) return toast("The message is gone.");
      node.firstElementChild?.replaceWith(value(found.value, false));
      node.firstElementChild?.classList.add("whole");
      whole.remove();
    } catch (error) {
      toast(sentence(error));
    }
  });
  const headers = message.headers.map(([name, text]) => el("span", null, `${name}: ${text}`));
  const node = el("div", { class: "message", "data-own": message.offset },
    value(message.value, isCut), headers.length ? el("p", { class: "headers" }, headers) : null, isCut ? whole : null);
  return node;
}
