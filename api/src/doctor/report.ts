/** The response of sys/replication/dr/doctor/node, and what the doctor concludes from those of all nodes. */
import type { Check, Cluster } from '../failover.ts';
import type { Severity } from '../severity.ts';

/** The titles of the checks, in the order in which they are shown. */
export const DOCTOR_CHECKS = {
  nodes: 'Nodes',
  settings: 'Settings',
  configuration: 'Configuration',
  files: 'Files',
  certificates: 'Certificates',
  network: 'Network',
  clocks: 'Clocks',
  witness: 'Witness',
  backups: 'Backups',
  plugins: 'Plugins',
  'public-name': 'Public name',
  token: 'On-call token',
  readiness: 'Readiness',
} as const;

export type DoctorCheckName = keyof typeof DOCTOR_CHECKS;

export type NodeCheck = Omit<Check<DoctorCheckName>, 'state'> & {
  readonly state: Severity;
  /** The ID of the cluster that could not be reached. */
  readonly peer?: string;
};

export type LocatedCheck = NodeCheck & { readonly node: string };

export type FileState = `sha256:${string}` | 'missing' | 'unreadable' | 'not-generated';

/** The state, on one host, of the files that `deploy generate` writes for it. */
export type NodeFiles = {
  /** Its configuration directory. */
  readonly directory: string;
  /** Whether systemd runs the server. */
  readonly systemd: boolean;
  readonly files: readonly {
    readonly name: string;
    /** The file's state in the configuration directory. */
    readonly copied: FileState;
    /** The copy that `install.sh` makes. */
    readonly installed?: { readonly path: string; readonly state: FileState };
    /** The file is read only at startup, and has changed since. */
    readonly awaits_restart: boolean;
  }[];
};

/** The subject of the check that a node's certificate is valid for `public_addr`. */
export const PUBLIC_NAME = 'public_addr';

/** The request header with the cluster address of the node whose report is wanted, if that is not the node that is asked. */
export const NODE_HEADER = 'x-holdfast-node';

export type Setting = {
  readonly name: string;
  /** The nodes that must agree on it. */
  readonly scope: 'cluster' | 'deployment';
  /** A keyed fingerprint stands in for a value that may be secret. */
  readonly value: string;
};

/** A cluster address is `host:port`. The API address is '' where it is unknown. */
export type NodeAddresses = { readonly api_address: string; readonly cluster_address: string };

export type DoctorPeer = Cluster & {
  readonly cluster_addresses: readonly string[];
  /** The addresses come from the replication link, and not from the unauthenticated list of peers. */
  readonly authenticated: boolean;
};

export type NodeReport = Cluster &
  NodeAddresses & {
    /** `none` without a Holdfast peer: DR replication is disabled, or this is a warm standby. */
    readonly role: 'primary' | 'secondary' | 'none';
    readonly active: boolean;
    readonly version: string;
    /** ms since 1970. */
    readonly time: number;
    readonly public_addr: string;
    /** The `host:port` of `site_addr`, which other clusters dial in place of the nodes' own addresses. */
    readonly site_address?: string;
    /** Whether the caller's token is of the kind that every cluster of the replication set accepts. */
    readonly token_is_portable: boolean;
    /** The addresses of this cluster's nodes, including this one. */
    readonly nodes: readonly NodeAddresses[];
    /** The primary of a secondary, or the enrolled secondaries of a primary. */
    readonly peers: readonly DoctorPeer[];
    readonly settings: readonly Setting[];
    /** Absent without a configuration file. */
    readonly files?: NodeFiles;
    readonly checks: readonly NodeCheck[];
  };

/** One cause, with every node that has it. */
export type DeploymentFinding = NodeCheck & { readonly nodes: readonly string[] };

export type DeploymentReport = {
  readonly state: Severity;
  readonly summary: string;
  readonly nodes: readonly {
    readonly node: string;
    readonly cluster_name: string;
    readonly role: string;
    readonly version: string;
    readonly state: Severity;
  }[];
  readonly checks: readonly {
    readonly name: DoctorCheckName;
    readonly state: Severity;
    readonly summary: string;
  }[];
  /** The checks that did not pass, most severe first. */
  readonly findings: readonly DeploymentFinding[];
  /** Checks that could not be made, although nothing is wrong. They do not affect `state`. */
  readonly not_checked: readonly string[];
};

/** Returns `host:port`, or only `host` if there is no port, of an address with or without a scheme. */
export function authorityOf(address: string): string {
  return address.replace(/^\w+:\/\/(?:[^/]*@)?/, '').replace(/[/?#].*/s, '');
}

export function hostOf(address: string): string {
  return authorityOf(address).replace(/:\d+$/, '');
}

/** Returns a URL with the scheme and port of `apiAddress` and the host of `clusterAddress`. */
export function onHostOf(clusterAddress: string, apiAddress: string): string {
  const port = /:\d+$/.exec(authorityOf(apiAddress))?.[0] ?? '';
  return `${apiAddress.startsWith('http:') ? 'http' : 'https'}://${hostOf(clusterAddress)}${port}`;
}

/** Whether the nodes of a cluster are reached only through the address of their site, as pods are. */
export function isBehindOneAddress({ site_address, api_address, nodes }: NodeReport): boolean {
  const known = nodes.map((node) => node.api_address).filter(Boolean);
  return site_address !== undefined && known.length > 1 && known.every((one) => one === api_address);
}

/** Returns the name of a node that `report` lists. Pods have the same names at both sites. */
export function nodeNameOf(node: NodeAddresses, report: NodeReport): string {
  return isBehindOneAddress(report)
    ? `${report.cluster_name}/${node.cluster_address}`
    : authorityOf(nodeAddressOf(node, report));
}

/**
 * Returns the API address at which to ask for a node that `report` lists. Without a site address, one that several nodes share is
 * that of a load balancer, which the operator can bypass.
 */
export function nodeAddressOf({ api_address, cluster_address }: NodeAddresses, report: NodeReport): string {
  if (isBehindOneAddress(report)) return report.api_address;
  const isShared = report.nodes.filter((node) => node.api_address === api_address).length > 1;
  return api_address === '' || isShared ? onHostOf(cluster_address, report.api_address) : api_address;
}

/** Returns the API address of a peer and, if it has several nodes, the same port on each of their hosts. */
export function peerAddressesOf({ api_address, cluster_addresses }: DoctorPeer): readonly string[] {
  const hosts = cluster_addresses.length > 1 ? cluster_addresses : [];
  return [api_address, ...hosts.map((at) => onHostOf(at, api_address))];
}
