/**
 * Which kinds of token may run a DR operation, by the role of this cluster. The mode `bootstrapping` is a new secondary during
 * its initial sync. operation-token.ts checks the token itself.
 */

import { pastedText } from '@holdfast/api/text';
import { Memory } from '../../base/memory.ts';
import { badRequest, permissionDenied } from '../../base/refusal.ts';
import type { Caller } from '../../model/logical/context.ts';
import type { AccessRequest } from '../../model/policy/acl.ts';
import type { DrContext } from './context.ts';
import { authorizeDrOperation, WORKFLOW_GRANTS } from './operation-token.ts';
import { TEXT } from './texts.ts';

const PRIMARY_PATHS = 'sys/replication/dr/primary/';
const FOLLOW = 'sys/replication/dr/follow';
const GENERATE_PUBLIC_KEY = 'sys/replication/dr/secondary/generate-public-key';

export type DrRequest = {
  readonly token: string | undefined;
  readonly path: string;
  readonly body: Readonly<Record<string, unknown>>;
  /** The request that the token's policies must allow. By default `update` on `path`. */
  readonly question?: AccessRequest;
  readonly sudo?: boolean;
  readonly remoteAddress?: string;
  /** Caches the token's compiled policies. */
  readonly memory?: Memory;
};

/** Authorizes a DR operation, and returns its caller. `isFollowing` says whether this secondary is connected to its primary. */
export async function authorizeDrRequest(
  { deps, state }: DrContext,
  { token, path, body, question, sudo = false, remoteAddress = '', memory = new Memory() }: DrRequest,
  isFollowing: () => boolean,
): Promise<Caller | 'operation-token'> {
  const { mode } = state.row();
  const fenced = state.role() === 'fenced';
  // This is the only DR operation of a cluster that is not yet a secondary. Its own tokens authorize it.
  const own = mode === 'disabled' && path === GENERATE_PUBLIC_KEY;
  // A workflow (failover, switchover, follow) may be repeated after it has changed the role. The repeated request only waits and
  // gets the report.
  const repeats = state.role() === 'primary' ? WORKFLOW_GRANTS.has(path) : path === FOLLOW && isFollowing();
  if (mode !== 'secondary' && mode !== 'bootstrapping' && !own && !fenced && !repeats)
    throw badRequest(TEXT.notSecondary);
  // Without a secondary's data, the error for a missing operation token would mislead.
  if (own && (token === undefined || token === '')) throw permissionDenied();
  const field = body['dr_operation_token'];
  // A fenced primary accepts its own tokens for leaving that role.
  const leaves = fenced && (path.startsWith(PRIMARY_PATHS) || path === FOLLOW);
  // Apply all received WAL entries first, so that a policy that this secondary has acknowledged is in force for the batch token
  // that promotes it.
  await deps.barrier.ledger.inbox?.drain();
  return authorizeDrOperation(deps.barrier, deps.env, {
    token: typeof field === 'string' && field !== '' ? pastedText(field) : token,
    question: question ?? { operation: 'update', path, body, wrapTtlMs: undefined },
    serviceTokens: mode === 'bootstrapping' || own || repeats || leaves,
    repeats,
    sudo,
    remoteAddress,
    memory,
  });
}
