/** Revokes dynamic secrets synchronously, while the caller waits, up to a limit. The expiry job revokes the rest. */

import { createScope, orAborted } from '../../../base/scope.ts';
import type { SecretLease } from '../../../model/leases/lease.ts';
import { secretsBelow, secretsLeftBy } from '../../../model/leases/owned.ts';
import { claimRevocation, dropLease } from '../../../model/leases/revoke.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { type MountEntry, mountRequestPath } from '../../../model/mounts/mount.ts';
import { mountOwner } from '../../../model/tokens/owner.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { revokeSecret } from '../../kernel/bulkheads/lease-runner.ts';
import { type Core, tokenDeps } from '../../kernel/core.ts';

/** The maximum number of secrets, and the maximum time, that a caller waits for. */
export const AWAITED_SECRETS_MAX = 256;
const AWAITED_MS_MAX = 15_000;

type Revocations = {
  readonly core: Core;
  readonly secrets: readonly SecretLease[];
  readonly force?: boolean;
};

/** Returns the secrets of a mount to revoke synchronously, including those from its former paths. */
export async function awaitedOfMount(tx: ReadTx, mount: MountEntry): Promise<readonly SecretLease[]> {
  const below = await secretsBelow(tx, mountOwner(mount), mountRequestPath(mount), AWAITED_SECRETS_MAX);
  return awaitedAmong([...below, ...(await secretsLeftBy(tx, mount.uuid, AWAITED_SECRETS_MAX))]);
}

/**
 * Chooses the secrets to revoke synchronously, without duplicates and up to the limit. An `unconfirmed` secret is still being
 * created, and cannot be revoked yet.
 */
export function awaitedAmong(secrets: readonly SecretLease[]): readonly SecretLease[] {
  const confirmed = secrets.filter(({ unconfirmed }) => !unconfirmed);
  return [...new Map(confirmed.map((secret) => [secret.id, secret])).values()].slice(0, AWAITED_SECRETS_MAX);
}

/** Revokes one secret after the other, and removes its lease. `failed` decides what to do when an engine fails. */
export async function revokeAwaited(
  { core, secrets, force = false }: Revocations,
  external: ExternalContext,
  failed: (secret: SecretLease, failure: unknown) => Promise<'stop' | 'remove the lease'>,
): Promise<true> {
  if (secrets.length === 0) return true;
  // The write comes first: a primary that may not write revokes nothing, and a crash forgets no revocation.
  await external.writeAll(async (tx) => {
    for (const { id } of secrets) await claimRevocation(tx, tokenDeps(core), id, force, AWAITED_MS_MAX);
  });
  const deadline = createScope(external.signal);
  void external.env.timers.sleep(AWAITED_MS_MAX, external.signal).then(deadline.end, deadline.end);
  for (const secret of secrets) {
    try {
      await orAborted(revokeSecret(core, secret), deadline.signal);
    } catch (failure) {
      if (deadline.signal.aborted || (await failed(secret, failure)) === 'stop') break;
    }
    await external.writeAll((tx) => dropLease(tx, secret.id));
  }
  return true;
}
