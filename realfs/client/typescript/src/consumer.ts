import { setTimeout as sleep } from "node:timers/promises";
import { integer, nameWord, onlyKnown, wrong } from "./arguments.ts";
import type { Client } from "./client.ts";
import { type Duration, milliseconds } from "./durations.ts";
import { CannotConnect, ConnectionLost, isRefusal } from "./errors.ts";
import type { Link } from "./link.ts";
import { about, Message, readDelivery } from "./messages.ts";
import { transactionRequest } from "./publishing.ts";
import { decoded } from "./replies.ts";
import type { Session } from "./session.ts";
import type { Transaction } from "./transaction.ts";

const PAUSE_MS = 500;
const PASSING = [
  "GROUP_BUSY",
  "HALTED",
  "STARTING",
  "STOPPING",
  "NOT_REPLICATED",
  "NO_COPIES",
  "DISK_FULL",
  "OVER_MEMORY",
];

/** Reads a topic in order as a group. What was not acknowledged comes again after a lost connection. */
export class Consumer implements AsyncIterable<Message>, Disposable {
  readonly #client: Client;
  readonly #session: Session;
  readonly #topic: string;
  readonly #group: string;
  /** After a takeover the position of a message can be another's, so only its own connection may acknowledge it. */
  readonly #deliveredBy = new WeakMap<Message, Link | undefined>();
  readonly #committed = new WeakSet<Message>();
  #isClosed = false;

  /** @internal */
  constructor(client: Client, topic: string, group: string) {
    this.#group = nameWord("the group", group);
    this.#topic = topic;
    this.#client = client;
    this.#session = client.openSession();
  }

  /** The next messages, all of one partition. If there are none, it waits up to `wait`. Removed ones are logged. */
  async fetch(options: { max?: number; wait?: Duration } = {}): Promise<Message[]> {
    onlyKnown("fetch", options, ["max", "wait"]);
    const waitMs = milliseconds("wait", options.wait ?? 0);
    const data = `FETCH @${this.#topic} ${this.#group} ${integer("max", options.max ?? 100, 1)} ${waitMs} META\n`;
    const { messages, gaps } = readDelivery(await this.#session.repeat({ data, waitMs }), this.#topic);
    for (const { origin, first, last } of gaps) {
      this.#client.log(`${this.#name()}: offsets ${first} to ${last} of partition ${origin.partition} were removed`);
    }
    for (const message of messages) this.#deliveredBy.set(message, this.#session.link);
    return messages;
  }

  /** Acknowledges the messages of its partition up to and including this one. */
  async ack(message: Message): Promise<void> {
    await this.#linkOf(message).ask({ data: this.#acknowledgement(message), reply: "ACKED" });
  }

  /** Does the transaction and acknowledges up to this message, both or neither. So its results are stored once. */
  async commit(transaction: Transaction, message: Message): Promise<void> {
    const parts = [...(await transaction.parts()), this.#acknowledgement(message)];
    await this.#linkOf(message).ask(transactionRequest(parts));
    this.#committed.add(message);
  }

  /**
   * Yields messages until `close`, also through restarts. A message is acknowledged some time after the loop has asked
   * for the next one. So if the loop is left, its last message comes again.
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<Message, void> {
    let isFailing = false;
    try {
      while (!this.#isClosed) {
        try {
          yield* this.#batch();
          isFailing = false;
        } catch (error) {
          if (this.#isClosed) return;
          const isAway = error instanceof ConnectionLost || (error instanceof CannotConnect && !error.isPermanent);
          if (!isAway && !isRefusal(error, ...PASSING)) throw error;
          if (!isFailing) this.#client.log(`${this.#name()}: ${error.message}; the consumer keeps trying`);
          isFailing = true;
          this.#session.link?.close("it begins again");
          await sleep(PAUSE_MS);
        }
      }
    } finally {
      // A new connection begins at the first message that was not acknowledged.
      this.#session.link?.close("the loop has ended");
    }
  }

  /** Frees the group for another consumer. */
  close(): void {
    this.#isClosed = true;
    this.#client.closeSession(this.#session);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async *#batch(): AsyncGenerator<Message, void> {
    let last: Message | undefined;
    try {
      for (const message of await this.fetch({ wait: "1s" })) {
        if (this.#isClosed) return;
        yield message;
        last = message;
      }
    } finally {
      if (last !== undefined && !this.#committed.has(last) && !this.#isClosed) await this.ack(last);
    }
  }

  #acknowledgement(message: Message): string {
    if (!(message instanceof Message)) throw wrong("the message", "one that this consumer has fetched", message);
    return `${about("ACK", this.#group, message.origin, message.offset)}\n`;
  }

  #linkOf(message: Message): Link {
    const link = this.#session.link;
    if (link !== undefined && link === this.#deliveredBy.get(message)) return link;
    throw new ConnectionLost("the connection that delivered this message has ended; fetch it again");
  }

  #name(): string {
    return `group ${JSON.stringify(decoded(this.#group))} of topic ${JSON.stringify(decoded(this.#topic))}`;
  }
}
