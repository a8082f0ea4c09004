/**
 * The parsed description, with defaults applied. A description is the HCL file from which `deploy generate` derives the files for
 * both sites of a deployment. `read-description.ts` has checked every name and path in it.
 */

import type { Settings } from '@holdfast/core/backup/settings';
import type { HclItem } from '@holdfast/core/base/hcl/ast';
import { hostPortText } from '../config/address.ts';
import type { Positioned, SourcePosition } from '../config/findings.ts';
import type { SealStanza } from '../config/seal-stanza.ts';
import type { WitnessConfig } from '../config/witness-stanza.ts';
import { hostOf } from './names.ts';

export type Description = {
  readonly file: string;
  /** An https origin. */
  readonly publicAddr: string;
  /** IP addresses and CIDR ranges. */
  readonly loadBalancers: readonly string[];
  /** Warnings for the description's author. */
  readonly notes: readonly string[];
  /** The first site starts as the primary. */
  readonly sites: readonly [Site, Site];
  readonly backup: Backup;
  readonly witness: (Positioned<WitnessConfig> & { readonly stanza: HclItem }) | undefined;
  /** `config` and `data` may contain `{host}`. */
  readonly directories: {
    readonly config: string;
    readonly data: string;
    readonly log: string;
    readonly plugins: string | undefined;
  };
  /** The `file_path` of each audit device. */
  readonly auditFiles: readonly string[];
  /** The origins of the Alertmanagers. */
  readonly alertmanagers: readonly string[];
  readonly keyShares: number;
  readonly keyThreshold: number;
  /** Names of userpass users. */
  readonly administrators: readonly string[];
  readonly tls: {
    readonly ca: 'generated' | 'external';
    readonly ttlMs: number;
    readonly extraNames: readonly string[];
  };
};

export type Site = {
  readonly name: string;
  readonly place: SourcePosition;
  /** Lowercase names or IP addresses. A site on Kubernetes has one: that of its service. */
  readonly hosts: readonly string[];
  /** The load balancer or service through which the other site reaches the cluster port of the active node, if there is one. */
  readonly address: string | undefined;
  readonly voters: number;
  readonly kubernetes: { readonly image: string; readonly namespace: string } | undefined;
  readonly ports: { readonly api: number; readonly cluster: number; readonly metrics: number };
  readonly listenAddress: string | undefined;
  /** The type of the first enabled seal, such as `shamir` or `awskms`. */
  readonly sealType: string;
  readonly seals: readonly (SealStanza & { readonly stanza: HclItem })[];
  /** Further settings of the server. */
  readonly config: readonly HclItem[];
  /** Files that each node gets in its configuration directory, as absolute paths on this machine. */
  readonly files: readonly Positioned<string>[];
};

export type Backup = {
  readonly place: SourcePosition;
  /** For `sys/replication/dr/backup/config/NAME`, once `backupFields` has resolved the references among them. */
  readonly fields: Readonly<Record<string, string | number | boolean>>;
  readonly settings: Settings;
};

/** The host of `publicAddr`. */
export function publicHost({ publicAddr }: Description): string {
  return hostOf(publicAddr) ?? '';
}

/** The password file of a PostgreSQL witness. As in libpq, only its owner may have access to it. */
export function passwordFileOf({ witness }: Description): string | undefined {
  return witness?.value.type === 'postgresql' ? witness.value.address.passwordFile : undefined;
}

export function apiAddr(site: Site, host: string): string {
  return `https://${hostPortText({ host, port: site.ports.api })}`;
}

export function clusterAddr(site: Site, host: string): string {
  return `https://${hostPortText({ host, port: site.ports.cluster })}`;
}

/** The configuration or data directory of a host, with `{host}` filled in. */
export function directoryOf({ directories }: Description, kind: 'config' | 'data', host: string): string {
  return directories[kind].replaceAll('{host}', host);
}
