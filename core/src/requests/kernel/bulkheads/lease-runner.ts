/** Runs an engine's external calls for a lease, whose mount may since have moved into a tenant's namespace. */

import { AssertionError } from '../../../base/assert.ts';
import type { Slot } from '../../../base/memory.ts';
import { badRequest } from '../../../base/refusal.ts';
import { SingleFlight } from '../../../base/single-flight.ts';
import { mountOfLease, type SecretLease } from '../../../model/leases/lease.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import type { RunExternal } from '../../../model/logical/external-call.ts';
import type { MountInstance, Mounts } from '../../../model/logical/instance.ts';
import { engineNamed } from '../../../model/mounts/catalog.ts';
import { CLOSED_REVOCATION, UNCONVERTED } from '../../../model/mounts/closed.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import { mayBeOfTenant } from '../namespaces/outside.ts';

type Deps = { readonly backends: readonly Backend[]; readonly mounts: Mounts; readonly store: Store };

/** Revocations in progress, by lease ID. The expiry job joins a revocation that a client has begun. */
const REVOCATIONS: Slot<SingleFlight<void>> = { create: () => new SingleFlight() };

/**
 * Returns the mount instance of a lease, and its runner for external calls (`reach`). `isConfined` means that the root namespace
 * issued the lease, but the mount now has only a tenant's rights.
 */
export async function externalRunnerForLease(
  { mounts, store }: Deps,
  lease: SecretLease,
): Promise<{ readonly instance: MountInstance; readonly reach: RunExternal; readonly isConfined: boolean }> {
  const { mount, isOfTenant } = await store.read(async (tx) => ({
    mount: lease.left && (await mountOfLease(tx, lease)),
    isOfTenant: await mayBeOfTenant(tx, lease.storage),
  }));
  const instance = mount ? mounts.of(mount) : mounts.at(lease);
  return {
    instance,
    reach: (work, options) =>
      instance.runExternal(work, { ...(isOfTenant && { asServer: false }), ...options }),
    isConfined: isOfTenant && lease.namespace === undefined,
  };
}

/** Revokes the secret of a lease in the external system, through its engine. */
export async function revokeSecret(deps: Deps, lease: SecretLease): Promise<void> {
  if (lease.mountType === UNCONVERTED) throw badRequest(CLOSED_REVOCATION);
  const secrets = engineNamed(deps.backends, lease.mountType)?.secrets;
  if (secrets === undefined)
    throw new AssertionError(`no engine can revoke a secret of type ${lease.mountType}`);
  const { instance, reach: run, isConfined } = await externalRunnerForLease(deps, lease);
  const issueTime = secrets.isLoan?.(lease.internal) ? undefined : lease.issueTime;
  const reach: RunExternal = (work, options) => run(work, { ...options, issueTime });
  await instance
    .memory(REVOCATIONS)
    .share(lease.id, () =>
      isConfined && secrets.revokeMoved
        ? secrets.revokeMoved(lease.internal, reach)
        : reach((external) => secrets.revoke(lease.internal, external, lease)),
    );
}

/** Calls the `promisedUntil` hook of the lease's engine. Returns undefined if the engine has none. */
export async function promisedUntil(deps: Deps, lease: SecretLease): Promise<number | undefined> {
  const query = engineNamed(deps.backends, lease.mountType)?.secrets?.promisedUntil;
  return (
    query &&
    (await externalRunnerForLease(deps, lease)).reach(
      (external) => query(lease.internal, lease.expireTime, external),
      { sparesOriginal: true },
    )
  );
}
