/**
 * Finds the serving cluster when the queried server is down or sealed. The CLI caches the cluster names and addresses that each
 * server has reported, and queries those. No token is sent to them. A site here is a cluster together with the addresses of its
 * nodes.
 */

import { readFileSync } from 'node:fs';
import type { AnyStatus } from '@holdfast/api/dr-status';
import type { Cluster, ObservedCluster, WhoServes } from '@holdfast/api/failover';
import type { Site } from '@holdfast/api/survey/survey';
import type { KnownSite } from '@holdfast/api/survey/walk';
import { utcOf } from '@holdfast/api/time';
import { observeCluster, whoServes, writersIn } from '@holdfast/api/who-serves';
import { cachePath, writeCache } from '../../../cache-folder.ts';
import type { Client } from '../../../client/client.ts';
import { isStatusClosed } from '../../../client/dr-status.ts';
import { isSealedError } from '../../../client/errors.ts';
import type { BaseCall } from '../../../command.ts';
import { Failure, RequestError } from '../../../failure.ts';
import { table } from '../../../output/table.ts';
import { anonymousAt, healthOrDown, responseOf } from './other-nodes.ts';
import { requestDr } from './responses.ts';

/** The timeout of each query. It equals the server's own wait for its peers, so that a failover waits for both at once. */
const RESPONSE_MS_MAX = 2000;

/** Adds `clusters` to the cache for the address of `client`. */
function cacheClusters(
  call: BaseCall,
  client: Client,
  clusters: readonly Cluster[],
  set_id: string | undefined,
): void {
  const named = clusters.filter(({ cluster_name, api_address }) => cluster_name !== '' && api_address !== '');
  if (named.length === 0) return;
  const all = new Map(cachedSites(call, client).map((known) => [known.cluster_name, known]));
  for (const cluster of named)
    all.set(cluster.cluster_name, { ...all.get(cluster.cluster_name), ...clusterOf(cluster), set_id });
  writeCache(call.host, fileOf(call, client.addressText), JSON.stringify([...all.values()]));
}

/** Caches the sites, also under the address of each node, because the next command may query another one. */
export function cacheSites(
  call: BaseCall,
  client: Client,
  sites: readonly Site[],
  set_id: string | undefined,
): void {
  if (sites.some(({ cluster_id }) => cluster_id === '')) return;
  const known = sites.map((site) => ({
    ...clusterOf(site),
    set_id,
    nodes: site.hasAllNodes ? site.nodes.map(({ api_address }) => api_address) : [],
  }));
  for (const address of new Set([client.addressText, ...known.flatMap(({ nodes }) => nodes)]))
    writeCache(call.host, fileOf(call, address), JSON.stringify(known));
}

/**
 * Returns which cluster serves, with the state of each. It asks the server, and directly queries the clusters that the server
 * cannot reach. If the server fails, it queries the cached addresses, and throws when there are none.
 */
export async function findWhoServes(call: BaseCall, client: Client): Promise<WhoServes> {
  try {
    const { clusters } = await requestDr<WhoServes>(client, 'serving');
    const own = await healthOrDown(client.forPreflight(), client.addressText);
    // A sealed node does not name its replication set.
    const setId = own.set_id ?? cachedSites(call, client)[0]?.set_id;
    cacheClusters(call, client, clusters, setId);
    return whoServes(
      await Promise.all(
        clusters.map((seen) => (seen.state === 'unreachable' ? observe(client, seen, setId) : seen)),
      ),
    );
  } catch (error) {
    const found =
      error instanceof RequestError && !isStatusClosed(error) ? await queryKnown(call, client) : undefined;
    if (found === undefined) throw error;
    return found;
  }
}

/**
 * Returns the other clusters of the replication set that accept writes, as queried from this machine. When the sites are cut off
 * from each other, an operator often still reaches both. `status` is that of the secondary.
 */
export async function writersSeenFromHere(
  client: Client,
  status: AnyStatus,
): Promise<readonly ObservedCluster[]> {
  const { peers = [], cluster_id: setId } = status;
  return writersIn(await Promise.all(peers.map((peer) => observe(client, peer, setId))));
}

/** Like `orFail`, but the error of a dead or sealed server also says which cluster serves. */
export async function orFailWithServingCluster<T>(
  call: BaseCall,
  client: Client,
  what: string,
  asked: Promise<T>,
): Promise<T> {
  try {
    return await asked;
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    throw new Failure(2, `${what}: ${error.message}${await whoServesHint(call, client, error)}`);
  }
}

/** The hint that follows the message of `error`; '' when no other cluster is known. */
export async function whoServesHint(call: BaseCall, client: Client, error: RequestError): Promise<string> {
  if (isStatusClosed(error)) return '';
  const found = await (isSealedError(error)
    ? findWhoServes(call, client).catch(() => undefined)
    : queryKnown(call, client));
  return found === undefined || found.clusters.length === 0 ? '' : `\n\n${servingText(found)}`;
}

export function servingText({ summary, clusters }: WhoServes): string {
  const rows = clusters.map((seen) => [
    seen.cluster_name || seen.cluster_id,
    seen.state,
    seen.api_address,
    String(seen.last_index ?? '-'),
    seen.last_contact === null
      ? '-'
      : [utcOf(seen.last_contact), seen.contact_address].filter(Boolean).join(' at '),
  ]);
  const header = ['Cluster', 'State', 'Address', 'Last WAL', 'Last Primary Contact'];
  return rows.length === 0 ? summary : `${summary}\n\n${table([header, ...rows])}`;
}

async function queryKnown(call: BaseCall, client: Client): Promise<WhoServes | undefined> {
  const known = cachedSites(call, client);
  return known.length === 0
    ? undefined
    : whoServes(await Promise.all(known.map((site) => observeAnyNode(client, site))));
}

/**
 * Queries every known node of a site. The cached address is that of the node that was active then, and another may have taken
 * over since.
 */
async function observeAnyNode(client: Client, site: KnownSite): Promise<ObservedCluster> {
  const others = (site.nodes ?? []).filter((address) => address !== site.api_address);
  const observeAt = async (api_address: string) => {
    const seen = await observe(client, { ...site, api_address }, site.set_id);
    // The cached ID may be older than a new setup of replication, so it counts only against a cluster that serves.
    return seen.state === 'left' && !seen.serves
      ? observe(client, { ...site, api_address }, undefined)
      : seen;
  };
  const all = await Promise.all([observeAt(site.api_address), ...others.map(observeAt)]);
  return all.find(({ state }) => state !== 'unreachable' && state !== 'sealed') ?? all[0];
}

function observe(client: Client, cluster: Cluster, setId: string | undefined): Promise<ObservedCluster> {
  const get = async (path: string) => {
    if (!/^https?:\/\//i.test(cluster.api_address)) throw new RequestError('no URL');
    return responseOf(anonymousAt(client, cluster.api_address, RESPONSE_MS_MAX), path);
  };
  return observeCluster(cluster, get, setId);
}

/** Returns the cached sites for the address of `client`. */
export function cachedSites(call: BaseCall, client: Client): readonly KnownSite[] {
  try {
    const kept: readonly KnownSite[] = JSON.parse(readFileSync(fileOf(call, client.addressText), 'utf8'));
    return kept.filter(({ cluster_name }) => typeof cluster_name === 'string');
  } catch {
    return [];
  }
}

function clusterOf({ cluster_name, cluster_id, api_address }: Cluster): Cluster {
  return { cluster_name, cluster_id, api_address };
}

function fileOf({ host }: BaseCall, address: string): string {
  return cachePath(host, `${address}.json`);
}
