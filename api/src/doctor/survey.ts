/**
 * The doctor's survey: finds the nodes of a deployment from the report of one of them, and collects the reports of the others. A
 * `Visitor` sends the requests, and a `Visit` is one node's report.
 *
 * Invariants
 *   -    A token goes only to a host that the operator or a node of the deployment has named, and only after that address has
 *        shown, without a token, that it belongs to a known cluster. `Visitor.health` verifies the connection.
 *   -    A token that only one cluster accepts never leaves that cluster.
 */
import type { NodeHealth } from '../node-health.ts';
import {
  authorityOf,
  type NodeAddresses,
  type NodeCheck,
  type NodeReport,
  onHostOf,
  unknownCheck,
} from './report.ts';

export type Problem = { readonly problem: NodeCheck };

/** `aheadMs` bounds how far the node's clock is ahead of the local clock. */
export type Visit = { readonly report: NodeReport; readonly aheadMs: readonly [min: number, max: number] };

export interface Visitor {
  /** Reads sys/health without a token. A connection that could not carry a token safely is a problem. */
  health(address: string): Promise<NodeHealth | Problem>;
  report(address: string, token: string): Promise<Visit | Problem>;
}

export type SurveyOptions = {
  readonly token: string;
  readonly onCallToken: string;
  /** API addresses from the operator. */
  readonly addresses: readonly string[];
};

export type MissingNode = Problem & { readonly node: string; readonly cluster_name: string };

export type Survey = {
  readonly visits: readonly (Visit & { readonly node: string })[];
  readonly missing: readonly MissingNode[];
  /** What the visitor finds at `public_addr`. */
  readonly publicHealth: NodeHealth | Problem | undefined;
};

type Target = { readonly address: string; readonly cluster_name: string; readonly authenticated: boolean };

/**
 * Each round follows the addresses that the last one found. The longest path leads from a standby node of one secondary, via the
 * primary, to the nodes of another.
 */
const ROUNDS_MAX = 8;

/** The remedy for a node whose API address could not be found. */
export const PASS_NODES_REMEDY = 'Pass its API address with -nodes, or run the doctor on that node.';

const SEALED = unknownCheck(
  'nodes',
  'The node is sealed, or has not joined its cluster.',
  'Unseal it. With an auto seal, "holdfast status" there gives the cause.',
);
const UNKNOWN_CLUSTER_CHECK = unknownCheck(
  'nodes',
  'The address leads to no cluster of this deployment, so no token was sent.',
  'Correct api_addr of the node, or its DNS record.',
);
const OTHER_NODE = unknownCheck(
  'nodes',
  'Another node responds in its place: it runs 0.3.0 or earlier, or the address is that of a load balancer.',
  'Upgrade it, or pass its own API address with -nodes.',
);
const UNCONFIRMED = unknownCheck(
  'nodes',
  'No replication link has confirmed this address, so no token was sent.',
  `Start and unseal that cluster. ${PASS_NODES_REMEDY}`,
);
const LOCAL_TOKEN = unknownCheck(
  'nodes',
  'Your token is not valid on this cluster, so it was not sent there.',
  'Use the on-call token, or add -on-call-token.',
);

/**
 * Starts from the report `first`, and returns the reports of all nodes that it can reach, with the reason for each one that it
 * cannot.
 */
export async function surveyDeployment(
  first: Visit,
  visitor: Visitor,
  options: SurveyOptions,
): Promise<Survey> {
  const visits = [first];
  const reports = () => visits.map(({ report }) => report);
  const problems = new Map<string, NodeCheck | undefined>();
  const { public_addr, cluster_id, token_is_portable } = first.report;
  const publicHealth = public_addr === '' ? undefined : await visitor.health(public_addr);

  const visit = async (address: string): Promise<NodeCheck | undefined> => {
    const health = await visitor.health(address);
    if ('problem' in health) return health.problem;
    if (health.state === 'sealed' || health.state === 'not-joined') return SEALED;
    const clusters = reports().flatMap((report) => [report, ...report.peers]);
    if (!clusters.some((cluster) => cluster.cluster_id === health.cluster_id)) return UNKNOWN_CLUSTER_CHECK;
    const token = token_is_portable || health.cluster_id === cluster_id ? options.token : options.onCallToken;
    if (token === '') return LOCAL_TOKEN;
    const found = await visitor.report(address, token);
    if ('problem' in found) return found.problem;
    if (!hasReport(reports(), found.report.cluster_id, found.report)) visits.push(found);
    return undefined;
  };

  const given = options.addresses.map((address) => ({ address, cluster_name: '', authenticated: true }));
  for (let round = 0, known = 0; round < ROUNDS_MAX && known < visits.length; round++) {
    known = visits.length;
    const addresses = [...given, ...targetsOf(reports())]
      .filter(({ authenticated }) => authenticated)
      .map(({ address }) => address);
    // The last round may have identified the cluster of a node that was unknown before.
    const due = [...new Set(addresses)].filter(
      (address) => !problems.has(address) || problems.get(address) === UNKNOWN_CLUSTER_CHECK,
    );
    await Promise.all(due.map(async (address) => problems.set(address, await visit(address))));
  }

  const unvisited = [...given.filter(({ address }) => problems.get(address)), ...targetsOf(reports())];
  return {
    visits: visits
      .map((one) => ({ ...one, node: authorityOf(addressOf(one.report, one.report)) }))
      .toSorted((one, other) => orderOf(one).localeCompare(orderOf(other))),
    missing: [...new Map(unvisited.map((target) => [target.address, target])).values()].map(
      ({ address, cluster_name, authenticated }) => ({
        node: authorityOf(address),
        cluster_name,
        problem: problems.get(address) ?? (authenticated ? OTHER_NODE : UNCONFIRMED),
      }),
    ),
    publicHealth,
  };
}

function orderOf({ report, node }: Survey['visits'][number]): string {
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
        authenticated: true,
      })),
  );
  const peerTargets = reports
    .flatMap(({ peers }) => peers)
    .filter((peer) => !reports.some(({ cluster_id }) => cluster_id === peer.cluster_id))
    .flatMap(({ api_address, cluster_addresses, cluster_name, authenticated }) =>
      [
        api_address,
        ...(cluster_addresses.length > 1 ? cluster_addresses : []).map((at) => onHostOf(at, api_address)),
      ].map((address) => ({ address, cluster_name, authenticated })),
    );
  return [...members, ...peerTargets];
}

/** An API address that several nodes share is that of a load balancer. */
function addressOf({ api_address, cluster_address }: NodeAddresses, report: NodeReport): string {
  const isShared = report.nodes.filter((node) => node.api_address === api_address).length > 1;
  return api_address === '' || isShared ? onHostOf(cluster_address, report.api_address) : api_address;
}
