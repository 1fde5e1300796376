/** Jobs and topics for Plimsoll. Begin with `connect`; docs/node.md is the guide. */

export { Broker, type BrokerOptions, connect } from "./broker.ts";
export type { Consumer } from "./consumer.ts";
export type { QueueSettings } from "./declaration.ts";
export type { Duration, Rate } from "./durations.ts";
export {
  CannotConnect,
  ConnectionLost,
  JobFailed,
  JobLost,
  NoResult,
  PartlyStored,
  PlimsollError,
  Refused,
  Reject,
  RetryLater,
  WaitTimedOut,
} from "./errors.ts";
export type { JobSet } from "./flows.ts";
export type { Message } from "./messages.ts";
export type { Level, MessageOptions, Published, PublishOptions, Value } from "./publishing.ts";
export type { AddedJob, AddOptions, FailedJob, NewJob, Queue, ScheduleOptions } from "./queue.ts";
export type { JobState, JobStatus, WaitOptions } from "./status.ts";
export type { Topic } from "./topic.ts";
export type { Transaction } from "./transaction.ts";
export type { Handler, Job } from "./worker/job.ts";
export type { Worker, WorkerOptions } from "./worker/worker.ts";
