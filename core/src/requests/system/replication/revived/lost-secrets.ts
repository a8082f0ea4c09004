/**
 * Revokes secrets that a plugin issued in the lost writes. They stay valid in the external system, where they cannot be searched
 * for. The stranded lease has the data needed to revoke one, so it is stored on this cluster as a revoked lease, and the
 * expiration job revokes the secret.
 */
import { sameJson } from '../../../../base/json.ts';
import { badRequest } from '../../../../base/refusal.ts';
import {
  type LeaseRow,
  mountOfLease,
  putSecretLease,
  type SecretLease,
} from '../../../../model/leases/lease.ts';
import { revokeLease } from '../../../../model/leases/revoke.ts';
import type { RevivedCredential } from '../../../../model/logical/lost-writes.ts';
import { engineNamed } from '../../../../model/mounts/catalog.ts';
import { mountRequestPath } from '../../../../model/mounts/mount.ts';
import { LEASE_PREFIX } from '../../../../model/tokens/keys.ts';
import { getJson, parseJsonEntry } from '../../../../storage/barrier/json-entry.ts';
import type { Tx } from '../../../../storage/barrier/store.ts';
import { type Core, tokenDeps } from '../../../kernel/core.ts';
import type { LostChange } from '../stranded/lost-changes.ts';
import { hasMark, putMark } from '../stranded/marks.ts';

export const LOST_LEASE = 'lost-lease';

const NO_MOUNT = 'this cluster lacks its mount: put that back first, or revoke the secret manually';

/**
 * Returns a lost lease as a revived credential. `marks` are the storage keys that record that the change was applied. They
 * include put-back's, so neither command undoes or repeats the other.
 */
export async function lostSecret(
  core: Core,
  tx: Tx,
  change: LostChange,
  marks: readonly string[],
): Promise<RevivedCredential | undefined> {
  const { key, value, was } = change;
  const lost = value && key.startsWith(LEASE_PREFIX) ? parseJsonEntry<LeaseRow>(value) : undefined;
  if (lost?.kind !== 'secret') return undefined;
  const stranded = engineNamed(core.backends, lost.mountType)?.secrets?.stranded;
  if (!stranded?.isUntraceable(lost.internal)) return undefined;
  const here = await getJson<SecretLease>(tx, key);
  const isUnknown = was
    ? isConfirmation(change) && !sameJson(here?.internal, lost.internal)
    : here === undefined;
  if (!isUnknown) return undefined;
  for (const mark of marks) if (await hasMark(tx, mark)) return undefined;
  return {
    kind: LOST_LEASE,
    name: lost.id,
    path: lost.path,
    async revoke() {
      const mount = await mountOfLease(tx, lost);
      if (mount === undefined) throw badRequest(NO_MOUNT);
      await stranded.mustBeRevocable?.(lost.internal, await core.mounts.of(mount).view(tx));
      const hasMoved = mountRequestPath(mount) !== lost.mountPath;
      putSecretLease(tx, hasMoved ? { ...lost, left: true } : lost, here);
      await revokeLease(tx, tokenDeps(core), lost.id);
      for (const mark of marks) putMark(tx, mark);
    },
  };
}

/**
 * Whether the lost change confirms a lease that was stored before the secret was issued. This cluster then has only that
 * preliminary lease, which may lack the name of the secret.
 */
function isConfirmation({ first }: LostChange): boolean {
  const lease = first && parseJsonEntry<SecretLease>(first);
  return lease !== undefined && (lease.renewingUntil ?? lease.lastRenewal ?? lease.attempts) === undefined;
}
