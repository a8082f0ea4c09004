/** The operations layer's dependencies on the host, in addition to those of `dr/`. */

import type { NodeFiles, Setting } from '@holdfast/api/doctor/report';
import type { Check } from '@holdfast/api/failover';
import type { Signal } from '../../base/env.ts';
import type { Outside } from '../../base/outside.ts';
import type { DeviceState } from '../../model/audit/broker.ts';
import type { OpenDevice } from '../../model/audit/device.ts';
import type { AutopilotControl } from '../../model/ha/autopilot.ts';
import type { Prober } from './doctor/prober.ts';
import type { HookEdge } from './hooks/edge.ts';
import type { PluginBinaries } from './readiness/plugin-binaries.ts';

/** Facts that only the host can provide. The status needs no token, so nothing here may name a path on the host. */
export type HostFacts = {
  /** Where secondaries will reach this cluster. `problem` is set when another program listens there. */
  readonly clusterPorts: readonly { readonly address: string; readonly problem?: string | undefined }[];
  /** The certificates that this server presents to clients, by listener address. */
  readonly certificates: readonly {
    readonly listener: string;
    /** ms since 1970. */
    readonly validFrom?: number | undefined;
    readonly validUntil?: number | undefined;
    readonly problem?: string | undefined;
  }[];
  /** The file system that holds the data. Absent when the data is in memory. */
  readonly disk?: { readonly freeBytes: number } | undefined;
};

/** The node's effective settings. Only the doctor shows them, to a caller with a token. */
export type NodeFacts = {
  readonly settings: readonly (Setting & { readonly isSecret: boolean })[];
  readonly certificates: HostFacts['certificates'];
  /** The hosts at which clients reach this node, and whether a certificate is valid for each. */
  readonly names: readonly { readonly setting: string; readonly host: string; readonly isCovered: boolean }[];
  /** Absent without a configuration file. */
  readonly configuration?: ConfigFacts;
  readonly files?: NodeFiles;
};

/** The names of changed settings, grouped by whether a reload or a restart applies them. */
export type ConfigChanges = { readonly reload: readonly string[]; readonly restart: readonly string[] };

/** The state of the configuration files. No `cause` quotes the value of a setting. */
export type ConfigFacts = {
  /** Set if the last reload failed. `time` is in ms since 1970. */
  readonly failedReload: { readonly time: number; readonly cause: string } | undefined;
  readonly disk:
    | ({ readonly kind: 'usable' } & ConfigChanges)
    | { readonly kind: 'unusable'; readonly cause: string };
};

export type OperationsDeps = {
  readonly nodeFacts?: (() => NodeFacts) | undefined;
  /** The doctor's network probes. */
  readonly prober?: Prober | undefined;
  /** The configured hooks, and the public address of the deployment. */
  readonly hookEdge?: HookEdge | undefined;
  readonly outside?: Pick<Outside, 'http'>;
  /** One check for each backup that this cluster runs. */
  readonly backupChecks?: () => readonly Check[];
  readonly pluginBinaries?: PluginBinaries;
  /** Repairs damaged entries from the backups, and returns how many. */
  readonly repairFromBackups?: (signal: Signal) => Promise<number>;
  readonly auditDevices?: () => readonly DeviceState[];
  /** Whether performance replication has this server's cluster port open. */
  readonly performanceListens?: () => boolean;
  /** Called when no audit device without a filter could be opened on this secondary. */
  readonly auditProbeFailed?: () => void;
  /** Writes a test line, in bounded time. Resolves with false if no device that would log an ordinary request accepts it. */
  readonly takesAuditLine?: () => Promise<boolean>;
  /** Has the readiness checks of the Raft cluster. Absent outside of one. */
  readonly autopilot?: Pick<AutopilotControl, 'checks' | 'refresh'>;
  /** A secondary uses these two to probe what it will need once it is promoted. Absent where there is nothing to probe. */
  readonly openAuditDevice?: OpenDevice;
  readonly hostFacts?: () => Promise<HostFacts>;
};
