// How a job is settled: the request for each end of a handler, and what to do if the broker refuses it.

import type { Refused } from "../errors.ts";
import { transactionRequest } from "../publishing.ts";
import type { Request } from "../replies.ts";
import type { Run } from "./run.ts";

export type Outcome =
  | { kind: "confirm"; result?: string; parts?: Request["data"][]; isTooLarge?: boolean }
  | { kind: "abort"; reason: string }
  | { kind: "reject"; reason: string }
  | { kind: "release"; delayMs: number; pauseKey: boolean };

const RESULT_BYTES_MAX = 256 << 10;
const TEXT_BYTES_MAX = 1024;
const FIRST_RETRY_MS = 1000;
const LONGEST_RETRY_MS = 60_000;

export function requestFor(run: Run, outcome: Outcome): Request {
  switch (outcome.kind) {
    case "confirm": {
      const data = `${run.about("CONFIRM")}${resultWord(outcome.result, outcome.isTooLarge)}\n`;
      return outcome.parts === undefined ? { data, reply: "CONFIRMED" } : transactionRequest([...outcome.parts, data]);
    }
    case "abort":
      return { data: `${run.about("ABORT")} ${retryMs(run)} reason=${shortWord(outcome.reason)}\n`, reply: "ABORTED" };
    case "reject":
      return { data: `${run.about("REJECT")} reason=${shortWord(outcome.reason)}\n`, reply: "REJECTED" };
    case "release": {
      const data = `${run.about("RELEASE")} ${outcome.delayMs}${outcome.pauseKey ? " pause-key" : ""}\n`;
      return { data, reply: "ABORTED" };
    }
  }
}

/** What to try after a refusal that a repetition would meet again. `undefined`: nothing. */
export function fallback(outcome: Outcome, refusal: Refused): Outcome | undefined {
  switch (outcome.kind) {
    case "confirm":
      // The broker has made the job a dead letter.
      if (refusal.detail === "result-too-large") return undefined;
      if (refusal.code === "LINE_TOO_LONG" && !outcome.isTooLarge) return { ...outcome, isTooLarge: true };
      return { kind: "abort", reason: `the broker has refused the results: ${refusal.message}` };
    case "release":
      return outcome.pauseKey ? { ...outcome, pauseKey: false } : { kind: "abort", reason: refusal.message };
    case "reject":
      return { kind: "abort", reason: outcome.reason };
    case "abort":
      return undefined;
  }
}

/** As much as the broker keeps, as one word. */
export function shortWord(text: string): string {
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(TEXT_BYTES_MAX));
  return encodeURIComponent(text.slice(0, read).toWellFormed());
}

/** The broker decides about a result that is too large, because the queue may ignore results. */
function resultWord(result: string | undefined, isTooLarge = false): string {
  if (result === undefined) return "";
  if (isTooLarge || Buffer.byteLength(result) > RESULT_BYTES_MAX) return " result-too-large";
  return ` result=${encodeURIComponent(result)}`;
}

/** 0 leaves it to the queue. But one without a delay would deliver a failing job again at once, in a hot loop. */
function retryMs(run: Run): number {
  return run.terms.retryMs > 0 ? 0 : Math.min(FIRST_RETRY_MS * 2 ** (run.message.deliveries - 1), LONGEST_RETRY_MS);
}
