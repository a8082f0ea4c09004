/**
 * Restricts the clients for external services (`Outside`) that a mount in a namespace gets. Its administrator, the tenant,
 * chooses the hosts that it calls, so it must not send them the server's own credentials.
 */

import type { Outside } from '../../../base/outside.ts';
import { lastTenant } from '../../../model/leases/owned.ts';
import { parseMountPrefix } from '../../../model/mounts/mount.ts';
import { partMountBy } from '../../../model/mounts/part-search.ts';
import { loadProgress } from '../../../replication/performance/rows.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';

export type OutsideDeps = {
  readonly outside: Outside;
  /** `allow_server_credentials_in_namespaces`. */
  readonly sharesCredentials?: boolean | undefined;
};

/**
 * Whether a tenant may have configured the mount with this storage prefix, even if it is now hidden or disabled. During an
 * unfinished Merkle sync this is true of every shared mount, because a tenant's configuration may arrive before the move that put
 * the mount into its namespace.
 */
export async function mayBeOfTenant(tx: ReadTx, storage: string): Promise<boolean> {
  const id = parseMountPrefix(storage);
  if (!id.local && !tx.isOutsideSet && (await loadProgress(tx)).partial) return true;
  const mount = await partMountBy(tx, id, 'uuid', id.uuid);
  return (mount ? mount.namespace : await lastTenant(tx, id.uuid)) !== undefined;
}

/** Returns the `Outside` for a mount, without the server's own credentials unless `asServer` or the configuration allows them. */
export function outsideOf({ outside, sharesCredentials }: OutsideDeps, asServer: boolean): Outside {
  if (asServer || sharesCredentials) return outside;
  const { aws, databases } = outside;
  return {
    ...outside,
    google: undefined,
    podFiles: async () => ({ caPem: (await outside.podFiles()).caPem, token: undefined }),
    ...(aws && { aws: { call: (call, signal) => aws.call(call, signal), retries: aws.retries } }),
    ...(databases && {
      databases: {
        session: (lane, target, signal, work) =>
          databases.session(lane, { ...target, isConfined: true }, signal, work),
      },
    }),
  };
}
