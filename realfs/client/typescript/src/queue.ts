import { randomUUID } from "node:crypto";
import { integer, nameWord, onlyKnown, word, wrong } from "./arguments.ts";
import type { Client } from "./client.ts";
import { Declaration, type QueueSettings } from "./declaration.ts";
import { isRefusal } from "./errors.ts";
import { addFlow, flowName, idInFlow, JobSet, jobId, showFlow } from "./flows.ts";
import { toJson } from "./json.ts";
import { readDelivery } from "./messages.ts";
import {
  attributes,
  type Level,
  PUBLISH_OPTIONS,
  Publication,
  type Published,
  type PublishOptions,
  storeAll,
} from "./publishing.ts";
import { count, fields, type Reply, type Request } from "./replies.ts";
import { JobLookup, type JobStatus, type Known, type WaitOptions } from "./status.ts";
import type { Handler, Job } from "./worker/job.ts";

export interface AddOptions extends PublishOptions {
  /** Adds these jobs now, and the job itself when all of them are done. */
  after?: JobSet | JobSet[];
  /** What `after` does if one of its jobs fails for good. The default is to wait for its retry. */
  onFailure?: "wait" | "continue";
}

export type NewJob<Data> = PublishOptions & { data: Data };

export interface ScheduleOptions extends Pick<PublishOptions, "key" | "headers" | "priority"> {
  /** The default is UTC. */
  zone?: string;
  /** `skip` leaves a run out while the previous job is unfinished. */
  overlap?: "allow" | "skip";
}

export interface FailedJob {
  id: string;
  /** As it was stored, because it may be no JSON. */
  value: string;
  key: string | undefined;
  error: string;
  deliveries: number;
  failedAt: Date;
}

const ADD_OPTIONS = [...PUBLISH_OPTIONS, "after", "onFailure"];
const NEW_JOB = [...PUBLISH_OPTIONS, "data"];

export class AddedJob<Result> {
  readonly id: string;
  /** How safe it is. A follow-up is at least DURABLE. */
  readonly level: Level;
  /** The id was known, so no new job was added. That is also so if this call had lost its first reply. */
  readonly duplicate: boolean;
  readonly #lookup: () => JobLookup<Result>;

  /** @internal */
  constructor(added: Omit<Published, "position">, lookup: () => JobLookup<Result>) {
    this.id = added.id;
    this.level = added.level;
    this.duplicate = added.duplicate;
    this.#lookup = lookup;
  }

  status(): Promise<JobStatus<Result> | undefined> {
    return this.#lookup().status();
  }

  /** Waits for what the handler returns. Throws `JobFailed`, `WaitTimedOut` or `NoResult`. */
  result(options: WaitOptions = {}): Promise<Result> {
    return this.#lookup().result(options);
  }
}

/** Jobs with JSON as their data and result. The first call that needs the queue declares it. */
export class Queue<Data = unknown, Result = unknown> {
  readonly name: string;
  /** @internal */
  readonly declaration: Declaration;
  readonly #client: Client;

  /** @internal */
  constructor(client: Client, name: string, settings: QueueSettings) {
    this.name = name;
    this.declaration = new Declaration(client.changes, name, settings);
    this.#client = client;
  }

