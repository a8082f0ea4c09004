/** The hooks through which performance replication calls the layers above it. */

import { Refusal } from '../base/refusal.ts';
import { revokePrefix } from '../model/leases/revoke-prefix.ts';
import type { Json } from '../model/logical/request.ts';
import { createLocalMounts } from '../model/mounts/builtin.ts';
import type { PeerCall, PerformanceHooks } from '../replication/performance/deps.ts';
import { POSITION_CALL } from '../replication/performance/protocol/position.ts';
import { type Core, tokenDeps } from '../requests/kernel/core.ts';
import {
  type Handle,
  serveIdentityCall,
  serveRequestCall,
} from '../requests/kernel/forwarding/from-secondary.ts';
import { IDENTITY_CALL, REQUEST_CALL } from '../requests/kernel/forwarding/messages.ts';
import { secretsOutliveMove } from '../requests/kernel/mounts/deps.ts';
import { MOUNT_MESSAGE_CALL, serveMountMessage } from '../requests/kernel/mounts/messages.ts';
import { PLUGIN_LEASE_CALL, servePluginLease } from '../requests/kernel/plugins/lease-calls.ts';

type Serve = (core: Core, call: PeerCall, handle: Handle) => Promise<Json>;

const CALLS: ReadonlyMap<string, Serve> = new Map<string, Serve>([
  [REQUEST_CALL, serveRequestCall],
  [IDENTITY_CALL, serveIdentityCall],
  [MOUNT_MESSAGE_CALL, serveMountMessage],
  [PLUGIN_LEASE_CALL, servePluginLease],
  [POSITION_CALL, async () => ({})],
]);

/** The core is built after replication, so `core` is called only when a hook runs. */
export function performanceHooks(core: () => Core, handle: Handle): PerformanceHooks {
  return {
    async revokePrefix(tx, prefix, owner, leasesMax, moved) {
      const { revoked, more } = await revokePrefix(tx, tokenDeps(core()), prefix, {
        force: false,
        owner,
        leasesMax,
        releases: secretsOutliveMove(core(), moved),
      });
      return revoked > 0 || more;
    },
    mountRemoved: (mount) => core().mounts.disabled(mount),
    prepareSecondary: (tx) => createLocalMounts(tx, core().env),
    async serveCall(call) {
      const serve = CALLS.get(call.name);
      if (serve !== undefined) return serve(core(), call, handle);
      throw new Refusal(
        501,
        `the performance primary does not know the call ${JSON.stringify(call.name)}: upgrade it`,
      );
    },
  };
}
