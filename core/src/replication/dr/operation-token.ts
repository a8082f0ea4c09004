/**
 * Authorization of DR operations. The DR operation token is one per cluster, and only its hash is stored, under `own/`. A
 * workflow is a multi-step command such as `failover`. An orphan batch token whose policies grant the exact path is accepted too.
 * So are ordinary tokens where the data is the cluster's own: during a secondary's initial sync, and for leaving the role of a
 * replaced primary.
 */

import { equalConstantTime, fromHex, toHex, utf8 } from '../../base/bytes.ts';
import { inRanges } from '../../base/cidr.ts';
import type { Env } from '../../base/env.ts';
import { TOKEN_TEXT_BYTES_MAX } from '../../base/limits.ts';
import type { Memory } from '../../base/memory.ts';
import { badRequest, invalidToken, permissionDenied, Refusal } from '../../base/refusal.ts';
import { callerOf } from '../../model/logical/caller.ts';
import type { Caller } from '../../model/logical/context.ts';
import type { AccessRequest, Acl } from '../../model/policy/acl.ts';
import type { TokenDeps } from '../../model/tokens/deps.ts';
import { storedToken } from '../../model/tokens/lookup.ts';
import { isBatchText } from '../../model/tokens/token-text.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import { OPERATION_TOKEN_KEY } from './rows.ts';
import { TEXT } from './texts.ts';

/**
 * Any token of the set may run these. They change no role and reveal no secret: scripts generate the key pair of a demoted
 * cluster with the root token that they demoted it with.
 */
const FOR_ALL_TOKENS: ReadonlySet<string> = new Set(['sys/replication/dr/secondary/generate-public-key']);

const PROMOTE = 'sys/replication/dr/secondary/promote';
const UPDATE_PRIMARY = 'sys/replication/dr/secondary/update-primary';

/**
 * The paths of Vault that correspond to each of our workflows. A batch token that grants all of them also authorizes the
 * workflow, unless one of its rules names the workflow itself.
 */
export const WORKFLOW_GRANTS: ReadonlyMap<string, readonly string[]> = new Map([
  ['sys/replication/dr/failover', [PROMOTE]],
  ['sys/replication/dr/switchover', [PROMOTE]],
  ['sys/replication/dr/failback', [UPDATE_PRIMARY, PROMOTE]],
  ['sys/replication/dr/follow', [UPDATE_PRIMARY]],
  ['sys/replication/dr/lost-rekey/carry-over', [UPDATE_PRIMARY]],
  ['sys/replication/dr/lost-rekey/confirm', [UPDATE_PRIMARY]],
]);

const SPENT_TOKEN_KEY = 'own/replication/dr/spent-token';

/**
 * A plain SHA-256 is enough: the token has more than 120 bits of entropy, so there is nothing to guess, and
 * the row is encrypted besides.
 */
type Stored = { readonly sha256: string; readonly created: number };

export async function storeOperationToken(barrier: BarrierControl, env: Env, token: string): Promise<void> {
  await barrier.transact(async (tx) => {
    const stored: Stored = { sha256: toHex(env.crypto.sha256(utf8(token))), created: env.clock.now() };
    putJson(tx, OPERATION_TOKEN_KEY, stored);
  });
}

export async function deleteOperationToken(barrier: BarrierControl): Promise<void> {
  await barrier.transact(async (tx) => tx.delete(OPERATION_TOKEN_KEY));
}

/**
 * Keeps the operation token's hash as the spent token, before a workflow's promotion deletes it. Its holder can then repeat the
 * request and get the report.
 */
export async function spendOperationToken(tx: Tx): Promise<void> {
  const stored = await tx.get(OPERATION_TOKEN_KEY);
  if (stored !== undefined) tx.put(SPENT_TOKEN_KEY, stored);
}

async function isOperationToken(
  barrier: BarrierControl,
  env: Env,
  token: string,
  key = OPERATION_TOKEN_KEY,
): Promise<boolean> {
  const stored = await barrier.read((tx) => getJson<Stored>(tx, key));
  const expected = stored === undefined ? undefined : fromHex(stored.sha256);
  return expected !== undefined && equalConstantTime(env.crypto.sha256(utf8(token)), expected);
}

/**
 * Authenticates and authorizes `token` for a DR operation. Refusal 400 without a token, 403 for a wrong one. `serviceTokens`
 * means that the data is still the cluster's own, so its ordinary tokens are accepted.
 */
