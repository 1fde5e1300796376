import assert from "node:assert";
import { once } from "node:events";
import { createClient } from "redis";

const client = createClient({ url: `redis://127.0.0.1:${process.argv[2]}` });
client.on("error", () => {}); // It connects again by itself.
await client.connect();
const run = (...command) => client.sendCommand(command.map(String));
await run("CREATE", "@orders");
const orders = Array.from({ length: 100 }, (_, order) => run("PUB", "orders", "DURABLE", `order ${order}`));
(await Promise.all(orders)).forEach((reply, order) => assert.deepEqual(reply, [order, "DURABLE"]));
const first = await run("FETCH", "@orders", "billing", 60, 1000);
assert.deepEqual(first[59], ["MSG", 59, "order 59"]);
assert.equal(await run("ACK", "@orders", "billing", 59), 60);

console.log("READY");
await once(process.stdin, "data");

// With an id it is stored once, however often it is sent.
for (;;) {
  try {
    assert.deepEqual(await run("PUB", "orders", "DURABLE", "order 100", "id=7:1"), [100, "DURABLE"]);
    break;
  } catch (error) {
    if (error instanceof assert.AssertionError) throw error;
  }
}
const rest = await run("FETCH", "@orders", "billing", 100, 1000);
assert.deepEqual([rest.length, rest[0], rest[40]], [41, ["MSG", 60, "order 60"], ["MSG", 100, "order 100"]]);
assert.deepEqual(await run("RESERVE", "@orders", "mail", 1, 0, 30000), [["MSG", 0, "order 0"]]);
assert.equal(await run("CONFIRM", "@orders", "mail", 0), 1);

// The commands for streams.
await client.xGroupCreate("events", "mail", "$", { MKSTREAM: true });
for (let order = 0; order < 3; order++) assert.equal(await client.xAdd("events", "*", { order: `${order}` }), `${order}-1`);
const read = async (id) => {
  const [{ name, messages }] = await client.xReadGroup("mail", "worker:1", { key: "events", id }, { COUNT: 2, BLOCK: 1000 });
  return [name, messages.map((entry) => [entry.id, entry.message.order])];
};
assert.deepEqual(await read(">"), ["events", [["0-1", "0"], ["1-1", "1"]]]);
assert.equal(await client.xAck("events", "mail", "0-1"), 1);
assert.deepEqual(await read("0"), ["events", [["1-1", "1"]]]);
const claimed = await client.xAutoClaim("events", "mail", "worker:2", 0, "0");
assert.deepEqual([claimed.nextId, claimed.messages[0].id], ["0-0", "1-1"]);
assert.equal((await client.xPending("events", "mail")).pending, 1);
console.log("DONE");
process.exit();
