// What all parts of the page are made of: elements, links, tables, the dialog. Text is never read as HTML.

import { sentence } from "./api.js";
import { count, unturned } from "./format.js";

/** @typedef {Node | string | null} Child */
/** @typedef {Record<string, string | number | boolean | null | undefined | ((event: Event) => unknown)>} Properties */
/** @typedef {{nodes: Child[], update: () => void}} View A part of the page. `update` is called when there are new numbers. */

/** The attributes whose text people read. */
const SHOWN = ["title", "aria-label", "data-head", "placeholder"];

/**
 * Properties that are functions are listeners, such as `onclick`. All others are attributes.
 * @template {Element} E
 * @param {E} node @param {Properties | null} properties @param {(Child | Child[])[]} children
 */
function filled(node, properties, children) {
  for (const [key, value] of Object.entries(properties ?? {})) {
    if (typeof value === "function") node.addEventListener(key.slice(2), value);
    else if (typeof value === "string" && SHOWN.includes(key)) node.setAttribute(key, unturned(value));
    else if (value !== false && value !== null && value !== undefined) node.setAttribute(key, value === true ? "" : String(value));
  }
  const present = children.flat().filter((child) => child !== null);
  node.append(...present.map((child) => (typeof child === "string" ? unturned(child) : child)));
  return node;
}

/**
 * @template {keyof HTMLElementTagNameMap} K
 * @param {K} name @param {Properties | null} [properties] @param {(Child | Child[])[]} children
 */
export const el = (name, properties = null, ...children) => filled(document.createElement(name), properties, children);

/** @param {string} name @param {Properties | null} properties @param {(Child | Child[])[]} children */
export const svg = (name, properties, ...children) => filled(document.createElementNS("http://www.w3.org/2000/svg", name), properties, children);

/** @param {string} id */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** The address of a part of the page. @param {string[]} parts */
export const address = (...parts) => `#${parts.map(encodeURIComponent).join("/")}`;

/** A user's name for something, which may be long. @param {string} text @param {string} [href] */
export const named = (text, href) => el(href ? "a" : "span", { class: "name", href, title: text.length > 40 && text }, text);

/** `key` must say what the button acts on: `show` keeps an old button that has the same.
 * @param {string} text @param {string} key @param {(event: Event) => unknown} onclick @param {Properties} [more] */
export const button = (text, key, onclick, more) => el("button", { type: "button", "data-key": key, onclick, ...more }, text);

/** @param {string} text @param {string} name @param {Properties} [more] */
export const field = (text, name, more) => el("label", null, text, el("input", { name, autocomplete: "off", ...more }));

/** @param {() => unknown} submit @param {(Child | Child[])[]} children */
export const form = (submit, ...children) => el("form", { onsubmit: (event) => { event.preventDefault(); submit(); } }, ...children);

/** A form in the dialog. Enter confirms it. @param {Child[]} children */
export const questionForm = (...children) =>
  form(() => byId("dialog-yes").click(), children, el("button", { type: "submit", hidden: true }));

/** @param {string} text @param {string} name @param {string[][]} options Values and texts. @param {string} [chosen] */
export const choice = (text, name, options, chosen) => el("label", null, text,
  el("select", { name }, options.map(([value, label]) => el("option", { value, selected: value === chosen }, label))));

/** @param {Child[]} title @param {Child[]} controls */
export const heading = (title, ...controls) =>
  el("div", { class: "head" }, el("h2", null, title), el("span", { class: "actions" }, controls));

/** The fields that are not empty. @param {HTMLFormElement} of @returns {Record<string, string>} */
export const entered = (of) => Object.fromEntries([...new FormData(of)].filter(([, value]) => value !== "").map(([name, value]) => [name, String(value)]));

/** @param {string} text */
export const note = (text) => el("p", { class: "soft" }, text);

/** @param {[string, string][]} pairs */
export const facts = (pairs) => el("p", { class: "facts" }, pairs.map(([name, value]) => el("span", null, `${name} `, el("b", null, value))));

/** @param {Child[]} parts The way from the overview to here. */
export const trail = (...parts) => el("nav", { class: "trail" }, el("a", { href: "#" }, "All topics"), parts.flatMap((part) => [el("span", null, "›"), part]));

/**
 * Changes only what differs, so that the focus, a selection and scroll positions stay. An element with `data-own` changes itself.
 * @param {Node} node @param {(Node | null)[]} children
 */
