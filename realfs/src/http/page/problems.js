// Decides what is wrong, and shows it. docs/monitoring.md lists the rules.

import { DEAD, broker, groupBy, limitOf, sourceOf, sum } from "./broker.js";
import { address, button, el, named, show } from "./dom.js";
import { age, bytes, count, duration, many } from "./format.js";

/** @typedef {import("./broker.js").Topic} Topic */
/** @typedef {import("./broker.js").Consumer} Consumer */
/** @typedef {{level: "bad" | "warn", what: string, where: string, href?: string, text: string, size?: number}} Problem */

const LAG = 1000;
const OLD_SECONDS = 300;
/** What is younger is no problem yet: a consumer that polls is away for a moment, and a busy topic always has a lag. */
const GRACE_SECONDS = 10;
/** Half of the default timeout of Kafka's clients. */
const TRANSACTION_SECONDS = 30;
/** A topic that keeps so many finished jobs, or so many bytes of them, is told how to lose them. */
const FINISHED_JOBS = 10_000, FINISHED_BYTES = 100 << 20;
/** To leave out a run now and then is what a schedule with overlap=skip is for. */
const SKIPPED_RUNS = 3;
const SHOWN = 6;

/** What is refused for each of the broker's limits, and what helps. @type {Record<string, string>} */
const LIMITS = {
  memory: "Requests are refused for lack of memory. Remove topics, groups or pending jobs, or raise --memory.",
  capacity: "Messages are refused. Purge a topic, or raise its capacity-bytes or --total-capacity.",
  "write-queue": "Messages are refused, because they come faster than the disk takes them. For bursts, raise --queue-messages and --queue-bytes.",
  connections: "Clients can't connect. Close idle ones, or raise --max-connections or --max-per-address.",
  topics: "New topics are refused. Delete some, or raise --max-topics or --max-topics-per-client.",
  groups: "New groups are refused. Delete some, or raise --max-groups, --max-groups-per-client or --max-kafka-groups.",
  pending: "A work queue hands out no new jobs, because too many are unconfirmed. Confirm some, or raise --max-pending.",
  copies: "Kafka's producers with acks=all store nothing, because there are too few copies. Bring one back, or lower --copies-needed.",
  reserved: "A consumer gets no more jobs, because it holds too many. Confirm some, or raise --max-reserved.",
};

/** @returns {Generator<Problem>} */
function* ofBroker() {
  const { broker: all, disk, copy, limit, list, pair } = broker.status, where = "The broker", size = Infinity;
  const free = disk?.free_bytes === undefined ? "" : ` ${bytes(disk.free_bytes)} are free.`;
  // A full disk has free bytes too: the ballast that the broker has given back, so that consumers can go on.
  if (all.disk_full) yield { level: "bad", what: "Disk full", where, size, text: "Publishing is refused. Make room, and it resumes by itself." };
  else if (disk?.alert_level) yield { level: "warn", what: "Disk", where, size, text: `More than 90 % of the disk is used.${free}` };
  if (all.total_capacity_bytes && all.disk_bytes > 0.9 * all.total_capacity_bytes) {
    yield { level: "warn", what: "Capacity", where, size, text: `The topics take ${bytes(all.disk_bytes)} of the ${bytes(all.total_capacity_bytes)} that --total-capacity allows. What does not fit is refused.` };
  }
  for (const one of limit) {
    const text = `${LIMITS[one.limit]} The line LIMIT_REACHED in the broker's output has the details.`;
    if (one.reached) yield { level: "bad", what: "Limit", where, size, text };
  }
  if (all.quarantined_topics) {
    yield { level: "bad", what: "Damaged", where, size, text: `${many(all.quarantined_topics, "topic is", "topics are")} not served: plimsoll status says which; then see plimsoll repair.` };
  }
  for (const one of copy) {
    const about = { what: "Copy", where: one.directory, size };
    const leftOut = "It is left out: it has failed, or the broker was started without it and may lack its messages. " +
      "The line COPY_LEFT_OUT or COPY_LOST in the broker's output says what to do.";
    if (one.left_out) yield { ...about, level: "bad", text: leftOut };
    else if (!one.complete) yield { ...about, level: "bad", text: "It is not complete: it is being made." };
    else if (one.behind_bytes && one.behind_seconds >= GRACE_SECONDS) yield { ...about, level: "warn", text: `It is ${duration(one.behind_seconds)} behind.` };
    const grows = "It refuses deletions, so it grows. The line COPY_GROWS in the broker's output says why.";
    if (one.refuses_deletions) yield { ...about, level: "warn", text: grows };
  }
  for (const one of pair) {
    if (!one.ready) yield { level: "warn", what: "No takeover", where: "The pair", size, text: `${one.obstacle}.` };
    const machines = [["The primary", one.set_aside_messages], [one.partner, one.partner_set_aside_messages]];
    for (const [machine, messages] of machines.filter(([, messages]) => messages)) {
      const advice = "On that machine, run plimsoll set-aside import, or plimsoll set-aside discard.";
      const text = `A takeover has left ${many(messages, "message")} behind. ${advice}`;
      yield { level: "bad", what: "Set aside", where: machine, size, text };
    }
  }
  for (const { state, description } of broker.status.pair_promise) {
    if (state === "store" || state === "direct") continue;
    const text = `${description[0].toUpperCase()}${description.slice(1)}.`;
    yield { level: state === "refusing" ? "bad" : "warn", what: "Replication", where: "The pair", size, text };
  }
  for (const one of broker.status.pair_difference) {
    if (one.accepted) continue;
    const text = `${one.description}. Give both machines the same, or run plimsoll pair accept.`;
    yield { level: "warn", what: "Difference", where: "The pair", size, text };
  }
  for (const text of broker.status.console.errors) yield { level: "warn", what: "Not shown", where, size, text };
  if (list?.left_out) {
    yield { level: "warn", what: "Not shown", where, size, text: `${count(list.left_out)} topics, groups and queues are too many to measure. They are missing on this page.` };
  }
}

