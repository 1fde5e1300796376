"use strict";
// The page asks for /status.json every two seconds, and shows it. The buttons send requests to /api/….

const EVERY_MS = 2000;
const TOPICS_SHOWN = 100;
const POINTS = 150; // of the chart: five minutes

let status = null; // the last /status.json
let before = null; // the one before it
const forces = []; // mean time of a force in each interval, in seconds
let view = null; // the part of the page that is shown: { root, update }

// ---- small helpers ----

// Makes an element. Properties that begin with "on" are listeners, all others are attributes. Text is never read as HTML.
function el(name, properties, ...children) {
  const svg = ["svg", "rect", "path", "title"].includes(name);
  const node = svg ? document.createElementNS("http://www.w3.org/2000/svg", name) : document.createElement(name);
  for (const [key, value] of Object.entries(properties || {})) {
    if (key.startsWith("on")) node.addEventListener(key.slice(2), value);
    else if (value === true) node.setAttribute(key, "");
    else if (value !== false && value != null) node.setAttribute(key, value);
  }
  node.append(...children.flat().filter((child) => child != null));
  return node;
}

const byId = (id) => document.getElementById(id);
const count = (number) => Number(number).toLocaleString("en");
const many = (number, one, more) => `${count(number)} ${number === 1 ? one : more || one + "s"}`;
const messages = (number) => many(number, "message");

function bytes(number) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let at = 0;
  while (number >= 1024 && at < units.length - 1) { number /= 1024; at++; }
  return `${number >= 10 || at === 0 ? Math.round(number) : number.toFixed(1)} ${units[at]}`;
}