  /** Returns when the job is safe. It is repeated through a restart or a takeover, and stored once. */
  async add(data: Data, options: AddOptions = {}): Promise<AddedJob<Result>> {
    onlyKnown("add(data, options)", options, ADD_OPTIONS);
    if (options.after === undefined) return this.#store(this.publication(data, options));
    onlyKnown("add with after", options, ["id", "key", "headers", "priority", "after", "onFailure"]);
    const { id = randomUUID(), onFailure = "wait" } = options;
    const after = [options.after].flat();
    if (!after.every((set) => set instanceof JobSet)) throw wrong("after", "what queue.jobs() returns", options.after);
    const lookup = this.#lookup(id, { isFollowUp: true });
    const followUp = { declaration: this.declaration, id, value: json(data), options, after, onFailure };
    const duplicate = await addFlow(this.#client, followUp);
    return new AddedJob({ id, level: "DURABLE", duplicate }, () => lookup);
  }

  /** Adds many jobs fast, in their order. Throws `PartlyStored` if only some are stored. */
  async addAll(jobs: Iterable<NewJob<Data>>): Promise<AddedJob<Result>[]> {
    const all = Array.from(jobs, (job) => this.publication(checked(job).data, job));
    return storeAll(all, (one) => this.#store(one));
  }

  /** Describes the jobs for the option `after` of another `add`. */
  jobs(jobs: Iterable<NewJob<Data>>): JobSet {
    const all = Array.from(jobs, checked);
    return new JobSet(this.declaration, (flow, first) =>
      all.map((job, index) =>
        this.publication(job.data, { ...job, id: job.id ?? idInFlow(flow, first + index), flow }),
      ),
    );
  }

  /** Pairs the queue with a function, for `broker.work`. */
  handle(run: (job: Job<Data>) => Result | Promise<Result>): Handler {
    const isGenerator = /Generator/.test(run?.constructor?.name);
    if (typeof run !== "function" || isGenerator) throw wrong("the handler", "a function that takes a job", run);
    return { declaration: this.declaration, run: run as Handler["run"] };
  }

  /** `undefined` if no job has this id, or the topic has forgotten it. */
  async get(id: string): Promise<JobStatus<Result> | undefined> {
    return this.#lookup(id).status();
  }

  /** Waits for what the handler returns. Throws `JobFailed`, `WaitTimedOut` or `NoResult`. */
  async result(id: string, options: WaitOptions = {}): Promise<Result> {
    return this.#lookup(id).result(options);
  }

  /** Removes a job that is not running, or a follow-up with the jobs that it waits for. Returns whether it has. */
  async cancel(id: string): Promise<boolean> {
    const status = await this.get(id);
    if (status?.position !== undefined) return (await this.#change("CANCEL", status.position, "CANCELLED")) > 0;
    const flow = flowName(this.declaration, id);
    if ((await showFlow(this.#client, flow)) === undefined) return false;
    const [line] = await this.#client.changes.once({ data: `FLOWCANCEL ${nameWord("id", flow)}\n` });
    return fields(line).changed === "yes";
  }

  /** Lets a follow-up come without those of its jobs that have failed for good, or do so later. */
  async skipFailed(id: string): Promise<void> {
    const flow = nameWord("id", flowName(this.declaration, id));
    await this.#ask({ data: `FLOW ${flow} close anyway\n` }, this.#client.changes);
  }

  /** Lets a job run now that is scheduled or waits for a retry. Returns whether it has. */
  async promote(id: string): Promise<boolean> {
    const position = (await this.get(id))?.position;
    return position !== undefined && (await this.#change("PROMOTE", position, "PROMOTED")) > 0;
  }

  /** The oldest dead letters that were neither retried nor discarded: up to `max` of each partition. */
  async failed(max = 100): Promise<FailedJob[]> {
    const reply = await this.#ask({ data: `FAILED ${this.declaration.words} 0 ${integer("max", max, 1, 1000)}\n` });
    return readDelivery(reply, this.declaration.topic).messages.map((letter) => ({
      id: jobId(this.declaration, letter) ?? `${letter.origin.partition}:${letter.headers["dead-offset"]}`,
      value: letter.value.toString(),
      key: letter.key,
      error: letter.headers["dead-error"] ?? letter.headers["dead-reason"] ?? "",
      deliveries: Number(letter.headers["dead-deliveries"]),
      failedAt: new Date(Number(letter.headers["dead-time"])),
    }));
  }

  /** Runs a failed job again. Returns whether there was one. */
  retry(id: string): Promise<boolean> {
    return this.#settle("RETRY", "RETRIED", id);
  }

  /** Runs all failed jobs again. Returns their number. */
  retryAll(): Promise<number> {
    return this.#change("RETRY", "all", "RETRIED");
  }

  /** Gives a failed job up. Returns whether there was one. */
  discard(id: string): Promise<boolean> {
    return this.#settle("DROP", "DROPPED", id);
  }

  /** How many unfinished jobs are in each state. A follow-up counts when its jobs are done. */
  async counts(): Promise<Record<"scheduled" | "blocked" | "ready" | "running" | "retrying", number>> {
    const lines = (await this.#ask({ data: `QUEUES @${this.declaration.topic}\n` })).map(fields);
    const own = lines.filter((line) => line.name === this.name);
    // This refuses a queue that was deleted.
    if (own.length === 0) await this.#ask({ data: `CONFIGURE ${this.declaration.words}\n`, reply: "CONFIGURED" });
    const sum = (field: string) => own.reduce((total, line) => total + Number(line[field] ?? 0), 0);
    const [scheduled, blocked, ready] = [sum("scheduled"), sum("blocked"), sum("ready")];
    return { scheduled, blocked, ready, running: sum("reserved"), retrying: sum("delayed") };
  }

  /** No job begins until `resume`, in any worker. */
  async pause(): Promise<void> {
    await this.#ask({ data: `PAUSE ${this.declaration.words}\n`, reply: "PAUSED" }, this.#client.changes);
  }

  async resume(): Promise<void> {
    await this.#ask({ data: `RESUME ${this.declaration.words}\n`, reply: "RESUMED" }, this.#client.changes);
  }

  /** The broker adds this job at the times of a cron pattern such as `"0 3 * * *"`. Call it at each start. */
  async schedule(name: string, cron: string, data: Data, options: ScheduleOptions = {}): Promise<void> {
    onlyKnown("schedule", options, ["zone", "overlap", "key", "headers", "priority"]);
    const { zone = "UTC", overlap = "allow", headers = {} } = options;
    const when = `cron=${word("cron", cron)} zone=${word("zone", zone)} overlap=${word("overlap", overlap)}`;
    const job = `${attributes(options, headers)} value=${word("data", json(data))}`;
    await this.#ask({ data: `${this.#scheduleNamed(name)} set ${when}${job}\n` }, this.#client.changes);
  }

  /** Deletes a schedule, if it exists. Its jobs stay. */
  async unschedule(name: string): Promise<void> {
    await this.#ask({ data: `${this.#scheduleNamed(name)} delete\n` }, this.#client.changes).catch((error) => {
      if (!isRefusal(error, "NO_GROUP") || error.detail !== "no-schedule") throw error;
    });
  }

  /** Adds the job of a schedule now. */
  async runSchedule(name: string): Promise<AddedJob<Result>> {
    const request = { data: `${this.#scheduleNamed(name)} run\n`, reply: "OK" };
    const [line] = await this.declaration.before(() => this.#client.changes.once(request));
    const [, offset, level] = line?.text.split(" ") ?? [];
    const id = `${fields(line).partition ?? 0}:${offset}`;
    return new AddedJob({ id, level: level as Level, duplicate: false }, () => this.#lookup(id));
  }

  /** @internal */
  publication(data: Data, options: PublishOptions): Publication {
    return new Publication(this.declaration.topic, json(data), options);
  }

  async #store(publication: Publication): Promise<AddedJob<Result>> {
    const published = publication.published(await this.#ask(publication.request(), this.#client.changes));
    return new AddedJob(published, () => this.#lookup(published.id, published));
  }

  #lookup(id: string, known?: Known): JobLookup<Result> {
    return new JobLookup(this.#client, this.declaration, id, known);
  }

  #scheduleNamed(name: string): string {
    return `SCHEDULE @${this.declaration.topic} ${nameWord("the schedule's name", name)}`;
  }

  #ask(request: Request, session = this.#client.lookups): Promise<Reply> {
    return this.declaration.before(() => session.repeat(request));
  }

  /** It is not repeated, because the count would then be false. */
  async #change(verb: string, words: string, reply: string): Promise<number> {
    const request = { data: `${verb} ${this.declaration.words} ${words}\n`, reply };
    return count(await this.declaration.before(() => this.#client.changes.once(request)));
  }

  async #settle(verb: string, reply: string, id: string): Promise<boolean> {
    // A dead letter has its id also after the topic has forgotten it.
    if ((await this.#change(verb, `all id=${nameWord("id", id)}`, reply)) > 0) return true;
    const { state, position } = (await this.get(id)) ?? {};
    return state === "failed" && position !== undefined && (await this.#change(verb, position, reply)) > 0;
  }
}

function checked<Data>(job: NewJob<Data>): NewJob<Data> {
  if (typeof job !== "object" || job === null || !("data" in job)) throw wrong("each job", "{ data, …options }", job);
  onlyKnown("a job", job, NEW_JOB);
  return job;
}

function json(data: unknown): string {
  return toJson(data) ?? "null";
}
