/** Who serves now, by what each cluster says of itself. The server and the CLI ask, and both conclude here. */
import type { Cluster, Sighting, WhoServes } from './failover.ts';

/** An answer of sys/replication/dr/status. Another server wrote it, so no member is certain. */
export type StatusAnswer = { readonly data?: Readonly<Record<string, unknown>>; readonly errors?: unknown };

const STATES: ReadonlyMap<unknown, Sighting['state']> = new Map([
  ['primary', 'serving'],
  ['fenced', 'replaced'],
  ['replaced', 'replaced'],
  ['disabled', 'left'],
]);

/** `answer` is undefined when none came. */
export function sightingOf(cluster: Cluster, answer: StatusAnswer | 'sealed' | undefined): Sighting {
  const { cluster_name, cluster_id, api_address } = cluster;
  const unseen = {
    cluster_name,
    cluster_id,
    api_address,
    this_cluster: false,
    epoch: null,
    last_contact: null,
    contact_address: '',
    last_index: null,
  };
  if (answer === 'sealed' || String(answer?.errors).includes('is sealed'))
    return { ...unseen, state: 'sealed' };
  const data = answer?.data ?? {};
  // Behind a load balancer the address of one cluster may lead to another.
  const another = cluster_name !== '' && (data['cluster_name'] || cluster_name) !== cluster_name;
  if (data['mode'] === undefined || another) return { ...unseen, state: 'unreachable' };
  return {
    ...unseen,
    state: STATES.get(data['role'] ?? data['mode']) ?? 'standby',
    epoch: numberOrNull(Object(data['epoch']).counter),
    last_contact: wordOrNull(data['last_contact']),
    contact_address: wordOrNull(data['contact_address']) ?? '',
    last_index: numberOrNull(data['last_wal']),
  };
}

export function whoServes(clusters: readonly Sighting[]): WhoServes {
  const inState = (state: Sighting['state']) => clusters.filter((cluster) => cluster.state === state);
  const [first, ...rivals] = inState('serving').toSorted(
    (one, other) => (other.epoch ?? 0) - (one.epoch ?? 0),
  );
  if (first === undefined) {
    const [best] = inState('standby').toSorted(
      (one, other) => (other.last_index ?? 0) - (one.last_index ?? 0),
    );
    const advice = best === undefined ? '' : ` The standby with the most records is ${placeOf(best)}.`;
    return { serving: null, summary: `No cluster that answers serves now.${advice}`, clusters };
  }
  const { cluster_name, cluster_id, api_address } = first;
  const warnings = rivals.map(
    (rival) => ` ${placeOf(rival)} takes writes too: keep the clients away from it.`,
  );
  const summary = `${placeOf(first)} serves now.${warnings.join('')}`;
  return { serving: { cluster_name, cluster_id, api_address }, summary, clusters };
}

/** Where a page asks a peer, up to its id. Undefined for an address that a content security policy cannot name. */
export function servingUrl(apiAddress: string): string | undefined {
  const origin = /^(https?:\/\/[a-z\d.-]+(?::\d+)?)\/*$/i.exec(apiAddress)?.[1];
  return origin && `${origin}/v1/sys/replication/dr/serving/`;
}

export function placeOf({ cluster_name, cluster_id, api_address }: Cluster): string {
  return `${cluster_name || cluster_id}${api_address && ` (${api_address})`}`;
}

function numberOrNull(value: unknown): number | null {
  return typeof value === 'number' ? value : null;
}

/** A time or an address, and nothing that a terminal would obey. */
function wordOrNull(value: unknown): string | null {
  return typeof value === 'string' && /^[!-~]{1,300}$/.test(value) ? value : null;
}
