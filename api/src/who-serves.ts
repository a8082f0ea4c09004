/**
 * Determines which cluster serves clients from each cluster's own status. The server, the CLI and the Web UI query the clusters,
 * and share this logic.
 */
import type { StatusFields } from './dr-status.ts';
import type { Cluster, ObservedCluster, WhoServes } from './failover.ts';

/** A response of sys/replication/dr/status. Another server wrote it, so no field is certain. */
export type StatusResponse = {
  readonly data?: { readonly [field in keyof StatusFields]?: unknown };
};

/** Sends a GET without a token to a path below /v1/sys/. Rejects only without a response. */
export type PublicGet = (path: string) => Promise<{ readonly status: number; readonly body: string }>;

/** Vault's error on a listener with `disable_replication_status_endpoints`; its UI looks for it. */
export const STATUS_CLOSED = 'disabled path';

/** The states that a cluster can report of itself. */
const OWN_STATES = ['serving', 'standby', 'replaced', 'sealed', 'out-of-service'] as const;

const STATES: ReadonlyMap<unknown, ObservedCluster['state']> = new Map([
  ['primary', 'serving'],
  ['fenced', 'replaced'],
  ['replaced', 'replaced'],
  ['disabled', 'left'],
]);

/**
 * Asks a cluster for its state: from its status, or from sys/health where a listener has closed that or the node is sealed. The
 * response need not be verified, because it only selects among addresses that the caller knows already.
 */
export async function observeCluster(cluster: Cluster, get: PublicGet, setId = ''): Promise<ObservedCluster> {
  try {
    const status = await get('replication/dr/status');
    if (status.status === 200) return observedClusterOf(cluster, JSON.parse(status.body), setId);
    const health = await get('health');
    return observedClusterOf(cluster, statusOfHealth(cluster, health.status, JSON.parse(health.body)), setId);
  } catch {
    return observedClusterOf(cluster, undefined);
  }
}

/** Derives a cluster's state from the `data` of sys/replication/dr/serving/{cluster_id}, which is all that a browser may read. */
export function sightingOf(cluster: ObservedCluster, data: unknown, setId = ''): ObservedCluster {
  const { state: own, epoch, set_id: theirs } = Object(data);
  const known = OWN_STATES.find((state) => state === own) ?? 'unreachable';
  const serves = known === 'serving';
  const hasLeft = theirs === '' ? serves : isOtherSet(theirs, setId);
  return { ...cluster, state: hasLeft ? 'left' : known, serves, epoch: numberOrNull(epoch) };
}

/** Returns a cluster as the server reports it. If the server cannot reach it, a sighting that it serves or has left counts instead. */
export function withSighting<T extends Cluster & Pick<ObservedCluster, 'state'>>(
  cluster: T,
  sightings: readonly ObservedCluster[] = [],
): T {
  const seen = sightings.find(({ cluster_id }) => cluster_id === cluster.cluster_id);
  return cluster.state === 'unreachable' && (seen?.serves || seen?.state === 'left')
    ? { ...cluster, ...seen }
    : cluster;
}

/** Whether a cluster names another replication set than the caller's. An ID that either lacks proves nothing. */
export function isOtherSet(theirs: unknown, setId = ''): boolean {
  return setId !== '' && (theirs || setId) !== setId;
}

/**
 * Derives a cluster's state from its status response, which is undefined when none came. `setId` is the caller's replication set;
 * '' when that is unknown.
 */
export function observedClusterOf(
  cluster: Cluster,
  response: StatusResponse | 'sealed' | undefined,
  setId = '',
): ObservedCluster {
  const { cluster_name, cluster_id, api_address } = cluster;
  const unseen = {
    cluster_name,
    cluster_id,
    api_address,
    this_cluster: false,
    serves: false,
    epoch: null,
    last_contact: null,
    contact_address: '',
    last_index: null,
  };
  if (response === 'sealed') return { ...unseen, state: 'sealed' };
  const data = response?.data ?? {};
  // Behind a load balancer the address of one cluster may lead to another.
  const another = cluster_name !== '' && (data.cluster_name || cluster_name) !== cluster_name;
  if (data.mode === undefined || another) return { ...unseen, state: 'unreachable' };
  const role = STATES.get(data.role ?? data.mode) ?? 'standby';
  const lease = Object(data.write_lease);
  const refuses = data.serving === null || (lease.stop_reads === true && lease.state === 'lapsed');
  const state = role === 'serving' && refuses ? 'out-of-service' : role;
  const serves = state === 'serving' || state === 'left';
  if (isOtherSet(data.cluster_id, setId)) return { ...unseen, state: 'left', serves };
  const serving = Object(data.serving);
  return {
    ...unseen,
    // A rebuilt site is also listed under its former IDs, each with the address of the node that was active then.
    cluster_id: (serving.this_cluster === true && wordOrNull(serving.cluster_id)) || cluster_id,
    state,
    serves,
    epoch: numberOrNull(Object(data.epoch).counter),
    last_contact: wordOrNull(data.last_contact),
    contact_address: wordOrNull(data.contact_address) ?? '',
    // The WAL of a warm standby is its own, and compares with no other.
    last_index: data.source ? null : numberOrNull(data.last_durable_wal ?? data.last_wal),
  };
}

