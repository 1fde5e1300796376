// What the queues, topics and workers of one `Broker` share.

import type { Connector } from "./connector.ts";
import { Session } from "./session.ts";

export type Log = (message: string, error?: unknown) => void;

const WAITING_SESSIONS_MAX = 8;

export class Client {
  readonly connector: Connector;
  readonly log: Log;
  /** Publishes are pipelined on it, and so share their forces. */
  readonly changes: Session;
  /** A lookup may have to read the disk, which must not hold up a publish. */
  readonly lookups: Session;
  /** The sessions that no wait uses now. */
  readonly spareSessions: Session[];
  readonly #sessions = new Set<Session>();

  constructor(connector: Connector, log: Log) {
    this.connector = connector;
    this.log = log;
    this.changes = this.openSession();
    this.lookups = this.openSession();
    this.spareSessions = Array.from({ length: WAITING_SESSIONS_MAX }, () => this.openSession());
  }

  /** It connects with its first request. */
  openSession(): Session {
    const session = new Session(this.connector);
    this.#sessions.add(session);
    return session;
  }

  closeSession(session: Session): void {
    session.close();
    this.#sessions.delete(session);
  }

  close(): void {
    for (const session of this.#sessions) this.closeSession(session);
  }
}
