// The jobs that a worker has. It keeps their leases, and settles them, on one connection (P15).

import type { Log } from "../client.ts";
import { isRefusal, Refused } from "../errors.ts";
import type { Link } from "../link.ts";
import type { Request } from "../replies.ts";
import { fallback, type Outcome, requestFor, shortWord } from "./outcome.ts";
import { AROUND_TIMEOUT_MS, type Run } from "./run.ts";
import { PAUSE_MS } from "./sources.ts";

/** How often the broker hears of a job that runs without a lease, and for how long that holds. */
const BUSY = { intervalMs: 1000, forMs: 5000 };
/** While more quick jobs wait, confirmations are gathered for so long. */
const LINGER_MS = 1;
const CONFIRMED_AT_ONCE = 100;
/** A job that waits longer to be settled is logged. */
const SILENT_WAIT_MS = 5000;
const GONE = ["NOT_RESERVED", "NO_GROUP"];
const PASSING = ["DISK_FULL", "OVER_CAPACITY", "OVER_MEMORY", "QUEUE_FULL", "NO_COPIES", "STARTING"];

export class Holdings {
  /** Handlers that have not ended, also those whose job is lost. */
  running = 0;
  /** The queue has more jobs ready. */
  mayLinger = false;
  #link: Link | undefined;
  /** The jobs that have a lease, by their place. */
  readonly #held = new Map<string, Run>();
  /** The jobs that run on without one. */
  readonly #lost = new Set<Run>();
  #unsent: Run[] = [];
  /** The jobs whose settlement the broker has put off, and since when. `Infinity`: that was logged. */
  readonly #putOff = new Map<Run, number>();
  #isFlushPlanned = false;
  #hasWarnedOfSlots = false;
  readonly #slots: number;
  readonly #log: Log;
  readonly #onChange: () => void;

  constructor(slots: number, log: Log, onChange: () => void) {
    this.#slots = slots;
    this.#log = log;
    this.#onChange = onChange;
  }

  /** Jobs whose handler has ended, and of which the broker has not said that they are settled. */
  get unsettled(): number {
    return this.#held.size + this.#lost.size - this.running;
  }

  /** Handlers that go on, though their job is lost. */
  get lost(): number {
    return this.#lost.size;
  }

