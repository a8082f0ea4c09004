/** Lists that a provider returns in pages. */
import { Fault } from '@holdfast/core/base/refusal';

export type Page = {
  readonly addresses: readonly string[];
  /** What asks for the next page; '' on the last. */
  readonly next: string;
};

/** Of one page of a cloud's API. */
export const PAGE_BYTES_MAX: number = 16 * 1024 * 1024;

const PAGES_MAX = 100;

/** The distinct addresses of all pages, without empty ones. `pageAt` gets '' for the first page. */
export async function allPages(pageAt: (position: string) => Promise<Page>): Promise<readonly string[]> {
  const found: string[] = [];
  let position = '';
  for (let count = 0; count < PAGES_MAX; count++) {
    const { addresses, next } = await pageAt(position);
    found.push(...addresses.filter((address) => address !== ''));
    if (next === '') return [...new Set(found)];
    position = next;
  }
  throw new Fault(`auto_join matches more than ${PAGES_MAX} pages of results: use a narrower filter`);
}