function time(seconds) {
  if (seconds == null) return "–";
  if (seconds < 0.001) return `${Math.round(seconds * 1e6)} µs`;
  if (seconds < 1) return `${Math.round(seconds * 1e3)} ms`;
  if (seconds < 120) return `${Math.round(seconds)} s`;
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
  if (seconds < 172800) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} days`;
}

// An age. A topic whose messages are all done has none.
const age = (seconds) => (seconds === 0 ? "–" : time(seconds));

async function api(operation, body) {
  const answer = await fetch(`/api/${operation}`, {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(body),
  }).catch(() => null);
  const value = await answer?.json().catch(() => null);
  // A reply that was cut off, or the sign-in page of a proxy, can have the status 200 too.
  if (!value) throw new Error(`No reply from the broker${answer ? ` (HTTP ${answer.status})` : ""}. The request may or may not have been carried out.`);
  if (!answer.ok) throw new Error(value.detail || `The broker answered ${answer.status}.`);
  return value;
}

function toast(text) {
  byId("toast").textContent = text;
  clearTimeout(toast.timer);
  toast.timer = setTimeout(() => { byId("toast").textContent = ""; }, 6000);
}

// Replaces only those children that have changed. The focus stays where it was.
function show(node, children) {
  const focused = node.contains(document.activeElement) ? document.activeElement.dataset.key : null;
  children.forEach((child, at) => {
    const old = node.children[at];
    if (!old) node.append(child);
    else if (!old.isEqualNode(child)) old.replaceWith(child);
  });
  while (node.children.length > children.length) node.lastElementChild.remove();
  if (focused && document.activeElement === document.body) {
    node.querySelector(`[data-key="${CSS.escape(focused)}"]`)?.focus({ preventScroll: true });
  }
}

function table(heads, rows, empty) {
  if (!rows.length) return el("p", { class: "soft" }, empty);
  // A number, perhaps with a unit.
  const isNumber = (cell) => typeof cell === "string" && /^(–|[\d,.]+( \S+)?)$/.test(cell);
  const cells = (row) => row.map((cell, at) => {
    const kind = Array.isArray(cell) ? "buttons" : at > 0 && isNumber(cell) ? "number" : null;
    return el("td", { class: kind, "data-head": heads[at] }, cell);
  });
  const head = heads.map((text, at) => el("th", { scope: "col", class: at > 0 && isNumber(rows[0][at]) ? "number" : null }, text));
  return el("table", null, el("thead", null, el("tr", null, head)), el("tbody", null, rows.map((row) => el("tr", null, cells(row)))));
}

const button = (text, key, onclick, more) => el("button", { type: "button", "data-key": key, onclick, ...more }, text);

// Asks before something is done. `act` does it, and returns a sentence that says what was done.
function confirmed({ title, body, yes, danger, act }) {
  const dialog = byId("dialog");
  byId("dialog-title").textContent = title;
  byId("dialog-body").replaceChildren(...[body].flat().map((part) => (typeof part === "string" ? el("p", null, part) : part)));
  byId("dialog-error").textContent = "";
  const doIt = byId("dialog-yes");
  doIt.textContent = yes;
  doIt.className = danger ? "danger" : "main";
  doIt.disabled = false;
  byId("dialog-no").onclick = () => dialog.close();
  doIt.onclick = async () => {
    doIt.disabled = true;
    try {
      toast(await act());
      dialog.close();
      refresh();
    } catch (error) {
      byId("dialog-error").textContent = error.message;
      doIt.disabled = false;
    }
  };
  dialog.showModal();
  (dialog.querySelector("input, select, textarea") || byId("dialog-no")).focus();
}

// ---- what is known ----

const topic = (name) => status.topic.find((one) => one.topic === name);
const groupsOf = (name) => status.group.filter((one) => one.topic === name);
const queuesOf = (name) => status.queue.filter((one) => one.topic === name);

// How much a counter has grown in a second, or null if that is not known yet.
function rate(value) {
  if (!before || before.state !== "serving") return null;
  const seconds = (status.at - before.at) / 1000;
  return Math.max(0, (value(status) - value(before)) / seconds);
}

const sum = (list, field) => list.reduce((total, one) => total + (one[field] || 0), 0);
const perSecond = (list, field) => {
  const grown = rate((of) => sum(of[list], field));
  return grown == null ? "…" : `${count(Math.round(grown))}/s`;
};

// The share of observations that the histogram must count up to the returned bound.
function quantile(histogram, share) {
  const all = histogram.buckets.at(-1)[1];
  return all ? histogram.buckets.find(([, number]) => number >= share * all)[0] : null;
}

function noteForces() {
  const now = status.force_seconds, last = before?.force_seconds;
  if (!now || !last) return;
  const grown = now.buckets.at(-1)[1] - last.buckets.at(-1)[1];
  forces.push(grown > 0 ? (now.sum - last.sum) / grown : null);
  if (forces.length > POINTS) forces.shift();
}

// ---- the overview ----

const figure = (name, value, more) => el("div", null, el("dt", null, name), el("dd", null, value, more ? el("small", null, more) : null));

function figures() {
  const consumers = [...status.group, ...status.queue];
  const oldest = consumers.reduce((most, one) => ((one.oldest_message_age_seconds || 0) > (most?.oldest_message_age_seconds || 0) ? one : most), null);
  const behind = status.group.reduce((most, one) => (one.lag_messages > (most?.lag_messages || 0) ? one : most), null);
  const nameOf = (one) => (one ? `${one.topic} / ${one.group || one.queue}` : "nobody is behind");
  const slow = quantile(status.force_seconds, 0.99);
  const disk = status.disk;
  return [
    figure("Longest wait", age(oldest?.oldest_message_age_seconds || 0), nameOf(oldest)),
    figure("Largest lag", count(behind?.lag_messages || 0), nameOf(behind)),
    figure("Published", perSecond("topic", "published_messages_total"), `${messages(sum(status.topic, "published_messages_total"))} ever`),
    figure("Delivered", perSecond("topic", "delivered_messages_total"), `${messages(sum(status.topic, "delivered_messages_total"))} since the start`),
    figure("Forces", slow == null ? "–" : `≤ ${time(slow)}`, "99 of 100 since the start"),
    figure("Disk", disk?.free_bytes == null ? "–" : `${bytes(disk.free_bytes)} free`, ["enough space", "less than 10 % is free", "full: publishing is refused"][disk?.alert_level] || ""),
  ];
}

// The messages of a topic from the first to the next one. The line stands at the durable watermark, and small marks where
// the groups and work queues are.
function bar(one) {
  const from = one.start_offset, all = Math.max(1, one.next_offset - from);
  const at = (offset) => `${(100 * (offset - from)) / all}%`;
  const width = (first, end) => `${(100 * (end - first)) / all}%`;
  const empty = one.next_offset === from;
  const readers = [...groupsOf(one.topic).map((group) => [group.group, group.committed_offset]), ...queuesOf(one.topic).map((queue) => [queue.queue, queue.confirmed_offset])];
  const inside = (offset) => Math.min(one.next_offset, Math.max(from, offset));
  return el("svg", {
    class: "bar", role: "img",
    "aria-label": `${one.topic}: messages ${count(from)} to ${count(one.next_offset)}, durable up to ${count(one.durable_offset)}`,
  },
  el("rect", { class: "ground", y: 4, width: "100%", height: 16 }),
  empty ? null : el("rect", { class: "durable", y: 4, width: width(from, one.durable_offset), height: 16 }),
  empty ? null : el("rect", { class: "written", y: 4, x: at(one.durable_offset), width: width(one.durable_offset, one.written_offset), height: 16 }),
  empty ? null : readers.slice(0, 20).map(([name, offset]) => el("rect", { class: "reader", x: at(inside(offset)), y: 20, width: 8, height: 4, transform: `translate(${offset > from ? -8 : 0})` }, el("title", null, `${name}: ${count(offset)}`))),
  el("rect", { class: "line", x: empty ? "0" : at(one.durable_offset), width: 4, height: 24, transform: empty ? null : "translate(-4)" }));
}

const mark = (name, value) => el("span", null, `${name} `, el("b", null, value));

const marks = (one) => el("p", { class: "marks" },
  mark("start", count(one.start_offset)),
  status.copy.length ? mark("replicated", count(one.replicated_offset)) : null,
  mark("durable", count(one.durable_offset)),
  mark("written", count(one.written_offset)), mark("next", count(one.next_offset)),
  mark("size", bytes(one.bytes)), mark("oldest", age(one.oldest_message_age_seconds)));

function summary(one) {
  const groups = groupsOf(one.topic).map((group) => `${group.group}: ${group.paused ? "paused, " : ""}${group.lag_messages ? `${messages(group.lag_messages)} behind` : "up to date"}`);
  const queues = queuesOf(one.topic).map((queue) => `${queue.queue}: ${queue.paused ? "paused, " : ""}${count(queue.ready_messages)} ready, ${count(queue.reserved_messages)} reserved`);
  const all = [...groups, ...queues];
  return all.slice(0, 4).join(" · ") + (all.length > 4 ? ` · and ${all.length - 4} more` : "");
}

function chart() {
  const known = forces.filter((seconds) => seconds != null);
  if (known.length < 2) return el("p", { class: "soft" }, "This shows how long forces take, when there are some.");
  const most = Math.max(...known);
  const points = forces.map((seconds, at) => (seconds == null ? null : `${at} ${(50 - (45 * seconds) / most).toFixed(1)}`));
  let path = "";
  points.forEach((point, at) => { if (point) path += `${points[at - 1] ? "L" : "M"}${point}`; });
  const text = `Mean time of a force in the last ${time((forces.length * EVERY_MS) / 1000)}: now ${time(known.at(-1))}, at most ${time(most)}`;
  return el("div", null, el("p", { class: "soft" }, text),
    el("svg", { class: "chart", viewBox: `0 0 ${POINTS - 1} 51`, preserveAspectRatio: "none", role: "img", "aria-label": text },
      el("path", { class: "ground", d: `M0 50H${POINTS - 1}` }), el("path", { d: path })));
}

// Copies of the data directory, on other disks or in an object store.
function copies() {
  const state = (one) => (one.complete ? "complete" : "not complete: it is being made, or can't be reached");
  return [table(["Copy", "State", "Behind"], status.copy.map((one) => [
    el("span", { class: "value" }, one.directory), state(one), one.behind_bytes ? time(one.behind_seconds) : "–",
  ]), "This broker has no copies. With the flag --copy it also survives the loss of a disk or of the machine.")];
}

function lastStart() {
  const ago = time(Date.now() / 1000 - status.process.start_time_seconds);
  const torn = status.start_torn_tails ? ` It cut off ${many(status.start_torn_tails, "torn tail")}, which is normal after a crash.` : "";
  const damaged = sum([status.scrub], "damaged_segments") ? ` ${many(status.scrub.damaged_segments, "segment is", "segments are")} damaged: see plimsoll repair.` : "";
  const left = status.quarantined_topics ? ` ${many(status.quarantined_topics, "topic is", "topics are")} damaged and not served.` : "";
  return [el("p", { class: damaged || left ? "bad" : null },
    `The broker started ${ago} ago, in ${time(status.start_seconds)}. It found ${many(status.start_topics, "topic")} and read ${bytes(status.start_read_bytes)}.${torn}${left}${damaged}`)];
}

function overview() {
  const numbers = el("dl", { class: "figures" });
  const filter = el("input", { type: "search", id: "filter", autocomplete: "off", oninput: () => update() });
  const list = el("ul", { class: "topics" });
  const more = el("p", { class: "soft" });
  const curve = el("div"), copied = el("div"), start = el("div");
  const root = [numbers, el("h2", null, "Topics"), el("form", { onsubmit: (event) => event.preventDefault() }, el("label", null, "Show only names with", filter)),
    list, more, el("h2", null, "Time of forces"), curve, el("h2", null, "Copies"), copied, el("h2", null, "Last start"), start];
  function update() {
    show(numbers, figures());
    const found = status.topic.filter((one) => one.topic.includes(filter.value.trim()));
    show(list, found.slice(0, TOPICS_SHOWN).map((one) => el("li", null,
      el("div", { class: "top" }, el("a", { class: "name", href: `#topic/${encodeURIComponent(one.topic)}`, "data-key": one.topic }, one.topic), el("span", { class: "soft" }, summary(one))),
      bar(one), marks(one))));
    more.textContent = found.length > TOPICS_SHOWN ? `${count(found.length - TOPICS_SHOWN)} more topics are not shown. Enter a part of a name.` : found.length ? "" : "No topic has this name.";
    show(curve, [chart()]);
    show(copied, copies());
    show(start, lastStart());
  }
  return { root, update };
}

