import { nameWord, onlyKnown, word } from "./arguments.ts";
import type { Client } from "./client.ts";
import { Consumer } from "./consumer.ts";
import {
  PUBLISH_OPTIONS,
  Publication,
  type Published,
  type PublishOptions,
  storeAll,
  type Value,
} from "./publishing.ts";

/** A log of messages, which every group reads in order. */
export class Topic {
  readonly name: string;
  /** @internal */
  readonly word: string;
  readonly #client: Client;

  /** @internal */
  constructor(client: Client, name: string) {
    this.name = name;
    this.word = nameWord("the topic's name", name);
    this.#client = client;
  }

  /** Creates the topic, unless it exists with these settings: `{ partitions: 3, retainMs: 86_400_000 }`. */
  async create(settings: Record<string, string | number | boolean> = {}): Promise<void> {
    let words = "";
    for (const [name, value] of Object.entries(settings)) {
      const text = typeof value === "boolean" ? (value ? "yes" : "no") : String(value);
      words += ` ${word("a setting", name.replace(/[A-Z]/g, "-$&").toLowerCase())}=${word(name, text)}`;
    }
    await this.#client.changes.repeat({ data: `CREATE @${this.word}${words}\n`, reply: "CREATED" });
  }

  /** Returns when the message has reached its level. It is repeated through a restart or a takeover, and stored once. */
  async publish(value: Value, options: PublishOptions = {}): Promise<Published> {
    onlyKnown("publish", options, PUBLISH_OPTIONS);
    return this.#store(new Publication(this.word, value, options));
  }

  /** Publishes many messages fast, in their order. Throws `PartlyStored` if only some are stored. */
  async publishAll(messages: Iterable<PublishOptions & { value: Value }>): Promise<Published[]> {
    const known = [...PUBLISH_OPTIONS, "value"];
    const all = Array.from(messages, (message) => {
      onlyKnown("a message of publishAll", message, known);
      return new Publication(this.word, message.value, message);
    });
    return storeAll(all, (one) => this.#store(one));
  }

  /** The one consumer of a group, which goes on where the group has stopped. It has a connection of its own. */
  consumer(group: string): Consumer {
    return new Consumer(this.#client, this.word, group);
  }

  async #store(publication: Publication): Promise<Published> {
    return publication.published(await this.#client.changes.repeat(publication.request()));
  }
}
