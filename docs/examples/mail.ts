import { connect } from "@plimsoll-broker/client";

const broker = connect("127.0.0.1:7717");
const mails = broker.queue<{ to: string }>("mails");
await mails.add({ to: "anna" });
broker.work(mails.handle((job) => console.log("sending to", job.data.to)));
