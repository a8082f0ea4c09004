/** Who serves now, by what each cluster says of itself. The server and the CLI ask, and both conclude here. */
import { isSealedResponse } from './conditions/released.ts';
import type { StatusFields } from './dr-status.ts';
import type { Cluster, Sighting, WhoServes } from './failover.ts';

/** A response of sys/replication/dr/status. Another server wrote it, so no field is certain. */
export type StatusAnswer = {
  readonly data?: { readonly [field in keyof StatusFields]?: unknown };
  readonly errors?: unknown;
};

/** Vault's error on a listener with `disable_replication_status_endpoints`; its UI looks for it. */
export const STATUS_CLOSED = 'disabled path';

const STATES: ReadonlyMap<unknown, Sighting['state']> = new Map([
  ['primary', 'serving'],
  ['fenced', 'replaced'],
  ['replaced', 'replaced'],
  ['disabled', 'left'],
]);

/** `answer` is undefined when none came. `setId` is the replication set of who asks; '' when that is unknown. */
export function sightingOf(
  cluster: Cluster,
  answer: StatusAnswer | 'sealed' | undefined,
  setId = '',
): Sighting {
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
  if (answer === 'sealed' || isSealedResponse(answer?.errors)) return { ...unseen, state: 'sealed' };
  const data = answer?.data ?? {};
  // Behind a load balancer the address of one cluster may lead to another.
  const another = cluster_name !== '' && (data.cluster_name || cluster_name) !== cluster_name;
  if (data.mode === undefined || another) return { ...unseen, state: 'unreachable' };
  const role = STATES.get(data.role ?? data.mode) ?? 'standby';
  const lease = Object(data.write_lease);
  const refuses = data.serving === null || (lease.stop_reads === true && lease.state === 'lapsed');
  const state = role === 'serving' && refuses ? 'out-of-service' : role;
  const serves = state === 'serving' || state === 'left';
  if (setId !== '' && (data.cluster_id || setId) !== setId) return { ...unseen, state: 'left', serves };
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

/** What the answer of sys/health says in place of the status, which a listener can turn off. */
export function statusOfHealth(
  cluster: Cluster,
  status: number,
  health: Readonly<Record<string, unknown>>,
): StatusAnswer | 'sealed' {
  if (health['sealed'] === true) return 'sealed';
  const { replication_dr_mode: mode, cluster_name, cluster_id } = health;
  const isLapsed = health['write_lease_lapsed'] === true;
  const refuses = mode === 'primary' && status === 503;
  // A node without its database answers 503 too, and does not know its role.
  if (refuses && !isLapsed && health['storage_problem']) return {};
  // With a redacted name, only the ID shows that the address leads to another cluster. A writer counts whoever it is.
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

export function whoServes(sightings: readonly Sighting[]): WhoServes {
  const clusters = sightings.filter((seen, at) => !sightings.slice(0, at).some(isSameWriterAs(seen)));
  const inState = (state: Sighting['state']) => clusters.filter((cluster) => cluster.state === state);
  const [first, ...rivals] = [
    ...inState('serving').toSorted((one, other) => (other.epoch ?? 0) - (one.epoch ?? 0)),
    ...inState('left').filter(({ serves }) => serves),
  ];
  if (first === undefined) {
    const advice = failoverAdvice(inState('standby'));
    return { serving: null, summary: `No reachable cluster is serving.${advice}`, clusters };
  }
  const { cluster_name, cluster_id, api_address } = first;
  const outside = ({ state }: Sighting) => (state === 'left' ? ', outside this replication set' : '');
  const warnings = rivals.map(
    (rival) => ` ${placeOf(rival)} also accepts writes${outside(rival)}: keep clients away from it.`,
  );
  const summary = `${placeOf(first)} serves now${outside(first)}.${warnings.join('')}`;
  return { serving: { cluster_name, cluster_id, api_address }, summary, clusters };
}

/** The other clusters that take writes. Without a link to them, a promotion would not stop them. */
export function writersIn(clusters: readonly Sighting[]): readonly Sighting[] {
  return clusters.filter(({ this_cluster, serves }) => serves && !this_cluster);
}

/** Why `writer` stops a failover. */
export function splitBrainText(writer: Sighting): string {
  const cause =
    writer.state === 'left'
      ? 'it has left this replication set, so a promotion cannot fence it'
      : 'this cluster has no link to it, so a promotion may not fence it';
  return `serving: ${placeOf(writer)} still serves clients, and ${cause}. Both would serve (split brain). Stop or seal it first.`;
}

/** Where a page asks a peer, up to its id. Undefined for an address that a content security policy cannot name. */
export function servingUrl(apiAddress: string): string | undefined {
  const origin = /^(https?:\/\/[a-z\d.-]+(?::\d+)?)\/*$/i.exec(apiAddress)?.[1];
  return origin && `${origin}/v1/sys/replication/dr/serving/`;
}

export function placeOf({ cluster_name, cluster_id, api_address }: Cluster): string {
  return `${cluster_name || cluster_id}${api_address && ` (${api_address})`}`;
}

/** The DR secondary with the newest data. A higher index of an older epoch may belong to a branch that was given up. */
export function bestFailoverTarget<T extends Pick<Sighting, 'epoch' | 'last_index'>>(
  secondaries: readonly T[],
): T | undefined {
  return secondaries.toSorted(
    (one, other) =>
      (other.epoch ?? 0) - (one.epoch ?? 0) || (other.last_index ?? -1) - (one.last_index ?? -1),
  )[0];
}

function failoverAdvice(secondaries: readonly Sighting[]): string {
  const best = bestFailoverTarget(secondaries);
  if (best === undefined) return '';
  const ofEpoch = secondaries.some(({ epoch }) => epoch !== best.epoch) ? ' in the latest epoch' : '';
  return secondaries.some((other) => other !== best && other.last_index === null)
    ? ' It is unknown which DR secondary has the highest WAL index: read the status of each.'
    : ` The DR secondary with the highest WAL index${ofEpoch} is ${placeOf(best)}.`;
}

function isSameWriterAs({ cluster_id, state }: Sighting): (other: Sighting) => boolean {
  return (other) =>
    cluster_id !== '' && other.cluster_id === cluster_id && state === 'serving' && other.state === 'serving';
}

function numberOrNull(value: unknown): number | null {
  return typeof value === 'number' ? value : null;
}

/** A time or an address, and nothing that a terminal would obey. */
function wordOrNull(value: unknown): string | null {
  return typeof value === 'string' && /^[!-~]{1,300}$/.test(value) ? value : null;
}
