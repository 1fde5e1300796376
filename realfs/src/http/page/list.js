// A list with search and paging, of messages or of jobs. The broker searches a part at a time, so a search can be stopped.

import { sentence } from "./api.js";
import { button, el, entered, field, form, note, show, table } from "./dom.js";

const PAGE = 20;
const ANY_CASE = "ignore-case";

/** @typedef {Record<string, string>} Filter What was entered into the form. */
/** @typedef {Record<string, any>} Cursor Where a list continues: for messages, an offset for each unfinished log. */
/** @template T @typedef {{rows: T[], next: Cursor | null, progress?: string}} Part */

/**
 * Loads the next part of a list that shows one partition after another.
 * @template T
 * @param {import("./broker.js").Partition[]} partitions @param {Cursor | undefined} cursor
 * @param {(log: string, from: number) => Promise<{rows: T[], next: number | null}>} load
 * @returns {Promise<Part<T & import("./api.js").Located>>}
 */
export async function inTurn(partitions, cursor, load) {
  const [first, ...later] = partitions.filter(({ log }) => !cursor || Object.hasOwn(cursor, log));
  if (!first) return { rows: [], next: null };
  const part = await load(first.log, cursor?.[first.log] ?? 0), left = later.map(({ log }) => [log, 0]);
  if (part.next !== null) left.push([first.log, part.next]);
  return {
    rows: part.rows.map((row) => ({ ...row, log: first.log, partition: first.index })),
    next: left.length ? Object.fromEntries(left) : null, progress: `in ${first.log}`,
  };
}

/** Puts a search into the address, so that it can be shared. @param {Filter} filter @param {boolean} ignoresCase */
function writeAddress(filter, ignoresCase) {
  const query = String(new URLSearchParams(ignoresCase ? { ...filter, [ANY_CASE]: "yes" } : filter));
  history.replaceState(null, "", location.hash.split("?")[0] + (query && `?${query}`));
}

/**
 * @template T
 * @param {object} list
 * @param {(filter: Filter, from: Cursor | undefined, max: number, ignoresCase: boolean) => Promise<Part<T>>} list.load
 *   Gets some rows, and where the next ones are. `from` is such a place, or undefined for the first page.
 * @param {import("./dom.js").Column<T>[]} list.columns
 * @param {string} list.empty What to say if there are no rows and nothing is searched for.
 * @param {boolean} [list.hasKeys] Whether the rows can be searched by their keys.
 * @param {(Node | null)[]} [list.fields] More fields than the key and the text.
 * @param {(filter: Filter, ignoresCase: boolean) => Node[]} [list.actions] Buttons for all rows that the filter finds.
 */
export function pagedList({ load, columns, empty, hasKeys = true, fields = [], actions = () => [] }) {
  const result = el("div"), told = el("span", { class: "soft", role: "status" }), buttons = el("span", { class: "actions" });
  /** @type {Filter} */
  let filter = {};
  /** @type {(Cursor | undefined)[]} Where this page begins, behind the beginnings of those before it. */
  let starts = [undefined];
  let run = 0, isLoading = false, isStopped = false;
  const isFiltered = () => Object.keys(filter).length > 0;
  const stop = button("Stop", "stop", () => { isStopped = true; }, { hidden: true });
  const ignoresCase = el("input", { type: "checkbox" });
  /** As the box was at the last search. The buttons must act on what that has found. */
  let isAnyCase = false;
  function submit() {
    [filter, isAnyCase] = [entered(search), ignoresCase.checked];
    writeAddress(filter, isAnyCase);
    turn([undefined]);
  }
  const search = form(submit,
    field("With text", "text", { type: "search" }), hasKeys ? field("With key", "key", { type: "search" }) : null, fields,
    el("label", { class: "inline" }, ignoresCase, "Ignore case"),
    el("button", { type: "submit" }, "Search"), stop, told, buttons);
  for (const [name, value] of new URLSearchParams(location.hash.split("?")[1])) {
    const input = search.elements.namedItem(name);
    if (name === ANY_CASE) ignoresCase.checked = true;
    else if (input instanceof HTMLInputElement || input instanceof HTMLSelectElement) input.value = value;
  }
  [filter, isAnyCase] = [entered(search), ignoresCase.checked];

  /** Asks until the page is full. @param {number} mine */
  async function gather(mine) {
    /** @type {T[]} */
    const rows = [];
    /** @type {Cursor | null | undefined} */
    let next = starts.at(-1);
    do {
      const part = await load(filter, next, PAGE - rows.length, isAnyCase);
      rows.push(...part.rows);
      next = part.next;
      if (mine === run && next !== null && rows.length < PAGE && isFiltered()) {
        stop.hidden = false;
        told.textContent = `Searching, ${part.progress} …`;
      }
    } while (next !== null && rows.length < PAGE && mine === run && !isStopped && result.isConnected);
    return { rows, next };
  }

  /** @param {T[]} rows @param {Cursor | null} next */
  function draw(rows, next) {
    const none = isStopped ? "Nothing was found before you stopped." : starts.length > 1 ? "There are no more." : isFiltered() ? "Nothing was found." : empty;
    const pager = el("p", { class: "pager" }, el("span", null, `Page ${starts.length}`),
      button("Previous", "previous", () => turn(starts.slice(0, -1)), { disabled: starts.length === 1 }),
      button("Next", `next ${JSON.stringify(next)}`, () => turn([...starts, next ?? undefined]), {
        disabled: next === null,
      }));
    show(result, [rows.length ? table(columns, rows) : note(none), starts.length > 1 || next !== null ? pager : null]);
    show(buttons, rows.length ? actions(filter, isAnyCase) : []);
  }

  /** Loads the page again. That ends a search that is still running. */
  async function reload() {
    const mine = ++run;
    [isLoading, isStopped] = [true, false];
    try {
      const { rows, next } = await gather(mine);
      if (mine === run) draw(rows, next);
    } catch (error) {
      if (mine === run) show(result, [el("p", { class: "error" }, sentence(error))]);
    }
    if (mine === run) [isLoading, stop.hidden, told.textContent] = [false, true, ""];
  }

  /** @param {typeof starts} to */
  async function turn(to) {
    starts = to;
    await reload();
    if (search.getBoundingClientRect().top < 0) search.scrollIntoView();
  }

  /** @type {unknown} */
  let followed;
  /** Loads the page again if `version` is new. A search may read the whole log, so it is not repeated. @param {unknown} version */
  function follow(version) {
    if (isLoading || (run && isFiltered()) || version === followed) return;
    followed = version;
    reload();
  }

  /** Whether it shows the newest rows, and would only look at those again. */
  const isAtEnd = () => starts.length === 1 && !isLoading && Object.keys(filter).every((name) => name === "partition");
  const refresh = () => { if (isAtEnd()) reload(); };

  const onChange = () => { if (result.isConnected) reload(); else removeEventListener("changed", onChange); };
  addEventListener("changed", onChange);
  return { nodes: [search, result], follow, refresh };
}
