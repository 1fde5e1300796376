// Checks of arguments. A program without types gets a TypeError before anything is sent.

import { inspect } from "node:util";

export function wrong(name: string, expected: string, value: unknown): TypeError {
  const shown = inspect(value, { depth: 0, maxStringLength: 60, maxArrayLength: 3, breakLength: Infinity });
  return new TypeError(`${name} must be ${expected}, not ${shown}`);
}

export function integer(name: string, value: unknown, least: number, most = Number.MAX_SAFE_INTEGER): number {
  if (typeof value !== "number" || !Number.isInteger(value) || value < least || value > most) {
    const range = most === Number.MAX_SAFE_INTEGER ? `of at least ${least}` : `from ${least} to ${most}`;
    throw wrong(name, `a whole number ${range}`, value);
  }
  return value;
}

/** A text as one word of a request. */
export function word(name: string, value: unknown): string {
  if (typeof value !== "string" || !value.isWellFormed()) throw wrong(name, "a well-formed string", value);
  return encodeURIComponent(value);
}

/** The same for a name or an id, which can't be empty. */
export function nameWord(name: string, value: unknown): string {
  if (value === "") throw wrong(name, "a string that is not empty", value);
  return word(name, value);
}

/** A misspelt option would be ignored in silence. */
export function onlyKnown(what: string, options: object, known: readonly string[]): void {
  if (typeof options !== "object" || options === null) throw wrong(`the options of ${what}`, "an object", options);
  for (const name in options) {
    if (!known.includes(name)) throw new TypeError(`${what} has no option ${name}; it has ${known.join(", ")}`);
  }
}
