// Adds the jobs of a day, and prints their results. A second run adds only the changes of the document again.

import { connect } from "@plimsoll-broker/client";
import { shopJobs } from "./jobs.ts";

const shop = shopJobs(connect());
const upTo = (count: number) => Array.from({ length: count }, (_, index) => index + 1);

const invoice = await shop.bill(17);
for (const tenant of ["anna", "bert"]) await shop.importAll(tenant, upTo(30).map(String));
for (const version of upTo(5)) await shop.changed("prices", version);
const book = await shop.bind("catalogue", upTo(100));
console.log((await invoice.result()).url);
console.log(await book.result());
