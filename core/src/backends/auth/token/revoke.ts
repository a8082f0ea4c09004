/** auth/token/revoke, revoke-self, revoke-accessor and revoke-orphan. */

import {
  tokenRevoke,
  tokenRevokeAccessor,
  tokenRevokeOrphan,
  tokenRevokeSelf,
} from '@holdfast/api/endpoints/auth-token';
import { badRequest, permissionDenied } from '../../../base/refusal.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { nothingEndedWarning } from '../../../model/logical/ended.ts';
import { NO_CONTENT, type Response, warned } from '../../../model/logical/request.ts';
import { hasSudo } from '../../../model/logical/sudo.ts';
import {
  lookupByAccessor,
  lookupToken,
  revocableToken,
  tokenIdOfAccessor,
} from '../../../model/tokens/lookup.ts';
import { isAccessibleNamespace } from '../../../model/tokens/owner.ts';
import { revokeOrphan, revokeTree } from '../../../model/tokens/revoke.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import { isServiceText, tokenIdOf } from '../../../model/tokens/token-text.ts';
import { lostWarning, mayLackWrites } from '../../../replication/lost-items.ts';
import { callerOf, depsOf } from './deps.ts';

async function revoke(call: Context<typeof tokenRevoke>): Promise<Response> {
  const text = call.fields.token ?? '';
  if (text === '') throw badRequest('missing token ID');
  const entry = await byText(call, text);
  return entry === undefined ? warned([nothingEndedWarning('token')]) : revokeAndRespond(call, entry);
}

function revokeSelf(call: Context<typeof tokenRevokeSelf>): Promise<Response> {
  return revokeAndRespond(call, callerOf(call).token);
}

async function revokeAccessor(call: Context<typeof tokenRevokeAccessor>): Promise<Response> {
  const accessor = call.fields.accessor ?? '';
  if (accessor === '') throw badRequest('missing accessor');
  const entry =
    (await lookupByAccessor(call.tx, depsOf(call), accessor)) ??
    (await hiddenToken(call, await tokenIdOfAccessor(call.tx, accessor)));
  return entry === undefined
    ? { status: 200, warnings: ['No token found with this accessor'] }
    : revokeAndRespond(call, entry);
}

async function revokeKeepingChildren(call: Context<typeof tokenRevokeOrphan>): Promise<Response> {
  const text = call.fields.token ?? '';
  if (text === '') throw badRequest('missing token ID');
  if (!hasSudo(call)) throw badRequest('root or sudo privileges required to revoke and orphan');
  const entry = await byText(call, text);
  if (entry === undefined) {
    if (await mayBeLost(call, text)) return warned([lostWarning('token')]);
    throw badRequest('token to revoke not found');
  }
  refuseBatch(entry);
  await revokeOrphan(call.tx, depsOf(call), entry.id);
  return NO_CONTENT;
}

/**
 * Whether an unknown token may be one that a failover or restore lost. An accessor that was sent in place of its token looks like
 * a custom token ID, and does not count.
 */
async function mayBeLost(call: Context, text: string): Promise<boolean> {
  if (!isServiceText(text) || (await tokenIdOfAccessor(call.tx, text)) !== undefined) return false;
  return mayLackWrites(call, 'token');
}

async function byText(call: Context, text: string): Promise<TokenEntry | undefined> {
  const deps = depsOf(call);
  return (await lookupToken(call.tx, deps, text)) ?? hiddenToken(call, await tokenIdOf(call.tx, deps, text));
}

/**
 * Finds a token that lookups cannot see, which may become valid again when its mount or namespace is recovered. Throws Refusal
 * 403 for one of another namespace.
 */
async function hiddenToken(call: Context, id: string | undefined): Promise<TokenEntry | undefined> {
  const { tx } = call;
  const entry = id === undefined ? undefined : await revocableToken(tx, depsOf(call), id);
  if (entry === undefined) return undefined;
  if (await isAccessibleNamespace(tx, entry.namespace)) return entry;
  throw permissionDenied();
}

async function revokeAndRespond(call: Context, entry: TokenEntry): Promise<Response> {
  refuseBatch(entry);
  await revokeTree(call.tx, depsOf(call), entry.id);
  return NO_CONTENT;
}

function refuseBatch(entry: TokenEntry): void {
  if (entry.type === 'batch') throw badRequest('batch tokens cannot be revoked');
}

export const revokeRoutes: readonly Route[] = [
  route(tokenRevoke, { update: revoke }),
  route(tokenRevokeSelf, { update: revokeSelf }),
  route(tokenRevokeAccessor, { update: revokeAccessor }),
  route(tokenRevokeOrphan, { update: revokeKeepingChildren }),
];
