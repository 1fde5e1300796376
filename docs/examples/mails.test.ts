import assert from "node:assert/strict";
import { test } from "node:test";
import { startBroker } from "@plimsoll-broker/client/testing";

test("a mail is sent", async () => {
  await using broker = await startBroker();
  const mails = broker.queue<{ to: string }>("mails");
  const sent: string[] = [];
  broker.work(mails.handle((job) => sent.push(job.data.to)));
  await mails.add({ to: "anna" });
  await broker.idle();
  assert.deepEqual(sent, ["anna"]);
});
