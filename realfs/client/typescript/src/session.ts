// A connection that callers share, and that is made again when it is lost.

import { setTimeout as sleep } from "node:timers/promises";
import type { Connector } from "./connector.ts";
import { CannotConnect, ConnectionLost, isRefusal, PlimsollError } from "./errors.ts";
import type { Link } from "./link.ts";
import type { Reply, Request } from "./replies.ts";

const FIRST_PAUSE_MS = 20;
const LONGEST_PAUSE_MS = 1000;
/** How often a client with several addresses asks its broker whether it still is the one that serves. */
export const CHECK_INTERVAL_MS = 5000;
/** The broker has done nothing, and may do it later. */
const BUSY = ["STARTING", "STOPPING", "QUEUE_FULL", "OVER_MEMORY"];
/** The request may have been carried out. */
const IN_DOUBT = ["HALTED", "NOT_REPLICATED"];

export class Session {
  readonly #connector: Connector;
  #link: Link | undefined;
  #connecting: Promise<Link> | undefined;
  #checkedAt = 0;
  #isClosed = false;

  constructor(connector: Connector) {
    this.#connector = connector;
  }

  /** The connection that requests use now. */
  get link(): Link | undefined {
    return this.#link?.error === undefined ? this.#link : undefined;
  }

  /** For a request that is harmless if it is carried out twice. It is sent until it is answered, for `retryFor`. */
  repeat(request: Request): Promise<Reply> {
    return this.#ask(request, true);
  }

  /** For any other request. It is sent again only if the broker has certainly done nothing. */
  once(request: Request): Promise<Reply> {
    return this.#ask(request, false);
  }

  close(): void {
    this.#isClosed = true;
    this.#link?.close("close() was called");
  }

  async #ask(request: Request, isRepeatable: boolean): Promise<Reply> {
    let deadline: number | undefined;
    let isInDoubt = false;
    for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)) {
      let link = this.#usableLink();
      try {
        link ??= await this.#connect();
        return await link.ask(request);
      } catch (error) {
        if (isRefusal(error, "HALTED", "STOPPING")) link?.close(error.message);
        const isUnknown = error instanceof ConnectionLost || isRefusal(error, ...IN_DOUBT);
        const isAway = error instanceof CannotConnect && !error.isPermanent;
        const mayRetry = isUnknown ? isRepeatable : isAway || isRefusal(error, ...BUSY);
        deadline ??= performance.now() + this.#connector.retryForMs;
        if (!mayRetry || this.#isClosed || performance.now() >= deadline) {
          // These errors would claim that nothing was done, but an earlier attempt may have been.
          if (!isInDoubt || isUnknown) throw error;
          const message = `the connection was lost, and repeating the request failed: ${(error as Error).message}`;
          throw new ConnectionLost(message, { cause: error });
        }
        isInDoubt ||= isUnknown;
      }
      await sleep(pauseMs);
    }
  }

  #usableLink(): Link | undefined {
    const { addresses } = this.#connector;
    const isCheckDue = addresses.length > 1 && performance.now() - this.#checkedAt >= CHECK_INTERVAL_MS;
    return isCheckDue || this.#link?.address !== addresses[0] ? undefined : this.link;
  }

  #connect(): Promise<Link> {
    this.#connecting ??= this.#checkOrConnect().finally(() => {
      this.#connecting = undefined;
    });
    return this.#connecting;
  }

  async #checkOrConnect(): Promise<Link> {
    const old = this.link;
    const [current] = this.#connector.addresses;
    if (old?.address !== current) old?.close(`${current} has taken over`);
    else if (old !== undefined) await this.#connector.leaveIfSuperseded(old).catch((error) => old.close(error.message));
    const link = this.link ?? (this.#isClosed ? undefined : await this.#connector.connect());
    if (link === undefined || this.#isClosed) {
      link?.close("close() was called");
      throw new PlimsollError("this client was closed; call connect() for a new one");
    }
    this.#link = link;
    this.#checkedAt = performance.now();
    return link;
  }
}
