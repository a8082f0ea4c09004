/** The finished configuration: every setting with its value, whether from a file, the environment or by default. */

import type { LockoutConfig } from '@holdfast/core/backends/auth/lockout/settings';
import type { LogLevel } from '@holdfast/core/base/env';
import type { Step } from '@holdfast/core/node/self-init/steps';
import type { LogFormat } from '../process/log-line.ts';
import type { HookConfig } from './hook-stanza.ts';
import type { ListenerConfig } from './listener-stanza.ts';
import type { PluginConfig } from './plugin-settings.ts';
import type { RegistrationConfig } from './registration-stanza.ts';
import type { ReplicationConfig } from './replication-stanza.ts';
import type { SealsConfig } from './seal-stanza.ts';
import type { SettingDigests } from './setting-digests.ts';
import type { SizeLimit } from './size-limit.ts';
import type { StorageConfig } from './storage-stanza.ts';
import type { TelemetryConfig } from './telemetry-stanza.ts';
import type { WitnessConfig } from './witness-stanza.ts';

export type LogConfig = {
  readonly level: LogLevel;
  readonly format: LogFormat;
  /** undefined writes to the standard error stream only. */
  readonly file: string | undefined;
  readonly rotateBytes: number;
  readonly rotateMs: number;
  readonly maxFiles: number;
};

export type ServerConfig = {
  /** The files and folders it was read from. */
  readonly sources: readonly string[];
  /** The files that `file://` references name, except those of seals. Absent when there are none. */
  readonly secretFiles?: readonly string[];
  /**
   * A digest of each setting as the files spell it, to detect changes. Absent unless the configuration was read from files. A
   * reload updates the digests of the settings that it applies.
   */
  readonly written?: SettingDigests;
  readonly storage: StorageConfig;
  /** The maximum size of a storage entry. Absent for the default. */
  readonly entryBytesMax?: number;
  readonly witness?: WitnessConfig;
  readonly listeners: readonly ListenerConfig[];
  readonly seals: SealsConfig;
  /** `https://host:8200`, '' when none was given or could be found. */
  readonly apiAddr: string;
  /** `https://host:8201`, '' when none. */
  readonly clusterAddr: string;
  /** `https://host:8201`, at which other sites reach whichever node of this cluster is active. */
  readonly siteAddr?: string | undefined;
  /** The URL at which clients reach whichever cluster is the DR primary. */
  readonly publicAddr?: string | undefined;
  /** Absent when there are none. */
  readonly hooks?: readonly HookConfig[] | undefined;
  /** The requests of all `initialize` stanzas. Absent when there are none. */
  readonly initialize?: readonly Step[];
  readonly clusterName: string | undefined;
  /** The Vault version to report. Absent for the level of this release. */
  readonly apiLevel?: string;
  readonly ui: boolean;
  readonly defaultLeaseTtlMs: number;
  readonly maxLeaseTtlMs: number;
  readonly defaultMaxRequestMs: number;
  /** The number of request worker threads. Absent for the default, which depends on the machine. */
  readonly requestWorkers?: number;
  readonly log: LogConfig;
  readonly auditLimit?: SizeLimit;
  readonly pidFile: string | undefined;
  readonly disableClustering: boolean;
  readonly rawStorageEndpoint: boolean;
  /** Standby nodes serve reads. */
  readonly performanceStandby: boolean;
  /** Undefined if `strict_parsing` is not set, which differs from both values. */
  readonly strictParsing: boolean | undefined;
  /** Whether mounts in namespaces may use the server's own credentials (`allow_server_credentials_in_namespaces`). */
  readonly sharesCredentials: boolean;
  readonly responseHeaderHostname: boolean;
  readonly responseHeaderRaftNodeId: boolean;
  readonly unauthenticatedAccess: readonly string[];
  /** Absent where no plugin may run. */
  readonly plugins?: PluginConfig;
  readonly registration?: RegistrationConfig | undefined;
  readonly telemetry: TelemetryConfig;
  readonly replication: ReplicationConfig;
  readonly userLockout: LockoutConfig;
  /** VAULT_DISABLE_LOCAL_AUTH_MOUNT_ENTITIES is set. */
  readonly disableLocalEntities?: boolean;
  /** Warnings for the log: settings without effect, unsafe choices. */
  readonly warnings: readonly string[];
  /** For the log: the settings of Vault Enterprise that are not needed; absent when there are none. */
  readonly note?: string;
  /** The warnings about settings that lack a secret or a file on this host; absent when there are none. A new node does not start. */
  readonly unobeyed?: readonly string[];
  /** The sanitized configuration that sys/config/state/sanitized returns. */
  readonly sanitized: Readonly<Record<string, unknown>>;
};
