/**
 * The last stage of a walk for the doctor: collects a report from each node of the sites that the walk has found. Only a report
 * names the nodes behind a shared API address, and confirms those of another site, so the walk continues with what the reports add.
 */
import { finding } from '../doctor/findings.ts';
import {
  authorityOf,
  isBehindOneAddress,
  type NodeAddresses,
  type NodeReport,
  nodeAddressOf,
  nodeNameOf,
  peerAddressesOf,
} from '../doctor/report.ts';
import type { Cluster } from '../failover.ts';
import type { NodeHealth } from '../node-health.ts';
import type { Examination, Site, Visit } from './survey.ts';
import {
  type Evidence,
  type Obstacle,
  OTHER_CLUSTER,
  type Tokens,
  tokenFor,
  UNCONFIRMED,
  UNVERIFIED,
} from './token-rule.ts';

/** How the doctor reaches the nodes. */
export type Examiner = {
  /** The report of the node that was asked. */
  readonly first: Visit;
  /** API addresses from the operator. */
  readonly addresses: readonly string[];
  readonly onCallToken: string;
  /** Reads sys/health without a token, but verifies the certificate. */
  health(address: string): Promise<NodeHealth | Obstacle>;
  /** With `behind`, the node at `address` relays the request to the node with that cluster address. */
  report(address: string, token: string, behind?: string): Promise<Visit | Obstacle>;
};

/** A node to visit. One that is `behind` its site's address has its cluster address there, and a `name` of its own. */
type Target = Cluster & { readonly behind?: string; readonly name?: string };

/**
 * Each round follows the addresses that the last one found. The longest path leads from a standby node of one secondary, via the
 * primary, to the nodes of another.
 */
const ROUNDS_MAX = 8;

/** Collects the reports of all nodes that it can reach. */
export async function examineNodes(
  sites: readonly Site[],
  examiner: Examiner,
  tokens: Tokens,
  status: Evidence['status'],
  isVerified: (address: string) => boolean,
): Promise<Examination> {
  const visits = [examiner.first];
  const reports = () => visits.map(({ report }) => report);
  const obstacles = new Map<string, Obstacle | undefined>();
  const { public_addr } = examiner.first.report;
  const readPublic = () => (isVerified(public_addr) ? examiner.health(public_addr) : UNVERIFIED);
  const publicHealth = public_addr === '' ? undefined : await readPublic();

  const visit = async (target: Target) => {
    const { api_address: address, cluster_id, behind } = target;
    const token = await tokenFor(
      {
        address,
        state: sites.find((site) => cluster_id !== '' && site.cluster_id === cluster_id)?.state,
        isVerified: isVerified(address),
        clusterIds: reports().flatMap((report) => [report, ...report.peers].map((one) => one.cluster_id)),
        health: () => examiner.health(address),
      },
      tokens,
      { given: examiner.addresses, status, reports: reports() },
    );
    const found = typeof token === 'string' ? await examiner.report(address, token, behind) : token;
    obstacles.set(keyOf(target), 'problem' in found ? found : undefined);
    if ('report' in found && !hasReport(reports(), found.report.cluster_id, found.report)) visits.push(found);
  };

  const given = examiner.addresses.map((api_address) => ({ api_address, cluster_name: '', cluster_id: '' }));
  // The last round may have identified the cluster of a node, or confirmed its address.
  const isDue = (target: Target) =>
    !obstacles.has(keyOf(target)) ||
    [OTHER_CLUSTER, UNCONFIRMED].some((one) => one === obstacles.get(keyOf(target)));
  const visitAll = (nodes: readonly Target[]) => Promise.all(distinct(nodes).filter(isDue).map(visit));

  const { report: first } = examiner.first;
  const surveyed = sites.flatMap((site) => site.nodes.map(({ api_address }) => ({ ...site, api_address })));
  // The node that was asked has reported, and the operator's addresses follow with the reports' own.
  const skipped = [nodeAddressOf(first, first), ...examiner.addresses];
  await visitAll(surveyed.filter(({ api_address }) => !skipped.includes(api_address)));
  for (let round = 0, known = 0; round < ROUNDS_MAX && known < visits.length; round++) {
    known = visits.length;
    await visitAll([...unreportedIn(reports()), ...given]);
  }

  // The sites also include revoked and replaced clusters, so only the reports say which nodes are missing.
  const unvisited = [
    ...given.filter(({ api_address }) => obstacles.get(api_address)),
    ...unreportedIn(reports()),
  ];
  return {
    visits: visits
      .map((one) => ({ ...one, node: nodeNameOf(one.report, one.report) }))
      .toSorted((one, other) => orderOf(one).localeCompare(orderOf(other))),
    missing: distinct(unvisited).map((target) => ({
      node: target.name ?? authorityOf(target.api_address),
      cluster_name: target.cluster_name,
      cluster_id: target.cluster_id,
      ...(obstacles.get(keyOf(target)) ?? { problem: finding('other-node') }),
    })),
    publicHealth,
  };
}

function keyOf({ api_address, name }: Target): string {
  return name ?? api_address;
}

/** Returns each node once, with the last cluster that is named for it. */
function distinct(nodes: readonly Target[]): readonly Target[] {
  return [...new Map(nodes.map((node) => [keyOf(node), node])).values()];
}

function orderOf({ report, node }: Examination['visits'][number]): string {
  return `${report.role} ${report.cluster_name} ${node}`;
}

function hasReport(reports: readonly NodeReport[], clusterId: string, node: NodeAddresses): boolean {
  return reports.some((one) => one.cluster_id === clusterId && one.cluster_address === node.cluster_address);
}

/** Returns the nodes that have not reported. A cluster's own list replaces what its peers know of it. */
function unreportedIn(reports: readonly NodeReport[]): readonly Target[] {
  const members = reports.flatMap((report) =>
    report.nodes
      .filter((node) => !hasReport(reports, report.cluster_id, node))
      .map((node) => ({
        ...report,
        api_address: nodeAddressOf(node, report),
        ...(isBehindOneAddress(report) && { behind: node.cluster_address, name: nodeNameOf(node, report) }),
      })),
  );
  const ofPeers = reports
    .flatMap(({ peers }) => peers)
    .filter((peer) => !reports.some(({ cluster_id }) => cluster_id === peer.cluster_id))
    .flatMap((peer) => peerAddressesOf(peer).map((api_address) => ({ ...peer, api_address })));
  return [...members, ...ofPeers];
}
