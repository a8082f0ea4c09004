/** What a walk of the deployment has found. The status, the doctor and the Web UI are views of it. */
import type { BackupRow } from '../backup.ts';
import type { NodeReport } from '../doctor/report.ts';
import type { AnyStatus } from '../dr-status.ts';
import type { Cluster, ObservedCluster } from '../failover.ts';
import { isUp, type NodeHealth } from '../node-health.ts';
import { primariesIn } from '../who-serves.ts';
import type { Obstacle } from './token-rule.ts';

/** One cluster of the deployment, with its nodes and its DR status. */
export type Site = Cluster & {
  /** The node that was asked belongs to it. */
  readonly isAsked: boolean;
  readonly state: ObservedCluster['state'];
  readonly epoch: number;
  readonly nodes: readonly NodeHealth[];
  /** False if `nodes` may lack some. */
  readonly hasAllNodes: boolean;
  readonly status?: AnyStatus | undefined;
};

/** The writes of one stranded set that are not put back yet. `ready` counts those that `put-back -all` applies. */
export type StrandedWork = {
  readonly id: string;
  /** The secondary that keeps the set; '' for the primary. */
  readonly keeper: string;
  readonly isOfRestore: boolean;
  readonly ready: number;
  /** Writes that `put-back -all` skips. */
  readonly undecided: number;
  /** Revocations that are not in force. */
  readonly revocations: number;
  /** Writes, ready or not, that take access away. */
  readonly restrictions: number;
};

/** What is left to put back after a failover or restore. */
export type LostWork = {
  readonly isComplete: boolean;
  readonly sets: readonly StrandedWork[];
  /** The revived credentials of a primary of 0.5.0 or earlier, which does not count them by set. */
  readonly revived?: number;
};

/** An absent field could not be read, or was not needed. */
export type PrimaryFacts = {
  readonly backups?: readonly BackupRow[] | undefined;
  readonly lost?: LostWork | undefined;
  /** When the caller's token expires, in ms since 1970, if it is the on-call token. */
  readonly tokenExpires?: number | undefined;
  readonly tokenRole?: string | undefined;
};

/** One node's report to the doctor. `aheadMs` bounds how far its clock is ahead of the local clock. */
export type Visit = { readonly report: NodeReport; readonly aheadMs: readonly [min: number, max: number] };

export type MissingNode = Obstacle & Omit<Cluster, 'api_address'> & { readonly node: string };

/** The reports of all nodes, and the reason for each one that gave none. `node` is the `host:port` of its API. */
export type Examination = {
  readonly visits: readonly (Visit & { readonly node: string })[];
  readonly missing: readonly MissingNode[];
  /** What this machine finds at `public_addr`. */
  readonly publicHealth?: NodeHealth | Obstacle | undefined;
};

/** A walk for the doctor has an `Examination` in place of the `PrimaryFacts`. */
export type Survey = PrimaryFacts &
  Partial<Examination> & {
    readonly now: number;
    /** The address that the operator gave. It may be that of a load balancer. */
    readonly asked: NodeHealth;
    /** The cluster requires a valid token for its status, and got none. */
    readonly isDenied: boolean;
    /** The client has refused its certificate as expired. */
    readonly isExpired?: boolean;
    /** False in a browser, which may not send requests to another site. */
    readonly readsOtherSites: boolean;
    readonly sites: readonly Site[];
  };

/** Returns the site that serves clients. If several do, the one that was promoted last. */
export function servingSite(sites: readonly Site[]): Site | undefined {
  return primariesIn(sites)[0];
}

export function clusterLabel({ cluster_name, api_address }: Cluster): string {
  return cluster_name || api_address;
}

/** Returns the address of a node of the site that accepts commands now. */
export function addressOf(site: Site): string {
  return (nodesInState(site, 'active')[0] ?? nodesInState(site, 'standby')[0] ?? site).api_address;
}

/** Returns a site's readiness checks. */
export function checksOf({ status }: Pick<Site, 'status'>) {
  return status?.verdict?.checks ?? [];
}

/** Whether the loss of the last failover is unknown, because the former primary has not rejoined. */
export function awaitsFormerPrimary({ status }: Site): boolean {
  return status?.lost_writes?.state === 'unknown' || status?.lost_writes?.awaits_former_primary === true;
}

/** Whether the site is a restored copy that is fenced because another cluster serves. It is no former primary. */
export function isFencedCopy({ state, status, nodes }: Site): boolean {
  return state === 'replaced' && (status ? status.fenced?.copy === true : nodes.some(({ copy }) => copy));
}

export function hasStrandedWrites({ status }: Site): boolean {
  return status?.lost_writes?.state === 'stranded';
}

/** A secondary has just rejoined, and the status does not count its stranded writes yet. */
export function awaitsStrandedCount({ status }: Site): boolean {
  return (status?.secondaries ?? []).some((link) => link.stranded_records_pending);
}

export function responds({ nodes, status }: Site): boolean {
  return status !== undefined || nodes.some(({ state }) => state !== 'down');
}

export function isRunning({ nodes, status }: Site): boolean {
  return status !== undefined || nodes.some(isUp);
}

export function nodesInState({ nodes }: Site, wanted: NodeHealth['state']): readonly NodeHealth[] {
  return nodes.filter(({ state }) => state === wanted);
}

export function addressList(nodes: readonly NodeHealth[]): string {
  return nodes.map(({ api_address }) => api_address).join(', ');
}

/** Returns the first failed readiness check, which says why a DR secondary cannot take over. */
export function failedCheckOf(site: Site) {
  return checksOf(site).find(({ state }) => state === 'stop');
}
