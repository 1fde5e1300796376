// The form that publishes a test message.

import { api, sentence } from "./api.js";
import { hasPriorities } from "./broker.js";
import { button, choice, el, entered, field, form, toast } from "./dom.js";
import { count, position } from "./format.js";

/** @param {import("./broker.js").Topic} topic */
export function publisher(topic) {
  const submit = el("button", { type: "submit" }, "Publish"), failure = el("p", { class: "error", role: "alert" });
  const value = el("textarea", { name: "value", required: true }), headers = el("div", { class: "full" });
  const tombstone = el("input", {
    type: "checkbox", name: "tombstone", onchange: () => { value.disabled = tombstone.checked; },
  });
  const logs = topic.partitions.map(({ log, index }) => [log, String(index)]);
  const place = hasPriorities(topic)
    ? choice("Priority", "log", logs)
    : choice("To partition", "log", [["", "by key"], ...logs]);
  const fields = form(publish,
    el("label", { class: "full" }, "Message", value), headers, field("Key, if it has one", "key"),
    topic.isPartitioned ? place : null,
    el("label", { class: "inline" }, tombstone, "Tombstone"), button("Add header", "header", addHeader), submit);

  function addHeader() {
    const name = field("Header name", "header", { required: true }), text = field("Header value", "text");
    const row = el("div", { class: "fields" }, name, text);
    row.append(button("Remove", "remove", () => row.remove()));
    headers.append(row);
    name.focus();
  }

  function message() {
    const { log = topic.name, key, value = "" } = entered(fields), all = new FormData(fields);
    if (tombstone.checked && !key) throw new Error("Enter the key that the tombstone deletes.");
    const headers = all.getAll("header").map((name, at) => [name, all.getAll("text")[at]]);
    return { topic: log, key, value, headers, tombstone: tombstone.checked };
  }

  async function publish() {
    // A double click would publish twice, and the notice of the last message would seem to be about this one.
    submit.disabled = true;
    toast("");
    failure.textContent = "";
    try {
      const stored = await api("publish", message());
      toast(`The message is durable, at ${topic.isPartitioned ? position(stored) : `offset ${count(stored.offset)}`}.`);
      fields.reset();
      headers.replaceChildren();
      value.disabled = false;
      dispatchEvent(new Event("changed"));
    } catch (error) {
      failure.textContent = sentence(error);
    }
    submit.disabled = false;
  }

  return [el("h2", null, "Publish a test message"), fields, failure];
}
