// ioredis: concurrent calls share one connection, which the library restores by itself.
import { createInterface } from "node:readline";
import Redis from "ioredis";

const client = new Redis({ host: "127.0.0.1", port: Number(process.argv[2]) });
client.on("error", () => {});

for await (const line of createInterface({ input: process.stdin })) {
  const [number, ...words] = line.split("\t");
  client.call(...words).then(
    (result) => console.log(JSON.stringify([number, null, result])),
    (error) => console.log(JSON.stringify([number, String(error), null])),
  );
}
process.exit();
