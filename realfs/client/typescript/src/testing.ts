/** A broker for one test. */

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { findPackageJSON } from "node:module";
import type { Socket } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { createInterface } from "node:readline";
import { Broker, type BrokerOptions } from "./broker.ts";
import { PlimsollError } from "./errors.ts";

/** Its input ends when Node does, even after a SIGKILL. The arguments are the broker's process and its directory. */
const WATCHDOG = 'read line; kill -9 "$1"; sleep 1; rm -rf "$2"';

/**
 * Starts an empty broker on a free port of 127.0.0.1, and returns a client for it. `close` removes it with its data.
 *
 * The program is that of the variable `PLIMSOLL_BIN`, of the package `@plimsoll-broker/program`, or on the PATH.
 * `flags` go to `plimsoll serve`.
 */
export async function startBroker(options: BrokerOptions & { flags?: string[] } = {}): Promise<TestBroker> {
  const { flags = [], ...clientOptions } = options;
  const program = new Program(await mkdtemp(path.join(tmpdir(), "plimsoll-")), flags);
  try {
    await program.start();
    return new TestBroker(program, clientOptions);
  } catch (error) {
    await program.remove();
    throw error;
  }
}

export type { TestBroker };

class TestBroker extends Broker {
  /** For other clients, also Kafka's and Redis's. */
  readonly address: string;
  readonly #program: Program;

  constructor(program: Program, options: BrokerOptions) {
    super(program.address, options);
    this.address = program.address;
    this.#program = program;
  }

  /** Ends the broker as a crash would. */
  kill(): Promise<void> {
    return this.#program.kill();
  }

  /** Kills the broker if it runs, and starts it with its address and its data. */
  restart(): Promise<void> {
    return this.#program.start();
  }

  override async close(): Promise<void> {
    await super.close();
    await this.#program.remove();
  }
}

class Program {
  address = "127.0.0.1:0";
  readonly #directory: string;
  readonly #flags: string[];
  #processes: ChildProcess[] = [];

  constructor(directory: string, flags: string[]) {
    this.#directory = directory;
    this.#flags = flags;
  }

  async start(): Promise<void> {
    await this.kill();
    // The variables for a real broker could name its store or its copies.
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("PLIMSOLL_")));
    const words = ["serve", "--data", path.join(this.#directory, "data"), "--listen", this.address, ...this.#flags];
    const broker = spawn(programPath(), words, { env: { ...env, PLIMSOLL_HTTP: "off" } });
    await once(broker, "spawn").catch((cause) => {
      throw new PlimsollError("the program plimsoll is missing; install @plimsoll-broker/program", { cause });
    });
    const watchdog = spawn("/bin/sh", ["-c", WATCHDOG, "watchdog", String(broker.pid), this.#directory], {
      detached: true,
    });
    this.#processes = [watchdog, broker];
    const { promise: ready, resolve, reject } = Promise.withResolvers<string>();
    const output: string[] = [];
    for (const input of [broker.stdout, broker.stderr]) {
      createInterface({ input }).on("line", (line) => {
        const [, address] = /^READY address=([^, ]+)/.exec(line) ?? [];
        if (address !== undefined) resolve(address);
        else if (output.length < 100) output.push(line);
      });
    }
    broker.on("close", () => reject(new PlimsollError(`the broker did not start:\n${output.join("\n")}`)));
    this.address = await ready;
    // A test that forgets to close it still ends, and the watchdog cleans up.
    for (const child of this.#processes) {
      child.unref();
      for (const pipe of child.stdio) (pipe as Socket).unref();
    }
  }

  async kill(): Promise<void> {
    for (const child of this.#processes.splice(0)) {
      child.ref();
      if (child.kill("SIGKILL")) await once(child, "exit");
    }
  }

  async remove(): Promise<void> {
    await this.kill();
    await rm(this.#directory, { recursive: true, force: true });
  }
}

function programPath(): string {
  if (process.env.PLIMSOLL_BIN) return process.env.PLIMSOLL_BIN;
  try {
    const manifest = findPackageJSON("@plimsoll-broker/program", import.meta.url) as string;
    return path.join(path.dirname(manifest), "plimsoll");
  } catch {
    return "plimsoll";
  }
}
