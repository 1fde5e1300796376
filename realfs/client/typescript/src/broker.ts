import { onlyKnown } from "./arguments.ts";
import { Client, type Log } from "./client.ts";
import { type ConnectOptions, Connector } from "./connector.ts";
import type { QueueSettings } from "./declaration.ts";
import { type Duration, milliseconds } from "./durations.ts";
import { awaitIdle } from "./idle.ts";
import { Queue } from "./queue.ts";
import { Topic } from "./topic.ts";
import { Transaction } from "./transaction.ts";
import type { Handler } from "./worker/job.ts";
import { Worker, type WorkerOptions } from "./worker/worker.ts";

export interface BrokerOptions extends ConnectOptions {
  /** Gets what no call can report, such as a failed job or a lost connection. The default is standard error. */
  log?: Log;
}

/**
 * A client for the broker at `host:port` or `unix:/path`. For a pair, give both addresses. The default is the variable
 * `PLIMSOLL_ADDRESS`, or else `127.0.0.1:7717`.
 *
 * It connects with its first request, and again when a connection is lost. It keeps no idle program alive.
 */
export function connect(address?: string | readonly string[], options: BrokerOptions = {}): Broker {
  return new Broker(address ?? process.env.PLIMSOLL_ADDRESS ?? "127.0.0.1:7717", options);
}

export class Broker implements AsyncDisposable {
  readonly #client: Client;
  readonly #workers = new Set<Worker>();

  constructor(address: string | readonly string[], { log = logToConsole, ...options }: BrokerOptions = {}) {
    this.#client = new Client(new Connector(address, options), log);
  }

  /**
   * Declares a queue, and creates it with its topic if it is new. The broker applies only the settings that differ from
   * the last declaration, so an operator's changes stay. Without any settings, the last declaration stays in force.
   */
  queue<Data = unknown, Result = unknown>(name: string, settings: QueueSettings = {}): Queue<Data, Result> {
    return new Queue(this.#client, name, settings);
  }

  topic(name: string): Topic {
    return new Topic(this.#client, name);
  }

  transaction(): Transaction {
    return new Transaction(this.#client);
  }

  /** Starts a worker for these queues. */
  work(handlers: Handler | Handler[], options: WorkerOptions = {}): Worker {
    const worker: Worker = new Worker(this.#client, [handlers].flat(), options, () => this.#workers.delete(worker));
    this.#workers.add(worker);
    return worker;
  }

  /** For tests: waits until no job is ready, running or retrying, or due before the timeout of 30 s is over. */
  async idle(options: { timeout?: Duration } = {}): Promise<void> {
    onlyKnown("idle", options, ["timeout"]);
    await awaitIdle(this.#client.lookups, milliseconds("timeout", options.timeout ?? "30s"));
  }

  /** Stops its workers, waits for their running jobs, and ends its connections. */
  async close(): Promise<void> {
    await Promise.allSettled(Array.from(this.#workers, (worker) => worker.close()));
    this.#client.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function logToConsole(message: string, error?: unknown): void {
  console.error("plimsoll: %s", message, ...(error === undefined ? [] : ["\n", error]));
}
