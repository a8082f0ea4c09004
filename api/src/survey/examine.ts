/**
 * The last stage of a walk for the doctor: collects a report from every node. A status leaves out a node whose API address it would
 * have to guess, or that only another site's link confirms. A report names those too, so the walk follows the reports.
 */
import { finding } from '../doctor/findings.ts';
import { authorityOf, type NodeAddresses, type NodeReport, onHostOf } from '../doctor/report.ts';
import type { Cluster } from '../failover.ts';
import type { NodeHealth } from '../node-health.ts';
import type { Examination, Site, Visit } from './survey.ts';
import {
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
  report(address: string, token: string): Promise<Visit | Obstacle>;
};

type Target = Cluster & { readonly isConfirmed: boolean };

/**
 * Each round follows the addresses that the last one found. The longest path leads from a standby node of one secondary, via the
 * primary, to the nodes of another.
 */
const ROUNDS_MAX = 8;

/** Collects the reports of all nodes that it can reach. `sites` says which clusters have left the replication set. */
export async function examineNodes(
  sites: readonly Site[],
  examiner: Examiner,
  tokens: Tokens,
  isVerified: (address: string) => boolean,
): Promise<Examination> {
  const visits = [examiner.first];
  const reports = () => visits.map(({ report }) => report);
  const obstacles = new Map<string, Obstacle | undefined>();
  const { public_addr } = examiner.first.report;
  const readPublic = () => (isVerified(public_addr) ? examiner.health(public_addr) : UNVERIFIED);
  const publicHealth = public_addr === '' ? undefined : await readPublic();

  const visit = async ({ api_address: address, cluster_id, isConfirmed }: Target) => {
    const token = await tokenFor(
      {
        isConfirmed,
        hasLeft: sites.some(
          (site) => site.state === 'left' && cluster_id !== '' && site.cluster_id === cluster_id,
        ),
        isVerified: isVerified(address),
        clusterIds: reports().flatMap((report) => [report, ...report.peers].map((one) => one.cluster_id)),
        health: () => examiner.health(address),
      },
      tokens,
    );
    const found = typeof token === 'string' ? await examiner.report(address, token) : token;
    obstacles.set(address, 'problem' in found ? found : undefined);
    if ('report' in found && !hasReport(reports(), found.report.cluster_id, found.report)) visits.push(found);
  };

  const given = examiner.addresses.map((api_address) => ({
    api_address,
    cluster_name: '',
    cluster_id: '',
    isConfirmed: true,
  }));
  // The last round may have identified the cluster of a node, or confirmed its address.
  const isDue = ({ api_address: address }: Target) =>
    !obstacles.has(address) || [OTHER_CLUSTER, UNCONFIRMED].some((one) => one === obstacles.get(address));
  for (let round = 0, known = 0; round < ROUNDS_MAX && known < visits.length; round++) {
    known = visits.length;
    await Promise.all(
      distinct([...targetsOf(reports()), ...given])
        .filter(isDue)
        .map(visit),
    );
  }

  const unvisited = [
    ...given.filter(({ api_address }) => obstacles.get(api_address)),
    ...targetsOf(reports()),
  ];
  return {
    visits: visits
      .map((one) => ({ ...one, node: authorityOf(addressOf(one.report, one.report)) }))
      .toSorted((one, other) => orderOf(one).localeCompare(orderOf(other))),
    missing: distinct(unvisited).map(({ api_address, cluster_name, cluster_id }) => ({
      node: authorityOf(api_address),
      cluster_name,
      cluster_id,
      ...(obstacles.get(api_address) ?? { problem: finding('other-node') }),
    })),
    publicHealth,
  };
}

/** Returns each address once. It counts as confirmed if any source has confirmed it. */
function distinct(targets: readonly Target[]): readonly Target[] {
  return [...Map.groupBy(targets, ({ api_address }) => api_address).values()].map((same) =>
    same.reduce((one, later) => ({ ...later, isConfirmed: one.isConfirmed || later.isConfirmed })),
  );
}

function orderOf({ report, node }: Examination['visits'][number]): string {
  return `${report.role} ${report.cluster_name} ${node}`;
}

function hasReport(reports: readonly NodeReport[], clusterId: string, node: NodeAddresses): boolean {
  return reports.some((one) => one.cluster_id === clusterId && one.cluster_address === node.cluster_address);
}

/** Returns the nodes that have not reported. A cluster's own list replaces what its peers know of it. */
function targetsOf(reports: readonly NodeReport[]): readonly Target[] {
  const members = reports.flatMap((report) =>
    report.nodes
      .filter((node) => !hasReport(reports, report.cluster_id, node))
      .map((node) => ({ ...report, api_address: addressOf(node, report), isConfirmed: true })),
  );
  const peerTargets = reports
    .flatMap(({ peers }) => peers)
    .filter((peer) => !reports.some(({ cluster_id }) => cluster_id === peer.cluster_id))
    .flatMap((peer) => {
      const hosts = peer.cluster_addresses.length > 1 ? peer.cluster_addresses : [];
      const addresses = [peer.api_address, ...hosts.map((at) => onHostOf(at, peer.api_address))];
      return addresses.map((api_address) => ({ ...peer, api_address, isConfirmed: peer.authenticated }));
    });
  return [...members, ...peerTargets];
}

/** An API address that several nodes share is that of a load balancer. */
function addressOf({ api_address, cluster_address }: NodeAddresses, report: NodeReport): string {
  const isShared = report.nodes.filter((node) => node.api_address === api_address).length > 1;
  return api_address === '' || isShared ? onHostOf(cluster_address, report.api_address) : api_address;
}
