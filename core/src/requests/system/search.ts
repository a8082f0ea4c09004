/** sys/search: finds secrets by name. It needs no policy rule of its own, and shows only what the caller may LIST. */
import { sysSearch } from '@holdfast/api/endpoints/sys-search';
import {
  type Found,
  type Search,
  type SearchPosition,
  searchSecrets,
} from '../../backends/engines/kv/search.ts';
import { fromHex, text, toHex, utf8 } from '../../base/bytes.ts';
import { badRequest, permissionDenied, Refusal } from '../../base/refusal.ts';
import type { Caller, Context } from '../../model/logical/context.ts';
import { withExternalCall } from '../../model/logical/external-call.ts';
import type { Response } from '../../model/logical/request.ts';
import { systemRoute } from '../kernel/core.ts';

type Call = Context<typeof sysSearch>;

const MATCHES_MAX = 1000;
const QUERY_CHARACTERS_MAX = 512;

function callerOf({ caller }: Call): Caller {
  if (caller === undefined) throw permissionDenied();
  // A search is equivalent to any number of list requests.
  if (caller.token.numUses > 0) throw new Refusal(403, 'a token with a limited number of uses cannot search');
  return caller;
}

async function prepare(call: Call): Promise<Search> {
  const { acl } = callerOf(call);
  const { query, path, limit } = call.fields;
  if (query.trim() === '') throw badRequest('missing query: give a part of the name');
  if (query.length > QUERY_CHARACTERS_MAX)
    throw badRequest(`query is longer than ${QUERY_CHARACTERS_MAX} characters`);
  if (limit < 1 || limit > MATCHES_MAX) throw badRequest(`limit must be between 1 and ${MATCHES_MAX}`);
  const folders = path
    .trim()
    .split('/')
    .filter((name) => name !== '');
  return { acl, query, below: folders.map((name) => `${name}/`).join(''), limit, after: positionOf(call) };
}

/**
 * Returns the associated data for encrypting the pagination cursor. The cursor is encrypted because it may name a secret that the
 * caller cannot see.
 */
function cursorAssociatedData({ fields, request }: Call): Uint8Array {
  return utf8(`${request.namespace?.id ?? ''}sys/search ${fields.path}`);
}

function positionOf(call: Call): SearchPosition | undefined {
  if (call.fields.after === '') return undefined;
  const sealed = fromHex(call.fields.after);
  const opened = sealed && call.cipher.open(sealed, cursorAssociatedData(call));
  if (opened === undefined) throw badRequest('after must be the "next" of a search with the same path');
  return JSON.parse(text(opened));
}

async function handle(call: Call, { matches, next }: Found): Promise<Response> {
  callerOf(call);
  const sealed = next && toHex(call.cipher.seal(utf8(JSON.stringify(next)), cursorAssociatedData(call)));
  return { data: { matches, next: sealed ?? null } };
}

export const searchRoute = systemRoute(sysSearch, {
  read: withExternalCall({ prepare, call: searchSecrets, handle }),
});
