// What is known of the broker. /console.json measures each partition; this joins them into topics and groups.

/** @typedef {Record<string, any>} Metrics An object of /status.json. docs/metrics.md explains its fields. */

/**
 * @typedef {object} Partition
 * @property {string} log The name that addresses only this partition.
 * @property {number} index
 * @property {Metrics} metrics
 * @property {number} open For dead letters: how many were neither retried nor discarded.
 */

/**
 * @typedef {object} KafkaGroup
 * @property {string} name As it is shown: with the prefix `kafka:`.
 * @property {string} id As its clients know it.
 * @property {string} state
 * @property {number} members
 * @property {number} lag
 */

/**
 * @typedef {object} Consumer A group or a work queue, in one topic.
 * @property {string} name
 * @property {string} topic
 * @property {boolean} isQueue
 * @property {KafkaGroup} [kafka]
 * @property {{partition: Partition, metrics: Metrics}[]} shares One for each partition that has it.
 * @property {Metrics} metrics The sums of its shares.
 * @property {number} lag Messages that are due and wait for it.
 * @property {number | null} age Of its oldest message that is not done, in seconds. Null: not known.
 * @property {boolean} isServed Somebody reads for it.
 */

/**
 * @typedef {object} Topic
 * @property {string} name
 * @property {Partition[]} partitions Those that are served.
 * @property {boolean} isPartitioned
 * @property {Metrics} metrics The sums of its partitions.
 * @property {Consumer[]} consumers
 * @property {number} lag The largest of its consumers.
 * @property {number | null} age
 * @property {number} failed Its failed jobs that were neither retried nor discarded.
 * @property {number} open For a topic of dead letters: how many of them are such jobs.
 * @property {Record<Counter, number>} counters
 */

/**
 * @typedef {object} Group A group or a work queue. Only one of Kafka's can read several topics, or none.
 * @property {string} name
 * @property {KafkaGroup} [kafka]
 * @property {Consumer[]} consumers
 * @property {number} lag
 * @property {number | null} age
 */

/**
 * @typedef {object} Transaction An open transaction of a Kafka producer.
 * @property {string} id
 * @property {number} serial
 * @property {string} state
 * @property {number} age_ms
 * @property {number} timeout_ms
 * @property {string[]} topics Those in which it has records.
 */

/** @typedef {"published" | "delivered" | "failed"} Counter */

export const DEAD = ".dead";
/** The work queue of dead letters that keeps which of them were retried or discarded. It has no consumer. */
const REDRIVE = "redrive";
/** Rates are means over this time. */
const RATE_MS = 10_000;

export const broker = {
  /** @type {Metrics} */ status: {},
  /** @type {Map<string, Topic>} */ topics: new Map(),
  /** @type {Group[]} */ groups: [],
  /** @type {Transaction[]} The oldest first. */ transactions: [],
  /** @type {Map<string, {topic: string, index: number}>} By log, for topics of several partitions. */
  owners: new Map(),
};

/** Whether any Kafka producer uses transactions. */
export const hasTransactions = () => broker.status.broker.kafka_transactional_ids > 0;

/** @type {{at: number, topics: Map<string, Topic>}[]} */
let recent = [];

/** @template T @param {T[]} all @param {(one: T) => number} number */
export const sum = (all, number) => all.reduce((total, one) => total + number(one), 0);

/** @template T @param {T[]} all @param {(one: T) => string} keyOf @returns {Map<string, T[]>} */
export function groupBy(all, keyOf) {
  const groups = new Map();
  for (const one of all) {
    const key = keyOf(one);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key).push(one);
  }
  return groups;
}

/** How many jobs each tab of a work queue has. A damaged one waits for its next attempt. @param {Metrics} queue */
export const jobs = (queue) => ({
  ready: queue.ready_messages + queue.held_back_messages,
  blocked: queue.blocked_messages,
  scheduled: queue.scheduled_messages,
  running: queue.reserved_messages + queue.dying_messages,
  retrying: queue.delayed_messages + queue.damaged_messages,
});

