/** What mounting and unmounting need from a core. */

import { revokePrefix } from '../leases/revoke-prefix.ts';
import type { MountDeps } from '../mounts/lifecycle.ts';
import type { Core } from './core.ts';
import { tokenDeps } from './steps.ts';

export function mountDeps(core: Core): MountDeps {
  return {
    env: core.env,
    catalog: core.backends,
    isAlone: core.replication.drMode() === 'disabled',
    maxLeaseTtlMs: core.config.maxLeaseTtlMs,
    async revokePrefix(tx, prefix) {
      await revokePrefix(tx, tokenDeps(core), prefix, { force: false });
    },
    removed: (mount) => core.mounts.disabled(mount),
  };
}
