// The list of Kafka's open transactions.

import { api } from "./api.js";
import { broker } from "./broker.js";
import { button, confirmed, el, heading, named, note, pages, show, table, trail } from "./dom.js";
import { duration } from "./format.js";
import { topicLinks } from "./groups.js";
import { dotted, problemsOfTransaction } from "./problems.js";

/** @typedef {import("./broker.js").Transaction} Transaction */

/** The serial keeps a late click from aborting the producer's next transaction. @param {Transaction} transaction */
const abortButton = ({ id, serial }) => button("Abort", `abort ${serial} ${id}`, () => confirmed({
  title: `Abort the transaction of ${id}?`, yes: "Abort", danger: true,
  body: [
    "Its records and offsets are discarded, and readers go on. Its producer has to start again.",
    "If a Flink job has this transaction in a checkpoint, the job does not write these records again.",
  ],
  act: async () => {
    const { aborted } = await api("abort-kafka-transaction", { id, serial });
    return aborted ? `The transaction of ${id} was aborted.` : "It had already ended. Nothing was changed.";
  },
}));

/** @type {import("./dom.js").Column<Transaction>[]} */
const COLUMNS = [
  { head: "Transactional id", cell: (one) => dotted(problemsOfTransaction(one), named(one.id)) },
  { head: "Readers wait in", cell: (one) => (one.topics.length ? topicLinks(one.topics) : "–") },
  { head: "Age", kind: "number", cell: (one) => duration(one.age_ms / 1000) },
  { head: "Timeout", kind: "number", cell: (one) => duration(one.timeout_ms / 1000) },
  { head: "", kind: "buttons", cell: (one) => (one.state === "open" ? abortButton(one) : one.state) },
];

/** @returns {import("./dom.js").View} */
export function transactionsView() {
  const list = el("div"), paging = { page: 0 };

  function update() {
    const { rows, pager } = pages(broker.transactions, paging, update);
    show(list, [rows.length ? table(COLUMNS, rows) : note("No transaction is open."), pager]);
  }

  return { nodes: [trail("Transactions"), heading(["Kafka's open transactions"]), list], update };
}