/** Whether each of its partitions is a priority. @param {Topic | undefined} topic */
export const hasPriorities = (topic) => (topic?.metrics.priorities ?? 0) > 0;

/** The topic whose failed jobs this one holds, if it is still there. @param {string} name */
export const sourceOf = (name) => (name.endsWith(DEAD) ? broker.topics.get(name.slice(0, -DEAD.length)) : undefined);

/** Whether only the broker writes to it. @param {string} name @returns {boolean} */
export const isBrokersOwn = (name) => broker.status.console.internal_topics.includes(name);

/** The column "Failed" of their topic stands for dead letters. @param {string} name */
export const isInternal = (name) => isBrokersOwn(name) || sourceOf(name) !== undefined;

/** Takes in a /console.json of a broker that serves. @param {Metrics} status */
export function learn(status) {
  /** @type {{partitions: {log: string, topic: string, index: number}[], kafka_groups: KafkaGroup[]}} */
  const { partitions, kafka_groups: kafkaGroups } = status.console;
  broker.owners = new Map(partitions.map((one) => [one.log, one]));
  const kafka = new Map(kafkaGroups.map((group) => [group.name, group]));
  const topicName = (/** @type {Metrics} */ { topic }) => broker.owners.get(topic)?.topic ?? topic;
  const readers = groupBy([...status.queue, ...status.group], topicName);
  /** @type {Map<string, Topic>} */
  const topics = new Map();
  for (const [name, logs] of groupBy(status.topic, topicName)) {
    topics.set(name, joinTopic(name, logs, readers.get(name) ?? [], kafka));
  }
  for (const topic of topics.values()) topic.failed = topics.get(topic.name + DEAD)?.open ?? 0;
  const groups = joinGroups([...topics.values()].flatMap((topic) => topic.consumers), kafkaGroups);
  Object.assign(broker, { status, topics, groups, transactions: status.console.kafka_transactions });
  broker.transactions.sort((one, other) => other.age_ms - one.age_ms);
  const at = performance.now();
  recent = [...recent.filter((one) => at - one.at <= RATE_MS), { at, topics }];
}

/**
 * @param {string} name @param {Metrics[]} logs @param {Metrics[]} readers The groups and queues of these logs.
 * @param {Map<string, KafkaGroup>} kafka @returns {Topic}
 */
function joinTopic(name, logs, readers, kafka) {
  const isDead = name.endsWith(DEAD), readersByLog = groupBy(readers, (one) => one.topic);
  const partitions = logs.map((metrics) => ({
    log: metrics.topic, index: broker.owners.get(metrics.topic)?.index ?? 0, metrics,
    open: isDead ? metrics.durable_offset - metrics.start_offset : 0,
  }));
  // The dead letters from before a topic grew have index 0 too, and the shorter name.
  partitions.sort((one, other) => one.index - other.index || one.log.length - other.log.length);
  const shares = [];
  for (const partition of partitions) {
    for (const metrics of readersByLog.get(partition.log) ?? []) {
      if (isDead && metrics.queue === REDRIVE) partition.open = sum(Object.values(jobs(metrics)), Number);
      else shares.push({ partition, metrics });
    }
  }
  const byConsumer = groupBy(shares, ({ metrics }) => JSON.stringify([metrics.queue, metrics.group]));
  const consumers = [...byConsumer.values()].map((own) => joinConsumer(name, own, kafka)), metrics = sums(logs);
  return {
    name, partitions, isPartitioned: partitions.some(({ log }) => log !== name), metrics, consumers,
    lag: Math.max(0, ...consumers.map((one) => one.lag)), age: oldest(consumers.map((one) => one.age)),
    failed: 0, open: sum(partitions, (one) => one.open),
    counters: {
      published: metrics.published_messages_total, delivered: metrics.delivered_messages_total,
      failed: sum(consumers, (one) => one.metrics.dead_letters_total ?? 0),
    },
  };
}

