/** Finding a name among many, and cutting a list into pages. Pure. */
import { numberText } from './time.ts';

/** Shorter lists get no filter. */
export const FILTER_FROM = 20;

/** About one screen. Some lists send a request for each row that shows. */
export const ROWS_PER_PAGE = 25;

/** Whether every word of the filter occurs anywhere in the text, ignoring case. */
export function matches(text: string, filter: string): boolean {
  return matcher(filter)(text);
}

/** `matches` for many texts. */
export function matcher(filter: string): (text: string) => boolean {
  const words = filter.toLowerCase().split(/\s+/);
  return (text) => {
    const within = text.toLowerCase();
    return words.every((word) => within.includes(word));
  };
}

/** Formats the item count of a filtered list. `more` means that the server has further items. */
export function countText(shown: number, total: number, filter: string, more: boolean): string {
  const all = `${numberText(total)}${more ? ' loaded so far' : ''}`;
  return filter.trim() === '' ? all : `${numberText(shown)} of ${all}`;
}

/** Parses the page number in a URL. Pages start at 1, which is also the default. */
export function parsePage(text: string | null): number {
  return /^[1-9]\d{0,8}$/.test(text ?? '') ? Number(text) : 1;
}

/** The rows of a page, from `start` to before `end`. */
export type PageRange = { readonly page: number; readonly start: number; readonly end: number };

/** A page number past the end means the last page. */
export function pageRange(wanted: number, total: number, size = ROWS_PER_PAGE): PageRange {
  const page = Math.max(1, Math.min(wanted, Math.ceil(total / size)));
  return { page, start: (page - 1) * size, end: Math.min(total, page * size) };
}