// ---- one topic ----

function pauseButton(name, group, paused) {
  const key = `pause ${group}`;
  if (paused) {
    return button("Resume", key, async () => {
      try { await api("resume", { topic: name, group }); toast(`${group} gets messages again.`); refresh(); } catch (error) { toast(error.message); }
    });
  }
  return button("Pause", key, () => confirmed({
    title: `Pause ${group}?`, yes: "Pause",
    body: "Its consumers get no new messages until you resume it, also after a restart of the broker. They can still acknowledge what they have.",
    act: async () => { await api("pause", { topic: name, group }); return `${group} is paused.`; },
  }));
}

function resetButton(name, group) {
  return button("Reset", `reset ${group}`, () => {
    const now = groupsOf(name).find((one) => one.group === group), one = topic(name);
    const to = el("select", { id: "reset-to", onchange: preview }, ...[["start", "the first message"], ["end", "behind the last message"], ["offset", "an offset"], ["time", "a time"]].map(([value, text]) => el("option", { value }, text)));
    const offset = el("input", { type: "number", min: one.start_offset, max: one.durable_offset, value: now.committed_offset, oninput: preview });
    const when = el("input", { type: "datetime-local", step: 1, oninput: preview });
    const labels = { offset: el("label", null, "Offset", offset), time: el("label", null, "Time", when) };
    const told = el("p", { role: "status" });
    let target = null;
    async function preview() {
      labels.offset.hidden = to.value !== "offset";
      labels.time.hidden = to.value !== "time";
      target = null;
      let found = { start: one.start_offset, end: one.durable_offset, offset: Number(offset.value) }[to.value];
      if (to.value === "time") {
        if (!when.value) { told.textContent = "Enter a time."; return; }
        found = (await api("messages", { topic: name, time_ms: new Date(when.value).getTime(), max: 1 })).first;
      }
      target = found;
      const difference = found - now.committed_offset;
      told.textContent = difference < 0 ? `${messages(-difference)} will be delivered again.`
        : difference > 0 ? `${messages(difference)} will be skipped: ${group} never gets them.` : "Nothing changes.";
    }
    confirmed({
      title: `Reset ${group}`, yes: "Reset", danger: true,
      body: [`It has acknowledged everything below offset ${count(now.committed_offset)}.`, el("form", { onsubmit: (event) => event.preventDefault() }, el("label", null, "Continue at", to), labels.offset, labels.time), told],
      act: async () => {
        if (target == null) throw new Error("Choose where the group continues.");
        const { committed } = await api("seek", { topic: name, group, to: String(target) });
        return `${group} continues at offset ${count(committed)}.`;
      },
    });
    preview();
  });
}

