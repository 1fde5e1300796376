// Messages that the broker has delivered.

import { decoded, type Fields, fields, type Line, type Reply } from "./replies.ts";

const UTF8 = new TextDecoder("utf-8", { fatal: true });

/** The log that a reply comes from. */
export interface Origin {
  partition: number;
  /** Its name as a word of a request. */
  log: string;
  /** What precedes an offset in a request to that name. */
  prefix: string;
}

export class Message {
  readonly value: Buffer;
  readonly key: string | undefined;
  readonly headers: Record<string, string> = Object.create(null);
  /** The text that was its id. */
  readonly id: string | undefined;
  readonly offset: number;
  /** When the broker accepted it, in milliseconds since 1970. */
  readonly timeMs: number = 0;
  /** @internal */
  readonly deliveries: number = 1;
  /** @internal */
  readonly origin: Origin;

  /** @internal */
  constructor(line: Line, origin: Origin) {
    const words = line.text.split(" ");
    this.origin = origin;
    this.offset = Number(words[1]);
    this.value = line.body as Buffer;
    for (const word of words.slice(3)) {
      const at = word.indexOf("=");
      const name = word.slice(0, at);
      const text = word.slice(at + 1);
      if (name === "time") this.timeMs = Number(text);
      else if (name === "deliveries") this.deliveries = Number(text);
      else if (name === "idText") this.id = decoded(text);
      else if (name === "key") this.key = decoded(text);
      else if (name.startsWith("h.")) this.headers[decoded(name.slice(2))] = decoded(text);
    }
  }

  /** `partition:offset` */
  get position(): string {
    return `${this.origin.partition}:${this.offset}`;
  }

  /** Throws if the value is no UTF-8. */
  text(): string {
    return UTF8.decode(this.value);
  }

  json<T = unknown>(): T {
    return JSON.parse(this.text());
  }
}

/** The offsets from `first` to `last` have no messages for this reader, for example after retention. */
export interface Gap {
  origin: Origin;
  first: number;
  last: number;
}

export interface Delivery {
  /** The fields of the last `FROM` line. */
  from: Fields;
  messages: Message[];
  gaps: Gap[];
}

/** `topic` is the word that the request has used. */
export function readDelivery(reply: Reply, topic: string): Delivery {
  const delivery: Delivery = { from: {}, messages: [], gaps: [] };
  let origin = originOf(topic, topic, 0);
  for (const line of reply) {
    if (line.body !== undefined) {
      delivery.messages.push(new Message(line, origin));
      continue;
    }
    const [kind, first = "", next] = line.text.split(" ", 3);
    if (kind === "GAP") delivery.gaps.push({ origin, first: Number(first), last: Number(next) - 1 });
    if (kind !== "FROM") continue;
    delivery.from = fields(line);
    origin = originOf(topic, first, Number(delivery.from.partition ?? 0));
  }
  return delivery;
}

/** Unlike a bare offset, a position stays valid if a topic with one partition grows. Dead letters keep their log. */
function originOf(topic: string, log: string, partition: number): Origin {
  const isPlain = partition === 0 && decoded(log) === decoded(topic) && !log.endsWith(".dead");
  return { partition, log, prefix: isPlain ? "0:" : "" };
}

/** The beginning of a request about one message, such as `ACK @orders billing 0:17`. */
export function about(verb: string, group: string, origin: Origin, offset: number): string {
  return `${verb} @${origin.log} ${group} ${origin.prefix}${offset}`;
}
