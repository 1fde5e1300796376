import { type Duration, milliseconds } from "./durations.ts";

/** Every error of this package, except the `TypeError` for a wrong argument. */
export class PlimsollError extends Error {
  constructor(message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = new.target.name;
  }
}

/** No connection could be made, so nothing was sent. */
export class CannotConnect extends PlimsollError {
  /** Another attempt would not help, because an option is wrong. */
  readonly isPermanent: boolean;

  constructor(message: string, isPermanent: boolean, options?: ErrorOptions) {
    super(message, options);
    this.isPermanent = isPermanent;
  }
}

/** The connection was lost before the reply came. The request was carried out, or not. */
export class ConnectionLost extends PlimsollError {}

const ADVICE: Record<string, string> = {
  NO_TOPIC: "broker.queue(name) and broker.topic(name).create() make one",
  "sign-in-required": "pass user and password to connect()",
};

/** The broker has refused the request. Programs decide by the code, which docs/protocol.md explains. */
export class Refused extends PlimsollError {
  readonly code: string;
  /** A special case of the code, such as `no-flow`. The protocol calls it the cause. */
  readonly detail: string | undefined;
  /** The index of the refused part of a transaction. */
  readonly part: number | undefined;

  /** `reply` is what follows `ERR`. */
  constructor(reply: string) {
    const [head = ""] = reply.split(" ", 1);
    const [code = "", ...words] = head.split(";");
    const { cause = "other", part } = Object.fromEntries(words.map((word) => word.split("=")));
    const advice = ADVICE[cause] ?? ADVICE[code];
    super(code + reply.slice(head.length) + (advice === undefined ? "" : `; ${advice}`));
    this.code = code;
    this.detail = cause === "other" ? undefined : cause;
    this.part = part === undefined ? undefined : Number(part) - 1;
  }
}

export function isRefusal(error: unknown, ...codes: string[]): error is Refused {
  return error instanceof Refused && codes.includes(error.code);
}

/** The job has ended without success: it is a dead letter, or was cancelled or replaced. */
export class JobFailed extends PlimsollError {
  readonly state: string;

  constructor(message: string, state: string) {
    super(message);
    this.state = state;
  }
}

/** The broker does not know the job, or no longer has its result. */
export class NoResult extends PlimsollError {}

/** The time of a wait is over. The jobs go on. */
export class WaitTimedOut extends PlimsollError {}

/** The reason of a job's `signal`: the queue's timeout has passed, or the worker has lost the job's lease. */
export class JobLost extends PlimsollError {}

/** A call with many jobs or messages has failed after it had stored some of them. `cause` is the first failure. */
export class PartlyStored<T = unknown> extends PlimsollError {
  /** In the order of the call. `undefined` stands for one that has failed or was not sent. */
  readonly stored: (T | undefined)[];

  constructor(stored: (T | undefined)[], cause: Error) {
    const count = stored.filter((one) => one !== undefined).length;
    super(`only ${count} of ${stored.length} are known to be stored, see .stored: ${cause.message}`, { cause });
    this.stored = stored;
  }
}

/** A handler throws this to fail its job for good. The job becomes a dead letter without retries. */
export class Reject extends Error {
  override name = "Reject";
}

/** A handler throws this if it can't do its job now. The job comes again after the delay, and this run does not count. */
export class RetryLater extends Error {
  override name = "RetryLater";
  readonly delayMs: number;
  /** No other job of its key begins during the delay either. The queue must be fair, or have a limit for keys. */
  readonly pauseKey: boolean;

  constructor(delay: Duration, options: { pauseKey?: boolean } = {}) {
    super(`the job comes again in ${delay}`);
    this.delayMs = Math.max(milliseconds("the delay", delay), 1);
    this.pauseKey = options.pauseKey ?? false;
  }
}
