// The list of schedules, and the dialog that sets one.

import { api } from "./api.js";
import { broker, isInternal } from "./broker.js";
import {
  actButton, address, button, choice, confirmed, el, entered, field, heading, named, note, questionForm,
} from "./dom.js";
import { NAMES, duration, moment, position } from "./format.js";
import { pagedList } from "./list.js";

/** @typedef {string | {base64: string}} Bytes */

/**
 * @typedef {object} Schedule
 * @property {string} topic
 * @property {string} name
 * @property {string} cron
 * @property {string} zone
 * @property {string} overlap
 * @property {number} priority
 * @property {Bytes} [value] Missing if the user may not see it.
 * @property {Bytes} [key]
 * @property {[Bytes, Bytes][]} [headers]
 * @property {boolean} paused
 * @property {{time_ms: number, local: string}[]} next
 * @property {number | null} last_ms
 * @property {string | null} job
 * @property {string | null} problem
 */

/** As the clocks of the schedule's zone show it. @param {Schedule["next"][number]} run */
const localTime = ({ local }) => local.slice(0, "2027-01-06T03:00:00".length).replace("T", " ");

/** @param {Schedule} schedule */
function nextRuns({ name, paused, next, zone }) {
  return paused ? `${name} is set, and stays paused.` : `${name} runs at ${next.map(localTime).join(", ")} (${zone}).`;
}

/** @param {Schedule} [before] Missing for a new schedule. */
function askToSet(before) {
  const topics = [...broker.topics.keys()].filter((name) => !isInternal(name)).sort(NAMES.compare);
  const ownZone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const { cron = "", zone = ownZone, overlap, priority = 0, value = "", key, headers } = before ?? {};
  const body = el("textarea", { name: "value" });
  body.value = typeof value === "string" ? value : "";
  // A text area rewrites line ends, and can't hold other bytes. So an untouched body is sent back as it came.
  const shownBody = body.value;
  const fields = questionForm(
    before ? null : field("Name", "name"), before ? null : choice("Topic", "topic", topics.map((it) => [it, it])),
    field("Cron pattern", "cron", { value: cron, placeholder: "0 3 * * *" }),
    field("Time zone", "zone", { value: zone }),
    choice("While the last job is unfinished", "overlap", [["allow", "run anyway"], ["skip", "skip the run"]], overlap),
    field("Priority", "priority", { value: priority, inputmode: "numeric" }),
    typeof value === "string" ? el("label", { class: "full" }, "Body", body) : null,
  );
  confirmed({
    title: before ? `Change ${before.name} of ${before.topic}` : "Create a schedule", yes: "Save",
    body: [fields, note("The pattern is minute, hour, day, month and weekday.")],
    act: async () => {
      const { topic = before?.topic, name = before?.name, ...wanted } = entered(fields);
      if (!name || !wanted.cron) throw new Error(name ? "Enter a cron pattern." : "Enter a name.");
      if (!/^\d*$/.test(wanted.priority ?? "")) throw new Error("Enter the priority as a whole number.");
      const schedule = {
        ...wanted, priority: Number(wanted.priority ?? 0), key, headers,
        value: body.value === shownBody ? value : body.value,
      };
      return nextRuns(await api("set-schedule", { topic, name, schedule, is_new: !before }));
    },
  });
}

/** @param {Schedule} schedule */
function actions(schedule) {
  const { topic, name, paused } = schedule, which = { topic, name }, id = JSON.stringify(which);
  const run = () => confirmed({
    title: `Run ${name} now?`, yes: "Run", body: [`Its job is published to ${topic}. Its times stay as they are.`],
    act: async () => `The job is durable, at ${position(await api("run-schedule", which))}.`,
  });
  const remove = () => confirmed({
    title: `Delete ${name} of ${topic}?`, yes: "Delete", danger: true, body: ["The jobs that it has published stay."],
    act: () => api("delete-schedule", which).then(() => `${name} was deleted.`),
  });
  const pause = paused
    ? actButton("Resume", `resume ${id}`, async () => nextRuns(await api("resume-schedule", which)))
    : actButton("Pause", `pause ${id}`, () => api("pause-schedule", which).then(() => `${name} is paused.`));
  // `show` keeps a button with the same key, and this one remembers the schedule.
  const { cron, zone, overlap, priority, value, key, headers } = schedule;
  const version = JSON.stringify([id, cron, zone, overlap, priority, value, key, headers]);
  const edit = button("Edit", `edit ${version}`, () => askToSet(schedule), { disabled: value === undefined });
  return [button("Run now", `run ${id}`, run), pause, edit, button("Delete", `delete ${id}`, remove)];
}

/** @param {import("./dom.js").Child} first @param {string} second */
const twoLines = (first, second) => el("div", null, first, el("p", { class: "headers" }, second));

/** @param {Schedule} schedule */
function nextCell({ paused, next: [next] }) {
  if (paused) return el("span", { class: "pill quiet" }, "paused");
  return next ? twoLines(localTime(next), `in ${duration(Math.max(1, (next.time_ms - Date.now()) / 1000))}`) : "–";
}

/** @param {Schedule} schedule */
function lastCell({ topic, job, last_ms: lastMs }) {
  if (!job) return "–";
  return twoLines(el("a", { href: address("job", topic, job) }, job), lastMs === null ? "" : moment(lastMs));
}

/** @param {Schedule} schedule */
function nameCell({ name, problem }) {
  return el("div", null, named(name), problem ? el("p", { class: "error" }, problem) : null);
}

/** @type {import("./dom.js").Column<Schedule>[]} */
const COLUMNS = [
  { head: "Schedule", cell: nameCell },
  { head: "Topic", cell: ({ topic }) => named(topic, address("topic", topic)) },
  { head: "When", kind: "tight", cell: ({ cron, zone }) => twoLines(el("code", null, cron), zone) },
  { head: "Next run", kind: "tight", cell: nextCell },
  { head: "Latest job", kind: "tight", cell: lastCell },
  { head: "", kind: "buttons", cell: actions },
];

/** @param {Schedule} schedule @param {Record<string, string>} filter @param {boolean} ignoresCase */
function matches(schedule, { text = "", key }, ignoresCase) {
  const fold = (/** @type {unknown} */ it) => (ignoresCase ? String(it).toLowerCase() : String(it));
  const { topic, name, value, problem } = schedule;
  const texts = [topic, name, value, problem].filter((it) => typeof it === "string");
  return texts.some((it) => fold(it).includes(fold(text))) && (key === undefined || schedule.key === key);
}

/** @returns {import("./dom.js").View} */
export function schedulesView() {
  const list = pagedList({
    async load(filter, cursor, max, ignoresCase) {
      /** @type {{schedules: Schedule[]}} */
      const { schedules } = await api("schedules", { after: cursor && [cursor.topic, cursor.name] });
      const rows = schedules.filter((one) => matches(one, filter, ignoresCase)).slice(0, max);
      const last = (rows.length === max ? rows : schedules).at(-1);
      return { rows, next: last ? { topic: last.topic, name: last.name } : null, progress: `in ${last?.topic}` };
    },
    columns: COLUMNS,
    empty: "There is no schedule. A schedule publishes a job at the times of a cron pattern.",
  });
  const create = button("Create schedule", "create", () => askToSet(), { class: "main" });
  return { nodes: [heading(["Schedules"], create), ...list.nodes], update: () => list.follow(broker.status) };
}
