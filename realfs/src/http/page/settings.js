// Creates a topic, shows and changes its settings, and deletes it.

import { api, sentence } from "./api.js";
import { isBrokersOwn } from "./broker.js";
import { address, button, choice, confirmed, el, entered, field, note, questionForm, show, table } from "./dom.js";

/**
 * @typedef {{
 *   name: string, label: string, value: string, origin: string, help: string, words: string[], syntax: string,
 * }} Setting
 */

const REMOVES = "Messages that the new value removes can't be restored.";
/** For the settings whose change can't be undone. @type {Record<string, string>} */
const WARNINGS = {
  partitions: "Keys then go to other partitions, so a new message can overtake an older one with its key.",
  priorities: "Each partition becomes a priority, and there can never be fewer.",
  "retain-ms": REMOVES, "retain-bytes": REMOVES, "retain-consumed": REMOVES,
  "capacity-bytes": REMOVES, "on-full": REMOVES, compact: REMOVES,
};

export const createButton = () => button("Create topic", "create", () => {
  const fields = questionForm(
    el("label", { class: "full" }, "Name", el("input", { name: "topic", autocomplete: "off" })),
    field("Partitions", "partitions", { inputmode: "numeric" }),
    field("Priorities", "priorities", { inputmode: "numeric" }),
    choice("Compact", "compact", [["", "default"], ...["no", "yes", "with-retention"].map((word) => [word, word])]),
    field("Keep messages for", "retain-ms", { placeholder: "such as 7d" }),
    field("Keep in each partition", "retain-bytes", { placeholder: "such as 10GiB" }),
  );
  confirmed({
    title: "Create a topic", yes: "Create", body: [fields, note("An empty field takes the broker's default.")],
    act: async () => {
      const { topic, ...settings } = entered(fields);
      if (!topic) throw new Error("Enter a name.");
      await api("create-topic", { topic, settings });
      dispatchEvent(new CustomEvent("created", { detail: address("topic", topic) }));
      return `${topic} was created.`;
    },
  });
}, { class: "main" });

/** @param {string} topic @param {Setting} setting */
function askToChange(topic, { name, label, value, help, words, syntax }) {
  const options = [...words, "default"].map((word) => [word, word]);
  const input = words.length ? choice("Value", "value", options, value) : field("Value", "value", { value });
  const force = choice("If that breaks compaction or order=key", "force", [["", "refuse"], ["yes", "force it"]]);
  const fields = name === "partitions" ? questionForm(input, force) : questionForm(input);
  const examples = syntax.replace("TIME", "a time such as 90s or 7d").replace("BYTES", "a size such as 64MiB")
    .replace("N", "a number").replaceAll("|", ", ");
  const canOnlyGrow = name === "partitions" || name === "priorities";
  const hint = note(`Enter ${examples}${canOnlyGrow ? "" : ", or default for the broker's value"}.`);
  confirmed({
    title: `Change ${label} of ${topic}`, yes: "Save", danger: name in WARNINGS,
    body: [help, fields, words.length ? "" : hint, WARNINGS[name]].filter(Boolean),
    act: async () => {
      const given = entered(fields);
      await api("alter-topic", { topic, settings: { [name]: given.value ?? "" }, force: "force" in given });
      return `${label} was changed.`;
    },
  });
}

/** @param {string} topic */
function askToDelete(topic) {
  const fields = questionForm(field("Type its name", "name"));
  confirmed({
    title: `Delete ${topic}?`, yes: "Delete", danger: true,
    body: ["The messages, groups and work queues of all its partitions are deleted, and can't be restored.", fields],
    act: async () => {
      if (entered(fields).name !== topic) throw new Error(`Type ${topic} to delete it.`);
      await api("delete-topic", { topic });
      location.hash = "";
      return `${topic} was deleted.`;
    },
  });
}

/** @param {string} topic @returns {import("./dom.js").View} */
export function settingsTab(topic) {
  const list = el("div"), isFixed = isBrokersOwn(topic);
  /** @param {Setting} one */
  const edit = (one) => button("Edit", `edit ${one.name} ${one.value}`, () => askToChange(topic, one), {
    "aria-label": `Edit ${one.label}`, disabled: isFixed,
  });
  /** @type {import("./dom.js").Column<Setting>[]} */
  const columns = [
    { head: "Setting", kind: "tight", cell: (one) => one.label },
    { head: "Value", kind: "tight", cell: (one) => el(one.origin === "topic" ? "b" : "span", null, one.value) },
    { head: "From", kind: "tight soft", cell: (one) => one.origin },
    { head: "Meaning", kind: "body soft", cell: (one) => one.help },
    { head: "", kind: "buttons", cell: edit },
  ];
  async function update() {
    try {
      show(list, [table(columns, (await api("settings", { topic })).settings)]);
    } catch (error) {
      show(list, [el("p", { class: "error" }, sentence(error))]);
    }
  }
  const remove = button("Delete topic", "delete", () => askToDelete(topic), { class: "danger" });
  return { nodes: [list, isFixed || topic === "default" ? null : el("p", null, remove)], update };
}
