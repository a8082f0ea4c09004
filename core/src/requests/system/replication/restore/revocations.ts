/**
 * Keeps the tokens, leases, lockouts and namespace locks as restricted as they are in the live data. Their differences are handed
 * to `applyRestrictions` as one lost WAL entry. The stranded set of the restore would not do: it has no deletions from before the
 * retained WAL.
 */

import { LOCKS } from '../../../../backends/auth/lockout/locks.ts';
import { type Bytes, EMPTY } from '../../../../base/bytes.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { dueLeaseAt } from '../../../../model/leases/expiry.ts';
import type { SecretLease } from '../../../../model/leases/lease.ts';
import { JOBS } from '../../../../model/leases/revoke-prefix.ts';
import { CHILDREN, type NamespaceEntry } from '../../../../model/namespaces/registry.ts';
import {
  authLeaseId,
  IMPORTED_BATCH_KEY,
  LEASE_EXPIRES_PREFIX,
  LEASE_PREFIX,
  leaseExpiryKey,
  leaseKey,
  PARENT_PREFIX,
  TOKEN_LEASE_ID_PATTERN,
  TOKEN_PREFIX,
  tokenKey,
} from '../../../../model/tokens/keys.ts';
import { revocableToken } from '../../../../model/tokens/lookup.ts';
import type { TokenEntry } from '../../../../model/tokens/token.ts';
import type { LocatedStrandedSet } from '../../../../replication/operations/stranded-survey.ts';
import { setOfEntries } from '../../../../replication/skeleton/stranded/save.ts';
import { padded } from '../../../../replication/skeleton/stranded/set.ts';
import { getJson, putJson } from '../../../../storage/barrier/json-entry.ts';
import type { Tx } from '../../../../storage/barrier/store.ts';
import { DamagedEntry, type Op } from '../../../../storage/ledger/ledger.ts';
import { encodeRecord } from '../../../../storage/ledger/wal/record.ts';
import { tokenDeps } from '../../../kernel/core.ts';
import { NARROWED, REVIVED } from '../stranded/marks.ts';
import { applyRestrictions } from '../stranded/narrow.ts';
import { type Restoring, writeEach } from './restoring.ts';

const RESTRICTED = [
  TOKEN_PREFIX,
  PARENT_PREFIX,
  LEASE_PREFIX,
  LEASE_EXPIRES_PREFIX,
  JOBS,
  LOCKS,
  CHILDREN,
  IMPORTED_BATCH_KEY,
];

export async function keepRevocations(restoring: Restoring): Promise<void> {
  const { staged, live, differing } = restoring;
  const ops = await revokingOps(restoring);
  const { failed } =
    ops.length > 0 ? await applyRestrictions(staged, await asStrandedSet(restoring, ops)) : { failed: [] };
  if (failed[0] !== undefined) throw badRequest(`${failed[0].path}: ${failed[0].reason}`);
  const tokens = differing.filter((key) => key.startsWith(TOKEN_PREFIX));
  await writeEach(restoring, tokens, (tx, key) => shortenToken(tx, live, key));
}

/** A stranded set that was applied after the restore point is not applied again. */
export async function keepNarrowedSets(restoring: Restoring): Promise<void> {
  const { live, differing, revives } = restoring;
  const keys = differing.filter((key) => Object.values(NARROWED).some((prefix) => key.startsWith(prefix)));
  await writeEach(restoring, keys, async (tx, key) => {
    const mark = await live.get(key);
    if (mark !== undefined) tx.put(key, revives ? REVIVED : mark);
  });
}

async function revokingOps(restoring: Restoring): Promise<readonly Op[]> {
  const { core, staged, differing, pace } = restoring;
  const ops: Op[] = [];
  for (const key of differing) {
    await pace();
    if (!RESTRICTED.some((prefix) => key.startsWith(prefix))) continue;
    const stored = await staged.barrier.ledger.begin().get(key);
    // What is damaged counts as revoked.
    const value = await core.barrier.ledger.begin().get(key).catch(unlessDamaged);
    if (await mayRevoke(restoring, key, stored, value))
      ops.push({ key, value, was: stored && core.env.crypto.sha256(stored) });
  }
  return ops;
}

async function mayRevoke(
  { staged, past, live }: Restoring,
  key: string,
  stored: Bytes | undefined,
  value: Bytes | undefined,
): Promise<boolean> {
  // Without its lease, a token that has expired counts as revoked. It may have been renewed for a shorter time.
  if (TOKEN_LEASE_ID_PATTERN.test(key)) return false;
  // A new expiry shows a renewal, unless it is the next attempt of a revocation.
  if (stored === undefined && key.startsWith(LEASE_EXPIRES_PREFIX))
    return (await getJson<SecretLease>(live, leaseKey(dueLeaseAt(key).id)))?.attempts === undefined;
  if (stored === undefined) return key.startsWith(LOCKS) || key.startsWith(JOBS);
  // A deleted namespace returns.
  if (key.startsWith(CHILDREN)) return (await getJson<NamespaceEntry>(live, key))?.lock !== undefined;
  if (key.startsWith(PARENT_PREFIX))
    return (await live.get(tokenKey(key.slice(key.lastIndexOf('/') + 1)))) !== undefined;
  if (!key.startsWith(TOKEN_PREFIX)) return true;
  // Most tokens that are gone have expired in the restored data too.
  if (value === undefined)
    return (await revocableToken(past, tokenDeps(staged), key.slice(TOKEN_PREFIX.length))) !== undefined;
  // It shows that its parent was revoked alone.
  return (await getJson<TokenEntry>(past, key))?.parent !== (await getJson<TokenEntry>(live, key))?.parent;
}

function unlessDamaged(error: unknown): undefined {
  if (!(error instanceof DamagedEntry)) throw error;
}

async function asStrandedSet({ core }: Restoring, ops: readonly Op[]): Promise<LocatedStrandedSet> {
  const { env, barrier } = core;
  const empty = setOfEntries({ env, barrier, setId: '', cause: 'restore' }, 'differences');
  const { epoch, index, hash } = empty.head;
  // Every token of the restored data is older than this entry.
  const time = env.clock.now() + 1;
  const set = {
    ...empty,
    from: index,
    firstTime: time,
    lastTime: time,
    records: 1,
    operations: ops.length,
    complete: true,
  };
  const stored = [
    { key: `${set.id}/keyring`, value: await barrier.read((tx) => barrier.keyringToKeep(tx)) },
    {
      key: `${set.id}/record/${padded(index)}/${padded(0)}`,
      value: encodeRecord({ epoch, index, time, previousHash: hash, ops }),
    },
  ];
  const rows = async (prefix: string, after: string) =>
    stored.filter(({ key }) => key.startsWith(prefix) && key > after);
  return { set, keeper: '', rows };
}

/** A token gets back neither the uses that it has spent, nor the time that a renewal took from it. */
async function shortenToken(tx: Tx, live: Tx, key: string): Promise<void> {
  const [token, now] = [await getJson<TokenEntry>(tx, key), await getJson<TokenEntry>(live, key)];
  if (token === undefined || now === undefined) return;
  const { expireTime: before = 0 } = token;
  const { expireTime = before } = now;
  if (expireTime < before) {
    tx.delete(leaseExpiryKey(before, authLeaseId(token)));
    tx.put(leaseExpiryKey(expireTime, authLeaseId(token)), EMPTY);
    putJson(tx, key, { ...now, parent: token.parent });
  } else if (now.numUses < token.numUses) putJson(tx, key, { ...token, numUses: now.numUses });
}