/** @returns {Generator<Problem>} */
function* ofSchedules() {
  if (broker.status.schedules?.damaged) {
    const text = "They can't be read, so none runs: see plimsoll repair.";
    yield { level: "bad", what: "Damaged", where: "The schedules", size: Infinity, text };
  }
  for (const { topic, schedule, late_seconds: late, skipped_runs: skipped } of broker.status.schedule) {
    const about = { where: `${topic} / ${schedule}`, href: `#schedules?${new URLSearchParams({ text: schedule })}` };
    if (late) {
      yield { ...about, level: "bad", what: "Late run", size: late, text: `It has waited for ${duration(late)}.` };
    } else if (skipped >= SKIPPED_RUNS) {
      const text = `${many(skipped, "run was", "runs were")} left out, because its last job is unfinished.`;
      yield { ...about, level: "warn", what: "Skipped runs", size: skipped, text };
    }
  }
}

/** @returns {Generator<Problem>} */
function* ofFlows() {
  const { damaged, failed, late } = broker.status.flows ?? {}, where = "The flows";
  if (damaged) yield { level: "bad", what: "Damaged", where, size: Infinity, text: "They can't be read, so none goes on: see plimsoll repair." };
  if (failed) {
    const text = `${many(failed, "follow-up waits", "follow-ups wait")} for a retry or a decision.`;
    yield { level: "bad", what: "Failed flow", where, href: "#flows?state=failed", size: failed, text };
  }
  if (late) {
    const text = `${many(late, "follow-up")} can't be published.`;
    yield { level: "bad", what: "Late follow-up", where, href: "#flows?state=running", size: late, text };
  }
}

/** The page of a group or a work queue. @param {Partial<Consumer>} group */
export const groupAddress = ({ kafka, isQueue, topic = "", name = "" }) =>
  (kafka ? address("kafka", kafka.id) : address(isQueue ? "queue" : "group", topic, name));

/** A group that is behind in several topics is one problem. @param {import("./broker.js").Group} group */
export function problemsOfGroup({ name, consumers, lag, age }) {
  if (consumers.length > 1) return [...ofConsumer({ ...consumers[0], lag, age }, name)];
  return consumers.flatMap(problemsOfConsumer);
}

/** @param {Consumer} one */
export const problemsOfConsumer = (one) => [...ofConsumer(one)];

