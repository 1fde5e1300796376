import { timingSafeEqual } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";

const expected = Buffer.from(`Bearer ${readFileSync("jobs.secret", "utf8").trim()}`);

async function runJob(request) {
  const given = Buffer.from(request.headers.authorization ?? "");
  if (given.length !== expected.length || !timingSafeEqual(given, expected)) return [401, "wrong secret"];
  const mail = await json(request);
  if (!mail.to) return [422, "no address"];
  console.log(`job ${request.headers["plimsoll-position"]}: sent to ${mail.to}`);
  return [200, ""];
}

createServer(async (request, response) => {
  const isJob = request.method === "POST" && request.url === "/jobs";
  const [status, text] = isJob ? await runJob(request).catch((error) => [500, String(error)]) : [404, ""];
  response.writeHead(status).end(text);
}).listen(Number(process.argv[2]), "127.0.0.1");