export function show(node, children) {
  const wanted = children.filter((child) => child !== null);
  const focused = node.contains(document.activeElement) && document.activeElement?.getAttribute("data-key");
  wanted.forEach((child, at) => {
    const old = node.childNodes[at];
    if (!old) node.appendChild(child);
    else if (!old.cloneNode().isEqualNode(child.cloneNode())) old.replaceWith(child);
    else if (old instanceof Element && !old.hasAttribute("data-own")) show(old, [...child.childNodes]);
  });
  while (node.childNodes.length > wanted.length) node.lastChild?.remove();
  if (focused && node instanceof Element && document.activeElement === document.body) {
    /** @type {HTMLElement | null} */ (node.querySelector(`[data-key="${CSS.escape(focused)}"]`))?.focus({ preventScroll: true });
  }
}

/** @template T @typedef {{head: Child, cell: (row: T) => Child | Child[], kind?: string}} Column `kind` is a class in page.css. */

/** @template T @param {Column<T>[]} columns @param {T[]} rows @param {string} [kind] */
export function table(columns, rows, kind = "stacked") {
  const cells = (/** @type {T} */ row) => columns.map((column) =>
    el("td", { class: column.kind, "data-head": typeof column.head === "string" && column.head }, column.cell(row)));
  return el("table", { class: kind },
    el("thead", null, el("tr", null, columns.map((column) => el("th", { scope: "col", class: column.kind }, column.head)))),
    el("tbody", null, rows.map((row) => el("tr", null, cells(row)))));
}

const ROWS = 25;

/**
 * One page of a long table, and the buttons that turn it.
 * @template T @param {T[]} all @param {{page: number}} state @param {() => void} redraw
 */
export function pages(all, state, redraw) {
  state.page = Math.min(state.page, Math.max(0, Math.ceil(all.length / ROWS) - 1));
  const first = state.page * ROWS, rows = all.slice(first, first + ROWS);
  const pager = el("p", { class: "pager" },
    el("span", null, `${count(first + 1)} to ${count(first + rows.length)} of ${count(all.length)}`),
    button("Previous", "previous", () => { state.page--; redraw(); }, { disabled: !first }),
    button("Next", "next", () => { state.page++; redraw(); }, { disabled: first + ROWS >= all.length }));
  return { rows, pager: all.length > ROWS ? pager : null };
}

let toastTimer = 0;

/** @param {string} text */
export function toast(text) {
  byId("toast").textContent = unturned(text);
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => { byId("toast").textContent = ""; }, 6000);
}

/** @typedef {() => Promise<string>} Act Changes something in the broker, and returns a sentence that says what was done. */

/** Also an act that fails may have done a part, so the page looks again in any case. @param {Act} act */
const done = (act) => act().then(toast).finally(() => dispatchEvent(new Event("changed")));

/** A button that acts without asking. @param {string} text @param {string} key @param {Act} act */
export const actButton = (text, key, act) => button(text, key, (event) => {
  // After the first click of a double click, another row may be under the pointer.
  if (/** @type {MouseEvent} */ (event).detail <= 1) done(act).catch((error) => toast(sentence(error)));
});

/** Asks before it acts. @param {{title: string, body: (Node | string)[], yes: string, danger?: boolean, act: Act}} question */
export function confirmed({ title, body, yes, danger, act }) {
  const dialog = /** @type {HTMLDialogElement} */ (byId("dialog")), doIt = /** @type {HTMLButtonElement} */ (byId("dialog-yes"));
  byId("dialog-title").textContent = unturned(title);
  byId("dialog-body").replaceChildren(...body.map((part) => (typeof part === "string" ? el("p", null, part) : part)));
  byId("dialog-error").textContent = "";
  doIt.textContent = unturned(yes);
  doIt.className = danger ? "danger" : "main";
  doIt.disabled = false;
  byId("dialog-no").onclick = () => dialog.close();
  // While the act runs, the dialog can be closed, and opened for another question.
  const isShown = () => dialog.open && doIt.onclick === onYes;
  async function onYes() {
    doIt.disabled = true;
    try {
      await done(act);
      if (isShown()) dialog.close();
    } catch (error) {
      if (!isShown()) return toast(sentence(error));
      byId("dialog-error").textContent = sentence(error);
      doIt.disabled = false;
    }
  }
  doIt.onclick = onYes;
  dialog.showModal();
  /** @type {HTMLElement} */ (dialog.querySelector("input, select") ?? byId("dialog-no")).focus();
}
