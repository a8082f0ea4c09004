/**
 * Computes how many DR secondaries must confirm a request's writes before the response. The result is one `DurabilityDemand` for
 * each mount that the request may change. A synchronous mount has its own `durability` setting, and `secondaries: undefined`
 * means the server's default.
 */

import type { Endpoint } from '@holdfast/api';
import { namespacePath } from '../../../base/namespace.ts';
import { durabilityBelow, durabilityOf, synchronousMounts } from '../../../model/mounts/durability.ts';
import { type MountEntry, mountRequestPath } from '../../../model/mounts/mount.ts';
import { mountPath } from '../../../model/mounts/mount-path.ts';
import { findMountInCluster } from '../../../model/mounts/table.ts';
import { LEASE_PREFIX } from '../../../model/tokens/keys.ts';
import type { DurabilityDemand } from '../../../replication/dr/safety/write-guard.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { Core } from '../core.ts';
import type { Pass } from '../matrix/pass.ts';

/** The number of synchronous mounts that are checked for leases. The next one is assumed to have some. */
const ISSUERS_MAX = 32;
const LEASES_FOLDER = 'local/lease/';

/** Returns the number of secondaries that must confirm a write to `mount`. */
export function demandOfMount({ replication }: Core, mount: MountEntry): DurabilityDemand {
  const secondaries = mount.config.durability;
  return {
    path: mountRequestPath(mount),
    secondaries:
      secondaries === undefined
        ? undefined
        : durabilityOf(mount, replication.performance.mode() === 'secondary'),
  };
}

/** Whether an endpoint can change the data of mounts other than its own, as a token revocation or an unmount does. */
export function changesOtherMounts({ backend, fields, changesMount, revokes }: Endpoint): boolean {
  if (backend !== 'sys') return revokes === 'token';
  return changesMount !== undefined || Object.values(fields).some(({ locatesMount }) => locatesMount);
}

/**
 * Returns the durability requirement of each mount that the request may change. A renewal is marked with whether it is the
 * request's only write.
 */
export async function demandsOf(pass: Pass): Promise<readonly DurabilityDemand[]> {
  const demands = await demandsOfMounts(pass);
  if (!pass.target.route.endpoint.renews) return demands;
  const renewal = writesOnlyRenewal(pass) ? 'alone' : 'among-writes';
  return demands.map((demand) => ({ ...demand, renewal }));
}

/** Whether a renewal wrote nothing else. It may also spend a use of its caller's token, or change the groups of an entity. */
function writesOnlyRenewal({ touched, target }: Pass): boolean {
  const others = new Set(touched?.written.filter((key) => !key.startsWith(LEASES_FOLDER)));
  const renewedTokens = target.route.endpoint.backend === 'sys' ? 0 : 1;
  return touched !== undefined && others.size <= renewedTokens;
}

async function demandsOfMounts({
  core,
  request,
  target,
  validated,
  response,
}: Pass): Promise<readonly DurabilityDemand[]> {
  const { endpoint } = target.route;
  const own = demandOfMount(core, response?.admitted?.mount ?? target.mount);
  if (!changesOtherMounts(endpoint)) return [own];
  if (endpoint.revokes === 'token')
    return own.secondaries === 0
      ? [own]
      : [own, ...(await core.store.read((tx) => issuers(tx, namespacePath(request.namespace))))];
  const given = Object.entries(endpoint.fields).map(
    ([name, { locatesMount }]) => locatesMount && validated?.fields[name],
  );
  const paths = [endpoint.changesMount, ...given]
    .filter(Boolean)
    .map((path) => namespacePath(request.namespace) + mountPath(String(path)));
  if (paths.length === 0) return [own];
  return (await core.store.read((tx) => Promise.all(paths.map((path) => demandsAt(core, tx, path))))).flat();
}

async function demandsAt(core: Core, tx: ReadTx, path: string): Promise<readonly DurabilityDemand[]> {
  const found = await findMountInCluster(tx, path);
  if (found !== undefined) return [demandOfMount(core, found.mount)];
  // Other mounts below the prefix may use the server's default.
  return [undefined, await durabilityBelow(tx, path)].map((secondaries) => ({ path, secondaries }));
}

/**
 * Returns the synchronous mounts whose credentials may be revoked with a token. The token cannot be used to find them: its tree
 * may be of any size, and a repeated revocation no longer finds it. But it has no leases outside its namespace.
 */
async function issuers(tx: ReadTx, namespace: string): Promise<readonly DurabilityDemand[]> {
  const found: DurabilityDemand[] = [];
  for (const [at, mount] of (await synchronousMounts(tx, ISSUERS_MAX + 1)).entries()) {
    if (at < ISSUERS_MAX && !mount.path.startsWith(namespace)) continue;
    if (
      at === ISSUERS_MAX ||
      /(?:^|\/)auth\//.test(mount.path) ||
      (await tx.scan(LEASE_PREFIX + mount.path, 1)).length > 0
    )
      found.push(mount);
  }
  return found;
}
