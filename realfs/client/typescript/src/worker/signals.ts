// Turns SIGTERM and SIGINT into a clean stop of all workers.

const SIGNALS = ["SIGTERM", "SIGINT"] as const;
/** For what the program does after its workers have stopped. */
const GRACE_MS = 5000;

const stops = new Set<() => Promise<void>>();

/** Returns the function that ends it. */
export function stopOnSignal(stop: () => Promise<void>): () => void {
  if (stops.size === 0) {
    for (const signal of SIGNALS) process.prependListener(signal, onSignal);
  }
  stops.add(stop);
  return () => {
    if (stops.delete(stop) && stops.size === 0) stopListening();
  };
}

function stopListening(): void {
  for (const signal of SIGNALS) process.off(signal, onSignal);
}

async function onSignal(signal: NodeJS.Signals): Promise<void> {
  // The second signal has its usual effect, so that a handler that hangs can't keep the process alive.
  stopListening();
  const isOnlyListener = process.listenerCount(signal) === 0;
  const stopped = Array.from(stops, (stop) => stop());
  stops.clear();
  await Promise.allSettled(stopped);
  // Without this listener, the signal would have ended a program that has other work too, such as a server.
  if (isOnlyListener) setTimeout(() => process.kill(process.pid, signal), GRACE_MS).unref();
}
