/**
 * Walks a deployment from the node that the operator asked, and finds the state of each site (cluster) and its nodes. The requests
 * of one round run in parallel, and a failed one only leaves its facts unknown. `tokenFor` decides which other site gets the token.
 */
import type { BackupStatus } from '../backup.ts';
import type { AnyStatus } from '../dr-status.ts';
import type { Cluster, ObservedCluster, Readiness, WhoServes } from '../failover.ts';
import type { Topology, TopologyCluster } from '../history.ts';
import { apiAddressesOf, isUp, type NodeHealth, nodeHealthOf } from '../node-health.ts';
import { onCallRoleOf } from '../operator-policies.ts';
import { isOtherSet, observedClusterOf, withSighting } from '../who-serves.ts';
import { type Examiner, examineNodes } from './examine.ts';
import {
  addressOf,
  awaitsStrandedCount,
  checksOf,
  hasStrandedWrites,
  type LostWork,
  type PrimaryFacts,
  type Site,
  type Survey,
  servingSite,
} from './survey.ts';
import { type Evidence, isPortable, type Tokens, tokenFor } from './token-rule.ts';

/** The `data` of a GET below /v1/. Undefined after a refusal, or without a timely response. */
export type Read = <T>(path: string, query?: Readonly<Record<string, string>>) => Promise<T | undefined>;

/** How a client reaches the other nodes. A browser has none. */
export type Network = {
  readonly token: string;
  readonly hasBatchToken: boolean;
  isVerified(address: string): boolean;
  health(address: string): Promise<NodeHealth>;
  at(address: string, token: string): Read;
  /** Only for the doctor. */
  readonly examiner?: Examiner | undefined;
};

/** A site as an earlier run found it, with the API addresses of its nodes and the ID of its replication set. */
export type KnownSite = Cluster & {
  readonly nodes?: readonly string[];
  readonly set_id?: string | undefined;
};

/** The inputs of `surveyDeployment`: the health and DR status of the node that was asked, and the means to read more. */
export type Sources = Pick<Survey, 'now' | 'isDenied'> & {
  readonly asked: Promise<NodeHealth>;
  readonly status: AnyStatus | undefined;
  /** Reads from the node that was queried. */
  readonly read: Read;
  /** Sites known from earlier runs, used when that node names no cluster. */
  readonly known?: readonly KnownSite[];
  /** Cluster states that a browser has observed itself. */
  readonly sightings?: readonly ObservedCluster[] | undefined;
  readonly network?: Network;
};

/** A site that some source has named, before it is queried. */
type SiteCandidate = KnownSite & Pick<ObservedCluster, 'state'> & Partial<ObservedCluster>;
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

/**
 * Returns the sites, and what only the primary knows: its backups, the lost writes and the expiry of the on-call token. For the
 * doctor it returns the report of every node instead.
 */
