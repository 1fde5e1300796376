// One pipelined connection. Replies come in the order of the requests, so a queue pairs them.

import type { Socket } from "node:net";
import { ConnectionLost, Refused } from "./errors.ts";
import { type Reply, ReplyReader, type Request } from "./replies.ts";

const TICK_MS = 250;

interface Call {
  request: Request;
  resolve: (reply: Reply) => void;
  reject: (error: Error) => void;
}

export class Link {
  readonly address: string;
  /** The link fails when it is silent for so long beyond the wait of its oldest request. */
  timeoutMs: number;
  /** Why it has ended. */
  error: ConnectionLost | undefined;
  onEnd: (() => void) | undefined;
  readonly #socket: Socket;
  readonly #reader = new ReplyReader();
  readonly #calls: Call[] = [];
  readonly #timer: NodeJS.Timeout;
  #unsent: Request["data"][] = [];
  /** Counted in ticks, because time in which the event loop was blocked is no silence of the broker. */
  #silentMs = 0;

  constructor(address: string, socket: Socket, timeoutMs: number) {
    this.address = address;
    this.timeoutMs = timeoutMs;
    this.#socket = socket;
    this.#timer = setInterval(() => this.#tick(), TICK_MS).unref();
    socket.on("data", (chunk: Buffer) => this.#receive(chunk));
    socket.on("error", (error) => this.close(error.message, error));
    socket.on("end", () => this.close("the broker closed it"));
    socket.on("close", () => this.close("the broker closed it"));
  }

  /** The requests of one turn of the event loop go out in one write. */
  ask(request: Request): Promise<Reply> {
    return new Promise((resolve, reject) => {
      if (this.error !== undefined) return reject(this.error);
      if (this.#calls.push({ request, resolve, reject }) === 1) this.#socket.ref();
      if (this.#unsent.push(request.data) === 1) process.nextTick(() => this.flush());
    });
  }

  flush(): void {
    const unsent = this.#unsent;
    this.#unsent = [];
    if (unsent.length === 0 || this.error !== undefined) return;
    this.#socket.write(joined(unsent));
  }

  close(reason: string, cause?: unknown): void {
    if (this.error !== undefined) return;
    this.error = new ConnectionLost(`the connection to ${this.address} was lost: ${reason}`, { cause });
    clearInterval(this.#timer);
    this.#socket.destroy();
    for (const call of this.#calls.splice(0)) call.reject(this.error);
    this.onEnd?.();
  }

  #tick(): void {
    const oldest = this.#calls[0];
    this.#silentMs = oldest === undefined ? 0 : this.#silentMs + TICK_MS;
    if (this.#silentMs > this.timeoutMs + (oldest?.request.waitMs ?? 0)) this.close("no reply came in time");
  }

  #receive(chunk: Buffer): void {
    this.#silentMs = 0;
    this.#reader.feed(chunk);
    try {
      for (let call = this.#calls[0]; call !== undefined; call = this.#calls[0]) {
        const reply = this.#reader.next(call.request);
        if (reply === undefined) return;
        this.#calls.shift();
        if (reply instanceof Refused) call.reject(reply);
        else call.resolve(reply);
      }
    } catch (error) {
      this.close((error as Error).message);
    }
    // An idle connection does not keep the program alive.
    this.#socket.unref();
    const unasked = this.#reader.unread();
    if (unasked !== "") this.close(`the broker said ${JSON.stringify(unasked.trim())}`);
  }
}

export function joined(parts: Request["data"][]): Request["data"] {
  if (parts.every((part) => typeof part === "string")) return parts.join("");
  return Buffer.concat(parts.map((part) => (typeof part === "string" ? Buffer.from(part) : part)));
}
