/** Which request headers audit lines show: `shared/core/audited-headers`. */

import { isHeaderName } from '@holdfast/api/header-name';
import { AUDITED_HEADERS_MAX } from '../../base/limits.ts';
import { badRequest } from '../../base/refusal.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';

/** By name in lower case. */
export type AuditedHeaders = Readonly<Record<string, { readonly hmac: boolean }>>;

export const KEY = 'shared/core/audited-headers';
const NAME_CHARACTERS_MAX = 256;

/** The headers that Vault shows by default. They identify the client, and hold no secret. */
export const DEFAULT_AUDITED_HEADERS: AuditedHeaders = {
  'correlation-id': { hmac: false },
  'user-agent': { hmac: false },
  'x-correlation-id': { hmac: false },
};

export async function getAuditedHeaders(tx: ReadTx): Promise<AuditedHeaders> {
  return (await getJson<AuditedHeaders>(tx, KEY)) ?? DEFAULT_AUDITED_HEADERS;
}

/** Changes one header (undefined removes it), and returns the new set. Refusal 400 for an invalid name. */
export async function setAuditedHeader(
  tx: Tx,
  header: string,
  settings: { readonly hmac: boolean } | undefined,
): Promise<AuditedHeaders> {
  const name = header.toLowerCase();
  if (name === '') throw badRequest('missing header name');
  if (!isHeaderName(name) || name.length > NAME_CHARACTERS_MAX) throw badRequest('malformed header name');
  const headers = new Map(Object.entries(await getAuditedHeaders(tx)));
  if (settings === undefined) headers.delete(name);
  else headers.set(name, settings);
  if (headers.size > AUDITED_HEADERS_MAX)
    throw badRequest(`the limit of ${AUDITED_HEADERS_MAX} headers is reached`);
  const after: AuditedHeaders = Object.fromEntries(headers);
  putJson(tx, KEY, after);
  return after;
}