function groupsTable(name) {
  return table(["Group", "Lag", "Oldest message", "Consumer", ""], groupsOf(name).map((one) => [
    one.group, count(one.lag_messages), age(one.oldest_message_age_seconds), one.paused ? "paused" : one.held ? "connected" : "none",
    [resetButton(name, one.group), " ", pauseButton(name, one.group, one.paused)],
  ]), "No group reads this topic. The first FETCH makes one.");
}

function queuesTable(name, holders) {
  return table(["Work queue", "Ready", "Reserved", "Delayed", "Dead", "Oldest message", "Waiting consumers", ""], queuesOf(name).map((one) => [
    one.queue, count(one.ready_messages), count(one.reserved_messages), count(one.delayed_messages), count(one.dead_letters_total),
    age(one.oldest_message_age_seconds), one.paused ? "paused" : count(one.waiting_consumers),
    [button("Who has what", `who ${one.queue}`, () => holders(one.queue)), " ", pauseButton(name, one.queue, one.paused)],
  ]), "This topic has no work queue. The first RESERVE makes one.");
}

// Who has which message of a work queue.
async function showHolders(name, queue, place) {
  try {
    const { pending } = await api("pending", { topic: name, queue });
    const take = (one) => button("Take away", `take ${one.offset}`, () => confirmed({
      title: `Take offset ${count(one.offset)} away?`, yes: "Take away", danger: true,
      body: `1 message is taken from ${one.peer}, which has it for ${time(one.ms / 1000)} more. That consumer can't confirm it any more. Another one gets it, unless it was delivered too often and becomes a dead letter.`,
      act: async () => {
        const { taken } = await api("steal", { topic: name, queue, offsets: [one.offset] });
        showHolders(name, queue, place);
        return taken ? `Offset ${count(one.offset)} was taken away.` : "Nobody had the message any more.";
      },
    }));
    place.replaceChildren(el("h3", null, `Messages of ${queue} that are not confirmed`), table(["Offset", "State", "Consumer", "For", "Deliveries", ""], pending.map((one) => [
      count(one.offset), one.state, one.peer || "–", one.ms == null ? "–" : time(one.ms / 1000), count(one.deliveries), one.state === "reserved" ? [take(one)] : "",
    ]), "Nobody has a message of this queue."), button("Close", "close", () => place.replaceChildren()));
    place.querySelector("h3").scrollIntoView({ block: "nearest" });
  } catch (error) { toast(error.message); }
}

