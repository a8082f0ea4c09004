/**
 * Reads the settings of one configuration file, and merges several files by Vault's rules. A setting without effect is reported
 * as a warning (`ignored`), in one shared note (`needless`), as an error if its value restricts something (`unobeyed`), or as an
 * error that always stops the start (`refused`).
 */
import { didYouMean } from '@holdfast/api/suggest';
import { messageOf } from '@holdfast/api/values';
import type { LockoutStanzas } from '@holdfast/core/backends/auth/lockout/settings';
import type { HclObject } from '@holdfast/core/base/hcl/ast';
import { LOG_FORMATS, LOG_LEVELS, parseLogFormat, parseLogLevel } from '../process/log-line.ts';
import { isOneInterface } from './address.ts';
import { fillAddressTemplate } from './address-template.ts';
import { BlockReader } from './block-reader.ts';
import type { Findings, Positioned } from './findings.ts';
import { readHooks } from './hook-stanza.ts';
import { readInitialize } from './initialize-stanza.ts';
import { readListener } from './listener-stanza.ts';
import type { References } from './references.ts';
import { readRegistration } from './registration-stanza.ts';
import { readReplication } from './replication-stanza.ts';
import { readFence } from './safety-settings.ts';
import { readSeals } from './seal-stanza.ts';
import { readStorage, type StorageStanza, USE_RAFT_HINT } from './storage-stanza.ts';
import { readTelemetry } from './telemetry-stanza.ts';
import { readWitness } from './witness-stanza.ts';

/** Endpoint groups that `enable_unauthenticated_access` opens to callers without a token. */
export const UNAUTHENTICATED_GROUPS = ['generate-root', 'rekey', 'generate-operation-token'] as const;

/** Nobody can log in to a DR secondary, so its key holders need no token by default. */
export const UNAUTHENTICATED_DEFAULT: readonly string[] = ['generate-operation-token'];

/** The most request worker threads. The main thread, which commits all writes, cannot keep more of them busy. */
export const REQUEST_WORKERS_MAX = 64;

/** The settings of one or more files. An undefined field was not set. */
export type Settings = Readonly<Partial<FileSettings> & Pick<FileSettings, 'listeners'>>;

type FileSettings = ReturnType<typeof readSettings>;

const NOTHING_TO_CACHE = 'the storage engine keeps its own cache';
const NOT_DECLARED = 'install plugins in "plugin_directory", and register them in the catalog';
const FIXED = 'this behavior is not configurable';
const FOR_AGENTS = 'it is for agents and proxies, not for servers';

/** Vault's settings without effect here, and why. */
const IGNORED: Readonly<Record<string, string>> = {
  cache_size: NOTHING_TO_CACHE,
  disable_cache: NOTHING_TO_CACHE,
  disable_indexing: FIXED,
  disable_printable_check: 'paths with unprintable characters are always refused',
  disable_sealwrap: 'the seal wraps only the root key',
  administrative_namespace_path: 'only the root namespace manages the cluster',
  operator_namespace_path: 'only the root namespace manages the cluster',
  observations: 'use the audit log instead',
  unsafe_cross_namespace_identity: 'a group has members only from its own namespace and its ancestors',
  auto_auth: FOR_AGENTS,
  api_proxy: FOR_AGENTS,
  cache: FOR_AGENTS,
  vault: FOR_AGENTS,
  template: FOR_AGENTS,
  template_config: FOR_AGENTS,
  env_template: FOR_AGENTS,
  exec: FOR_AGENTS,
  introspection_endpoint: FIXED,
  enable_introspection_endpoint: FIXED,
  imprecise_lease_role_tracking: FIXED,
  remove_irrevocable_lease_after: FIXED,
  detect_deadlocks: FIXED,
  log_requests_level: 'completed requests are in the audit log',
  cluster_cipher_suites: 'the cluster port speaks TLS 1.3 only',
  experiments: 'there are none',
  entropy: 'entropy comes from the operating system, not from the seal',
  kms_library: 'there are no managed keys',
  request_limiter: 'limits of connections and requests are always on',
  allow_audit_log_prefixing: FIXED,
  enable_post_unseal_trace: FIXED,
  post_unseal_trace_directory: FIXED,
  plugin: NOT_DECLARED,
  plugin_auto_download: NOT_DECLARED,
  plugin_auto_register: NOT_DECLARED,
  plugin_download_behavior: NOT_DECLARED,
  plugin_download_max_size: NOT_DECLARED,
  adaptive_overload_protection: 'limits of connections and requests are always on',
};

