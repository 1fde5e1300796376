// The buttons that apply to a job in each of its states.

import { api } from "./api.js";
import { actButton, button, confirmed } from "./dom.js";
import { position } from "./format.js";

/**
 * @typedef {object} Target A job in one work queue.
 * @property {string} topic
 * @property {string} log
 * @property {string} queue
 * @property {number} partition
 * @property {number} offset
 * @property {string | null} [worker]
 */

/** @param {Target} job */
const inLog = ({ log, queue, offset }) => ({ topic: log, queue, offsets: [offset] });

/** @param {Target} job */
const inTopic = ({ topic, queue, partition, offset }) => ({ topic, queue, partition, offset });

/** @param {Target} job @param {string} name */
const runNow = (job, name) => button("Run now", `run ${job.queue} ${name}`, () => confirmed({
  title: `Run job ${name} now?`, yes: "Run now",
  body: [`${job.queue} delivers this job as soon as a worker is free. Other queues of the topic keep its time.`],
  act: async () => {
    const { promoted } = await api("promote", inLog(job));
    return promoted ? `Job ${name} is due now.` : "The job no longer waits for a time.";
  },
}));

/** @param {Target} job @param {string} name */
const cancel = (job, name) => button("Cancel", `cancel ${job.queue} ${name}`, () => confirmed({
  title: `Cancel job ${name}?`, yes: "Cancel the job", danger: true,
  body: [`${job.queue} will never deliver this job. Other queues and groups of the topic still get it.`],
  act: async () => {
    const { cancelled } = await api("cancel", inLog(job));
    return cancelled ? `Job ${name} was cancelled.` : "Too late: the job is running, or is done.";
  },
}));

/** @param {Target} job @param {string} name */
const takeAway = (job, name) => button("Take away", `take ${job.queue} ${name} ${job.worker}`, () => confirmed({
  title: `Take job ${name} away?`, yes: "Take away", danger: true,
  body: [
    `1 job is taken from ${job.worker}, which can't confirm it any more. ` +
      "Another consumer gets it, unless it was delivered too often: then it has failed.",
  ],
  act: async () => {
    const { taken } = await api("steal", inLog(job));
    return taken ? `Job ${name} was taken away.` : "Nobody had the job any more.";
  },
}));

/** @param {Target} job @param {string} name */
const retry = (job, name) => actButton("Retry", `retry ${job.queue} ${name}`, async () => {
  const { count } = await api("retry-job", inTopic(job));
  return count ? `Job ${name} is retried.` : "Nothing was retried: somebody else was faster.";
});

/** @param {Target} job @param {string} name */
const discard = (job, name) => button("Discard", `discard ${job.queue} ${name}`, () => confirmed({
  title: `Discard job ${name}?`, yes: "Discard the job", danger: true,
  body: ["It can't be retried any more."],
  act: async () => {
    const { count } = await api("discard-job", inTopic(job));
    return count ? `Job ${name} was discarded.` : "Nothing was discarded: somebody else was faster.";
  },
}));

/** @type {Record<string, (typeof cancel)[]>} */
const BY_STATE = {
  scheduled: [runNow, cancel], retrying: [runNow, cancel], ready: [cancel], blocked: [cancel],
  running: [takeAway], failed: [retry, discard],
};

/** @param {string} state As the page of a job names it. @param {Target} job */
export const jobActions = (state, job) => (BY_STATE[state] ?? []).map((make) => make(job, position(job)));
