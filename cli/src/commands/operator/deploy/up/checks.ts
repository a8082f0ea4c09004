/** Preconditions that are checked before `operator deploy up` changes anything, and before the second site's data is replaced. */

import { existsSync } from 'node:fs';
import type { Site } from '@holdfast/server/deploy/description';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import { Failure, RequestError } from '../../../../failure.ts';
import type { Cluster } from './cluster.ts';
import { addressesOf, healthAt } from './nodes.ts';
import { allOf, allowing, DR, hasStatus } from './requests.ts';
import type { Run } from './run.ts';

/** How long servers that were just started may take to open their listeners. */
const START_MS_MAX = 10_000;

const NO_POD =
  'Its service leads only to a pod that is active, or to the first of pods that are all empty. See docs/kubernetes.md#the-address-refuses-connections.';

/** The built-in entries of a new cluster, by path. Paths with a final slash are listed. */
const BUILT_IN: Readonly<Record<string, readonly string[]>> = {
  'sys/mounts': ['sys/', 'identity/', 'cubbyhole/'],
  'sys/auth': ['token/'],
  'sys/audit': [],
  'sys/namespaces/': [],
  'sys/policies/acl/': ['default', 'root'],
  'sys/policies/password/': [],
  'sys/quotas/rate-limit/': [],
  'sys/quotas/lease-count/': [],
  [`${DR}/backup/config/`]: [],
  'auth/token/roles/': [],
  'cubbyhole/': [],
  'identity/entity/name/': [],
  'identity/group/name/': [],
  'identity/mfa/method/': [],
  'identity/oidc/key/': ['default'],
  'identity/oidc/role/': [],
  'identity/oidc/client/': [],
  'identity/oidc/scope/': [],
  'identity/oidc/provider/': ['default'],
  'identity/oidc/assignment/': ['allow_all'],
};

/** Checks that every node responds, and has the described storage and seal. */
export async function checkNodes(run: Run): Promise<void> {
  const problems = await allOf(
    run.options.description.sites.flatMap((site) =>
      addressesOf(site).map((address) => problemsAt(run, site, address)),
    ),
  );
  if (problems.flat().length > 0)
    throw new Failure(
      2,
      ['Nothing was changed, because not all nodes are ready:', ...problems.flat()].join('\n  '),
    );
}

/**
 * Checks the nodes and the clusters against the saved state, and that a new deployment would not overwrite the key files of an
 * earlier cluster. Changes nothing on the servers.
 */
export async function checkDeployment(run: Run, clusters: readonly Cluster[]): Promise<void> {
  await checkNodes(run);
  await allOf(clusters.map((cluster) => run.until(() => checkState(cluster))));
  if (run.state.rebuild || run.state.sites[0].clusterId !== undefined) return;
  const { keyShares } = run.options.description;
  const names = [
    ...Array.from({ length: keyShares }, (_, at) => LAYOUT.keyShare(at + 1)),
    LAYOUT.onCallToken,
  ];
  const earlier = names.map((name) => run.pathOf(name)).find((path) => existsSync(path));
  if (earlier !== undefined)
    throw new Failure(
      1,
      `${earlier} belongs to an earlier cluster, whose backups may need its keys. To restore it from its backup, add -rebuild (docs/rebuild.md). For a new, empty cluster, move the key shares and the on-call token elsewhere first.`,
    );
}

/** Throws Failure 2 if the cluster holds any data, which it would lose as a DR secondary. */
export async function checkEmpty(cluster: Cluster): Promise<void> {
  const namesAt = async (path: string): Promise<readonly string[]> =>
    path.endsWith('/')
      ? ((await cluster.read<{ keys?: string[] }>(path).catch(allowing(404)))?.keys ?? [])
      : Object.keys(await cluster.read<object>(path));
  const found: string[] = [];
  try {
    for (const [path, builtIn] of Object.entries(BUILT_IN)) {
      if ((await namesAt(path)).some((name) => !builtIn.includes(name))) found.push(path);
    }
    if ((await namesAt('auth/token/accessors/')).length > 1) found.push('auth/token/accessors/');
  } catch (error) {
    if (!hasStatus(error, 403)) throw error;
    throw new Failure(
      2,
      `${cluster.site.name} no longer accepts its initial root token. It may hold data, so it is left as it is.`,
    );
  }
  if ((await cluster.activeNode()).replication_performance_mode !== 'disabled')
    found.push('sys/replication/performance');
  if (found.length > 0)
    throw new Failure(
      2,
      `${cluster.site.name} holds data, which it would lose as a DR secondary. Move or delete what was added at: ${found.join(', ')}`,
    );
}

async function problemsAt(run: Run, site: Site, address: string): Promise<readonly string[]> {
  const { send, timeoutMs } = run.options;
  try {
    const status = await run.until(
      async () => {
        await healthAt(send, address);
        return send<{ type: string; storage_type: string }>({ address, path: 'sys/seal-status' });
      },
      // Pods may still be waiting for their volumes and their image.
      site.kubernetes ? timeoutMs : Math.min(timeoutMs, START_MS_MAX),
    );
    if (status.storage_type !== 'raft')
      return [`${address} has the storage "${status.storage_type}", not "raft"`];
    const isOtherSeal = site.seals.length > 1 ? status.type === 'shamir' : status.type !== site.sealType;
    return isOtherSeal ? [`${address} has the seal "${status.type}", not "${site.sealType}"`] : [];
  } catch (error) {
    if (!(error instanceof RequestError || error instanceof Failure)) throw error;
    return [error.message, ...(site.kubernetes ? [NO_POD] : [])];
  }
}

async function checkState(cluster: Cluster): Promise<void> {
  const { run, site, state } = cluster;
  const nodes = await cluster.nodes();
  if (state.keys === undefined) return;
  const path = run.pathOf(LAYOUT.upState);
  const { shares, threshold, address } = state.keys;
  if (state.clusterId === undefined && !addressesOf(site).includes(address))
    throw new Failure(1, `${path} belongs to another deployment, which has the node ${address}.`);
  if (state.clusterId !== undefined && !nodes.some(({ initialized }) => initialized)) {
    if (run.state.rebuild && !(cluster.isPrimary && 'secondary' in run.state.done)) return resetSite(cluster);
    throw new Failure(
      2,
      `${path} belongs to a cluster that no node of ${site.name} has. Move that file elsewhere, and keep it. Then -rebuild restores the lost site, or both. For a new deployment without the data, empty the data directories of both sites.`,
    );
  }
  const { keyShares, keyThreshold } = run.options.description;
  if (shares.length !== keyShares || threshold !== keyThreshold)
    throw new Failure(
      1,
      `An earlier run began with key_shares = ${shares.length} and key_threshold = ${threshold}. Finish with these, and rekey afterwards.`,
    );
}

/** Resets the state of a site that was emptied during a rebuild. Every step runs again, except those that formed the other site. */
function resetSite({ run: { state: all }, site, state, isPrimary }: Cluster): void {
  const other = all.sites.find(({ name }) => name !== site.name)?.name;
  const kept = [`init ${other}`, `voters ${other}`, ...(isPrimary ? [] : ['restore', 'backup'])];
  for (const name of Object.keys(all.done)) if (!kept.includes(name)) delete all.done[name];
  delete state.clusterId;
  delete all.activationToken;
  if (isPrimary) delete all.rebuild?.requested;
}
