// Carries OpenTelemetry's trace context in the headers of a job, if the application has that package.

import { createRequire } from "node:module";
import type * as OpenTelemetry from "@opentelemetry/api";

function load(): typeof OpenTelemetry | undefined {
  try {
    return createRequire(import.meta.url)("@opentelemetry/api");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "MODULE_NOT_FOUND") return undefined;
    throw error;
  }
}

const api = load();

export function withTraceHeaders(headers: Record<string, string> | undefined): Record<string, string> | undefined {
  if (api === undefined) return headers;
  const carrier: Record<string, string> = {};
  api.propagation.inject(api.context.active(), carrier);
  return { ...carrier, ...headers };
}

export function inTrace<T>(headers: Record<string, string>, run: () => T): T {
  return api === undefined ? run() : api.context.with(api.propagation.extract(api.ROOT_CONTEXT, headers), run);
}