const wanted = (form) => Object.fromEntries([...new FormData(form)].filter(([, value]) => value !== ""));
const input = (text, name, more) => el("label", null, text, el("input", { name, autocomplete: "off", ...more }));

function letters(name) {
  const result = el("div", { role: "status" });
  const form = el("form", { onsubmit: (event) => { event.preventDefault(); look(); } },
    input("Only from queue", "queue"), input("Only with key", "key"), input("Only with text", "text"), el("button", { type: "submit" }, "Show"));
  async function look() {
    const chosen = { topic: name, ...wanted(form) };
    try {
      const found = await api("letters", chosen);
      const number = `${found.more ? "at least " : ""}${many(found.count, "dead letter")}`;
      const work = (operation, done) => async () => {
        let total = 0, kept = 0, more = true;
        while (more) {
          const part = await api(operation, chosen);
          total += part.done; kept += part.refused; more = part.more;
        }
        look();
        return `${many(total, "dead letter")} ${done}.${kept ? ` ${count(kept)} stayed, because the topic refuses them.` : ""}`;
      };
      const others = found.others ? ` ${many(found.others, "other stays", "others stay")} where ${found.others === 1 ? "it is" : "they are"}.` : "";
      result.replaceChildren(
        el("p", null, `${number}.`, " ",
          button("Publish again", "redrive", () => confirmed({
            title: `Publish ${number} again?`, yes: "Publish again",
            body: `${number} will be published to ${name} as new messages. All groups of the topic get them.${others}`, act: work("redrive", `came back to ${name}`),
          }), { disabled: !found.count }), " ",
          button("Discard", "discard", () => confirmed({
            title: `Discard ${number}?`, yes: `Discard ${count(found.count)}`, danger: true,
            body: `${number} will be marked as done, and nobody gets them again.${others}`, act: work("discard", "discarded"),
          }), { disabled: !found.count })),
        table(["Queue", "Offset", "Deliveries", "Reason", "Key", "Value"], found.letters.map((one) => [
          one.queue || "–", one.offset || "–", one.deliveries || "–", one.reason || "–", one.key || "–", el("span", { class: "value" }, one.value),
        ]), "There are none."));
    } catch (error) { result.replaceChildren(el("p", { class: "bad" }, error.message)); }
  }
  return [el("h2", null, "Dead letters"), form, result];
}

