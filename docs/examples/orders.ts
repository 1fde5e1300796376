import { connect } from "@plimsoll-broker/client";

await using broker = connect("127.0.0.1:7717");
const orders = broker.topic("orders");
await orders.create({ partitions: 3 });

const receipts = broker.queue<string>("receipts");
await broker.transaction().publish(orders, "order 17", { key: "anna" }).add(receipts, "anna").commit();

using billing = orders.consumer("billing");
for (const message of await billing.fetch({ wait: "5s" })) {
  console.log("billing", message.text());
  await billing.ack(message);
}
