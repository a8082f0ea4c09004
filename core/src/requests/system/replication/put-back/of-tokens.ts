/**
 * Put-back rules for tokens, leases and user lockouts. Tokens are never put back; their rules only give the reason. `lost` is the
 * stranded value, and `here` this cluster's. `untouched` means that this cluster has not changed the entry since the failover.
 */

import { takeoverBy } from '../../../../backends/accounts/found-users.ts';
import { LOCKS, type Lock } from '../../../../backends/auth/lockout/locks.ts';
import { foldersAbove } from '../../../../base/folders.ts';
import { namespacePath } from '../../../../base/namespace.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { type LeaseRow, putSecretLease, type SecretLease } from '../../../../model/leases/lease.ts';
import { revokeLease } from '../../../../model/leases/revoke.ts';
import { endedLease } from '../../../../model/logical/ended.ts';
import { wasEnded } from '../../../../model/logical/ended-marks.ts';
import {
  copyRows,
  type LostRows,
  type LostRule,
  lostDocument,
  NARROWS,
  nameBelow,
  namedRows,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
  REVOKES,
  versionsOf,
} from '../../../../model/logical/lost-writes.ts';
import { engineNamed } from '../../../../model/mounts/catalog.ts';
import { mountPrefix } from '../../../../model/mounts/mount.ts';
import { findMountInCluster } from '../../../../model/mounts/table.ts';
import { type BatchKeys, batchKeys } from '../../../../model/tokens/imported/batch-keys.ts';
import {
  ENDED_LEASE_PREFIX,
  IMPORTED_BATCH_KEY,
  LEASE_PREFIX,
  leaseKey,
  TOKEN_PREFIX,
} from '../../../../model/tokens/keys.ts';
import type { TokenEntry } from '../../../../model/tokens/token.ts';
import { getJson, parseJsonEntry, putJson } from '../../../../storage/barrier/json-entry.ts';
import { type Core, tokenDeps } from '../../../kernel/core.ts';

const TOKENS =
  'Tokens, token renewals and cubbyholes cannot be put back, because the token may have been revoked since. Clients must log in again.';
const REVOCATIONS =
  'These tokens were revoked or ran out. A rejoin repeats the revocations by itself, except those that a copy made.';
const UNDONE_REVOCATIONS =
  'These tokens were revoked or ran out. They stay so, unless a restore had -revive-credentials: then revoke those that must not work.';

const REVOKED = 'this cluster has revoked the secret of this lease';
const PERHAPS_REVOKED =
  'a client may have revoked this lease; to end its secret, put it back with its cas and revoke it';

export function tokenRules(core: Core): readonly LostRule[] {
  return [
    {
      kind: 'token',
      reason: TOKENS,
      pathOf(key, _mount, value) {
        const stored = key.startsWith(TOKEN_PREFIX) ? value() : undefined;
        return stored && `/${parseJsonEntry<TokenEntry>(stored).path}`;
      },
    },
    {
      kind: 'token',
      reason: REVOCATIONS,
      afterRestore: UNDONE_REVOCATIONS,
      pathOf: (key) => (key.startsWith(TOKEN_PREFIX) ? '/auth/token/revoke' : undefined),
    },
    {
      kind: 'token',
      reason: TOKENS,
      pathOf: (key) =>
        key.startsWith('local/cubbyhole/') ? `/cubbyhole/${key.split('/').slice(3).join('/')}` : undefined,
    },
    {
      ...namedRows('config', IMPORTED_BATCH_KEY, 'import/batch-tokens'),
      async restrictions({ tx, env }, rows) {
        const until = lostDocument<BatchKeys>(rows)?.window?.until ?? 0;
        return until < ((await batchKeys(tx, env))?.window?.until ?? 0) ? [REVOKES] : [];
      },
    },
    {
      ...namedRows('lease', LEASE_PREFIX, 'leases/'),
      plan: (at, rows) => planLease(core, at, rows),
      otherwise: 'These leases were revoked or ran out, or their mount is missing here.',
    },
    lockRule(core),
  ];
}

