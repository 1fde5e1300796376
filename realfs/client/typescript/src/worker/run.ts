// One delivery of a job, from its arrival until it is settled or lost.

import { JobLost } from "../errors.ts";
import { about, type Message } from "../messages.ts";
import type { Outcome } from "./outcome.ts";
import type { Source } from "./sources.ts";

/** An extension is also how a worker learns that it has lost a job. */
const EXTENSION_INTERVAL_MS = 1000;
/** The broker may notice a timeout a little earlier or later than the worker. */
export const AROUND_TIMEOUT_MS = 50;

/** The settings of the queue when it delivered the job. 0 is off. */
export interface Terms {
  leaseMs: number;
  timeoutMs: number;
  retryMs: number;
}

export class Run {
  readonly source: Source;
  readonly message: Message;
  readonly terms: Terms;
  /** No two jobs that the worker holds have the same. */
  readonly place: string;
  /** When the queue's timeout ends it. */
  readonly deadline: number;
  /** The broker that has delivered it. `undefined`: its position may be another job's by now. */
  address: string | undefined;
  /** It takes a slot. */
  isRunning = true;
  outcome: Outcome | undefined;
  progress: string | undefined;
  toldProgress: string | undefined;
  leaseEnd = 0;
  /** When the broker must hear of it next. */
  dueAt = 0;
  #loss: JobLost | undefined;
  #controller: AbortController | undefined;

  constructor(source: Source, message: Message, terms: Terms, address: string, now: number) {
    this.source = source;
    this.message = message;
    this.terms = terms;
    this.place = `${source.declaration.words} ${message.position}`;
    this.deadline = now + (terms.timeoutMs || Infinity);
    this.address = address;
    this.leaseEnd = now + terms.leaseMs;
    this.planExtension(now);
  }

  get label(): string {
    const { id, position } = this.message;
    return `${this.source.declaration.label}: job ${id === undefined ? position : JSON.stringify(id)}`;
  }

  get isLost(): boolean {
    return this.#loss !== undefined;
  }

  /** Most handlers never ask for it. */
  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#loss !== undefined) this.#controller.abort(this.#loss);
    return this.#controller.signal;
  }

  /** There is one at the deadline, and more after it: the broker decides, and the timeout may have changed. */
  planExtension(now: number): void {
    const untilDeadline = Math.max(Math.abs(this.deadline - now), AROUND_TIMEOUT_MS);
    this.dueAt = now + Math.min(this.terms.leaseMs / 3, EXTENSION_INTERVAL_MS, untilDeadline);
  }

  lose(reason: string): void {
    this.#loss = new JobLost(reason);
    this.#controller?.abort(this.#loss);
  }

  about(verb: string): string {
    return about(verb, this.source.declaration.queue, this.message.origin, this.message.offset);
  }
}
