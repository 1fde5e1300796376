// Runs the jobs of the shop until SIGTERM. Start it as often as you like.

import { connect } from "@plimsoll-broker/client";
import { shopJobs } from "./jobs.ts";

await shopJobs(connect()).work();
