/** Playwright's assertions, which read the page again until they hold. */
import { expect as unconfigured } from 'playwright/test';

/** The timeout of every action and assertion. It allows for a busy machine: no test measures how fast a page is. */
export const WAIT_MS_MAX = 180_000;

export const expect = unconfigured.configure({ timeout: WAIT_MS_MAX });

/** For `toHaveURL`: matches a path below /ui, with any query. */
export function withPath(path: string): (url: URL) => boolean {
  return (url) => url.pathname === `/ui${path}`;
}

/** For `toHaveURL`: matches any URL with this query parameter. */
export function withParameter(name: string, value: string): (url: URL) => boolean {
  return (url) => url.searchParams.get(name) === value;
}