function search(name) {
  const progress = el("progress", { hidden: true, "aria-label": "Search" }), told = el("p", { role: "status" }), result = el("div");
  let run = 0, stopped = false; // a new search ends the one before it
  const stop = button("Stop", "stop", () => { stopped = true; }, { hidden: true });
  const form = el("form", { onsubmit: (event) => { event.preventDefault(); look(); } },
    input("From offset", "from", { type: "number", min: 0 }), input("From time", "time", { type: "datetime-local", step: 1 }),
    input("With key", "key"), input("With text", "text"), el("button", { type: "submit", class: "main" }, "Show"), stop);
  const row = (one) => [
    count(one.offset), one.time_ms == null ? "–" : new Date(one.time_ms).toLocaleString("en-GB"), one.key ?? "–",
    el("span", null, el("span", { class: "value" }, one.value), one.headers.length ? el("small", { class: "soft" }, ` ${one.headers.map(([key, value]) => `${key}=${value}`).join(" ")}`) : null,
      one.bytes > 1000 ? button(`Show all ${bytes(one.bytes)}`, `whole ${one.offset}`, async (event) => {
        const place = event.target.parentElement.firstElementChild;
        event.target.remove();
        place.textContent = (await api("messages", { topic: name, from: one.offset, max: 1, whole: true })).messages[0]?.value ?? "The message is gone.";
      }) : null),
  ];
  async function look() {
    const mine = ++run, { from, time: when, key, text } = wanted(form), found = [];
    const asked = { topic: name, key, text, from: Number(from || 0), time_ms: when ? new Date(when).getTime() : undefined };
    // Without any choice, the newest messages are what people want to see.
    if (!from && !when && !key && !text) asked.from = Math.max(0, topic(name).durable_offset - 20);
    let first = null;
    stopped = stop.hidden = progress.hidden = false;
    try {
      while (mine === run && !stopped) {
        const part = await api("messages", { ...asked, max: 100 - found.length });
        first ??= part.first;
        found.push(...part.messages);
        progress.max = Math.max(1, part.durable - first);
        progress.value = part.next - first;
        const done = part.next >= part.durable || found.length >= 100 || part.next === asked.from;
        told.textContent = `Found ${messages(found.length)}. Searched ${count(part.next - first)} of ${count(part.durable - first)}.${done && found.length >= 100 ? ` There may be more from offset ${count(part.next)} on.` : ""}`;
        if (done) break;
        asked.from = part.next; asked.time_ms = undefined;
      }
      if (mine !== run) return;
      result.replaceChildren(table(["Offset", "Time", "Key", "Message"], found.map(row), stopped ? "Nothing was found before you stopped the search." : "No such message."));
    } catch (error) { told.textContent = error.message; }
    if (mine === run) stop.hidden = progress.hidden = true;
  }
  return { nodes: [el("h2", null, "Messages"), form, progress, told, result], look };
}

