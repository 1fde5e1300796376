// What a handler gets, and what its end means for the job.

import { inspect } from "node:util";
import type { Client } from "../client.ts";
import type { Declaration } from "../declaration.ts";
import { PlimsollError, Reject, RetryLater } from "../errors.ts";
import { flowResults, jobId } from "../flows.ts";
import { toJson } from "../json.ts";
import type { MessageOptions, Value } from "../publishing.ts";
import type { Queue } from "../queue.ts";
import { decoded } from "../replies.ts";
import { storedResult } from "../status.ts";
import type { Topic } from "../topic.ts";
import { inTrace } from "../tracing.ts";
import { Transaction } from "../transaction.ts";
import type { Outcome } from "./outcome.ts";
import type { Run } from "./run.ts";

/** A queue with the function that does its jobs, from `queue.handle`. */
export interface Handler {
  /** @internal */
  readonly declaration: Declaration;
  /** @internal */
  readonly run: (job: Job<unknown>) => unknown;
}

export class Job<Data> {
  readonly data: Data;
  readonly key: string | undefined;
  readonly headers: Record<string, string>;
  /** How often it was delivered, this time included. */
  readonly deliveries: number;
  /** @internal */
  transaction: Transaction | undefined;
  readonly #client: Client;
  readonly #run: Run;

  /** @internal */
  constructor(client: Client, run: Run, data: Data) {
    this.data = data;
    this.key = run.message.key;
    this.headers = run.message.headers;
    this.deliveries = run.message.deliveries;
    this.#client = client;
    this.#run = run;
  }

  /** The id that `add` has returned. A job that has come without one has its position. */
  get id(): string {
    const { message, source } = this.#run;
    return jobId(source.declaration, message) ?? message.position;
  }

  /** `partition:offset`, as the command line and the page show it. */
  get position(): string {
    return this.#run.message.position;
  }

  /** The name of the flow to which it belongs, or whose follow-up it is. */
  get flow(): string | undefined {
    return this.headers["plimsoll-flow"];
  }

  /** It is aborted with `JobLost` when the job times out or its lease is lost. The handler's end is then ignored. */
  get signal(): AbortSignal {
    return this.#run.signal;
  }

  /** Tells how far the job is, such as `50` or `"3 of 10"`. `queue.get` shows the latest text. */
  progress(text: string | number): void {
    this.#run.progress = typeof text === "string" ? text : JSON.stringify(text);
  }

  /** Adds a job together with this one's result: once, and only if the handler succeeds. */
  add<Other, Result>(queue: Queue<Other, Result>, data: NoInfer<Other>, options?: MessageOptions): void {
    this.#transaction().add(queue, data, options);
  }

  /** Publishes a message in the same way. */
  publish(topic: Topic, value: Value, options?: MessageOptions): void {
    this.#transaction().publish(topic, value, options);
  }

  /** In a follow-up: the results of its jobs in this queue. Jobs without an id of their own keep their order. */
  async results<Other, Result>(queue: Queue<Other, Result>): Promise<Result[]> {
    if (this.flow === undefined) throw new Reject("this job has no results to read; add it with the option after");
    const topic = decoded(queue.declaration.topic);
    const jobs = await flowResults(this.#client, this.flow);
    return jobs.filter((job) => job.topic === topic).map((job) => storedResult<Result>(job));
  }

  #transaction(): Transaction {
    if (!this.#run.isRunning) throw new PlimsollError("the handler of this job has ended; await its work first");
    this.transaction ??= new Transaction(this.#client);
    return this.transaction;
  }
}

/** Calls the handler. Never throws. */
export async function attempt(client: Client, run: Run): Promise<Outcome> {
  try {
    const data = orReject("the job's data", () => run.message.json());
    const job = new Job(client, run, data);
    const returned = await inTrace(job.headers, () => run.source.handler.run(job));
    const result = orReject("the handler's result", () => toJson(returned));
    return { kind: "confirm", result, parts: job.transaction && (await job.transaction.parts()) };
  } catch (error) {
    if (error instanceof RetryLater) return { kind: "release", delayMs: error.delayMs, pauseKey: error.pauseKey };
    if (!run.isLost) client.log(`${run.label} has failed in delivery ${run.message.deliveries}`, error);
    if (error instanceof Reject) return { kind: "reject", reason: error.message };
    return { kind: "abort", reason: typeof error === "string" ? error : inspect(error) };
  }
}

/** A retry would fail in the same way. */
function orReject<T>(what: string, convert: () => T): T {
  try {
    return convert();
  } catch (error) {
    throw new Reject(`${what} is no JSON: ${(error as Error).message}`);
  }
}
