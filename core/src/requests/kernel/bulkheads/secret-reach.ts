/** How an engine reaches the external system for a lease, whose mount may have become a tenant's since. */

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

/** By lease ID. The expiry job joins a revocation that a client has begun. */
const REVOCATIONS: Slot<SingleFlight<void>> = { create: () => new SingleFlight() };

/** `isConfined`: the root namespace issued the lease, and the mount now gets only a tenant's rights. */
export async function reachOfLease(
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
    reach: (work, options) => instance.reach(work, { ...(isOfTenant && { asServer: false }), ...options }),
    isConfined: isOfTenant && lease.namespace === undefined,
  };
}

/** Has the engine of a lease revoke its secret in the external system. */
export async function revokeSecret(deps: Deps, lease: SecretLease): Promise<void> {
  if (lease.mountType === UNCONVERTED) throw badRequest(CLOSED_REVOCATION);
  const secrets = engineNamed(deps.backends, lease.mountType)?.secrets;
  if (secrets === undefined)
    throw new AssertionError(`no engine can revoke a secret of type ${lease.mountType}`);
  const { instance, reach, isConfined } = await reachOfLease(deps, lease);
  await instance
    .memory(REVOCATIONS)
    .share(lease.id, () =>
      isConfined && secrets.revokeMoved
        ? secrets.revokeMoved(lease.internal, reach)
        : reach((world) => secrets.revoke(lease.internal, world, lease)),
    );
}

export async function promisedUntil(deps: Deps, lease: SecretLease): Promise<number | undefined> {
  const ask = engineNamed(deps.backends, lease.mountType)?.secrets?.promisedUntil;
  return (
    ask && (await reachOfLease(deps, lease)).reach((world) => ask(lease.internal, lease.expireTime, world))
  );
}