function publisher(name) {
  const submit = el("button", { type: "submit" }, "Publish"), failure = el("p", { class: "bad", role: "alert" });
  const form = el("form", {
    onsubmit: async (event) => {
      event.preventDefault();
      // A double click would publish twice, and the notice of the last message would seem to be about this one.
      submit.disabled = true;
      toast("");
      failure.textContent = "";
      try {
        const { offset } = await api("publish", { topic: name, ...wanted(form) });
        toast(`The message is durable, at offset ${count(offset)}.`);
        form.reset();
        refresh();
      } catch (error) { failure.textContent = error.message; }
      submit.disabled = false;
    },
  }, el("label", { class: "wide" }, "Message", el("textarea", { name: "value", required: true })), input("Key, if it has one", "key"), submit);
  return [el("h2", null, "Publish a test message"), form, failure];
}

function topicView(name) {
  const title = el("h2", null, name), marked = el("div"), groups = el("div"), queues = el("div"), holders = el("div");
  const found = search(name);
  const root = [el("p", null, el("a", { href: "#" }, "All topics")), title, marked, el("h2", null, "Groups"), groups,
    el("h2", null, "Work queues"), queues, holders, ...found.nodes, ...letters(name), ...publisher(name)];
  function update() {
    const one = topic(name);
    if (!one) { show(marked, [el("p", { class: "bad" }, "There is no topic of this name.")]); return; }
    show(marked, [bar(one), marks(one)]);
    show(groups, [groupsTable(name)]);
    show(queues, [queuesTable(name, (queue) => showHolders(name, queue, holders))]);
  }
  return { root, update, begin: () => topic(name) && found.look() };
}

// ---- the page ----

function open() {
  if (!status || !status.topic) return;
  const [kind, name] = location.hash.slice(1).split("/").map(decodeURIComponent);
  view = kind === "topic" && name ? topicView(name) : overview();
  document.title = name ? `${name} – Plimsoll` : "Plimsoll";
  byId("main").replaceChildren(...view.root);
  view.update();
  view.begin?.();
  scrollTo(0, 0);
}

async function refresh() {
  const state = byId("state");
  const trouble = (text) => { state.className = "bad"; state.textContent = text; };
  let found;
  try {
    const answer = await fetch("/status.json");
    found = await answer.json();
    if (!answer.ok) return trouble(found.detail);
  } catch {
    return trouble("The broker does not answer. This page tries again every two seconds.");
  }
  // What is measured of the broker as a whole stands beside the lists of topics, groups and queues.
  found = { ...found, ...found.broker, at: Date.now() };
  byId("version").textContent = `Version ${found.build[0].version}`;
  if (found.state !== "serving") return trouble(found.reason);
  state.className = "";
  state.textContent = `${many(found.connections, "client")}, ${many(found.topics, "topic")}, ${bytes(found.disk_bytes)}, ${bytes(found.process.resident_memory_bytes)} of memory`;
  [before, status] = [status, found];
  noteForces();
  if (view) view.update(); else open();
}

async function keepFresh() {
  if (!document.hidden) await refresh();
  setTimeout(keepFresh, EVERY_MS);
}

addEventListener("hashchange", open);
keepFresh();
