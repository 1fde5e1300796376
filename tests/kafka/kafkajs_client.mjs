// KafkaJS as a client of tour.py.
import { deepStrictEqual as equal, ok } from "node:assert";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import kafkajs from "kafkajs";

const { AssignerProtocol, CompressionTypes, ConfigResourceTypes, Kafka, Partitioners, logLevel } = kafkajs;
const WRONG_PASSWORD = 3;
const [address, mechanism, username, password] = process.argv.slice(2);
const sasl = mechanism && { mechanism, username, password };
const kafka = new Kafka({ brokers: [address], sasl, logLevel: logLevel.WARN });
const admin = kafka.admin();
const topic = "orders";
const messages = Array.from({ length: 20 }, (_, number) => ({
  partition: number % 2,
  key: `${number}`,
  value: `${number}`,
  headers: { h: `${number}` },
}));

try {
  await admin.connect();
} catch (error) {
  console.error(error);
  process.exit(error instanceof kafkajs.KafkaJSSASLAuthenticationError ? WRONG_PASSWORD : 1);
}
await createTopics();
await produceAndConsume();
await deleteSpares();
await admin.disconnect();

async function createTopics() {
  const cluster = await admin.describeCluster();
  equal(cluster.brokers.map(({ host, port }) => `${host}:${port}`), [address]);
  const retention = (value) => [{ name: "retention.ms", value }];
  ok(await admin.createTopics({ topics: [{ topic, configEntries: retention("3600000") }, { topic: "spare" }] }));
  equal(await admin.createTopics({ topics: [{ topic }] }), false);
  await admin.createPartitions({ topicPartitions: [{ topic, count: 2 }] });
  equal(await topics(), ["default", topic, "spare"]);
  equal((await admin.fetchTopicMetadata({ topics: [topic] })).topics[0].partitions.length, 2);
  const resource = { type: ConfigResourceTypes.TOPIC, name: topic };
  const described = async () => {
    const { resources } = await admin.describeConfigs({ resources: [resource], includeSynonyms: true });
    return resources[0].configEntries.find(({ configName }) => configName === "retention.ms").configValue;
  };
  equal(await described(), "3600000");
  await admin.alterConfigs({ resources: [{ ...resource, configEntries: retention("7200000") }] });
  equal(await described(), "7200000");
}

async function produceAndConsume() {
  const consumed = [];
  const members = await Promise.all([join(consumed), join(consumed)]);
  await until(assignments, [[0], [1]]);
  const producer = kafka.producer({ idempotent: true, createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  const answers = await producer.send({ topic, messages, compression: CompressionTypes.GZIP });
  equal(answers.map(({ baseOffset }) => baseOffset), ["0", "0"]);
  await producer.disconnect();
  await until(() => commits("billing"), { 0: "10", 1: "10" });
  await Promise.all(members.map((member) => member.disconnect()));
  const byPartition = (a, b) => a.partition - b.partition;
  equal(consumed.sort(byPartition), [...messages].sort(byPartition));
}

async function join(consumed) {
  const consumer = kafka.consumer({ groupId: "billing", maxWaitTimeInMs: 200 });
  await consumer.connect();
  await consumer.subscribe({ topics: [topic], fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ partition, message: { key, value, headers } }) => {
      consumed.push({ partition, key: `${key}`, value: `${value}`, headers: { h: `${headers.h}` } });
    },
  });
  return consumer;
}

async function deleteSpares() {
  await admin.setOffsets({ groupId: "spare", topic, partitions: [{ partition: 0, offset: "4" }] });
  equal(await commits("spare"), { 0: "4", 1: "-1" });
  await admin.resetOffsets({ groupId: "spare", topic, earliest: true });
  equal(await commits("spare", true), { 0: "0", 1: "0" });
  await admin.deleteGroups(["spare"]);
  equal((await admin.listGroups()).groups, [{ groupId: "billing", protocolType: "consumer" }]);
  await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: "3" }] });
  equal((await admin.fetchTopicOffsets(topic)).map(({ low, high }) => [low, high]).sort(), [["0", "10"], ["3", "10"]]);
  equal(offsetsOf(await admin.fetchTopicOffsetsByTimestamp(topic, 1)), { 0: "3", 1: "0" });
  await admin.deleteTopics({ topics: ["spare"] });
  equal(await topics(), ["default", topic]);
}

async function topics() {
  return (await admin.listTopics()).filter((name) => !name.startsWith("__")).sort();
}

async function assignments() {
  const [group] = (await admin.describeGroups(["billing"])).groups;
  if (group.state !== "Stable") return [];
  const decode = AssignerProtocol.MemberAssignment.decode;
  return group.members.map((member) => decode(member.memberAssignment).assignment[topic]).sort();
}

async function commits(groupId, resolveOffsets = false) {
  const [{ partitions }] = await admin.fetchOffsets({ groupId, topics: [topic], resolveOffsets });
  return offsetsOf(partitions);
}

function offsetsOf(partitions) {
  return Object.fromEntries(partitions.map(({ partition, offset }) => [partition, offset]));
}

async function until(query, expected) {
  const deadline = Date.now() + 120_000;
  while (!isDeepStrictEqual(await query(), expected)) {
    ok(Date.now() < deadline, `waited for ${JSON.stringify(expected)}`);
    await sleep(50);
  }
}
