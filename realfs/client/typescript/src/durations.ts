import { wrong } from "./arguments.ts";

const UNITS = { ms: 1, s: 1000, m: 60_000, min: 60_000, h: 3_600_000, d: 86_400_000 };
type Unit = keyof typeof UNITS;

/** Milliseconds, or a text such as `"500ms"`, `"5s"`, `"2m"`, `"1h"` or `"7d"`. */
export type Duration = number | `${number}${Unit}`;
/** So many jobs in a period, such as `"5/s"` or `"100/10m"`. */
export type Rate = `${number}/${Unit}` | `${number}/${number}${Unit}`;

export function milliseconds(name: string, duration: unknown): number {
  let ms = duration;
  if (typeof duration === "string") {
    const [, amount, unit] = /^(\d+(?:\.\d+)?)(ms|s|min|m|h|d)$/.exec(duration) ?? [];
    ms = Number(amount) * UNITS[unit as Unit];
  }
  if (typeof ms !== "number" || ms < 0 || !Number.isSafeInteger(Math.ceil(ms))) {
    throw wrong(name, 'milliseconds, or a text such as "5s"', duration);
  }
  return Math.ceil(ms);
}

export function parseRate(name: string, rate: unknown): { count: number; periodMs: number } {
  const [, count, amount, unit] = /^([1-9]\d*)\/([1-9]\d*)?(ms|s|min|m|h|d)$/.exec(String(rate)) ?? [];
  if (count === undefined) throw wrong(name, 'a text such as "5/s" or "100/10m"', rate);
  return { count: Number(count), periodMs: Number(amount ?? 1) * UNITS[unit as Unit] };
}
