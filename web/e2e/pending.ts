/** Knows whether a page still waits for a response. */
import type { BrowserContext, Page } from 'playwright';

const SETTLE_MS_MAX = 60_000;

/**
 * Counts each request from the first script on. `fetch` resolves with the headers, so reading the body counts too.
 * Each body arrives up to `delayMs` late, which exposes tests that do not wait for it.
 */
export async function countPending(context: BrowserContext, delayMs: number): Promise<void> {
  await context.addInitScript(`{
    window.pending = 0;
    const count = (owner, name, ms) => {
      const original = owner[name];
      owner[name] = async function (...args) {
        pending++;
        try {
          if (ms > 0) await new Promise((due) => setTimeout(due, ms * (1 - Math.random() / 2)));
          return await original.apply(this, args);
        } finally {
          pending--;
        }
      };
    };
    count(window, 'fetch', 0);
    for (const name of ['text', 'json', 'blob']) count(Response.prototype, name, ${delayMs});
  }`);
}

/** Resolves when the page has drawn the responses to all of its requests. */
export async function settled({ page }: { readonly page: Page }): Promise<void> {
  // React renders in message tasks. On a busy machine, frames can overtake them.
  const isSettled = await page.evaluate(`(async () => {
    const end = Date.now() + ${SETTLE_MS_MAX};
    const { port1, port2 } = new MessageChannel();
    for (let calm = 0; calm < 3; calm++) {
      await new Promise(requestAnimationFrame);
      await new Promise((rendered) => ((port1.onmessage = rendered), port2.postMessage(0)));
      if (pending > 0 || document.querySelector('.loading') || !document.querySelector('main h1')) calm = -1;
      if (Date.now() > end) return false;
    }
    return true;
  })()`);
  if (isSettled !== true) throw new Error(`${page.url()} keeps loading`);
}
