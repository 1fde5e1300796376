// Requests that store messages.

import { randomUUID } from "node:crypto";
import { integer, nameWord, word, wrong } from "./arguments.ts";
import { type Duration, milliseconds } from "./durations.ts";
import { PartlyStored } from "./errors.ts";
import { joined } from "./link.ts";
import { fields, type Reply, type Request } from "./replies.ts";
import { withTraceHeaders } from "./tracing.ts";

const LEVELS = ["ACCEPTED", "WRITTEN", "DURABLE", "REPLICATED"] as const;
/** How safe a message is: in the broker's memory, with its operating system, on its disk, or on copies too. */
export type Level = (typeof LEVELS)[number];
export type Value = string | Uint8Array;

export interface MessageOptions {
  /** Chooses the partition. A queue's turns, limits, order and debounce go by it. */
  key?: string;
  headers?: Record<string, string>;
  /** Workers get it after so long. */
  delay?: Duration;
  /** Workers get it at this time. */
  at?: Date;
  /** From 0 to one below the queue's `priorities`. The highest runs first. */
  priority?: number;
  /** The name of a flow whose follow-up also waits for this job, such as `job.flow`. */
  flow?: string;
}

export interface PublishOptions extends MessageOptions {
  /** What has this id is stored once, however often it is sent. The default is a random one. */
  id?: string;
  /** The default is REPLICATED on a broker with copies, and otherwise DURABLE. */
  level?: Level;
}

export interface Published {
  id: string;
  /** `partition:offset` */
  position: string;
  level: Level;
  /** The id was known, so nothing new was stored. That is also so if this call had lost its first reply. */
  duplicate: boolean;
}

export const MESSAGE_OPTIONS = ["key", "headers", "delay", "at", "priority", "flow"];
export const PUBLISH_OPTIONS = [...MESSAGE_OPTIONS, "id", "level"];
const AT_ONCE = { count: 1000, bytes: 4 << 20 };

/** A message that was checked. */
export class Publication {
  readonly id: string;
  readonly value: Value;
  readonly #head: string;
  readonly #idWord: string;

  constructor(topic: string, value: Value, options: PublishOptions) {
    if (typeof value !== "string" && !(value instanceof Uint8Array)) throw wrong("a value", "a string or bytes", value);
    const { level, delay, at, flow } = options;
    if (level !== undefined && !LEVELS.includes(level)) throw wrong("level", LEVELS.join(" or "), level);
    if (at !== undefined && !(at instanceof Date && at.getTime() >= 0)) throw wrong("at", "a Date", at);
    if (at !== undefined && delay !== undefined) throw new TypeError("both delay and at are given; give one of them");
    let head = `PUBN @${topic} ${level ?? "DEFAULT"} ${Buffer.byteLength(value)}${attributes(options)}`;
    if (delay !== undefined) head += ` delay=${milliseconds("delay", delay)}`;
    if (at !== undefined) head += ` at=${at.getTime()}`;
    if (flow !== undefined) head += ` flow=${nameWord("flow", flow)}`;
    this.id = options.id ?? randomUUID();
    this.#idWord = nameWord("id", this.id);
    this.#head = head;
    // The caller may use its bytes again while a repetition still needs them.
    this.value = typeof value === "string" ? value : Buffer.from(value);
  }

  get size(): number {
    return this.value.length;
  }

  request(): Request {
    return { data: this.part(this.#idWord), reply: "OK" };
  }

  /** As a part of a transaction, of which only one has an id. */
  part(idWord?: string): Request["data"] {
    return joined([this.#head, idWord === undefined ? "\n" : ` id=${idWord}\n`, this.value, "\n"]);
  }

  published([line]: Reply): Published {
    const [, offset, level, ...rest] = line?.text.split(" ") ?? [];
    const { partition = 0, duplicate = "no" } = rest.length === 0 ? {} : fields(line);
    return { id: this.id, position: `${partition}:${offset}`, level: level as Level, duplicate: duplicate === "yes" };
  }
}

/** The words that a schedule and a follow-up share with a publish. Each begins with a space. */
export function attributes(options: MessageOptions, headers = withTraceHeaders(options.headers)): string {
  let words = "";
  if (options.key !== undefined) words += ` key=${word("key", options.key)}`;
  if (options.priority !== undefined && options.priority !== 0) {
    words += ` priority=${integer("priority", options.priority, 0)}`;
  }
  for (const name in headers) words += ` h.${word("a header's name", name)}=${word(`header ${name}`, headers[name])}`;
  return words;
}

/** Sends many at once, and stops after a failure. */
export async function storeAll<T>(all: Publication[], store: (one: Publication) => Promise<T>): Promise<T[]> {
  const stored: (T | undefined)[] = [];
  while (stored.length < all.length) {
    const sent: Promise<T>[] = [];
    let bytes = 0;
    for (const one of all.slice(stored.length, stored.length + AT_ONCE.count)) {
      sent.push(store(one));
      bytes += one.size;
      if (bytes >= AT_ONCE.bytes) break;
    }
    const outcomes = await Promise.allSettled(sent);
    for (const outcome of outcomes) stored.push(outcome.status === "fulfilled" ? outcome.value : undefined);
    const failure = outcomes.find((outcome) => outcome.status === "rejected");
    if (failure === undefined) continue;
    if (stored.every((one) => one === undefined)) throw failure.reason;
    throw new PartlyStored(
      all.map((_, index) => stored[index]),
      failure.reason,
    );
  }
  return stored as T[];
}

export function transactionRequest(parts: Request["data"][]): Request {
  const body = joined(parts);
  return { data: joined([`TX DEFAULT ${Buffer.byteLength(body)}\n`, body, "\n"]), reply: "COMMITTED" };
}