export async function surveyDeployment(sources: Sources): Promise<Survey> {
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
  const { first, onCallToken } = network?.examiner ?? {};
  const tokens: Tokens = {
    own: network?.token ?? '',
    // Only a report says so outright. A cluster without logins accepts no batch token but a portable one.
    isPortable:
      first?.report.token_is_portable ?? (logsIn ? isPortable(token) : network?.hasBatchToken === true),
    issuer: first?.report.cluster_id,
    onCall: onCallToken,
  };
  // The operator's addresses count only for the doctor's reports, which know the clusters that are still enrolled.
  const evidence: Evidence = { given: [], status, reports: [] };
  const readerOf = async (site: Site) =>
    site.isAsked ? read : network && remoteReader(site, network, tokens, evidence);

  const visit = async (candidate: SiteCandidate): Promise<Site> => {
    const listed = topology?.find(
      (one) => one.api_address === candidate.api_address && one.cluster_name === candidate.cluster_name,
    );
    const site = await siteOf(candidate, listed, asked, sources);
    if (site.isAsked) return withStatus(site, status && verdict ? { ...status, verdict } : status);
    const reader =
      site.nodes.some(isUp) && site.state !== 'left' && !status?.source && (await readerOf(site));
    if (!reader) return site;
    const [theirs, clusters] = await Promise.all([reader<AnyStatus>(`${DR}/status`), readTopology(reader)]);
    // Only a cluster itself lists the nodes that have been down for long.
    const nodes = clusters?.find(({ this_cluster }) => this_cluster)?.health ?? [];
    const isLonger = nodes.length > site.nodes.length;
    return withStatus(isLonger ? { ...site, nodes, hasAllNodes: true } : site, theirs);
  };
  const sites = await Promise.all(siteCandidates(who, asked, sources).map(visit));
  const survey = { now, asked, isDenied, readsOtherSites: network !== undefined, sites };
  if (network?.examiner)
    return {
      ...survey,
      ...(await examineNodes(sites, network.examiner, tokens, status, network.isVerified)),
    };

  const primary = servingSite(sites);
  // The topology has the nodes' health only for a token without a use limit.
  const mayRead = !mayHaveUseLimit || topology?.some(({ health }) => health !== undefined);
  const reader = mayRead && primary?.status && (await readerOf(primary));
  return primary && reader ? { ...survey, ...(await primaryFacts(primary, reader, token)) } : survey;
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
      kept_by?: string;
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
    const { id, cause, kept_by: keeper = '', unapplied_revocations: unapplied } = set;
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
    type Revived = { complete: boolean; credentials: { needs_id?: boolean; changed_since: boolean }[] };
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

function siteCandidates(
  who: WhoServes | undefined,
  asked: NodeHealth,
  sources: Sources,
): readonly SiteCandidate[] {
  const { status, sightings, known = [] } = sources;
  const blank = {
    cluster_name: '',
    cluster_id: '',
    api_address: asked.api_address,
    state: 'unreachable',
  } as const;
  const self = { cluster_name: status?.cluster_name ?? '', this_cluster: true };
  const named: readonly Partial<ObservedCluster>[] | undefined = who?.clusters.length
    ? who.clusters
    : status && [self, ...(status.peers ?? [])];
  if (named !== undefined)
    return named.map((seen) => ({
      ...withSighting({ ...blank, ...seen }, sightings),
      nodes: known.find(({ cluster_id }) => cluster_id === seen.cluster_id)?.nodes ?? [],
    }));
  const candidates = known.map((site) => ({
    ...blank,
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
  listed: TopologyCluster | undefined,
  asked: NodeHealth,
  { network, status }: Sources,
): Promise<Site> {
  const { cluster_name, cluster_id, api_address, this_cluster: isAsked = false } = candidate;
  const probed = listed?.health ?? [];
  const derived =
    listed &&
    apiAddressesOf(
      api_address,
      listed.nodes.map(({ address }) => address),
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
  // A cached ID may be older than a new setup of replication, which a secondary would have joined.
  const setId = status?.cluster_id ?? (representative?.role === 'secondary' ? undefined : candidate.set_id);
  const hasLeft = candidate.state === 'left' || (!isAsked && isOtherSet(representative?.set_id, setId));
  // The topology also counts a DR secondary that only the replication link reaches.
  const reportedState = candidate.serves ? candidate.state : (listed?.state ?? candidate.state);
  return {
    cluster_name,
    cluster_id,
    api_address,
    isAsked,
    state: hasLeft ? 'left' : stateOf(nodes, representative, reportedState, isAsked),
    epoch: representative?.epoch ?? candidate.epoch ?? 0,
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

function withStatus(site: Site, status: AnyStatus | undefined): Site {
  if (status === undefined) return site;
  const { state, epoch } = observedClusterOf(site, { data: status });
  // The address leads to another cluster.
  if (state === 'unreachable') return site;
  return { ...site, status, state: site.isAsked && state === 'left' ? 'serving' : state, epoch: epoch ?? 0 };
}

/** Returns a reader for another site, which sends the token if that may go there. */
async function remoteReader(site: Site, network: Network, tokens: Tokens, evidence: Evidence): Promise<Read> {
  const address = addressOf(site);
  const token = await tokenFor(
    {
      address,
      state: site.state,
      isVerified: network.isVerified(address),
      clusterIds: [site.cluster_id],
      health: async () => site.nodes.find((node) => node.api_address === address) ?? nodeHealthOf(address),
    },
    tokens,
    evidence,
  );
  return network.at(address, typeof token === 'string' ? token : '');
}

async function primaryFacts(site: Site, read: Read, own: Token | undefined): Promise<PrimaryFacts> {
  const backupChecks = checksOf(site).filter(({ name }) => name === 'backup');
  // The backup status reads each destination, so it is asked only for what the checks do not say.
  const backupsPass = backupChecks.length > 0 && backupChecks.every(({ state }) => state === 'go');
  const [token, backups, lost] = await Promise.all([
    site.isAsked ? own : read<Token>(LOOKUP),
    backupsPass ? undefined : read<BackupStatus>(`${DR}/backup/status`),
    hasStrandedWrites(site) || awaitsStrandedCount(site) ? readLostWork(read) : undefined,
  ]);
  const tokenRole = onCallRoleOf(token?.policies ?? []);
  const expires = tokenRole && isPortable(token) && token?.expire_time;
  return {
    backups: backups?.backups,
    lost,
    tokenExpires: expires ? Date.parse(expires) : undefined,
    ...(expires && { tokenRole }),
  };
}