/** Derives a status response from sys/health, because a listener can disable the status endpoint. */
export function statusOfHealth(
  cluster: Cluster,
  status: number,
  health: Readonly<Record<string, unknown>>,
): StatusResponse | 'sealed' {
  if (health['sealed'] === true) return 'sealed';
  const { replication_dr_mode: mode, cluster_name, cluster_id } = health;
  const isLapsed = health['write_lease_lapsed'] === true;
  const refuses = mode === 'primary' && status === 503;
  // A node without its database answers 503 too, and does not know its role.
  if (refuses && !isLapsed && health['storage_problem']) return {};
  // With a redacted name, only the ID shows that the address leads to another cluster. A cluster that accepts writes is reported
  // whatever its ID.
  if (
    cluster_name === '' &&
    cluster.cluster_id !== '' &&
    cluster_id !== cluster.cluster_id &&
    mode === 'secondary'
  )
    return {};
  return {
    data: {
      mode,
      cluster_name,
      cluster_id: health['replication_dr_set_id'],
      epoch: health['replication_dr_epoch'],
      last_wal: health['last_wal'],
      serving: { this_cluster: mode === 'primary' && !refuses, cluster_id },
      ...(isLapsed ? { write_lease: { stop_reads: true, state: 'lapsed' } } : refuses && { role: 'fenced' }),
    },
  };
}

/** Returns the clusters that serve in this replication set. The first was promoted last, and counts as the primary. */
export function primariesIn<T extends Pick<ObservedCluster, 'state' | 'epoch'>>(
  clusters: readonly T[],
): readonly T[] {
  return clusters
    .filter(({ state }) => state === 'serving')
    .toSorted((one, other) => (other.epoch ?? 0) - (one.epoch ?? 0));
}

/** Returns the cluster that serves clients, and a summary that warns of any other that also accepts writes. */
export function whoServes(observed: readonly ObservedCluster[]): WhoServes {
  const clusters = observed.filter((seen, at) => !observed.slice(0, at).some(isSameWriterAs(seen)));
  const inState = (state: ObservedCluster['state']) => clusters.filter((cluster) => cluster.state === state);
  const [first, ...rivals] = [...primariesIn(clusters), ...inState('left').filter(({ serves }) => serves)];
  if (first === undefined) {
    const advice = failoverAdvice(inState('standby'));
    return { serving: null, summary: `No reachable cluster is serving.${advice}`, clusters };
  }
  const { cluster_name, cluster_id, api_address } = first;
  const outside = ({ state }: ObservedCluster) => (state === 'left' ? ', outside this replication set' : '');
  const warnings = rivals.map(
    (rival) =>
      ` ${clusterWithAddress(rival)} also accepts writes${outside(rival)}: keep clients away from it.`,
  );
  const summary = `${clusterWithAddress(first)} serves now${outside(first)}.${warnings.join('')}`;
  return { serving: { cluster_name, cluster_id, api_address }, summary, clusters };
}

/** The other clusters that take writes. Without a link to them, a promotion would not stop them. */
export function writersIn(clusters: readonly ObservedCluster[]): readonly ObservedCluster[] {
  return clusters.filter(({ this_cluster, serves }) => serves && !this_cluster);
}

/** Explains why `writer` blocks a failover. */
export function splitBrainText(writer: ObservedCluster): string {
  const cause =
    writer.state === 'left'
      ? 'it has left this replication set, so a promotion cannot fence it'
      : 'this cluster has no link to it, so a promotion may not fence it';
  return `serving: ${clusterWithAddress(writer)} still serves clients, and ${cause}. Both would serve (split brain). Stop or seal it first.`;
}

/**
 * Returns the URL at which a page queries a peer, without the trailing ID. Undefined for an address that a content security
 * policy cannot name.
 */
export function servingUrl(apiAddress: string): string | undefined {
  const origin = /^(https?:\/\/[a-z\d.-]+(?::\d+)?)\/*$/i.exec(apiAddress)?.[1];
  return origin && `${origin}/v1/sys/replication/dr/serving/`;
}

/** Returns a cluster's name, or else its ID, followed by its address. */
export function clusterWithAddress({ cluster_name, cluster_id, api_address }: Cluster): string {
  return `${cluster_name || cluster_id}${api_address && ` (${api_address})`}`;
}

/** The DR secondary with the newest data. A higher index of an older epoch may belong to an abandoned history. */
export function bestFailoverTarget<T extends Pick<ObservedCluster, 'epoch' | 'last_index'>>(
  secondaries: readonly T[],
): T | undefined {
  return secondaries.toSorted(
    (one, other) =>
      (other.epoch ?? 0) - (one.epoch ?? 0) || (other.last_index ?? -1) - (one.last_index ?? -1),
  )[0];
}

function failoverAdvice(secondaries: readonly ObservedCluster[]): string {
  const best = bestFailoverTarget(secondaries);
  if (best === undefined) return '';
  const ofEpoch = secondaries.some(({ epoch }) => epoch !== best.epoch) ? ' in the latest epoch' : '';
  return secondaries.some((other) => other !== best && other.last_index === null)
    ? ' It is unknown which DR secondary has the highest WAL index: read the status of each.'
    : ` The DR secondary with the highest WAL index${ofEpoch} is ${clusterWithAddress(best)}.`;
}

function isSameWriterAs({ cluster_id, state }: ObservedCluster): (other: ObservedCluster) => boolean {
  return (other) =>
    cluster_id !== '' && other.cluster_id === cluster_id && state === 'serving' && other.state === 'serving';
}

function numberOrNull(value: unknown): number | null {
  return typeof value === 'number' ? value : null;
}

/** Accepts a time or an address, and no terminal control characters. */
function wordOrNull(value: unknown): string | null {
  return typeof value === 'string' && /^[!-~]{1,300}$/.test(value) ? value : null;
}