/** @param {string} topic @param {Consumer["shares"]} shares @param {Map<string, KafkaGroup>} all @returns {Consumer} */
function joinConsumer(topic, shares, all) {
  const each = shares.map((share) => share.metrics), metrics = sums(each), { queue, group } = each[0];
  const common = { topic, shares, metrics, age: oldest(each.map((one) => one.oldest_message_age_seconds ?? null)) };
  if (queue === undefined) {
    const kafka = all.get(group), isServed = (kafka?.members ?? metrics.held) > 0;
    return { ...common, name: group, isQueue: false, kafka, lag: metrics.lag_messages, isServed };
  }
  // A worker of the whole topic waits in every partition.
  metrics.waiting_consumers = Math.max(...each.map((one) => one.waiting_consumers));
  metrics.stuck_workers = Math.max(...each.map((one) => one.stuck_workers));
  metrics.limited = Math.max(...each.map((one) => one.limited));
  metrics.longest_running_seconds = Math.max(...each.map((one) => one.longest_running_seconds));
  const lag = jobs(metrics).ready + jobs(metrics).blocked;
  const hasWork = lag + metrics.reserved_messages + metrics.delayed_messages > 0;
  const isServed = metrics.reserved_messages + metrics.waiting_consumers + metrics.hung_messages + metrics.limited > 0;
  return { ...common, name: queue, isQueue: true, lag, age: hasWork ? common.age : 0, isServed };
}

/** @param {Consumer[]} all @param {KafkaGroup[]} kafkaGroups */
function joinGroups(all, kafkaGroups) {
  /** @type {Group[]} */
  const groups = [];
  for (const one of all) {
    if (!one.kafka) groups.push({ name: one.name, consumers: [one], lag: one.lag, age: one.age });
  }
  const byName = groupBy(all.filter((one) => one.kafka), (one) => one.name);
  for (const kafka of kafkaGroups) {
    const consumers = byName.get(kafka.name) ?? [];
    groups.push({ name: kafka.name, kafka, consumers, lag: kafka.lag, age: oldest(consumers.map((one) => one.age)) });
  }
  return groups;
}

/** @param {Metrics[]} all */
function sums(all) {
  /** @type {Metrics} */
  const total = {};
  for (const metrics of all) {
    for (const [name, value] of Object.entries(metrics)) {
      if (typeof value === "number") total[name] = (total[name] ?? 0) + value;
    }
  }
  return total;
}

/** @param {(number | null)[]} ages */
const oldest = (ages) => Math.max(0, ...ages.map(Number)) || (ages.includes(null) ? null : 0);

/** The setting for which the ready jobs of a queue wait, if there is one. @param {Consumer} queue */
export const limitOf = ({ metrics }) =>
  [null, "concurrency", "rate", "key-concurrency", "key-rate", "paused keys"][metrics.limited] ?? null;

/** Jobs a second. Null as in `perSecond`. @param {Consumer} queue */
export function doneRate({ topic, name, metrics }) {
  const first = recent[0], ms = recent[recent.length - 1].at - first.at;
  if (ms < 1000) return null;
  const before = first.topics.get(topic)?.consumers.find((one) => one.isQueue && one.name === name);
  return Math.max(0, metrics.done_messages_total - (before?.metrics.done_messages_total ?? 0)) / (ms / 1000);
}

/** Messages a second. Null: the page has not been open for long enough. @param {Topic} topic @param {Counter} counter */
export function perSecond(topic, counter) {
  const first = recent[0], ms = recent[recent.length - 1].at - first.at;
  if (ms < 1000) return null;
  return Math.max(0, topic.counters[counter] - (first.topics.get(topic.name)?.counters[counter] ?? 0)) / (ms / 1000);
}
