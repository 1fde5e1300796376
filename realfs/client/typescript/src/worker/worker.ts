// A worker has two connections, whatever its number of queues and slots. One waits for as many jobs as there are free
// slots, and the other settles them. If either is lost, it makes both again, so that both lead to the same broker.

import { randomBytes } from "node:crypto";
import { hostname } from "node:os";
import { setImmediate as nextTurn } from "node:timers/promises";
import { integer, onlyKnown } from "../arguments.ts";
import type { Client } from "../client.ts";
import { CannotConnect, ConnectionLost, isRefusal, Refused } from "../errors.ts";
import type { Link } from "../link.ts";
import { readDelivery } from "../messages.ts";
import { fields, type Reply, type Request } from "../replies.ts";
import { CHECK_INTERVAL_MS } from "../session.ts";
import { Holdings } from "./holdings.ts";
import { attempt, type Handler } from "./job.ts";
import { Keeper, TICK_MS } from "./keeper.ts";
import type { Outcome } from "./outcome.ts";
import { Run } from "./run.ts";
import { stopOnSignal } from "./signals.ts";
import { MISTAKES, PAUSE_MS, type Source, Sources } from "./sources.ts";

export interface WorkerOptions {
  /** How many jobs it runs at once, of all its queues. The default is 1. */
  concurrency?: number;
  /** Whether SIGTERM and SIGINT close it. The default is true. */
  signals?: boolean;
}

/** A stop lets a wait end by itself, because cutting it off could use up a delivery of a job. */
const WAIT_MS = 500;
/** A deployment may restart the broker too, so a stop waits for it, but for no longer than this. */
const PATIENCE_AT_STOP_MS = 30_000;
/** A handler whose job is lost may hang. Its end would not count, so a stop gives it only so long. */
const PATIENCE_WITH_LOST_MS = 5000;
/** So many jobs, or as many as there are slots, may have ended without being settled. A crash repeats them. */
const UNSETTLED_MAX = 128;
const NOT_BEGUN: Outcome = { kind: "release", delayMs: 0, pauseKey: false };

export class Worker implements AsyncDisposable {
  /** Resolves after a stop. Rejects with an error that waiting does not end, such as a wrong password. */
  readonly done: Promise<void>;
  readonly #client: Client;
  readonly #slots: number;
  readonly #sources: Sources;
  readonly #holdings: Holdings;
  readonly #introduction = introduction();
  readonly #keeper: Keeper;
  #links: Link[] = [];
  #wake: (() => void) | undefined;
  #timer: NodeJS.Timeout | undefined;
  #checkedAt = 0;
  #isStopping = false;
  /** Since when a stop has had no handler to wait for whose job is not lost. */
  #drainedAt = Infinity;
  /** An outage is logged once. */
  #isFailing = false;
  /** The error that has stopped it. */
  #mistake: unknown;

