// Flows: a follow-up job that the broker adds when a set of jobs is done (P32).

import { createHash } from "node:crypto";
import { nameWord, word } from "./arguments.ts";
import type { Client } from "./client.ts";
import type { Declaration } from "./declaration.ts";
import { isRefusal, JobFailed, PartlyStored } from "./errors.ts";
import type { Message } from "./messages.ts";
import { attributes, type Publication, type PublishOptions, storeAll } from "./publishing.ts";
import { decoded, type Fields, fields } from "./replies.ts";

/** Jobs that were not added yet, from `queue.jobs`. */
export class JobSet {
  /** @internal */
  readonly declaration: Declaration;
  /** @internal */
  readonly publications: (flow: string, first: number) => Publication[];

  /** @internal */
  constructor(declaration: Declaration, publications: (flow: string, first: number) => Publication[]) {
    this.declaration = declaration;
    this.publications = publications;
  }
}

/** The broker chooses the id of a follow-up, so the id that `add` has got names its flow. */
export function flowName(declaration: Declaration, id: string): string {
  return `${decoded(declaration.topic)}/${id}`;
}

/** The id that `add` has returned for this job or dead letter. */
export function jobId(declaration: Declaration, { id, headers }: Message): string | undefined {
  const [flow, prefix] = [headers["plimsoll-flow"], flowName(declaration, "")];
  return flow?.startsWith(prefix) && id?.startsWith(`${flow}@`) ? flow.slice(prefix.length) : id;
}

/** Numbered ids let a program that was interrupted add the same jobs again. */
export function idInFlow(flow: string, number: number): string {
  return `${flow}/${number}`;
}

export interface FollowUp {
  declaration: Declaration;
  id: string;
  value: string;
  options: PublishOptions;
  after: JobSet[];
  onFailure: "wait" | "continue";
}

/** Every step is safe to repeat. Returns whether the flow was complete before. */
export async function addFlow(client: Client, followUp: FollowUp): Promise<boolean> {
  const { declaration, after } = followUp;
  const name = flowName(declaration, followUp.id);
  let jobs: Publication[] = [];
  for (const set of after) jobs = jobs.concat(set.publications(name, jobs.length));
  const flow = `FLOW ${nameWord("id", name)}`;
  const queues = [...new Set(after.map((set) => ` queue=${set.declaration.queue}`))].join("");
  const terms = `on-failure=${word("onFailure", followUp.onFailure)}${queues}${attributes(followUp.options)}`;
  // With this header the broker refuses the same id with other jobs.
  const hash = createHash("sha256");
  for (const job of jobs) hash.update(`${job.id} ${job.size} `).update(job.value);
  const value = `h.after-hash=${hash.digest("hex").slice(0, 32)} value=${word("data", followUp.value)}`;
  const open = { data: `${flow} open @${declaration.topic} ${terms} ${value}\n` };
  for (const set of after) await set.declaration.ensure();
  const [opened] = await declaration.before(() => client.changes.repeat(open));
  if (fields(opened).closed === "yes") return true;
  try {
    await storeAll(jobs, (job) => client.changes.repeat(job.request()));
  } catch (error) {
    const cause = error instanceof PartlyStored ? error.cause : error;
    if (!isRefusal(cause, "BAD_NAME", "BAD_REQUEST", "DENIED", "LINE_TOO_LONG", "TOO_LARGE")) throw error;
    // A repetition would be refused too, so the flow would wait for ever.
    await client.changes.repeat({ data: `FLOWCANCEL ${nameWord("id", name)}\n` });
    const advice = "add it with a new id, and only with jobs that are new";
    throw new JobFailed(
      `the follow-up is cancelled, because a job was refused (${cause.message}); ${advice}`,
      "cancelled",
    );
  }
  await client.changes.repeat({ data: `${flow} close\n` });
  return false;
}

export async function showFlow(client: Client, name: string): Promise<Fields | undefined> {
  try {
    const [line] = await client.lookups.repeat({ data: `FLOW ${nameWord("id", name)} show\n` });
    return fields(line);
  } catch (error) {
    // A name that is too long for a flow is refused as bad.
    if (isRefusal(error, "NO_GROUP", "BAD_NAME", "BAD_REQUEST", "DENIED")) return undefined;
    throw error;
  }
}

/** The lines of a flow's jobs that are done. Those with numbered ids come first, in the order of their numbers. */
export async function flowResults(client: Client, name: string): Promise<Fields[]> {
  const jobs: Fields[] = [];
  for (let after = ""; ; after = ` after=${jobs.at(-1)?.cursor}`) {
    const page = await client.lookups.repeat({ data: `FLOWJOBS ${nameWord("flow", name)} results${after}\n` });
    if (page.length === 0) break;
    for (const line of page) jobs.push(fields(line));
  }
  const numberOf = ({ idText = "" }: Fields): number => {
    const number = Number(idText.slice(name.length + 1));
    return idText === idInFlow(name, number) ? number : Number.MAX_SAFE_INTEGER;
  };
  return jobs.sort((one, other) => numberOf(one) - numberOf(other));
}