function lockRule({ lockout }: Core): PutBack {
  const accessorOf = (rows: LostRows) => nameBelow(LOCKS, rows).split('/')[0] ?? '';
  return {
    ...namedRows('lockout', LOCKS, 'locked-users/'),
    locate: async (_at, rows) => `locked-users/${accessorOf(rows)}`,
    async plan(at, rows) {
      const { lost, here } = await versionsOf<Lock>(at, rows);
      const name = (lost ?? here)?.user ?? '';
      const copy = { ...(await copyRows(at, rows)), name };
      if (lost === undefined) return { ...copy, apply: () => lockout.unlock(at.tx, accessorOf(rows), name) };
      return lost.until <= Math.max(at.env.clock.now(), here?.until ?? 0) ? { ...copy, state: 'same' } : copy;
    },
    restrictions: async (_at, _rows, { action }) => (action === 'write' ? [NARROWS] : []),
  };
}

/**
 * Plans the put-back of a secret's lease. After a failover, this cluster searches external systems for users that have no lease
 * (orphans), and gives each a lease of its own. A takeover replaces that lease with the lost one, unless the user was already
 * deleted.
 */
async function planLease(core: Core, at: PutBackContext, rows: LostRows): Promise<PutBackPlan | undefined> {
  const { tx, untouched, env } = at;
  const lost = lostDocument<LeaseRow>(rows);
  // A lost revocation is repeated by the cluster itself (stranded/endings.ts).
  if (lost?.kind !== 'secret' || lost.attempts !== undefined) return undefined;
  const found = await findMountInCluster(tx, lost.path);
  if (found === undefined || mountPrefix(found.mount) !== lost.storage) return undefined;
  const here = await getJson<SecretLease>(tx, leaseKey(lost.id));
  const now = env.clock.now();
  const user = engineNamed(core.backends, lost.mountType)?.secrets?.serialOf?.(lost.internal);
  const takeover =
    user && (await takeoverBy(lost, user, { tx, view: await core.mounts.at(lost).view(tx), now }));
  const ended =
    takeover?.kind === 'deleted' ||
    (here === undefined ? !untouched : here.attempts !== undefined || here.revoked === true);
  const isCovered =
    here === undefined
      ? takeover?.kind === 'redundant'
      : !here.unconfirmed && here.expireTime >= lost.expireTime;
  const same = ended ? lost.expireTime <= now : isCovered;
  const revoked = here === undefined ? await wasRevoked(at, lost) : 'no';
  const isDoubtful = revoked === 'perhaps' && lost.expireTime > now;
  return {
    action: 'write',
    state: same ? 'same' : untouched && !ended && !isDoubtful ? 'ready' : 'conflict',
    ...(isDoubtful && { danger: PERHAPS_REVOKED }),
    ...(ended && { danger: REVOKED }),
    async announce() {
      // The search for orphaned secrets dropped this secret's user under a lease of its own. The holder does not know that lease
      // ID, so record the end under the lost one.
      const needsNotice = ended && at.isNew && untouched && !at.wasPutBack && !lost.unconfirmed;
      const key = ENDED_LEASE_PREFIX + lost.id;
      if (needsNotice && (await tx.get(key)) === undefined) putJson(tx, key, { revoked: true });
    },
    async apply() {
      if (ended) throw badRequest(REVOKED);
      if (takeover?.kind === 'possible') takeover.apply();
      putSecretLease(tx, lost, here);
      if (revoked === 'yes') await revokeLease(tx, tokenDeps(core), lost.id);
    },
  };
}

/** Whether a client has revoked the lease on this cluster. `yes` only for a request that would have revoked it, had it been here. */
async function wasRevoked(at: PutBackContext, { id, namespace }: SecretLease): ReturnType<typeof wasEnded> {
  const own = namespacePath(namespace);
  const ancestors = foldersAbove(own);
  const results = new Set<string>();
  // The ID may be relative to any ancestor, and an ancestor accepts the revocation of an unknown ID too.
  for (const asked of ancestors)
    for (const from of ancestors) {
      const ended = await wasEnded(at, endedLease(asked, 'id', id.slice(from.length)));
      results.add(ended === 'yes' && asked !== own ? 'perhaps' : ended);
    }
  for (const prefix of foldersAbove(`${id.slice(own.length)}/`).slice(1)) {
    const ended = await wasEnded(at, endedLease(own, 'prefix', prefix));
    // If the point of divergence is unknown, the lease may be newer than the revocation.
    results.add(ended === 'yes' && at.fork === undefined ? 'perhaps' : ended);
  }
  return results.has('yes') ? 'yes' : results.has('perhaps') ? 'perhaps' : 'no';
}