  /** @internal */
  constructor(client: Client, handlers: Handler[], options: WorkerOptions, onEnd: () => void) {
    this.#sources = new Sources(handlers, client.log);
    onlyKnown("work", options, ["concurrency", "signals"]);
    this.#client = client;
    this.#slots = integer("concurrency", options.concurrency ?? 1, 1, 10_000);
    this.#holdings = new Holdings(this.#slots, client.log, () => this.#wake?.());
    const queues = handlers.map(({ declaration }) => declaration.words);
    this.#keeper = new Keeper(client, this.#introduction, queues);
    const stopListening = options.signals === false ? undefined : stopOnSignal(() => this.close());
    this.#tick(performance.now());
    this.done = this.#work().finally(() => {
      clearTimeout(this.#timer);
      stopListening?.();
      onEnd();
      return this.#keeper.stop();
    });
  }

  /** Takes no more jobs, and waits until the running ones are done and settled. */
  close(): Promise<void> {
    this.#isStopping = true;
    this.#wake?.();
    return this.done;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get #hasEnded(): boolean {
    if (!this.#isStopping || this.#holdings.unsettled > 0) return false;
    return this.#holdings.running === 0 || performance.now() - this.#drainedAt >= PATIENCE_WITH_LOST_MS;
  }

  async #work(): Promise<void> {
    while (!this.#hasEnded) {
      try {
        await this.#serve();
      } catch (error) {
        if (!isPassing(error)) {
          this.#mistake ??= error;
          this.#isStopping = true;
        } else if (!this.#isFailing) this.#client.log(`${(error as Error).message}; the worker keeps trying`);
        this.#disconnect();
        // The first attempt comes at once, because the leases run.
        const resumeAt = performance.now() + (this.#isFailing ? PAUSE_MS : 0);
        this.#isFailing = true;
        while (!this.#hasEnded && performance.now() < resumeAt) await this.#change();
      }
    }
    this.#disconnect();
    if (this.#mistake !== undefined) throw this.#mistake;
  }

  async #serve(): Promise<void> {
    const taker = await this.#introduce(await this.#client.connector.connect());
    const settler = await this.#introduce(await this.#client.connector.open(taker.address));
    this.#keeper.follow(taker.address);
    await this.#holdings.verify(settler);
    while (!this.#hasEnded) {
      if (taker.error !== undefined || settler.error !== undefined) throw taker.error ?? settler.error;
      const isBehind = this.#holdings.unsettled >= Math.max(this.#slots, UNSETTLED_MAX);
      if (this.#isStopping || isBehind || this.#holdings.running >= this.#slots) await this.#change();
      else await this.#take(taker, settler).catch((error) => this.#stopAtMistake(error));
      // Jobs that end at once free their slots before the next request.
      await new Promise((resolve) => process.nextTick(resolve));
    }
  }

  /** The connections stay, so that the running jobs keep their leases. */
  #stopAtMistake(error: unknown): void {
    if (!isRefusal(error, ...MISTAKES)) throw error;
    this.#mistake ??= error;
    this.#isStopping = true;
  }

  async #introduce(link: Link): Promise<Link> {
    this.#links.push(link);
    link.onEnd = () => {
      this.#holdings.detach();
      for (const other of this.#links) other.close("the broker has ended its other connection");
      this.#wake?.();
    };
    await Promise.all(this.#introduction.map((request) => link.ask(request)));
    return link;
  }

  #disconnect(): void {
    for (const link of this.#links.splice(0)) link.close("the worker has closed it");
  }

  async #take(taker: Link, settler: Link): Promise<void> {
    const sources = await this.#sources.usable(taker);
    if (sources.length === 0) return this.#change();
    const queues = sources.map(({ declaration }) => declaration.words).join(" ");
    const data = `TAKE ${this.#slots - this.#holdings.running} ${WAIT_MS} default ${queues}\n`;
    let reply: Reply;
    try {
      reply = await taker.ask({ data, waitMs: WAIT_MS });
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      const source = sources[error.part ?? -1];
      if (source !== undefined) this.#sources.setAside(source, error);
      else if (error.code === "OVER_MEMORY") await this.#change();
      else if (error.code === "NO_GROUP") this.#sources.noteDeletion();
      else throw error;
      return this.#holdings.verify(settler);
    }
    if (this.#isFailing) this.#client.log("the worker gets jobs again");
    this.#isFailing = false;
    const source = sources[Number(fields(reply[0]).part) - 1];
    if (source !== undefined) await this.#begin(source, reply, taker.address);
  }

  async #begin(source: Source, reply: Reply, address: string): Promise<void> {
    const { from, messages, gaps } = readDelivery(reply, source.declaration.topic);
    const terms = { leaseMs: Number(from.leaseMs), timeoutMs: Number(from.timeoutMs), retryMs: Number(from.retryMs) };
    for (const { origin, first, last } of gaps) {
      const jobs = `jobs ${origin.partition}:${first} to ${origin.partition}:${last}`;
      this.#client.log(`${source.declaration.label}: ${jobs} were removed before they were done`);
    }
    this.#sources.hadTurn(source);
    this.#keeper.noteLease(terms.leaseMs);
    this.#holdings.mayLinger = from.more === "yes";
    const now = performance.now();
    const runs = messages.map((message) => new Run(source, message, terms, address, now));
    for (const [index, run] of runs.filter((run) => this.#holdings.admit(run)).entries()) {
      if (!source.isQuick) {
        // A handler may block the event loop. What has ended must be confirmed first, and a signal must be noticed.
        if (index > 0) await nextTurn();
        this.#holdings.flush();
      }
      if (this.#isStopping || run.isLost) this.#holdings.finish(run, NOT_BEGUN);
      else void this.#run(run);
    }
  }

  async #run(run: Run): Promise<void> {
    const begun = performance.now();
    const outcome = await attempt(this.#client, run);
    run.source.noteRun(performance.now() - begun);
    this.#holdings.finish(run, outcome);
  }

  /** Resolves when a job has ended or was settled, a connection is lost, or at the next tick. */
  #change(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  #tick(plannedAt: number): void {
    const now = performance.now();
    this.#keeper.beat();
    this.#holdings.tick(now, now - plannedAt > TICK_MS ? now - plannedAt : 0);
    if (this.#isStopping && this.#holdings.running === this.#holdings.lost) {
      this.#drainedAt = Math.min(this.#drainedAt, now);
      if (now - this.#drainedAt >= PATIENCE_AT_STOP_MS) this.#holdings.giveUp();
    }
    const settler = this.#links[1];
    if (settler !== undefined && now - this.#checkedAt >= CHECK_INTERVAL_MS) {
      this.#checkedAt = now;
      this.#client.connector.leaveIfSuperseded(settler).catch((error) => settler.close(error.message));
    }
    this.#wake?.();
    const intervalMs = Math.min(TICK_MS, this.#keeper.shortestLeaseMs / 6);
    this.#timer = setTimeout(() => this.#tick(now + intervalMs), intervalMs);
  }
}

/** With the token, its leases outlast a restart of the broker, and each of its connections can use them. */
function introduction(): Request[] {
  const [worker, token] = [randomBytes(8).readBigUInt64LE() >> 1n, randomBytes(8).readBigUInt64LE() >> 1n];
  const name = encodeURIComponent(`${hostname()}:${process.pid}`);
  return [
    { data: `ENABLE worker=${worker}\n`, reply: "ENABLED" },
    { data: `WORKER name=${name} token=${token} no-create\n`, reply: "OK" },
  ];
}

function isPassing(error: unknown): boolean {
  if (error instanceof Refused) return !MISTAKES.includes(error.code);
  return error instanceof ConnectionLost || (error instanceof CannotConnect && !error.isPermanent);
}