/** Vault Enterprise's settings that ask for nothing: there is no license, usage report or Sentinel. */
const NEEDLESS = ['license_path', 'license_entitlement', 'reporting', 'disable_sentinel_trace', 'sentinel'];

/** Reads the tree of one file. Mistakes and warnings go to `findings`. */
export function readSettings(file: string, root: HclObject, findings: Findings, references?: References) {
  const reader = new BlockReader(file, root, '', findings, references);
  const rawEndpoint = reader.bool('raw_storage_endpoint');
  // Vault's internal name for the setting, which it accepts too.
  const rawEndpointOld = reader.bool('enable_raw_endpoint');
  const settings = {
    storage: readStorages(reader),
    witness: readWitness(reader),
    listeners: reader
      .blocks('listener', 1)
      .map((block) => readListener(block, file, findings))
      .filter((listener) => listener !== undefined),
    seals: readSeals(reader),
    multiseal: reader.bool('enable_multiseal'),
    apiAddr: filled(reader.string('api_addr'), findings),
    clusterAddr: filled(reader.string('cluster_addr'), findings),
    siteAddr: reader.given('site_addr'),
    publicAddr: reader.given('public_addr'),
    initialize: readInitialize(reader),
    hooks: readHooks(reader),
    clusterName: reader.string('cluster_name'),
    apiLevel: readApiLevel(reader),
    ui: reader.bool('ui'),
    defaultLeaseTtlMs: reader.duration('default_lease_ttl'),
    maxLeaseTtlMs: reader.duration('max_lease_ttl'),
    defaultMaxRequestMs: reader.duration('default_max_request_duration'),
    requestWorkers: reader.int('request_workers', 0, REQUEST_WORKERS_MAX),
    logLevel: parsed(reader, 'log_level', parseLogLevel, LOG_LEVELS),
    logFormat: parsed(reader, 'log_format', parseLogFormat, LOG_FORMATS),
    logFile: reader.string('log_file'),
    logRotateBytes: reader.int('log_rotate_bytes', 0),
    logRotateMs: reader.duration('log_rotate_duration'),
    logRotateMaxFiles: reader.int('log_rotate_max_files', -1),
    auditLogMaxSize: reader.string('audit_log_max_size'),
    pidFile: reader.string('pid_file'),
    disableMlock: reader.bool('disable_mlock'),
    disableClustering: reader.bool('disable_clustering'),
    disablePerformanceStandby: reader.bool('disable_performance_standby'),
    // OpenBao's name.
    disableStandbyReads: reader.bool('disable_standby_reads'),
    sharesCredentials: reader.bool('allow_server_credentials_in_namespaces'),
    strictParsing: reader.bool('strict_parsing'),
    rawStorageEndpoint: rawEndpoint ?? rawEndpointOld,
    responseHeaderHostname: reader.bool('enable_response_header_hostname'),
    responseHeaderRaftNodeId: reader.bool('enable_response_header_raft_node_id'),
    unauthenticatedAccess: readGroups(reader),
    pluginDirectory: reader.string('plugin_directory'),
    pluginTmpdir: reader.given('plugin_tmpdir'),
    pluginEnvironment: reader.list('plugin_environment'),
    pluginFileUid: reader.given('plugin_file_uid'),
    pluginFilePermissions: reader.given('plugin_file_permissions'),
    registration: readRegistration(reader),
    telemetry: optional(reader.block('telemetry'), readTelemetry),
    replication: optional(reader.block('replication'), readReplication),
    fence: optional(reader.block('fence'), readFence),
    userLockout: readLockouts(reader),
  };
  for (const [name, why] of Object.entries(IGNORED)) reader.ignored(name, why);
  for (const name of NEEDLESS) reader.needless(name);
  const misplaced = 'it belongs in a listener; other nodes are told "cluster_addr"';
  reader.unobeyed('cluster_address', reader.string('cluster_address'), isOneInterface, misplaced);
  const apiAudit = 'unsafe_allow_api_audit_creation';
  reader.unobeyed(
    apiAudit,
    reader.bool(apiAudit),
    (allowed) => !allowed,
    'audit devices are enabled through the API',
  );
  // Vault's changelog has the first name, and its code the second.
  for (const name of ['deny_slash_in_templated_path', 'deny_slash_in_templated_paths'])
    reader.unobeyed(
      name,
      reader.bool(name),
      (denies) => denies,
      'each policy decides that. Write those from Vault with allow_slashes_in_identity_templates=false, and remove this setting',
    );
  for (const name of ['ha_storage', 'ha_backend']) {
    reader.refused(name, `one storage holds the data and elects the active node; ${USE_RAFT_HINT}`);
  }
  reader.refused('audit', 'enable audit devices with "audit enable", which every node then has');
  reader.finish();
  if (settings.disableMlock?.value === false)
    findings.warning(settings.disableMlock.place, 'memory cannot be locked: disable or encrypt swap');
  return settings;
}

