// The queues of a worker: which of them it can ask for jobs, and in which order.

import { wrong } from "../arguments.ts";
import type { Log } from "../client.ts";
import { Declaration } from "../declaration.ts";
import { isRefusal, Refused } from "../errors.ts";
import type { Link } from "../link.ts";
import type { Handler } from "./job.ts";

export const PAUSE_MS = 500;
const QUEUES_MAX = 1000;
/** So many runs in a row must have been so short. */
const QUICK = { runs: 8, ms: 5 };
/** Waiting does not end these refusals. */
export const MISTAKES = ["BAD_NAME", "BAD_REQUEST", "DENIED", "WRONG_KIND"];

export class Source {
  readonly handler: Handler;
  readonly declaration: Declaration;
  /** When to look whether it can be used. `undefined`: it can. */
  checkAt: number | undefined = 0;
  /** The connection on which it was last declared or looked for. */
  checkedOn: Link | undefined;
  isDeclared = false;
  /** If it exists, it may be a new queue of the same name, which lacks the declared settings. */
  mayBeNew = false;
  /** That was logged. */
  isFailing = false;
  #quickRuns = 0;

  constructor(handler: Handler) {
    this.handler = handler;
    this.declaration = handler.declaration;
  }

  /** Its next job is unlikely to block the event loop. */
  get isQuick(): boolean {
    return this.#quickRuns >= QUICK.runs;
  }

  noteRun(ms: number): void {
    this.#quickRuns = ms < QUICK.ms ? this.#quickRuns + 1 : 0;
  }
}

export class Sources {
  /** The one that has had the last turn comes last. */
  all: Source[];
  readonly #log: Log;

  constructor(handlers: Handler[], log: Log) {
    if (handlers.length === 0 || !handlers.every((handler) => handler?.declaration instanceof Declaration)) {
      throw wrong("the first argument of work", "queue.handle(function), or a list of those", handlers);
    }
    if (handlers.length > QUEUES_MAX) throw new TypeError(`a worker serves up to ${QUEUES_MAX} queues; start another`);
    this.all = handlers.map((handler) => new Source(handler));
    for (const [first, second] of Map.groupBy(this.all, (source) => source.declaration.words).values()) {
      if (second !== undefined) throw new TypeError(`${first?.declaration.label} has two handlers; keep one`);
    }
    this.#log = log;
  }

  async usable(link: Link): Promise<Source[]> {
    for (const source of this.all) {
      if (source.checkAt !== undefined && source.checkAt <= performance.now()) await this.#check(source, link);
    }
    return this.all.filter((source) => source.checkAt === undefined);
  }

  hadTurn(source: Source): void {
    source.isFailing = false;
    if (this.all.at(-1) !== source) this.all = [...this.all.filter((other) => other !== source), source];
  }

  /** The broker does not say which queue it was. */
  noteDeletion(): void {
    for (const source of this.all) {
      source.mayBeNew = true;
      source.checkAt = 0;
    }
  }

  /** Leaves a queue out for a while, so that it does not stop the others. */
  setAside(source: Source, refusal: Refused): void {
    if (MISTAKES.includes(refusal.code) || refusal.code === "HALTED" || refusal.code === "STOPPING") throw refusal;
    source.checkAt = performance.now() + PAUSE_MS;
    source.mayBeNew ||= refusal.code === "NO_GROUP" || refusal.code === "NO_TOPIC";
    if (source.isFailing) return;
    source.isFailing = true;
    const { label } = source.declaration;
    const isGone = refusal.code === "NO_GROUP" && source.isDeclared;
    if (isGone) this.#log(`${label} was deleted; the worker waits until somebody creates it again`);
    else this.#log(`${label}: ${refusal.message}; the worker keeps trying`);
  }

  async #check(source: Source, link: Link): Promise<void> {
    const isNewLink = source.checkedOn !== link;
    source.checkedOn = link;
    try {
      // A needless declaration could undo that of a newer program.
      if (source.isDeclared) await this.#find(source, link, isNewLink);
      if (!source.isDeclared || source.mayBeNew) await link.ask(source.declaration.request);
      source.isDeclared = true;
      source.mayBeNew = false;
      source.checkAt = undefined;
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      this.setAside(source, error);
    }
  }

  async #find(source: Source, link: Link, isNewLink: boolean): Promise<void> {
    try {
      await link.ask({ data: `CONFIGURE ${source.declaration.words}\n`, reply: "CONFIGURED" });
    } catch (error) {
      // This may be another broker, which has never had the queue.
      if (isNewLink && isRefusal(error, "NO_TOPIC", "NO_GROUP")) source.mayBeNew = true;
      // TAKE serves the partitions that are not damaged.
      else if (!isRefusal(error, "CORRUPT")) throw error;
    }
  }
}
