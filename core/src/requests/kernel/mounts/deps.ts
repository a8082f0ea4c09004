/** Builds the dependencies of mounting and unmounting from a core. */

import { sameNamespace } from '../../../base/namespace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { needsStorage } from '../../../model/leases/owned.ts';
import { revokePrefix } from '../../../model/leases/revoke-prefix.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import type { MountDeps } from '../../../model/mounts/lifecycle.ts';
import { type MountEntry, mountPrefix, mountRequestPath } from '../../../model/mounts/mount.ts';
import type { MovePosition } from '../../../model/mounts/moves.ts';
import { STAGED } from '../../../model/mounts/staging.ts';
import { mountOwner } from '../../../model/tokens/owner.ts';
import { currentEpoch } from '../../../replication/performance/rows.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { type Core, tokenDeps } from '../core.ts';

const HAS_SECRETS =
  'the mount was not moved: its leases must be revoked before it changes its namespace. Try again when sys/leases/revoke-prefix has finished, or abandon them with sys/leases/revoke-force';

/**
 * Whether a moved mount's secrets stay valid when their leases are removed. `moved` is the mount at its new path, or undefined if
 * it was disabled.
 */
export function secretsOutliveMove({ backends }: Core, moved: MountEntry | undefined): boolean {
  return moved !== undefined && backendAt(backends, moved)?.secrets?.outlivesMove === true;
}

export function mountDeps(core: Core): MountDeps {
  return {
    env: core.env,
    catalog: core.backends,
    maxLeaseTtlMs: core.config.maxLeaseTtlMs,
    async revokeLeases(tx, mount, moved) {
      const path = mountRequestPath(mount);
      // The other namespace may lack the credentials to revoke them, and its administrator may change the configuration.
      if (
        moved !== undefined &&
        !sameNamespace(mount.namespace, moved.namespace) &&
        (await needsStorage(tx, mountPrefix(mount), path))
      )
        throw new Refusal(409, HAS_SECRETS);
      await revokePrefix(tx, tokenDeps(core), path, {
        force: false,
        owner: mountOwner(mount),
        releases: secretsOutliveMove(core, moved),
      });
    },
    isStaged: (uuid) => core.memory.of(STAGED).has(uuid),
    walIndex: () => core.barrier.ledger.head().index,
    position: (tx) => movePosition(core, tx),
    removed: (mount) => core.mounts.disabled(mount),
  };
}

/** Returns the current WAL index and epochs, which are recorded with a mount's move. */
export async function movePosition({ barrier }: Core, tx: ReadTx): Promise<MovePosition> {
  const { index, epoch } = barrier.ledger.head();
  const { counter } = await currentEpoch(inNamespace(tx, undefined));
  return { index, epoch: epoch.counter, performanceEpoch: counter };
}
