/** Which versions of etcd work together. A cluster runs at the minor version of its oldest member, and never goes back. */

export const OLDEST_ETCD = '3.4';

/**
 * By minor version, the patch that every member must have run before the next one (etcd's upgrade guides). etcd 3.6 reads the
 * membership from a store that earlier patches of 3.5 did not keep current: promoted voters would be learners again, and removed
 * members would return.
 */
const PATCHES_BEFORE_UPGRADE: Readonly<Record<number, number>> = { 5: 26, 6: 11 };

/** By minor version, the oldest patch that etcd recommends for production (its CHANGELOG/README.md). */
const OLDEST_SAFE_PATCHES: Readonly<Record<number, number>> = { 4: 22, 5: 6 };

type NodeVersion = { readonly id: string; readonly etcdVersion: string };

/** The minor version: 6 for 3.6.18. */
export function minorOf(version: string): number {
  return Number(version.split('.')[1]);
}

export function isSupported(version: string): boolean {
  return version.startsWith('3.') && minorOf(version) >= minorOf(OLDEST_ETCD);
}

/**
 * Describes a patch version that can lose writes. No node becomes a member with it. An existing member only warns, because its
 * cluster has to start in order to be upgraded.
 */
export function unsafePatchWarning(version: string): string | undefined {
  const minor = minorOf(version);
  const oldest = OLDEST_SAFE_PATCHES[minor] ?? 0;
  if (patchOf(version) >= oldest) return undefined;
  return `etcd ${version} can lose acknowledged writes in a crash: set HOLDFAST_ETCD to etcd 3.${minor}.${oldest} or a later 3.${minor}, and restart the node`;
}

/**
 * Returns why a node's etcd version cannot join a cluster that runs at 3.`etcdMinor`, or undefined if it can. `nodes` has the
 * version that each node last ran.
 */
export function versionProblem(
  { id, etcdVersion }: NodeVersion,
  { etcdMinor, nodes }: { readonly etcdMinor: number; readonly nodes: readonly NodeVersion[] },
): string | undefined {
  const step = minorOf(etcdVersion) - etcdMinor;
  const problem = (cluster: string, way: string) =>
    `node "${id}" has etcd ${etcdVersion}, but ${cluster}. ${way}. The data is unchanged; see "etcd versions" in docs/upgrading.md`;
  const now = `3.${etcdMinor}`;
  const next = upgradable(etcdMinor + 1);
  if (step < 0 || step > 1 || !isSupported(etcdVersion)) {
    return problem(
      `the cluster runs etcd ${now}`,
      step > 1
        ? `etcd is upgraded one minor version at a time: set HOLDFAST_ETCD to etcd ${now} to go on as before, or to ${next} on one node after the other`
        : `etcd cannot be downgraded: set HOLDFAST_ETCD on this node to etcd ${now}`,
    );
  }
  const hasMoved = nodes.some((node) => node.id === id && minorOf(node.etcdVersion) > etcdMinor);
  const behind = nodes.find(
    (node) =>
      minorOf(node.etcdVersion) === etcdMinor &&
      patchOf(node.etcdVersion) < (PATCHES_BEFORE_UPGRADE[etcdMinor] ?? 0),
  );
  if (step === 0 || hasMoved || behind === undefined) return undefined;
  return problem(
    `node "${behind.id}" last ran etcd ${behind.etcdVersion}`,
    `First restart every node with HOLDFAST_ETCD set to etcd ${upgradable(etcdMinor)}`,
  );
}

function patchOf(version: string): number {
  return Number(version.split('.')[2]);
}

function upgradable(minor: number): string {
  const patch = PATCHES_BEFORE_UPGRADE[minor];
  return patch === undefined ? `3.${minor}` : `3.${minor}.${patch} or a later 3.${minor}`;
}