/**
 * Merges two files. `later` wins, with Vault's exceptions: listeners, seals, hooks and `initialize` accumulate, enabled switches
 * stay on, and the longer TTL wins.
 */
export function mergeSettings(earlier: Settings, later: Settings): Settings {
  const merged = { ...earlier };
  for (const [name, value] of Object.entries(later)) {
    if (value !== undefined) Object.assign(merged, { [name]: value });
  }
  return {
    ...merged,
    listeners: [...earlier.listeners, ...later.listeners],
    seals: [...(earlier.seals ?? []), ...(later.seals ?? [])],
    initialize: [...(earlier.initialize ?? []), ...(later.initialize ?? [])],
    hooks: [...(earlier.hooks ?? []), ...(later.hooks ?? [])],
    multiseal: either(earlier.multiseal, later.multiseal),
    ui: either(earlier.ui, later.ui),
    sharesCredentials: either(earlier.sharesCredentials, later.sharesCredentials),
    strictParsing: either(earlier.strictParsing, later.strictParsing),
    rawStorageEndpoint: either(earlier.rawStorageEndpoint, later.rawStorageEndpoint),
    responseHeaderHostname: either(earlier.responseHeaderHostname, later.responseHeaderHostname),
    responseHeaderRaftNodeId: either(earlier.responseHeaderRaftNodeId, later.responseHeaderRaftNodeId),
    defaultLeaseTtlMs: longer(earlier.defaultLeaseTtlMs, later.defaultLeaseTtlMs),
    maxLeaseTtlMs: longer(earlier.maxLeaseTtlMs, later.maxLeaseTtlMs),
    defaultMaxRequestMs: longer(earlier.defaultMaxRequestMs, later.defaultMaxRequestMs),
  };
}

function readStorages(reader: BlockReader): StorageStanza | undefined {
  const all = ['storage', 'backend'].flatMap((name) =>
    reader.blocks(name, 1).map((block) => ({ name, block })),
  );
  const [first, second] = all;
  if (second !== undefined)
    reader.findings.problem(second.block.place, 'only one storage block is permitted');
  return first && readStorage(first.name, first.block, reader);
}

