// Stand-ins for the real work of the shop.

import { setTimeout as sleep } from "node:timers/promises";

export async function renderInvoice(number: number, report: (done: string) => void, signal?: AbortSignal) {
  for (const step of [1, 2, 3]) {
    await sleep(150, undefined, { signal });
    report(`${step} of 3`);
  }
  return `https://example.com/invoices/${number}.pdf`;
}

/** Returns the status of the partner's response. */
export async function sendToPartner(tenant: string, sku: string): Promise<number> {
  await sleep(20);
  if (Math.random() < 0.05) return 429;
  console.log(`imported ${sku} for ${tenant}`);
  return 200;
}

export function index(doc: string, version: number): void {
  console.log(`indexed ${doc} in version ${version}`);
}

export async function renderPage(number: number): Promise<string> {
  await sleep(100);
  return `page-${number}`;
}

export function zip(title: string, pages: string[]): string {
  return `${title}.zip with ${pages.length} pages, from ${pages[0]} to ${pages.at(-1)}`;
}

export function cleanUp(): void {
  console.log("cleaned up");
}
