// node-redis: concurrent calls share one connection, which the library restores by itself.
import { createInterface } from "node:readline";
import { createClient } from "redis";

const client = createClient({ url: `redis://127.0.0.1:${process.argv[2]}` });
client.on("error", () => {});
await client.connect();

for await (const line of createInterface({ input: process.stdin })) {
  const [number, ...words] = line.split("\t");
  client.sendCommand(words).then(
    (result) => console.log(JSON.stringify([number, null, result])),
    (error) => console.log(JSON.stringify([number, String(error), null])),
  );
}
process.exit();
