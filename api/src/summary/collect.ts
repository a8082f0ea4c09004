/**
 * Collects the facts for the status summary: the state of each site (cluster) and its nodes, starting from the node that the
 * operator asked. The requests of one round run in parallel, and a failed one only leaves its facts unknown.
 *
 * Invariant: as in the doctor, the token leaves the node that was asked only if every cluster accepts it, for an address that a
 * replication link has confirmed, and after that address has shown the expected cluster ID. `Network.at` verifies TLS.
 */
import type { BackupStatus } from '../backup.ts';
import type { Reported, ReportedStatus } from '../dr-status.ts';
import type { Cluster, ObservedCluster, Readiness, WhoServes } from '../failover.ts';
import type { Topology, TopologyCluster } from '../history.ts';
import { apiAddressesOf, isUp, type NodeHealth } from '../node-health.ts';
import { onCallRoleOf } from '../operator-policies.ts';
import { observedClusterOf } from '../who-serves.ts';
import {
  addressOf,
  awaitsStrandedCount,
  checksOf,
  type Facts,
  hasStrandedWrites,
  type LostWork,
  type PrimaryFacts,
  type Site,
  servingSite,
} from './facts.ts';

/** The `data` of a GET below /v1/. Undefined after a refusal, or without a timely response. */
export type Read = <T>(
  path: string,
  query?: Readonly<Record<string, string>>,
) => Promise<Reported<T> | undefined>;

export type Network = {
  readonly hasBatchToken: boolean;
  health(address: string): Promise<NodeHealth>;
  at(address: string, withToken: boolean): Read;
};

export type KnownSite = Cluster & { readonly nodes?: readonly string[] };

/** The inputs of `collectFacts`: the health and DR status of the node that was asked, and the means to read more. */
export type Sources = Pick<Facts, 'now' | 'isDenied'> & {
  readonly asked: Promise<NodeHealth>;
  readonly status: ReportedStatus | undefined;
  /** Reads from the node that was queried. */
  readonly read: Read;
  /** Sites known from earlier runs, used when that node names no cluster. */
  readonly known?: readonly KnownSite[];
  /** Cluster states that a browser has observed itself. */
  readonly sightings?: readonly ObservedCluster[] | undefined;
  readonly network?: Network;
};

/** A site that some source has named, before it is queried. */
type SiteCandidate = KnownSite & Reported<ObservedCluster>;
type Token = { type: string; orphan: boolean; policies: readonly string[]; expire_time: string | null };

const DR = 'sys/replication/dr';
const LOOKUP = 'auth/token/lookup-self';
const SETS_MAX = 10;
const STATE_OF_ROLE = {
  primary: 'serving',
  secondary: 'standby',
  fenced: 'replaced',
  'out-of-service': 'out-of-service',
  disabled: 'left',
} as const;

export async function collectFacts(sources: Sources): Promise<Facts> {
  const { now, isDenied, status, read, network } = sources;
  const logsIn = status?.mode === 'disabled' || status?.role === 'primary';
  // The status command spends no use of a token. A batch token has no use limit.
  const mayHaveUseLimit = network?.hasBatchToken === false;
  const [asked, who, topology, token, verdict] = await Promise.all([
    sources.asked,
    read<WhoServes>(`${DR}/serving`),
    status && readTopology(read),
    logsIn && !mayHaveUseLimit ? read<Token>(LOOKUP) : undefined,
    // Without replication the status is Vault's, and has no checks.
    status?.mode === 'disabled' ? read<Readiness>(`${DR}/verdict`) : undefined,
  ]);
  const isPortable = network?.hasBatchToken === true && (!logsIn || token?.orphan === true);
  const readerOf = (site: Site) =>
    site.isAsked ? read : network?.at(addressOf(site), isPortable && isConfirmed(site, status));

  const visit = async (candidate: SiteCandidate): Promise<Site> => {
    const listed = topology?.find(
      (one) => one.api_address === candidate.api_address && one.cluster_name === candidate.cluster_name,
    );
    const site = await siteOf(candidate, listed, asked, sources);
    if (site.isAsked) return withStatus(site, verdict ? { ...status, verdict } : status);
    const reader = site.nodes.some(isUp) && site.state !== 'left' && !status?.source && readerOf(site);
    if (!reader) return site;
    const [theirs, clusters] = await Promise.all([
      reader<ReportedStatus>(`${DR}/status`),
      readTopology(reader),
    ]);
    // Only a cluster itself lists the nodes that have been down for long.
    const nodes = healthIn(clusters?.find(({ this_cluster }) => this_cluster));
    const isLonger = nodes.length > site.nodes.length;
    return withStatus(isLonger ? { ...site, nodes, hasAllNodes: true } : site, theirs);
  };
  const sites = await Promise.all(siteCandidates(who, asked, sources).map(visit));
  const primary = servingSite(sites);
  // The topology has the nodes' health only for a token without a use limit.
  const mayRead = !mayHaveUseLimit || topology?.some(({ health }) => health !== undefined);
  const reader = mayRead ? primary?.status && readerOf(primary) : undefined;
  return {
    now,
    asked,
    isDenied,
    readsOtherSites: network !== undefined,
    sites,
    ...(primary && reader && (await primaryFacts(primary, reader, token))),
  };
}

