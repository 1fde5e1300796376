// The TypeScript library for the end-to-end check. `Bridge` in clients/base.py describes the lines.

import { createInterface } from "node:readline";
import { connect, type Message, PartlyStored, PlimsollError } from "../../../realfs/client/typescript/src/index.ts";

const [address, name = ""] = process.argv.slice(2);
const broker = connect(address, { log() {}, retryFor: "5s" });
const topic = broker.topic(name);
const consumer = topic.consumer("group");
const fetched = new Map<number, Message>();
const queue = broker.queue<string>("work", { topic: name, lease: "2s", retry: 10, maxDeliveries: "off" });
const worked: [number, string][] = [];
let isWorking = false;

const calls = {
  async publish(messages: { value: string }[]) {
    const stored = await topic.publishAll(messages).catch((error) => {
      if (error instanceof PartlyStored) return error.stored;
      throw error;
    });
    return stored.map((one) => one && [Number(one.position.split(":")[1]), one.duplicate]);
  },
  async fetch(wait: number) {
    const messages = await consumer.fetch({ max: 10, wait });
    for (const message of messages) fetched.set(message.offset, message);
    return messages.map((message) => [message.offset, message.json()]);
  },
  ack: (offset: number) => consumer.ack(fetched.get(offset) as Message),
  /** The jobs that the worker has run since the last call. */
  async worked() {
    if (!isWorking) {
      const handler = queue.handle((job) => void worked.push([Number(job.position.split(":")[1]), job.data]));
      broker.work(handler, { concurrency: 3 });
    }
    isWorking = true;
    return worked.splice(0);
  },
  isDone: async (offset: number) => (await queue.get(`0:${offset}`))?.state === "done",
};

for await (const line of createInterface({ input: process.stdin })) {
  const [number, verb, argument] = line.split("\t");
  calls[verb](JSON.parse(argument ?? "null")).then(
    (result) => console.log(JSON.stringify([number, null, result ?? null])),
    (error) => {
      if (!(error instanceof PlimsollError)) throw error;
      console.log(JSON.stringify([number, error.message, null]));
    },
  );
}
process.exit();
