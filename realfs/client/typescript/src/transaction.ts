import { randomUUID } from "node:crypto";
import { nameWord, onlyKnown, wrong } from "./arguments.ts";
import type { Client } from "./client.ts";
import type { Declaration } from "./declaration.ts";
import {
  type Level,
  MESSAGE_OPTIONS,
  type MessageOptions,
  Publication,
  transactionRequest,
  type Value,
} from "./publishing.ts";
import { Queue } from "./queue.ts";
import { fields, type Request } from "./replies.ts";
import { Topic } from "./topic.ts";

/** Jobs and messages of which the broker stores all or none. Nothing is sent before the commit. */
export class Transaction {
  readonly #client: Client;
  readonly #publications: Publication[] = [];
  readonly #declarations = new Set<Declaration>();
  #id: string | undefined;

  /** @internal */
  constructor(client: Client) {
    this.#client = client;
  }

  add<Data, Result>(queue: Queue<Data, Result>, data: NoInfer<Data>, options: MessageOptions = {}): this {
    if (!(queue instanceof Queue)) throw wrong("the first argument", "a queue from broker.queue()", queue);
    onlyKnown("add in a transaction", options, MESSAGE_OPTIONS);
    this.#publications.push(queue.publication(data, options));
    this.#declarations.add(queue.declaration);
    return this;
  }

  publish(topic: Topic, value: Value, options: MessageOptions = {}): this {
    if (!(topic instanceof Topic)) throw wrong("the first argument", "a topic from broker.topic()", topic);
    onlyKnown("publish in a transaction", options, MESSAGE_OPTIONS);
    this.#publications.push(new Publication(topic.word, value, options));
    return this;
  }

  /** It is repeated through a restart or a takeover, and carried out once for each `id`. The default is a random one. */
  async commit(options: { id?: string } = {}): Promise<{ level: Level; duplicate: boolean }> {
    onlyKnown("commit", options, ["id"]);
    this.#id ??= randomUUID();
    const parts = await this.parts(nameWord("id", options.id ?? this.#id));
    const [line] = await this.#client.changes.repeat(transactionRequest(parts));
    return { level: line?.text.split(" ")[1] as Level, duplicate: fields(line).duplicate === "yes" };
  }

  /** @internal */
  async parts(idWord?: string): Promise<Request["data"][]> {
    for (const declaration of this.#declarations) await declaration.ensure();
    return this.#publications.map((publication, index) => publication.part(index === 0 ? idWord : undefined));
  }
}