/** Terraform's provider crashes on a version that it cannot parse. */
function readApiLevel(reader: BlockReader): Positioned<string> | undefined {
  const level = reader.given('vault_api_level');
  if (level !== undefined && !/^(?:0|[1-9]\d{0,3})(?:\.(?:0|[1-9]\d{0,3})){2}(?:\+ent)?$/.test(level.value)) {
    reader.findings.problem(
      level.place,
      `"vault_api_level" must be a version such as "1.18.3" or "2.0.1+ent", not "${level.value}"`,
    );
  }
  return level;
}

function readGroups(reader: BlockReader): Positioned<readonly string[]> | undefined {
  const groups = reader.list('enable_unauthenticated_access');
  for (const group of groups?.value ?? []) {
    if (!UNAUTHENTICATED_GROUPS.some((known) => known === group)) {
      reader.findings.problem(
        groups?.place,
        `"enable_unauthenticated_access": unknown group "${group}"${didYouMean(group, UNAUTHENTICATED_GROUPS)}`,
      );
    }
  }
  return groups;
}

function parsed<T>(
  reader: BlockReader,
  name: string,
  parse: (text: string) => T | undefined,
  options: readonly string[],
): Positioned<T> | undefined {
  const text = reader.string(name);
  if (text === undefined) return undefined;
  const value = parse(text.value);
  if (value !== undefined) return { value, place: text.place };
  reader.findings.problem(
    text.place,
    `"${name}" must be one of ${options.join(', ')}, not "${text.value}"${didYouMean(text.value, options)}`,
  );
  return undefined;
}

function filled(text: Positioned<string> | undefined, findings: Findings): Positioned<string> | undefined {
  if (text === undefined) return undefined;
  try {
    return { value: fillAddressTemplate(text.value), place: text.place };
  } catch (error) {
    findings.problem(text.place, messageOf(error));
    return undefined;
  }
}

function optional<T>(reader: BlockReader | undefined, read: (reader: BlockReader) => T): T | undefined {
  return reader && read(reader);
}

type Given<T> = Positioned<T> | undefined;

function either(a: Given<boolean>, b: Given<boolean>): Given<boolean> {
  return a?.value === true ? a : (b ?? a);
}

function longer(a: Given<number>, b: Given<number>): Given<number> {
  if (a === undefined || b === undefined) return b ?? a;
  return b.value >= a.value ? b : a;
}

/** The labels that Vault accepts. */
const TYPES: readonly string[] = ['all', 'approle', 'userpass', 'ldap'];

/** The `user_lockout` stanzas: when users are locked out after wrong passwords, by type of auth method. */
function readLockouts(reader: BlockReader): LockoutStanzas | undefined {
  const stanzas: Record<string, LockoutStanzas[string]> = {};
  for (const block of reader.blocks('user_lockout', 1)) {
    const type = (block.labels[0] ?? '').toLowerCase();
    if (!TYPES.includes(type)) {
      const known = TYPES.join(', ');
      reader.findings.problem(
        block.place,
        `"user_lockout" is for one of ${known}, not for "${type}"${didYouMean(type, TYPES)}`,
      );
      continue;
    }
    const inner = new BlockReader(reader.file, block.body, ` in user_lockout "${type}"`, reader.findings);
    const threshold = inner.int('lockout_threshold', 0)?.value;
    const durationMs = inner.duration('lockout_duration')?.value;
    const counterResetMs = inner.duration('lockout_counter_reset')?.value;
    const disabled = inner.bool('disable_lockout')?.value;
    inner.finish();
    stanzas[type] = {
      ...(threshold !== undefined && { threshold }),
      ...(durationMs !== undefined && { durationMs }),
      ...(counterResetMs !== undefined && { counterResetMs }),
      ...(disabled !== undefined && { disabled }),
    };
  }
  return Object.keys(stanzas).length === 0 ? undefined : stanzas;
}
