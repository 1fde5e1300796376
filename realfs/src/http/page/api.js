// Requests to /api/….

import { unturned } from "./format.js";

/**
 * @typedef {object} Message
 * @property {number} offset
 * @property {number | null} time_ms
 * @property {string} [id_text]
 * @property {string | null} key
 * @property {[string, string][]} headers
 * @property {string} value Only its beginning, if it is long.
 * @property {string} [hex] The same bytes, if the value is no text.
 * @property {number} bytes
 * @property {boolean} tombstone Its value is null.
 * @property {number[]} null_headers The indexes of the headers whose value is null.
 * @property {string} [damage] Why it can't be read. If that holds for its whole log, its offset is null.
 */

/** @typedef {{log: string, partition: number}} Located Where a row of a list comes from. */

/** @param {string} operation @param {object} body @returns {Promise<any>} */
export async function api(operation, body) {
  const request = { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) };
  const answer = await fetch(`${location.origin}/api/${operation}`, request).catch(() => null);
  const value = await answer?.json().catch(() => null);
  // A reply that was cut off, or the sign-in page of a proxy, can have the status 200 too.
  if (!answer || !value) {
    throw new Error(`No reply from the broker${answer ? ` (HTTP ${answer.status})` : ""}. The request may or may not have been carried out.`);
  }
  if (!answer.ok) throw new Error(value.detail || `The broker answered ${answer.status}.`, { cause: value.code });
  return value;
}

/** @param {unknown} error */
export const sentence = (error) => unturned(error instanceof Error ? error.message : String(error));
