/** The part of a list that a request asks for with `after` and `limit` (LIST_PAGE of api). */

import { notFound } from '../../base/refusal.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { Response } from './request.ts';

export type Page = { readonly after?: string; readonly limit?: number };

type PageFields = { readonly after: string | undefined; readonly limit: number | undefined };

type ListHandler = (call: { readonly view: ReadTx; readonly fields: PageFields }) => Promise<Response>;

export const SCAN_NAMES_MAX = 100_000;

/** The response to a scan that finds nothing. As in OpenBao, it is not a 404. */
export const EMPTY_SCAN: Response = { data: {} };

/** Builds the page from a request's fields. A `limit` that is not positive means none, and an empty `after` means the beginning. */
export function pageOf({ after, limit }: PageFields): Page {
  return {
    ...(after !== undefined && after !== '' && { after }),
    ...(limit !== undefined && limit > 0 && { limit }),
  };
}

/** Lists the names below `prefix` in the mount's storage. */
export function namesIn(prefix: string): ListHandler {
  return async ({ view, fields }) => ({ data: { keys: await view.list(prefix, pageOf(fields)) } });
}

/** Like `namesIn`, for names that are stored in lower case. */
export function lowerCaseNamesIn(prefix: string): ListHandler {
  const list = namesIn(prefix);
  return ({ view, fields }) => list({ view, fields: { ...fields, after: fields.after?.toLowerCase() } });
}

/** The response to a LIST. Throws Vault's empty 404 if there are no keys. */
export function listResponse(keys: readonly string[]): Response {
  if (keys.length === 0) throw notFound();
  return { data: { keys } };
}
