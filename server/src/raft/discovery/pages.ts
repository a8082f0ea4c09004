/** Lists that a provider returns in pages. */
import type { Signal } from '@holdfast/core/base/env';
import { textAt } from '@holdfast/core/base/parsed';
import { Fault } from '@holdfast/core/base/refusal';
import { callConfigured, jsonObjectOf, quoted } from '../../outside/configured.ts';

export type Page = {
  readonly values: readonly string[];
  /** The token of the next page. '' on the last. */
  readonly next: string;
};

/** The size limit of one page from a cloud's API. */
export const PAGE_BYTES_MAX: number = 16 * 1024 * 1024;

const PAGES_MAX = 100;

/** The distinct values of all pages, without empty ones. `pageAt` gets '' for the first page. */
export async function allPages(pageAt: (position: string) => Promise<Page>): Promise<readonly string[]> {
  const found: string[] = [];
  let position = '';
  for (let count = 0; count < PAGES_MAX; count++) {
    const { values, next } = await pageAt(position);
    found.push(...values.filter((value) => value !== ''));
    if (next === '') return [...new Set(found)];
    position = next;
  }
  throw new Fault(`auto_join matches more than ${PAGES_MAX} pages of results: use a narrower filter`);
}

/** A page of Google's or Azure's API, which report errors alike. Throws Fault with the reason for a refusal. */
export async function getPage(url: URL, token: string, signal: Signal): Promise<unknown> {
  const headers = { authorization: `Bearer ${token}` };
  const reply = await callConfigured({ method: 'GET', url, headers, replyBytesMax: PAGE_BYTES_MAX }, signal);
  const json = jsonObjectOf(reply.body);
  if (reply.status === 200) return json;
  throw new Fault(`${url.host} returned status ${reply.status}: ${quoted(textAt(json, 'error', 'message'))}`);
}
