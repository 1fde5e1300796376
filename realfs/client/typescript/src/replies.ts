// Replies from bytes, without a socket. docs/protocol.md describes them.

import { unescape as percentDecoded } from "node:querystring";
import { PlimsollError, Refused } from "./errors.ts";

export interface Request {
  data: string | Uint8Array;
  /** The first word of a reply that has one line. Without it, the reply is a list up to `END`. */
  reply?: string;
  /** How long the broker may wait before it replies. */
  waitMs?: number;
}

export interface Line {
  text: string;
  /** The value of a message. */
  body?: Buffer;
}

/** Its lines, without `END`. */
export type Reply = Line[];
export type Fields = Record<string, string | undefined>;

/** The `name=value` words of a line, decoded. */
export function fields(line: Line | undefined): Fields {
  const found: Fields = {};
  for (const word of line?.text.split(" ") ?? []) {
    const at = word.indexOf("=");
    if (at > 0) found[word.slice(0, at)] = decoded(word.slice(at + 1));
  }
  return found;
}

export function decoded(word: string): string {
  return word.includes("%") ? percentDecoded(word) : word;
}

/** The number after the first word, as in `CANCELLED 1`. */
export function count(reply: Reply): number {
  return Number(reply[0]?.text.split(" ")[1]);
}

const NEWLINE = 10;

export class ReplyReader {
  #bytes: Buffer = Buffer.alloc(0);
  #at = 0;
  /** They are joined only when a value is complete, so that a large one is not copied again and again. */
  #later: Buffer[] = [];
  #missing = 0;
  #lines: Line[] = [];

  feed(chunk: Buffer): void {
    this.#later.push(chunk);
    this.#missing -= chunk.length;
    if (this.#missing > 0) return;
    const isAlone = this.#at === this.#bytes.length && this.#later.length === 1;
    this.#bytes = isAlone ? chunk : Buffer.concat([this.#bytes.subarray(this.#at), ...this.#later]);
    this.#at = 0;
    this.#missing = 0;
    this.#later = [];
  }

  /** The beginning of what no reply has used. */
  unread(): string {
    return this.#bytes.toString("utf8", this.#at, this.#at + 200);
  }

  /** The reply to this request, or `undefined` while it is incomplete. */
  next(request: Request): Reply | Refused | undefined {
    if (this.#missing > 0) return undefined;
    for (let line = this.#line(); line !== undefined; line = this.#line()) {
      if (line.text.startsWith("ERR ")) {
        this.#lines = [];
        return new Refused(line.text.slice(4));
      }
      if (request.reply !== undefined) {
        if (line.text.startsWith(request.reply)) return [line];
        const got = JSON.stringify(line.text.slice(0, 80));
        throw new PlimsollError(`expected ${request.reply}, but got ${got}; is this a Plimsoll broker?`);
      }
      if (line.text.startsWith("END ")) return this.#lines.splice(0);
      this.#lines.push(line);
    }
    return undefined;
  }

  #line(): Line | undefined {
    const end = this.#bytes.indexOf(NEWLINE, this.#at);
    if (end < 0) return undefined;
    const text = this.#bytes.toString("utf8", this.#at, end);
    if (!text.startsWith("MSGX ")) {
      this.#at = end + 1;
      return { text };
    }
    const bodyEnd = end + 1 + Number(text.split(" ", 3)[2]);
    if (bodyEnd >= this.#bytes.length) {
      this.#missing = bodyEnd + 1 - this.#bytes.length;
      return undefined;
    }
    this.#at = bodyEnd + 1;
    return { text, body: this.#bytes.subarray(end + 1, bodyEnd) };
  }
}
