/** Which versions of etcd work together. A cluster runs at the minor version of its oldest member, and never goes back. */

export const OLDEST_ETCD = '3.4';

/** 6 for 3.6.18. */
export function minorOf(version: string): number {
  return Number(version.split('.')[1]);
}

export function isSupported(version: string): boolean {
  return version.startsWith('3.') && minorOf(version) >= minorOf(OLDEST_ETCD);
}

/** Why a node with etcd `version` cannot be part of a cluster that runs at 3.`clusterMinor`. */
export function versionProblem(nodeId: string, version: string, clusterMinor: number): string | undefined {
  const step = minorOf(version) - clusterMinor;
  if (isSupported(version) && (step === 0 || step === 1)) return undefined;
  const [now, next] = [`3.${clusterMinor}`, `3.${clusterMinor + 1}`];
  const way =
    step > 1
      ? `etcd is upgraded one minor version at a time: set HOLDFAST_ETCD on this node to etcd ${now} or ${next}, and run ${next} on every node before going further`
      : `etcd cannot be downgraded: set HOLDFAST_ETCD on this node to etcd ${now} or ${next}`;
  return `node "${nodeId}" has etcd ${version}, but the cluster runs etcd ${now}. ${way}`;
}