  /**
   * Learns which jobs the worker still has. It must not take any before: after a takeover, or in a new queue of the same
   * name, another job can have the position of an old one, whose confirmation would then be taken for its own.
   */
  async verify(link: Link): Promise<void> {
    const isNew = link !== this.#link;
    await Promise.all(Array.from(this.#held.values(), (run) => this.#extend(link, run)));
    if (!isNew) return;
    this.#link = link;
    // A broker that has restarted has forgotten the progress.
    for (const run of this.#held.values()) run.toldProgress = undefined;
    for (const run of this.#lost) run.dueAt = 0;
    this.#putOff.clear();
    this.#unsent = [...this.#held.values()].filter((run) => !run.isRunning);
    this.flush();
  }

  detach(): void {
    this.#link = undefined;
  }

  /** Whether its handler may begin. One whose earlier run goes on is given back. */
  admit(run: Run): boolean {
    const before = this.#held.get(run.place);
    if (before !== undefined) this.#lose(before, "it was delivered again");
    for (const earlier of this.#lost) {
      if (earlier.place !== run.place || earlier.message.timeMs !== run.message.timeMs) continue;
      earlier.address = run.address;
      this.#tellBusy(earlier, BUSY.forMs);
      return false;
    }
    this.#held.set(run.place, run);
    this.running++;
    return true;
  }

  finish(run: Run, outcome: Outcome): void {
    run.isRunning = false;
    run.outcome = outcome;
    run.dueAt = Infinity;
    this.running--;
    // Otherwise it takes a few seconds until the worker may get the job again.
    if (this.#lost.delete(run)) this.#tellBusy(run, 0);
    else this.#settleSoon(run);
    this.#onChange();
  }

  /** Sends the settlements. Confirmations without a result share a request. */
  flush(): void {
    const link = this.#link;
    const unsent = this.#unsent.filter((run) => !run.isLost);
    this.#unsent = [];
    if (link === undefined || unsent.length === 0) return;
    let plain: Run[] = [];
    for (const run of unsent) {
      const { outcome, message, source } = run;
      if (outcome?.kind !== "confirm" || outcome.result !== undefined || outcome.parts !== undefined) {
        this.#settle(link, run);
        continue;
      }
      const fits = plain[0]?.source === source && plain[0].message.origin.log === message.origin.log;
      if (!fits || plain.length === CONFIRMED_AT_ONCE) {
        this.#confirmAll(link, plain);
        plain = [];
      }
      plain.push(run);
    }
    this.#confirmAll(link, plain);
    link.flush();
  }

  /** `blockedMs`: for so long the event loop was blocked, and the keeper has renewed the leases. */
  tick(now: number, blockedMs: number): void {
    const link = this.#link;
    for (const run of this.#held.values()) {
      run.leaseEnd += blockedMs;
      if (link !== undefined) this.#maintain(link, run, now);
      // A job that has ended can wait for longer, because a broker that starts begins the lease anew.
      else if (run.isRunning && now >= run.leaseEnd) this.#lose(run, "the broker is away");
    }
    for (const run of this.#lost) {
      if (now >= run.dueAt) this.#tellBusy(run, BUSY.forMs);
    }
  }

  /** For a stop that the broker keeps waiting. */
  giveUp(): void {
    for (const run of this.#held.values()) this.#lose(run, "the worker stops, and the broker has not settled it");
  }

  #maintain(link: Link, run: Run, now: number): void {
    if (run.isRunning && run.progress !== run.toldProgress) {
      run.toldProgress = run.progress;
      // The next extension meets any error that matters to the job.
      this.#tell({ data: `${run.about("PROGRESS")} text=${shortWord(run.progress ?? "")}\n`, reply: "OK" });
    }
    if (now < run.dueAt) return;
    // An extension needs no room, so a job that waits for room keeps its lease.
    this.#extend(link, run).catch(() => {});
    if (run.isRunning) run.planExtension(now);
    else this.#settle(link, run);
  }

  async #extend(link: Link, run: Run): Promise<void> {
    const { leaseMs } = run.terms;
    const sentAt = performance.now();
    try {
      await link.ask({ data: `${run.about("EXTEND")} ${leaseMs}\n`, reply: "EXTENDED" });
      run.leaseEnd = sentAt + leaseMs;
      run.address = link.address;
    } catch (error) {
      if (!isRefusal(error, ...GONE, "NO_TOPIC", "OUT_OF_RANGE", "CORRUPT", "WRONG_KIND")) throw error;
      this.#loseTo(run, error);
    }
  }

  #settleSoon(run: Run): void {
    this.#unsent.push(run);
    if (this.#isFlushPlanned) return;
    this.#isFlushPlanned = true;
    const flush = () => {
      this.#isFlushPlanned = false;
      this.flush();
    };
    if (this.mayLinger && run.source.isQuick) setTimeout(flush, LINGER_MS);
    else setImmediate(flush);
  }

  #confirmAll(link: Link, runs: Run[]): void {
    const [first, ...others] = runs;
    if (first === undefined) return;
    const offsets = others.map(({ message }) => ` ${message.origin.prefix}${message.offset}`).join("");
    link.ask({ data: `${first.about("CONFIRM")}${offsets}\n`, reply: "CONFIRMED" }).then(
      () => {
        for (const run of runs) this.#forget(run);
      },
      (error) => {
        // The broker confirms all or none, and does not say which one it refuses.
        const isAboutOne = isRefusal(error, "NOT_RESERVED") && others.length > 0;
        for (const run of runs) {
          if (isAboutOne) this.#settle(link, run);
          else this.#onFailure(link, run, error);
        }
      },
    );
  }

  #settle(link: Link, run: Run): void {
    if (run.isLost || run.outcome === undefined) return;
    run.dueAt = Infinity;
    link.ask(requestFor(run, run.outcome)).then(
      () => this.#forget(run),
      (error) => this.#onFailure(link, run, error),
    );
  }

  #onFailure(link: Link, run: Run, error: unknown): void {
    // The next connection sends it again.
    if (!(error instanceof Refused) || run.isLost || run.outcome === undefined) return;
    if (error.code === "HALTED" || error.code === "STOPPING") link.close(error.message);
    else if (GONE.includes(error.code) && error.detail !== "no-flow") this.#loseTo(run, error);
    else if (PASSING.includes(error.code)) this.#retryLater(run, error);
    else if (error.code === "NOT_REPLICATED") {
      this.#log(`${run.label} is settled, but may run again after a takeover`);
      this.#forget(run);
    } else {
      this.#log(`${run.label}: the broker has refused to ${run.outcome.kind} it: ${error.message}`);
      run.outcome = fallback(run.outcome, error);
      if (run.outcome === undefined) this.#forget(run);
      else this.#settle(link, run);
    }
  }

  #retryLater(run: Run, refusal: Refused): void {
    const now = performance.now();
    run.dueAt = now + Math.min(PAUSE_MS, run.terms.leaseMs / 10);
    if (now - this.#putOff.getOrInsert(run, now) < SILENT_WAIT_MS) return;
    this.#putOff.set(run, Infinity);
    this.#log(`${run.label} waits to be settled: ${refusal.message}; the worker keeps trying`);
  }

  #loseTo(run: Run, refusal: Refused): void {
    const isTaken = refusal.code === "NOT_RESERVED";
    if (!isTaken) run.address = undefined;
    const isLate = isTaken && performance.now() + AROUND_TIMEOUT_MS >= run.deadline;
    this.#lose(run, refusal.message, isLate || refusal.detail === "timed-out");
  }

  #lose(run: Run, reason: string, hasTimedOut = false): void {
    if (this.#held.get(run.place) !== run) return;
    const message = `${run.label} ${hasTimedOut ? "has timed out" : `has lost its lease, so it may run again: ${reason}`}`;
    this.#log(message);
    if (run.isRunning) this.#lost.add(run);
    run.dueAt = performance.now() + BUSY.intervalMs;
    this.#forget(run);
    run.lose(message);
  }

  #forget(run: Run): void {
    if (this.#held.get(run.place) === run) this.#held.delete(run.place);
    this.#putOff.delete(run);
    this.#onChange();
  }

  /** Keeps the broker from delivering a job whose handler goes on. Otherwise one that hangs would take all slots. */
  #tellBusy(run: Run, forMs: number): void {
    run.dueAt = performance.now() + BUSY.intervalMs;
    const fillsWorker = this.#lost.size >= this.#slots;
    if (fillsWorker && !this.#hasWarnedOfSlots) {
      this.#log("jobs that have timed out or were lost hold every slot; let the handler obey job.signal");
    }
    this.#hasWarnedOfSlots = fillsWorker;
    if (run.address !== this.#link?.address || this.#held.has(run.place)) return;
    this.#tell({ data: `${run.about("BUSY")} ${forMs}${fillsWorker ? " ALL" : ""}\n`, reply: "OK" });
  }

  #tell(request: Request): void {
    this.#link?.ask(request).catch(() => {});
  }
}