/** Whether `path` is one of the DR status endpoints. These are not audited, and only a hardened listener asks for a token. */
export function isStatusPath(path: string): boolean {
  return ['status', 'serving', 'topology', 'verdict'].some((name) => path === `${DR}/${name}`);
}

/**
 * Reads what is left to do about stranded writes: credentials to revoke and writes to put back. The DR status cannot tell,
 * because it also counts writes that were already put back.
 */
export async function readLostWork(read: Read): Promise<LostWork | undefined> {
  type Sets = {
    sets: {
      id: string;
      cause: string;
      kept_by: string;
      complete: boolean;
      unapplied_revocations?: string[] | null;
    }[];
    unreachable: unknown[];
    awaits_former_primary: boolean;
  };
  type Writes = { writes: { state: string; restricts?: boolean }[] };
  const listed = await read<Sets>(`${DR}/put-back`);
  if (listed?.sets === undefined) return undefined;
  const compared = listed.sets.slice(0, SETS_MAX).map(async (set) => {
    const { id = '', cause, kept_by: keeper = '', unapplied_revocations: unapplied } = set;
    const { writes } = (await read<Writes>(`${DR}/put-back/${id}`)) ?? {};
    if (writes === undefined) return [];
    const open = writes.filter(({ state }) => state !== 'same' && state !== 'done');
    const ready = open.filter(({ state }) => state === 'ready').length;
    const restrictions = open.filter(({ restricts }) => restricts).length;
    const counts = {
      ready,
      undecided: open.length - ready,
      revocations: unapplied?.length ?? 0,
      restrictions,
    };
    return [{ id, keeper, isOfRestore: cause === 'restore', ...counts }];
  });
  const sets = (await Promise.all(compared)).flat();
  const lacksSets =
    listed.unreachable?.length || listed.awaits_former_primary || sets.length < listed.sets.length;
  const hasAllSets = sets.length > 0 && !lacksSets;
  if (listed.sets.some((set) => set.unapplied_revocations === undefined)) {
    // A primary of 0.5.0 or earlier. After a restore, the rows that need an ID are the items that it was meant to bring back.
    type Revived = { complete: boolean; credentials: { needs_id: boolean; changed_since: boolean }[] };
    const { complete = false, credentials = [] } = (await read<Revived>(`${DR}/revived`)) ?? {};
    const hasFailover = listed.sets.some(({ cause }) => cause !== 'restore');
    const revived = credentials.filter((one) => hasFailover || !(one.needs_id ?? one.changed_since)).length;
    return { isComplete: complete && hasAllSets, sets, revived };
  }
  // A restore has decided what stays revoked, and its set is incomplete whenever it reaches across an earlier restore.
  const isKnown = listed.sets.every(
    (set) =>
      set.cause === 'restore' || (set.unapplied_revocations && (set.complete || set.cause === 'damage')),
  );
  return { isComplete: isKnown && hasAllSets, sets };
}

async function readTopology(read: Read) {
  return (await read<Topology>(`${DR}/topology`, { health: 'true' }))?.clusters;
}

function healthIn(cluster: Reported<TopologyCluster> | undefined): readonly NodeHealth[] {
  return (cluster?.health ?? []).map((node) => ({ api_address: '', state: 'down', ...node }));
}

function siteCandidates(
  who: Reported<WhoServes> | undefined,
  asked: NodeHealth,
  sources: Sources,
): readonly SiteCandidate[] {
  const { status, known = [] } = sources;
  const blank = { cluster_name: '', cluster_id: '', api_address: asked.api_address };
  const self = { cluster_name: status?.cluster_name ?? '', this_cluster: true };
  const named: readonly Reported<ObservedCluster>[] | undefined = who?.clusters?.length
    ? who.clusters
    : status && [self, ...(status.peers ?? [])];
  if (named !== undefined)
    return named.map((seen) => ({
      ...blank,
      ...seen,
      nodes: known.find(({ cluster_id }) => cluster_id === seen.cluster_id)?.nodes ?? [],
    }));
  const candidates = known.map((site) => ({
    ...site,
    this_cluster:
      site.cluster_id === asked.cluster_id ||
      [site.api_address, ...(site.nodes ?? [])].includes(asked.api_address),
  }));
  const isNew = asked.state !== 'down' && !candidates.some(({ this_cluster }) => this_cluster);
  return isNew ? [{ ...blank, ...self }] : candidates;
}

