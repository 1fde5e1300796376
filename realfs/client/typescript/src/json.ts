/** Throws a `TypeError` also for what `JSON.stringify` would lose in silence. `undefined` has no text. */
export function toJson(value: unknown): string | undefined {
  const text = JSON.stringify(value);
  refuseLosses(value);
  return text;
}

/** A replacer would do the same, but takes `JSON.stringify` off its fast path. */
function refuseLosses(value: unknown): void {
  if (typeof value === "number" && !Number.isFinite(value)) throw new TypeError(`JSON has no ${value}`);
  if (typeof value === "function") throw new TypeError("JSON can't hold a function");
  if (typeof value !== "object" || value === null || "toJSON" in value) return;
  if (value instanceof Map || value instanceof Set || value instanceof Promise || value instanceof Error) {
    throw new TypeError(`JSON can't hold a value of the class ${value.constructor.name}; use an object or an array`);
  }
  for (const part of Object.values(value)) refuseLosses(part);
}
