// A queue's settings, and the request that declares them (P33).

import { integer, nameWord, onlyKnown, wrong } from "./arguments.ts";
import { type Duration, milliseconds, parseRate, type Rate } from "./durations.ts";
import { isRefusal } from "./errors.ts";
import type { Reply, Request } from "./replies.ts";
import type { Session } from "./session.ts";

export interface QueueSettings {
  /** The topic of its jobs. The default is the queue's name. */
  topic?: string;
  /** After so many runs that fail, a job is a dead letter. The default is 20. */
  maxDeliveries?: number | "off";
  /** The delay after the first failure, which doubles with each further one. The default is 1 s. */
  retry?: Duration;
  /** The longest such delay. The default is 1 h. */
  retryMax?: Duration;
  /** A job that runs for longer fails, and its `signal` is aborted. */
  timeout?: Duration;
  /** How long the jobs of a worker that hangs or is cut off stay with it. The default is 30 s. */
  lease?: Duration;
  /** A job that has waited for longer becomes a dead letter. */
  expire?: Duration;
  /** The default is one day. */
  keepResults?: Duration | "off";
  /** At most so many jobs run at once, in all workers. */
  concurrency?: number;
  /** At most so many jobs begin in a period, in all workers. */
  rate?: Rate;
  /** The keys take turns. */
  fair?: boolean;
  keyConcurrency?: number;
  keyRate?: Rate;
  /** The jobs of a key run one at a time, in order. */
  order?: "key";
  /** A later job of a key replaces a waiting one, until the key has been quiet for so long. */
  debounce?: Duration;
  /** A key that is never quiet runs after so long. */
  debounceMax?: Duration;
  /** The number of priorities. */
  priorities?: number;
  partitions?: number;
}

type Encoder = (name: string, value: unknown) => string;

const duration: Encoder = (name, value) => `${dashed(name)}-ms=${value === "off" ? 0 : milliseconds(name, value)}`;
const limit: Encoder = (name, value) => `${dashed(name)}=${value === "off" ? 0 : integer(name, value, 1)}`;
const rate: Encoder = (name, value) => {
  const { count, periodMs } = parseRate(name, value);
  return `${dashed(name)}=${count} ${dashed(name)}-period-ms=${periodMs}`;
};

/** The size of the topic comes first in the request. */
const ENCODERS: Record<Exclude<keyof QueueSettings, "topic">, Encoder> = {
  partitions: limit,
  priorities: (name, value) => `priorities=${integer(name, value, 2)}`,
  maxDeliveries: limit,
  retry: duration,
  retryMax: duration,
  timeout: duration,
  lease: duration,
  expire: duration,
  keepResults: duration,
  concurrency: limit,
  rate,
  fair: (name, value) => {
    if (typeof value !== "boolean") throw wrong(name, "true or false", value);
    return `fair=${value ? "yes" : "no"}`;
  },
  keyConcurrency: limit,
  keyRate: rate,
  order: (name, value) => {
    if (value !== "key") throw wrong(name, '"key"', value);
    return "order=key";
  },
  debounce: (name, value) => `debounce-ms=${milliseconds(name, value)}`,
  debounceMax: duration,
};

function dashed(name: string): string {
  return name.replace(/[A-Z]/g, "-$&").toLowerCase();
}

export class Declaration {
  /** Both as words of a request. */
  readonly topic: string;
  readonly queue: string;
  readonly request: Request;
  /** For messages. */
  readonly label: string;
  readonly #session: Session;
  #sent: Promise<unknown> | undefined;

  constructor(session: Session, name: string, settings: QueueSettings) {
    onlyKnown("a queue", settings, [...Object.keys(ENCODERS), "topic"]);
    if (settings.partitions !== undefined && settings.priorities !== undefined) {
      throw new TypeError("a queue has either partitions or priorities; leave one of them out");
    }
    this.queue = nameWord("the queue's name", name);
    this.topic = nameWord("topic", settings.topic ?? name);
    this.label = `queue ${JSON.stringify(name)}`;
    let words = "";
    for (const [setting, encode] of Object.entries(ENCODERS)) {
      const value = settings[setting as keyof QueueSettings];
      if (value !== undefined) words += ` ${encode(setting, value)}`;
    }
    this.request = { data: `DECLARE ${this.words}${words}\n`, reply: "OK" };
    this.#session = session;
  }

  /** How a request names the queue. */
  get words(): string {
    return `@${this.topic} ${this.queue}`;
  }

  /** Sends the declaration, unless that has succeeded before. */
  ensure(): Promise<unknown> {
    this.#sent ??= this.#session.repeat(this.request).catch((error) => {
      this.#sent = undefined;
      throw error;
    });
    return this.#sent;
  }

  /** Runs a request after the declaration. If the topic is gone, as on a broker with a new disk, it declares again. */
  async before(ask: () => Promise<Reply>): Promise<Reply> {
    const sent = this.ensure();
    await sent;
    try {
      return await ask();
    } catch (error) {
      if (!isRefusal(error, "NO_TOPIC")) throw error;
      if (this.#sent === sent) this.#sent = undefined;
      await this.ensure();
      return ask();
    }
  }
}
