// A thread that renews a worker's leases while a handler blocks the event loop.

import path from "node:path";
import { Worker as Thread } from "node:worker_threads";
import type { Client } from "../client.ts";
import type { ConnectOptions } from "../connector.ts";
import type { Request } from "../replies.ts";

export const TICK_MS = 100;
/** Indexes into the memory that both threads share. */
export const BEATS = 0;
export const ADDRESS = 1;
export const SHORTEST_LEASE_MS = 2;

export interface KeeperData {
  addresses: string[];
  options: ConnectOptions;
  introduction: Request[];
  /** How a request names each queue. */
  queues: string[];
  shared: Int32Array;
}

export class Keeper {
  readonly #data: KeeperData;
  readonly #thread: Thread;

  constructor({ connector, log }: Client, introduction: Request[], queues: string[]) {
    const shared = new Int32Array(new SharedArrayBuffer(12));
    shared[SHORTEST_LEASE_MS] = 3000;
    this.#data = { addresses: [...connector.addresses], options: connector.options, introduction, queues, shared };
    const file = new URL(`./keeper-thread${path.extname(import.meta.url)}`, import.meta.url);
    // The flags of the application would load its instrumentation a second time.
    this.#thread = new Thread(file, { workerData: this.#data, execArgv: [], env: {} });
    this.#thread.on("error", (error) => {
      log("a handler that blocks the event loop will lose its job; keep this package out of a bundle", error);
    });
    this.#thread.unref();
  }

  /** The event loop runs. */
  beat(): void {
    Atomics.add(this.#data.shared, BEATS, 1);
  }

  follow(address: string): void {
    Atomics.store(this.#data.shared, ADDRESS, this.#data.addresses.indexOf(address));
  }

  get shortestLeaseMs(): number {
    return Atomics.load(this.#data.shared, SHORTEST_LEASE_MS);
  }

  noteLease(leaseMs: number): void {
    if (leaseMs < this.shortestLeaseMs) Atomics.store(this.#data.shared, SHORTEST_LEASE_MS, leaseMs);
  }

  async stop(): Promise<void> {
    await this.#thread.terminate();
  }
}