/** @param {Consumer} one @returns {Generator<Problem>} */
function* ofConsumer(one, where = `${one.topic} / ${one.name}`) {
  const href = groupAddress(one), about = { where, href, size: one.lag };
  const waits = one.isQueue ? many(one.lag, "job waits", "jobs wait") : many(one.lag, "message waits", "messages wait");
  const cause = limitOf(one) ? ` for the queue's ${limitOf(one)}` : "";
  const text = `${waits}${cause}.${one.age ? ` Oldest: ${age(one)}.` : ""}`;
  const lasts = (one.age ?? Infinity) >= GRACE_SECONDS, isOld = (one.age ?? 0) >= OLD_SECONDS;
  const damaged = one.metrics.damaged_messages;
  if (damaged) {
    const text = `${many(damaged, "job")} can't be read: see plimsoll repair.`;
    yield { ...about, href: `${href}/retrying`, level: "bad", what: "Damaged", text };
  }
  const { slow_messages: slow, longest_running_seconds: longest } = one.metrics;
  if (slow) {
    const cure = "A timeout of the queue would end it.";
    const text = `${many(slow, "job")} may hang: one has run for ${duration(longest)}. ${cure}`;
    yield { ...about, href: `${href}/running`, level: "bad", what: "Slow job", text };
  }
  const { hung_messages: hung, stuck_workers: stuck, failing_messages: failing } = one.metrics;
  if (stuck) {
    const text = `Jobs that hang hold every slot of ${many(stuck, "worker")}, so no other job runs there. Restart it.`;
    yield { ...about, level: "bad", what: "Stuck worker", text };
  } else if (hung) {
    const what = `${many(hung, "job still runs", "jobs still run")} after a timeout or a lost lease`;
    yield { ...about, level: "warn", what: "Hung job", text: `${what}. Each holds a slot until its worker restarts.` };
  }
  if (failing) {
    const cure = "The queue's setting max-deliveries would give up.";
    const text = `${many(failing, "job has", "jobs have")} failed 10 times or more. ${cure}`;
    yield { ...about, href: `${href}/retrying`, level: "bad", what: "Keeps failing", text };
  }
  if (one.metrics.paused) yield { ...about, level: "warn", what: "Paused", text };
  else if (one.isQueue && one.metrics.ready_messages && !one.isServed && lasts) yield { ...about, level: "bad", what: "No consumer", text };
  else if (one.lag >= LAG && (lasts || !one.isServed)) yield { ...about, level: "warn", what: "Lag", text: one.isServed ? text : `${text} No consumer is connected.` };
  else if (isOld && one.lag) yield { ...about, level: "warn", what: "Old messages", text };
  else if (isOld && one.isQueue && !slow) {
    const tab = `${href}/${one.metrics.reserved_messages ? "running" : "retrying"}`;
    yield { ...about, href: tab, level: "warn", what: "Old messages", text: `A job is not done after ${age(one)}.` };
  }
}

/** The tab of the one queue that can have all failed jobs of a topic, or else the list for all its queues. @param {Topic} topic */
export function failedAddress(topic) {
  const [only, other] = topic.consumers.filter((one) => one.metrics.dead_letters_total);
  return only && !other && only.metrics.dead_letters_total >= topic.failed ? address("queue", topic.name, only.name, "failed") : address("topic", topic.name + DEAD);
}

/**
 * The jobs that all queues of a topic have finished, if nothing ever removes them and more are being done. A topic with
 * an ordered group is a log, which is meant to stay.
 * @param {Topic} topic
 */
function finishedForEver({ consumers, partitions, metrics }) {
  const isWorked = consumers.every((one) => one.isQueue) && consumers.some((one) => one.metrics.done_messages_total);
  if (!metrics.keeps_everything || !isWorked) return 0;
  const byLog = groupBy(consumers.flatMap((one) => one.shares), (share) => share.partition.log);
  return sum(partitions, ({ log, metrics: { start_offset: start } }) => {
    const confirmed = byLog.get(log)?.map((share) => share.metrics.confirmed_offset) ?? [start];
    return Math.max(0, Math.min(...confirmed) - start);
  });
}