async function siteOf(
  candidate: SiteCandidate,
  listed: Reported<TopologyCluster> | undefined,
  asked: NodeHealth,
  { network, sightings, status }: Sources,
): Promise<Site> {
  const { cluster_name, cluster_id, api_address, this_cluster: isAsked = false } = candidate;
  const probed = healthIn(listed);
  const derived =
    listed?.nodes &&
    apiAddressesOf(
      api_address,
      listed.nodes.map(({ address = '' }) => address),
    );
  const all = probed.length > 0 ? probed.map((node) => node.api_address) : (derived ?? candidate.nodes ?? []);
  // The operator can often reach a site that the other site cannot, and the reverse.
  const checkHealth = async (address: string) => {
    const seen = probed.find((node) => node.api_address === address);
    if (seen !== undefined && seen.state !== 'down') return seen;
    return address === asked.api_address || (isAsked && all.length === 1)
      ? asked
      : ((await network?.health(address)) ?? seen);
  };
  const isSource = !isAsked && status?.source !== undefined;
  const addresses = isSource ? [] : all.length > 0 ? all : [isAsked ? asked.api_address : api_address];
  // A load balancer or a rebuilt site answers for another cluster.
  const nodes = (await Promise.all(addresses.map(checkHealth)))
    .filter((node) => node !== undefined)
    .filter((node) => cluster_id === '' || (node.cluster_id ?? cluster_id) === cluster_id);
  const hasAllNodes = all.length > 0 && nodes.length === all.length;
  const representative = nodes.find(({ state }) => state === 'active') ?? nodes.find(isUp);
  const seenServing = sightings?.find((seen) => seen.cluster_id === cluster_id && seen.serves);
  const reportedState = seenServing ? 'serving' : (listed?.state ?? candidate.state ?? 'unreachable');
  return {
    cluster_name,
    cluster_id,
    api_address,
    isAsked,
    state: stateOf(nodes, representative, reportedState, isAsked),
    epoch: representative?.epoch ?? seenServing?.epoch ?? candidate.epoch ?? 0,
    nodes,
    hasAllNodes,
  };
}

function stateOf(
  nodes: readonly NodeHealth[],
  representative: NodeHealth | undefined,
  reportedState: Site['state'],
  isAsked: boolean,
): Site['state'] {
  if (reportedState === 'left') return reportedState;
  if (representative?.role)
    return isAsked && representative.role === 'disabled' ? 'serving' : STATE_OF_ROLE[representative.role];
  if (nodes.every(({ state }) => state === 'down')) return reportedState;
  return nodes.some(({ state }) => state === 'sealed') ? 'sealed' : 'unreachable';
}

function withStatus(site: Site, status: ReportedStatus | undefined): Site {
  if (status === undefined) return site;
  const { state, epoch } = observedClusterOf(site, { data: status });
  // The address leads to another cluster.
  if (state === 'unreachable') return site;
  return { ...site, status, state: site.isAsked && state === 'left' ? 'serving' : state, epoch: epoch ?? 0 };
}

/**
 * Whether a replication link has confirmed the site's address, so that a token may be sent there. A revoked secondary and a
 * replaced primary are no longer trusted with a token.
 */
function isConfirmed(site: Site, status: ReportedStatus | undefined): boolean {
  const address = addressOf(site);
  const enrolled = status?.secondaries?.filter(({ node_id = '' }) =>
    status.known_secondaries?.includes(node_id),
  );
  const links = site.state === 'serving' ? status?.primaries : site.state === 'standby' ? enrolled : [];
  return (
    (links ?? []).some(({ api_address }) => api_address === address) &&
    site.nodes.some((node) => node.api_address === address && node.cluster_id === site.cluster_id)
  );
}

async function primaryFacts(site: Site, read: Read, own: Reported<Token> | undefined): Promise<PrimaryFacts> {
  const backupChecks = checksOf(site).filter(({ name }) => name === 'backup');
  // The backup status reads each destination, so it is asked only for what the checks do not say.
  const backupsPass = backupChecks.length > 0 && backupChecks.every(({ state }) => state === 'go');
  const [token, backups, lost] = await Promise.all([
    site.isAsked ? own : read<Token>(LOOKUP),
    backupsPass ? undefined : read<BackupStatus>(`${DR}/backup/status`),
    hasStrandedWrites(site) || awaitsStrandedCount(site) ? readLostWork(read) : undefined,
  ]);
  const tokenRole = onCallRoleOf(token?.policies ?? []);
  const expires = tokenRole && token?.orphan && token.type === 'batch' && token.expire_time;
  return {
    backups: backups?.backups,
    lost,
    tokenExpires: expires ? Date.parse(expires) : undefined,
    ...(expires && { tokenRole }),
  };
}
