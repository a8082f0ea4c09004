/**
 * The doctor's part of a survey: collects a report from every node. Each report names the other nodes of its cluster and its peers,
 * also those whose API address a status cannot know. A `Visitor` sends the requests, and a `Visit` is one node's report.
 */
import { authorityOf, type NodeAddresses, type NodeReport, onHostOf } from '../doctor/report.ts';
import type { NodeHealth } from '../node-health.ts';
import { type Obstacle, OTHER_CLUSTER, obstacle, tokenFor, UNCONFIRMED, UNVERIFIED } from './token-rule.ts';

/** `aheadMs` bounds how far the node's clock is ahead of the local clock. */
export type Visit = { readonly report: NodeReport; readonly aheadMs: readonly [min: number, max: number] };

export interface Visitor {
  isVerified(address: string): boolean;
  /** Reads sys/health without a token, but verifies the certificate. */
  health(address: string): Promise<NodeHealth | Obstacle>;
  report(address: string, token: string): Promise<Visit | Obstacle>;
}

export type ExamineOptions = {
  readonly token: string;
  readonly onCallToken: string;
  /** API addresses from the operator. */
  readonly addresses: readonly string[];
};

export type MissingNode = Obstacle & { readonly node: string; readonly cluster_name: string };

export type Examination = {
  readonly visits: readonly (Visit & { readonly node: string })[];
  readonly missing: readonly MissingNode[];
  /** What the visitor finds at `public_addr`. */
  readonly publicHealth: NodeHealth | Obstacle | undefined;
};

type Target = { readonly address: string; readonly cluster_name: string; readonly isConfirmed: boolean };

/**
 * Each round follows the addresses that the last one found. The longest path leads from a standby node of one secondary, via the
 * primary, to the nodes of another.
 */
const ROUNDS_MAX = 8;

const OTHER_NODE = obstacle(
  'Another node responds in its place, so the address may be that of a load balancer.',
  'Pass its own API address with -nodes.',
);

/**
 * Starts from the report `first`, and returns the reports of all nodes that it can reach, with the reason for each one that it
 * cannot.
 */
export async function examineNodes(
  first: Visit,
  visitor: Visitor,
  options: ExamineOptions,
): Promise<Examination> {
  const visits = [first];
  const reports = () => visits.map(({ report }) => report);
  const obstacles = new Map<string, Obstacle | undefined>();
  const { public_addr, cluster_id: issuer, token_is_portable: isPortable } = first.report;
  const tokens = { own: options.token, isPortable, issuer, onCall: options.onCallToken };
  const readPublic = () => (visitor.isVerified(public_addr) ? visitor.health(public_addr) : UNVERIFIED);
  const publicHealth = public_addr === '' ? undefined : await readPublic();

  const visit = async ({ address, isConfirmed }: Target): Promise<Obstacle | undefined> => {
    const clusterIds = reports().flatMap((report) =>
      [report, ...report.peers].map(({ cluster_id }) => cluster_id),
    );
    const health = () => visitor.health(address);
    const token = await tokenFor(
      { isConfirmed, isVerified: visitor.isVerified(address), clusterIds, health },
      tokens,
    );
    const found = typeof token === 'string' ? await visitor.report(address, token) : token;
    if ('problem' in found) return found;
    if (!hasReport(reports(), found.report.cluster_id, found.report)) visits.push(found);
    return undefined;
  };

  const given = options.addresses.map((address) => ({ address, cluster_name: '', isConfirmed: true }));
  for (let round = 0, known = 0; round < ROUNDS_MAX && known < visits.length; round++) {
    known = visits.length;
    // The last round may have identified the cluster of a node, or confirmed its address.
    const due = distinct([...targetsOf(reports()), ...given]).filter(
      ({ address }) =>
        !obstacles.has(address) || [OTHER_CLUSTER, UNCONFIRMED].some((one) => one === obstacles.get(address)),
    );
    await Promise.all(due.map(async (target) => obstacles.set(target.address, await visit(target))));
  }

  const unvisited = [...given.filter(({ address }) => obstacles.get(address)), ...targetsOf(reports())];
  return {
    visits: visits
      .map((one) => ({ ...one, node: authorityOf(addressOf(one.report, one.report)) }))
      .toSorted((one, other) => orderOf(one).localeCompare(orderOf(other))),
    missing: distinct(unvisited).map(({ address, cluster_name }) => ({
      node: authorityOf(address),
      cluster_name,
      ...(obstacles.get(address) ?? OTHER_NODE),
    })),
    publicHealth,
  };
}

/** Returns each address once. It counts as confirmed if any source has confirmed it. */
function distinct(targets: readonly Target[]): readonly Target[] {
  const confirmed = new Set(targets.filter(({ isConfirmed }) => isConfirmed).map(({ address }) => address));
  const last = new Map(targets.map((target) => [target.address, target]));
  return [...last.values()].map((target) => ({ ...target, isConfirmed: confirmed.has(target.address) }));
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
      .map((node) => ({
        address: addressOf(node, report),
        cluster_name: report.cluster_name,
        isConfirmed: true,
      })),
  );
  const peerTargets = reports
    .flatMap(({ peers }) => peers)
    .filter((peer) => !reports.some(({ cluster_id }) => cluster_id === peer.cluster_id))
    .flatMap(({ api_address, cluster_addresses, cluster_name, authenticated }) =>
      [
        api_address,
        ...(cluster_addresses.length > 1 ? cluster_addresses : []).map((at) => onHostOf(at, api_address)),
      ].map((address) => ({ address, cluster_name, isConfirmed: authenticated })),
    );
  return [...members, ...peerTargets];
}

/** An API address that several nodes share is that of a load balancer. */
function addressOf({ api_address, cluster_address }: NodeAddresses, report: NodeReport): string {
  const isShared = report.nodes.filter((node) => node.api_address === api_address).length > 1;
  return api_address === '' || isShared ? onHostOf(cluster_address, report.api_address) : api_address;
}