/** @param {Topic} topic @returns {Generator<Problem>} */
function* ofTopic(topic) {
  const about = { where: topic.name, href: address("topic", topic.name) }, damaged = topic.metrics.damaged_segments;
  if (damaged) yield { ...about, level: "bad", what: "Damaged", size: Infinity, text: `${many(damaged, "segment")} can't be read: see plimsoll repair.` };
  const removed = topic.metrics.removed_jobs_total;
  if (removed) {
    const cure = "The setting retain-consumed removes only finished ones.";
    const text = `The topic's own retention has removed ${many(removed, "unfinished job")}. ${cure}`;
    yield { ...about, level: "bad", what: "Removed jobs", size: removed, text };
  }
  if (topic.failed) {
    yield { ...about, href: failedAddress(topic), level: "bad", what: "Failed jobs", size: topic.failed, text: `${many(topic.failed, "job has", "jobs have")} failed.` };
  }
  const finished = finishedForEver(topic), { bytes: size, next_offset: next, start_offset: start } = topic.metrics;
  const finishedBytes = finished && (size * finished) / (next - start);
  if (finished >= FINISHED_JOBS || finishedBytes >= FINISHED_BYTES) {
    const what = `It keeps ${many(finished, "finished job")} for ever, about ${bytes(Math.round(finishedBytes))}`;
    const text = `${what}. The topic's setting retain-consumed removes them, or retain-age after a time.`;
    yield { ...about, level: "warn", what: "Finished jobs", size: finished, text };
  }
  if (topic.open && !sourceOf(topic.name)) yield { ...about, level: "warn", what: "Failed jobs", text: `${many(topic.open, "dead letter")} of a topic that is gone.` };
}

/** @param {import("./broker.js").Transaction} transaction @returns {Problem[]} */
export function problemsOfTransaction({ id, topics, age_ms: ageMs, timeout_ms: timeoutMs }) {
  if (!topics.length || ageMs < TRANSACTION_SECONDS * 1000) return [];
  const waits = `Readers of ${topics.length > 1 ? many(topics.length, "topic") : topics[0]} wait for it.`;
  const text = `${waits} It began ${duration(ageMs / 1000)} ago, and its timeout is ${duration(timeoutMs / 1000)}.`;
  return [{ level: "warn", what: "Transaction", where: id, href: "#transactions", size: ageMs, text }];
}

/** Those of a topic, of its consumers, and of the transactions that they wait for. @param {Topic} topic */
export const problemsOf = (topic) => [
  ...ofTopic(topic),
  ...topic.consumers.flatMap(problemsOfConsumer),
  ...broker.transactions.filter((one) => one.topics.includes(topic.name)).flatMap(problemsOfTransaction),
];

export const allProblems = () => [
  ...ofBroker(),
  ...ofSchedules(),
  ...ofFlows(),
  ...[...broker.topics.values()].flatMap((topic) => [...ofTopic(topic)]),
  ...broker.groups.flatMap(problemsOfGroup),
  ...broker.transactions.flatMap(problemsOfTransaction),
];

/** 2: something is broken. 1: something needs a look. @param {Problem[]} problems */
export const severity = (problems) => Math.max(0, ...problems.map(({ level }) => (level === "bad" ? 2 : 1)));

/** A name after a dot in the colour of its worst problem. @param {Problem[]} problems @param {Node} name */
export const dotted = (problems, name) =>
  el("div", { class: `dotted ${["", "warn", "bad"][severity(problems)]}` }, name);

/**
 * The worst of each kind come first, so that a hundred of one kind don't hide the only one of another.
 * @param {Problem[]} problems
 */
function worstFirst(problems) {
  const bySize = [...problems].sort((one, other) => (one.size === other.size ? 0 : (other.size ?? 0) - (one.size ?? 0)));
  /** @type {Map<string, number>} */
  const kinds = new Map();
  const ranked = bySize.map((problem) => {
    const kind = `${problem.level} ${problem.what}`, before = kinds.get(kind) ?? 0;
    kinds.set(kind, before + 1);
    return { problem, rank: 2 * before + Number(problem.level === "warn") };
  });
  return ranked.sort((one, other) => one.rank - other.rank).map(({ problem }) => problem);
}

/** A list that shows the first few until it is asked for all. */
export function problemList() {
  const node = el("div");
  let showsAll = false, known = /** @type {Problem[]} */ ([]);
  function update(problems = known) {
    known = problems;
    const rows = worstFirst(problems).slice(0, showsAll ? undefined : SHOWN).map(({ level, what, where, href, text }) =>
      el("li", { class: level }, el("b", null, what), named(where, href), el("span", null, text)));
    const toggle = button(showsAll ? "Show fewer" : `Show all ${count(problems.length)}`, "problems", () => { showsAll = !showsAll; update(); });
    show(node, [rows.length ? el("ul", { class: "problems" }, rows) : null, problems.length > SHOWN ? toggle : null]);
  }
  return { node, update };
}
