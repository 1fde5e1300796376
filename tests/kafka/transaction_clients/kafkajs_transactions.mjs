// KafkaJS as a client of isolation.py.
import kafkajs from "kafkajs";

const { Kafka, Partitioners, logLevel } = kafkajs;
const [action, address, ...rest] = process.argv.slice(2);
const kafka = new Kafka({ brokers: [address], logLevel: logLevel.ERROR });
const topic = "t";
await { transact, consume }[action](...rest);

async function transact(...outcomes) {
  const createPartitioner = Partitioners.DefaultPartitioner;
  const producer = kafka.producer({ transactionalId: "shop", idempotent: true, createPartitioner });
  await producer.connect();
  for (const [number, outcome] of outcomes.entries()) {
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: [{ key: outcome, value: outcome }] });
    const partitions = [{ partition: 0, offset: `${number}` }];
    await transaction.sendOffsets({ consumerGroupId: "g", topics: [{ topic, partitions }] });
    await transaction[outcome]();
  }
  await producer.disconnect();
}

async function consume(level) {
  const readUncommitted = level === "read_uncommitted";
  const consumer = kafka.consumer({ groupId: level, readUncommitted, maxBytesPerPartition: 4096 });
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => console.log(`${message.offset} ${message.value}`) });
}