export async function authorizeDrOperation(
  barrier: BarrierControl,
  env: Env,
  request: {
    readonly token: string | undefined;
    readonly question: AccessRequest;
    readonly sudo: boolean;
    readonly serviceTokens: boolean;
    /** The request can change nothing, so a spent token is accepted. */
    readonly repeats?: boolean;
    /** '' when unknown. */
    readonly remoteAddress: string;
    readonly memory: Memory;
  },
): Promise<Caller | 'operation-token'> {
  const { token, question } = request;
  if (token === undefined || token === '') throw badRequest(TEXT.noOperationToken);
  if (token.length > TOKEN_TEXT_BYTES_MAX) throw permissionDenied();
  if (await isOperationToken(barrier, env, token)) return 'operation-token';
  if (request.repeats && (await isOperationToken(barrier, env, token, SPENT_TOKEN_KEY)))
    return 'operation-token';
  const batch = isBatchText(token);
  if (!batch && !request.serviceTokens && !FOR_ALL_TOKENS.has(question.path)) throw permissionDenied();
  const deps: TokenDeps = { env, cipher: barrier.cipher };
  return barrier.read(async (tx) => {
    const entry = await storedToken(tx, deps, token);
    if (entry === undefined) throw invalidToken();
    const { boundCidrs } = entry;
    // An attacker who has stolen the token does not learn that it is valid.
    if (boundCidrs.length > 0 && !inRanges(request.remoteAddress, boundCidrs)) throw invalidToken();
    // A parent may have been revoked on the primary after the last WAL entry that was replicated.
    const hasParent = !request.serviceTokens && batch && entry.parent !== '';
    if (hasParent) throw permissionDenied();
    const caller = await callerOf(tx, request.memory, entry, token, env);
    // No DR operation wraps its response.
    if (!isGranted(caller.acl, { ...question, wrapTtlMs: undefined }, request.sudo)) throw permissionDenied();
    return caller;
  });
}

export type StatusCaller = {
  readonly token: string;
  readonly remoteAddress: string;
  readonly memory: Memory;
};

/**
 * Whether a hardened listener shows the status to this token. No policy is checked: the status is public by default, and tokens
 * that were prepared for a failover name only its own paths. A tenant's token does not count. Nor does one with a use limit, such
 * as a wrapping token, because no use is spent here.
 */
export async function mayReadStatus(
  { barrier, env }: { readonly barrier: BarrierControl; readonly env: Env },
  { token, remoteAddress, memory }: StatusCaller,
  isPrimary: boolean,
): Promise<boolean> {
  if (token.length > TOKEN_TEXT_BYTES_MAX) return false;
  if (await isOperationToken(barrier, env, token)) return true;
  // Its holder has promoted this cluster, and reads the report.
  if (isPrimary && (await isOperationToken(barrier, env, token, SPENT_TOKEN_KEY))) return true;
  return barrier.read(async (tx) => {
    const entry = await storedToken(tx, { env, cipher: barrier.cipher }, token);
    if (entry === undefined || entry.namespace !== undefined || entry.numUses !== 0) return false;
    if (entry.boundCidrs.length > 0 && !inRanges(remoteAddress, entry.boundCidrs)) return false;
    // It refuses the token of a disabled entity.
    return callerOf(tx, memory, entry, token, env).then(
      () => true,
      (failure: unknown) => {
        if (failure instanceof Refusal && failure.status === 403) return false;
        throw failure;
      },
    );
  });
}

/**
 * Whether `acl` grants the operation, directly or through `WORKFLOW_GRANTS`. A rule that names the workflow, or grants it under
 * constraints that this request breaks, takes precedence.
 */
export function isGranted(acl: Acl, question: AccessRequest, sudo: boolean): boolean {
  const grants = (asked: AccessRequest) => {
    const answer = acl.decide(asked);
    return answer.allowed && (!sudo || answer.sudo);
  };
  if (grants(question)) return true;
  const { path, operation } = question;
  const performed = WORKFLOW_GRANTS.get(path);
  if (performed === undefined || acl.denies(question)) return false;
  if (acl.rulePath(path)?.startsWith(path) || acl.capabilities(path).includes(operation)) return false;
  return performed.every((other) => grants({ ...question, path: other, equivalents: [] }));
}
