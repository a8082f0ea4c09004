/**
 * Assertions for what a page must not show even briefly, such as a secret. They never retry, because a retry would accept
 * what appears and then disappears. Each reads the page at once, and again when every pending response is rendered.
 * Wait for the page's content first.
 */
import type { Locator, Page } from 'playwright';
import { settled } from './pending.ts';

/** No element matches, whether visible or hidden. */
export function assertAbsent(locator: Locator, message = 'must be absent'): Promise<void> {
  return refuse(locator.page(), `${locator}: ${message}`, async () => (await locator.allTextContents())[0]);
}

/** The element exists, and its rendered text does not match. */
export function assertLacks(locator: Locator, pattern: RegExp): Promise<void> {
  const find = async () => pattern.exec(await locator.innerText())?.input;
  return refuse(locator.page(), `${locator}: must not match ${pattern}`, find);
}

export function assertEmpty(field: Locator, message = 'must be empty'): Promise<void> {
  return refuse(field.page(), `${field}: ${message}`, async () => (await field.inputValue()) || undefined);
}

/** The text is nowhere in the document's HTML, attributes included. */
export function assertNotInMarkup(page: Page, text: string): Promise<void> {
  const find = async () => ((await page.content()).includes(text) ? text : undefined);
  return refuse(page, 'the HTML must not contain this text', find);
}

async function refuse(page: Page, rule: string, find: () => Promise<string | undefined>): Promise<void> {
  const check = async (): Promise<void> => {
    const found = await find();
    if (found !== undefined) throw new Error(`${rule}; found ${JSON.stringify(found)} at ${page.url()}`);
  };
  await check();
  await settled({ page });
  await check();
}
