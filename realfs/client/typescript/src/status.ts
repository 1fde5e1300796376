// What has become of a job (P30, P31).

import { setTimeout as sleep } from "node:timers/promises";
import { nameWord, onlyKnown } from "./arguments.ts";
import type { Client } from "./client.ts";
import type { Declaration } from "./declaration.ts";
import { type Duration, milliseconds } from "./durations.ts";
import { isRefusal, JobFailed, NoResult, WaitTimedOut } from "./errors.ts";
import { flowName, showFlow } from "./flows.ts";
import { type Fields, fields } from "./replies.ts";
import type { Session } from "./session.ts";

const OPEN_STATES = ["scheduled", "blocked", "ready", "running", "retrying"] as const;
const LONGEST_WAIT_MS = 1000;
const LONGEST_POLL_MS = 250;
/** For the last reply of a wait. */
const GRACE_MS = 1000;
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** docs/work-queues.md explains them. A follow-up is `blocked` until its jobs are done. */
export type JobState =
  (typeof OPEN_STATES)[number] | "done" | "failed" | "cancelled" | "replaced" | "skipped" | "unknown";

export interface JobStatus<Result> {
  state: JobState;
  /** `partition:offset`. A follow-up has none until its jobs are done. */
  position: string | undefined;
  deliveries: number;
  /** What the running handler has last reported. */
  progress: string | undefined;
  /** What the handler has returned, while the queue keeps it. */
  result: Result | undefined;
  /** Why its last run has failed. */
  error: string | undefined;
}

export interface WaitOptions {
  /** The default is 1 minute. */
  timeout?: Duration;
  signal?: AbortSignal;
}

/** What the call that has added a job knows of it. */
export interface Known {
  position?: string;
  isFollowUp?: boolean;
}

export class JobLookup<Result> {
  readonly #client: Client;
  readonly #declaration: Declaration;
  readonly #id: string;
  /** A busy topic forgets the id of a finished job before its result. */
  readonly #position: string | undefined;
  readonly #isFollowUp: boolean;

  constructor(client: Client, declaration: Declaration, id: string, known: Known = {}) {
    nameWord("id", id);
    this.#client = client;
    this.#declaration = declaration;
    this.#id = id;
    this.#position = known.position;
    this.#isFollowUp = known.isFollowUp ?? false;
  }

  async status(): Promise<JobStatus<Result> | undefined> {
    const line = await this.#find(this.#client.lookups, 0);
    if (line === undefined) return undefined;
    return {
      state: line.state as JobState,
      position: line.offset === undefined ? undefined : `${line.partition}:${line.offset}`,
      deliveries: Number(line.deliveries ?? 0),
      progress: line.progress,
      result: line.resultState === "stored" ? storedResult<Result>(line) : undefined,
      error: line.error,
    };
  }

  async result(options: WaitOptions): Promise<Result> {
    onlyKnown("result", options, ["timeout", "signal"]);
    options.signal?.throwIfAborted();
    const timeoutMs = milliseconds("timeout", options.timeout ?? "1m");
    const job = `job ${JSON.stringify(this.#id)} of ${this.#declaration.label}`;
    // A lookup would wait for a broker that is away for longer than the caller allows.
    const ended = new AbortController();
    const signal = AbortSignal.any([ended.signal, ...(options.signal ? [options.signal] : [])]);
    const silence = sleep(Math.min(timeoutMs + GRACE_MS, LONGEST_TIMER_MS), undefined, { signal }).then(
      () => Promise.reject(new WaitTimedOut(`the broker has not said what became of ${job}; see that it runs`)),
      () => Promise.reject(signal.reason),
    );
    try {
      return await Promise.race([silence, this.#poll(job, performance.now() + timeoutMs, signal)]);
    } finally {
      ended.abort();
    }
  }

  async #poll(job: string, deadline: number, signal: AbortSignal): Promise<Result> {
    for (let pauseMs = 5; ; pauseMs = Math.min(2 * pauseMs, LONGEST_POLL_MS)) {
      signal.throwIfAborted();
      const line = await this.#await(deadline - performance.now());
      if (line === undefined) throw new NoResult(`${job} is not known; it was never added, or is forgotten`);
      const { state = "unknown", error } = line;
      if (state === "done") return storedResult(line);
      if (!OPEN_STATES.some((open) => open === state)) {
        throw new JobFailed(`${job} has ended as ${state}${error === undefined ? "" : `: ${error}`}`, state);
      }
      if (performance.now() >= deadline) {
        const why =
          error === undefined ? "pass a longer timeout, and see that a worker runs" : `it failed with ${error}`;
        throw new WaitTimedOut(`${job} is still ${state}; ${why}`);
      }
      await sleep(pauseMs);
    }
  }

  /** A wait holds up its connection. Beyond a few of them, callers poll instead. */
  async #await(leftMs: number): Promise<Fields | undefined> {
    const session = this.#client.spareSessions.pop();
    if (session === undefined) return this.#find(this.#client.lookups, 0);
    try {
      return await this.#find(session, Math.max(0, Math.ceil(Math.min(leftMs, LONGEST_WAIT_MS))));
    } finally {
      this.#client.spareSessions.push(session);
    }
  }

  async #find(session: Session, waitMs: number): Promise<Fields | undefined> {
    const lastLine = async (name: string): Promise<Fields | undefined> => {
      const { topic, queue } = this.#declaration;
      const request = { data: `JOB @${topic} ${name} queue=${queue}${waitMs ? ` wait=${waitMs}` : ""}\n`, waitMs };
      const reply = await this.#declaration.before(() => session.repeat(request));
      return reply.length === 0 ? undefined : fields(reply.at(-1));
    };
    const at = (position: string) =>
      lastLine(position).catch((error) => {
        if (isRefusal(error, "OUT_OF_RANGE")) return undefined;
        throw error;
      });
    if (this.#position !== undefined) {
      // A topic that was deleted and created again has other jobs at the same positions.
      const line = await at(this.#position);
      return (line?.idText ?? this.#id) === this.#id ? line : undefined;
    }
    const line = this.#isFollowUp ? undefined : await lastLine(`id=${nameWord("id", this.#id)}`);
    if (line !== undefined) return line;
    const flow = await showFlow(this.#client, flowName(this.#declaration, this.#id));
    if (flow !== undefined) return flow.job === undefined ? beforeFollowUp(flow) : at(flow.job);
    // A job that has come without an id is named by its position.
    return /^\d{1,9}:\d{1,18}$/.test(this.#id) ? at(this.#id) : undefined;
  }
}

function beforeFollowUp(flow: Fields): Fields {
  if (flow.state === "cancelled") return { state: "cancelled" };
  if (flow.state !== "failed") return { state: "blocked" };
  const job = `job ${flow.failedJob} of queue ${JSON.stringify(flow.failedQueue)}`;
  return {
    state: "failed",
    error: `it waits for ${job}, which has ended as ${flow.failedState}; retry that job, or call skipFailed`,
  };
}

/** The result in the line of a job that is done. */
export function storedResult<Result>({ resultState = "not kept", result }: Fields): Result {
  if (resultState !== "stored") {
    throw new NoResult(`the job is done, but its result is ${resultState}; see the queue's keepResults`);
  }
  try {
    return result ? JSON.parse(result) : (undefined as Result);
  } catch (cause) {
    throw new NoResult("the job is done, but its result is no JSON; `plimsoll job` shows it", { cause });
  }
}
