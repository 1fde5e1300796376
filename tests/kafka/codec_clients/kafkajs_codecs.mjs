// KafkaJS as a client of compressed.py. Without plugins it has only gzip.
import { text } from "node:stream/consumers";
import kafkajs from "kafkajs";

const { CompressionTypes, Kafka, Partitioners, logLevel } = kafkajs;
const [action, address, ...rest] = process.argv.slice(2);
const kafka = new Kafka({ brokers: [address], logLevel: logLevel.ERROR });
await { produce, consume }[action](...rest);

async function produce(topic) {
  const lines = (await text(process.stdin)).trimEnd().split("\n");
  const messages = lines.map((line) => {
    const [timestamp, key, h, value] = line.split(" ");
    return { timestamp, key, headers: { h }, value };
  });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  await producer.send({ topic, messages, compression: CompressionTypes.GZIP });
  await producer.disconnect();
}

async function consume(first, end, ...topics) {
  for (const topic of topics) {
    const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 10 });
    await consumer.subscribe({ topic });
    await new Promise((resolve, reject) => {
      const eachMessage = async ({ message: { offset, timestamp, key, headers, value } }) => {
        console.log(`${offset} ${timestamp} ${key} ${headers.h} ${value}`);
        if (Number(offset) + 1 === Number(end)) {
          resolve();
        }
      };
      consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error));
      consumer.run({ autoCommit: false, eachMessage }).catch(reject);
      consumer.seek({ topic, partition: 0, offset: first });
    });
    await consumer.disconnect();
  }
}
