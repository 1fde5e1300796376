import assert from "node:assert";
import { once } from "node:events";
import Redis from "ioredis";

const client = new Redis({ port: Number(process.argv[2]) });
client.on("error", () => {}); // It connects again by itself.
const run = (...command) => client.call(...command);
await run("CREATE", "@orders");
const pipeline = client.pipeline();
for (let order = 0; order < 100; order++) pipeline.call("PUB", "orders", "DURABLE", `order ${order}`);
(await pipeline.exec()).forEach(([error, reply], order) => assert.deepEqual([error, reply], [null, [order, "DURABLE"]]));
const first = await run("FETCH", "@orders", "billing", 60, 1000);
assert.deepEqual(first[59], ["MSG", 59, "order 59"]);
assert.equal(await run("ACK", "@orders", "billing", 59), 60);

console.log("READY");
await once(process.stdin, "data");

// With an id it is stored once, however often it is sent.
assert.deepEqual(await run("PUB", "orders", "DURABLE", "order 100", "id=7:1"), [100, "DURABLE"]);
const rest = await run("FETCH", "@orders", "billing", 100, 1000);
assert.deepEqual([rest.length, rest[0], rest[40]], [41, ["MSG", 60, "order 60"], ["MSG", 100, "order 100"]]);
assert.deepEqual(await run("RESERVE", "@orders", "mail", 1, 0, 30000), [["MSG", 0, "order 0"]]);
assert.equal(await run("CONFIRM", "@orders", "mail", 0), 1);

// The commands for streams.
await client.xgroup("CREATE", "events", "mail", "$", "MKSTREAM");
for (let order = 0; order < 3; order++) assert.equal(await client.xadd("events", "*", "order", order), `${order}-1`);
const read = (id) => client.xreadgroup("GROUP", "mail", "worker:1", "COUNT", 2, "BLOCK", 1000, "STREAMS", "events", id);
assert.deepEqual(await read(">"), [["events", [["0-1", ["order", "0"]], ["1-1", ["order", "1"]]]]]);
assert.equal(await client.xack("events", "mail", "0-1"), 1);
assert.deepEqual(await read("0"), [["events", [["1-1", ["order", "1"]]]]]);
assert.deepEqual(await client.xautoclaim("events", "mail", "worker:2", 0, "0"), ["0-0", [["1-1", ["order", "1"]]], []]);
console.log("DONE");
process.exit();
