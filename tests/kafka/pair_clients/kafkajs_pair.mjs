// KafkaJS as a client of pair.py.
import { setTimeout as sleep } from "node:timers/promises";
import kafkajs from "kafkajs";

const [addresses, topic] = process.argv.slice(2);
// Its own logger would write some lines to the standard output.
const logCreator = () => (entry) => console.error(JSON.stringify(entry.log));
const kafka = new kafkajs.Kafka({ brokers: addresses.split(","), logCreator });
const consumer = kafka.consumer({ groupId: topic });
await consumer.connect();
await consumer.subscribe({ topics: [topic], fromBeginning: true });
await consumer.run({ eachMessage: async ({ message }) => console.log(`consumed ${message.value}`) });

const producer = kafka.producer();
await producer.connect();
for (let number = 0; ; number++) {
  try {
    await producer.send({ topic, messages: [{ key: `${number}`, value: `${number}` }] });
    console.log(`acknowledged ${number}`);
  } catch (error) {
    console.log(`refused ${number} ${error}`);
  }
  await sleep(100);
}
