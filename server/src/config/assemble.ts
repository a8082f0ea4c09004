/**
 * Builds the final configuration, where the environment overrides files and files override defaults, and runs the checks that
 * involve several settings. `findings` collects errors and warnings.
 */

import { resolve } from 'node:path';
import { didYouMean } from '@holdfast/api/suggest';
import { messageOf, parseBool } from '@holdfast/api/values';
import { assert } from '@holdfast/core/base/assert';
import { dialAddress, shownAddress } from '@holdfast/core/replication/link/enroll/address';
import { LOG_FORMATS, LOG_LEVELS, parseLogFormat, parseLogLevel } from '../process/log-line.ts';
import { CLUSTER_PORT, hostPortText, parseHostPort, sameSocket } from './address.ts';
import { fillAddressTemplate } from './address-template.ts';
import { databaseOf } from './database-stanza.ts';
import { etcdOf } from './etcd-stanza.ts';
import { type Findings, type Positioned, positionText } from './findings.ts';
import { checkHooks } from './hook-stanza.ts';
import { checkInitialize } from './initialize-stanza.ts';
import type { Endpoint, ListenerConfig } from './listener-stanza.ts';
import { pluginsOf } from './plugin-settings.ts';
import { RAFT_DEFAULTS } from './raft-stanza.ts';
import { registrationOf } from './registration-stanza.ts';
import { REPLICATION_DEFAULTS, withFence } from './replication-stanza.ts';
import { sanitizedState } from './sanitized.ts';
import { sealsOf } from './seal-stanza.ts';
import type { LogConfig, ServerConfig } from './server-config.ts';
import { REQUEST_WORKERS_MAX, type Settings, UNAUTHENTICATED_DEFAULT } from './settings.ts';
import { AUDIT_LIMIT, auditLimitOf } from './size-limit.ts';
import type { StorageConfig, StorageStanza } from './storage-stanza.ts';
import { TELEMETRY_DEFAULTS } from './telemetry-stanza.ts';
import { checkIndependence } from './witness-stanza.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

const OWN_PREFIX = 'HOLDFAST_';
const OPENBAO_PREFIX = 'BAO_';

/** Returns the environment in which `VAULT_<name>` is the first that is set of `HOLDFAST_<name>`, itself and `BAO_<name>`. */
export function withHoldfastVariables(environment: Environment): Environment {
  const renamed = (prefix: string) =>
    Object.fromEntries(
      Object.entries(environment)
        .filter(([name]) => name.startsWith(prefix))
        .map(([name, value]) => [`VAULT_${name.slice(prefix.length)}`, value]),
    );
  return { ...renamed(OPENBAO_PREFIX), ...environment, ...renamed(OWN_PREFIX) };
}

/** Rewrites the variable names in `text` to the names under which they were set. */
export function withGivenNames(text: string, environment: Environment): string {
  return text.replace(/\bVAULT_([A-Z0-9_]+)/g, (name, rest: string) => {
    const isSource = (prefix: string) =>
      name in environment && environment[prefix + rest] === environment[name];
    return ([OWN_PREFIX, OPENBAO_PREFIX].find(isSource) ?? 'VAULT_') + rest;
  });
}

/** Vault's default of both lease TTLs: 32 days. */
const LEASE_TTL_MS = 768 * 3_600_000;
/** Vault's default_max_request_duration. */
const REQUEST_MS_MAX = 90_000;
const LOG_ROTATE_MS = 24 * 3_600_000;

/** Builds the configuration. Throws ConfigError with all findings when there is any mistake. */
export function assemble(
  settings: Settings,
  sources: readonly string[],
  environment: Environment,
  findings: Findings,
): ServerConfig {
  // After other mistakes something may be missing only because its block was not understood.
  const isValidSoFar = !findings.any;
  if (isValidSoFar && settings.storage === undefined) {
    findings.generalProblem('no storage: a "storage" block must be given');
  }
  if (isValidSoFar && settings.listeners.length === 0) {
    findings.generalProblem('no listener: at least one "listener" block is needed');
  }
  const storage = storageOf(settings.storage, environment, findings);
  if (settings.witness && storage) checkIndependence(settings.witness, storage, findings);
  const defaultLeaseTtlMs = settings.defaultLeaseTtlMs?.value || LEASE_TTL_MS;
  const maxLeaseTtlMs = settings.maxLeaseTtlMs?.value || LEASE_TTL_MS;
  if (defaultLeaseTtlMs > maxLeaseTtlMs) {
    findings.problem(
      settings.defaultLeaseTtlMs?.place ?? settings.maxLeaseTtlMs?.place,
      `"default_lease_ttl" (${defaultLeaseTtlMs / 1000}s) is longer than "max_lease_ttl" (${maxLeaseTtlMs / 1000}s)`,
    );
  }
  const disableClustering =
    settings.disableClustering?.value ?? settings.storage?.disableClustering?.value ?? false;
  checkListeners(settings.listeners, findings);
  const { hooks = [], initialize = [] } = settings;
  checkHooks(hooks, findings);
  if (!disableClustering) checkClusterPorts(settings.listeners, findings);
  const addresses = addressesOf(settings, environment, findings);
  const registration = registrationOf(settings.registration, addresses.apiAddr, environment, findings);
  const log = logOf(settings, environment, findings);
  const lockoutDisabled = booleanFrom('VAULT_DISABLE_USER_LOCKOUT', environment, findings);
  const ui = booleanFrom('VAULT_UI', environment, findings) ?? settings.ui?.value ?? false;
  const seals = sealsOf(settings.seals ?? [], settings.multiseal?.value ?? false, environment, findings);
  const requestWorkers = requestWorkersFrom(environment, findings) ?? settings.requestWorkers?.value ?? 0;
  const apiLevel = environment['HOLDFAST_VAULT_API_LEVEL'] || settings.apiLevel?.value;
  const plugins = pluginsOf(settings, environment, findings);
  checkInitialize(initialize, seals, findings);
  checkVariables(environment, findings);
  const auditLimit = auditLimitOf(settings.auditLogMaxSize, environment[AUDIT_LIMIT.variable], findings);
  findings.stopOnProblems();
  if (storage === undefined) throw new Error('a storage stanza without findings gave no storage');
  const config: Omit<ServerConfig, 'sanitized'> = {
    sources,
    storage,
    ...(settings.storage?.entryBytesMax !== undefined && { entryBytesMax: settings.storage.entryBytesMax }),
    ...(settings.witness && { witness: settings.witness.value }),
    listeners: settings.listeners,
    seals,
    ...addresses,
    ...(hooks.length > 0 && { hooks }),
    ...(initialize.length > 0 && { initialize: initialize.map(({ value }) => value) }),
    clusterName: settings.clusterName?.value || undefined,
    ...(apiLevel !== undefined && { apiLevel }),
    ui,
    defaultLeaseTtlMs,
    maxLeaseTtlMs,
    defaultMaxRequestMs: settings.defaultMaxRequestMs?.value || REQUEST_MS_MAX,
    ...(requestWorkers > 0 && { requestWorkers }),
    log,
    ...(auditLimit && { auditLimit }),
    pidFile: settings.pidFile?.value || undefined,
    disableClustering,
    performanceStandby:
      settings.disablePerformanceStandby?.value === false && !settings.disableStandbyReads?.value,
    sharesCredentials: settings.sharesCredentials?.value ?? false,
    strictParsing: settings.strictParsing?.value,
    rawStorageEndpoint: settings.rawStorageEndpoint?.value ?? false,
    responseHeaderHostname: settings.responseHeaderHostname?.value ?? false,
    responseHeaderRaftNodeId: settings.responseHeaderRaftNodeId?.value ?? false,
    unauthenticatedAccess: settings.unauthenticatedAccess?.value ?? UNAUTHENTICATED_DEFAULT,
    ...(plugins && { plugins }),
    ...(registration && { registration }),
    telemetry: settings.telemetry ?? TELEMETRY_DEFAULTS,
    replication: withFence(settings.replication ?? REPLICATION_DEFAULTS, settings.fence),
    userLockout: { stanzas: settings.userLockout ?? {}, disabled: lockoutDisabled },
    // As in Vault, any non-empty value means true.
    ...(environment['VAULT_DISABLE_LOCAL_AUTH_MOUNT_ENTITIES'] && { disableLocalEntities: true }),
    warnings: findings.warnings,
    ...(findings.note !== undefined && { note: findings.note }),
    ...(findings.unobeyed.length > 0 && { unobeyed: findings.unobeyed }),
  };
  return { ...config, sanitized: sanitizedState(config) };
}

/** Restrictive variables of Vault that are not enforced here, and what to do instead. */
const UNOBEYED_SWITCHES: Readonly<Record<string, string>> = {
  VAULT_DISABLE_PUBLIC_ACME: 'set eab_policy=always-required at config/acme of each PKI mount',
  VAULT_ENABLE_FILE_PERMISSIONS_CHECK: 'the permissions of configuration files are not checked',
};

const NEEDLESS_VARIABLES = ['VAULT_LICENSE', 'VAULT_LICENSE_PATH', 'OPTOUT_LICENSE_REPORTING'];

function checkVariables(environment: Environment, findings: Findings): void {
  for (const name of NEEDLESS_VARIABLES) if (environment[name]) findings.needless(name);
  for (const [name, why] of Object.entries(UNOBEYED_SWITCHES)) {
    if (parseBool(environment[name] ?? '')) findings.generalProblem(`${name} has no effect: ${why}`);
  }
}

/** Rejects two listeners on one address. The system's own error would name neither. */
function checkListeners(listeners: readonly ListenerConfig[], findings: Findings): void {
  for (const [index, listener] of listeners.entries()) {
    const other = listeners.slice(0, index).find((earlier) => collide(earlier.endpoint, listener.endpoint));
    if (other === undefined) continue;
    findings.problem(
      listener.place,
      `"address" of this listener, ${listener.address}, is taken by the listener at ${positionText(other.place)} with ${other.address}`,
    );
  }
}

/**
 * Checks the cluster ports for conflicts now. They open only when the cluster becomes a primary, so a conflict would otherwise
 * appear during replication setup, after the activation token is used up.
 */
function checkClusterPorts(listeners: readonly ListenerConfig[], findings: Findings): void {
  for (const listener of listeners) {
    const cluster = parseHostPort(listener.clusterAddress, CLUSTER_PORT);
    if (cluster === undefined) continue;
    const taken = listeners.find(({ endpoint }) => collide(endpoint, { type: 'tcp', ...cluster }));
    if (taken === undefined) continue;
    findings.problem(
      listener.place,
      `the cluster port of this listener, ${listener.clusterAddress}, is taken by the listener at ${positionText(taken.place)} with ${taken.address}: give this one another "cluster_address"`,
    );
  }
}

function collide(a: Endpoint, b: Endpoint): boolean {
  if (a.type === 'unix' || b.type === 'unix') {
    return a.type === 'unix' && b.type === 'unix' && resolve(a.path) === resolve(b.path);
  }
  return sameSocket(a, b);
}

/** The storage configuration from the stanza and the environment. */
export function storageOf(
  stanza: StorageStanza | undefined,
  environment: Environment,
  findings: Findings,
): StorageConfig | undefined {
  if (stanza === undefined) return undefined;
  const { type, database } = stanza;
  if (database !== undefined) return databaseOf({ ...stanza, database }, environment, findings);
  if (stanza.etcd !== undefined) return etcdOf(stanza.etcd, stanza.place, environment, findings);
  if (type !== 'file' && type !== 'raft') {
    assert(type !== 'postgresql' && type !== 'etcd', 'the stanza of a database without its settings');
    return { kind: 'memory', type };
  }
  const path = folderVariable(stanza, environment) ?? stanza.path?.value ?? '';
  if (path === '') {
    findings.problem(stanza.place, `storage "${type}" needs "path", its data directory`);
    return undefined;
  }
  if (type === 'file') return { kind: 'embedded', type, path };
  const { raft = RAFT_DEFAULTS } = stanza;
  // As in Vault, any value of the variable means true.
  const nonVoter = raft.nonVoter || Boolean(environment['VAULT_RAFT_RETRY_JOIN_AS_NON_VOTER']);
  return {
    kind: 'embedded',
    type,
    path,
    nodeId: environment['VAULT_RAFT_NODE_ID'] || stanza.nodeId?.value || '',
    raft: { ...raft, nonVoter },
  };
}

/** The folder from the environment, which overrides `path`. */
export function folderVariable({ type }: StorageStanza, environment: Environment): string | undefined {
  return (type === 'raft' && environment['VAULT_RAFT_PATH']) || undefined;
}

function addressesOf(
  settings: Settings,
  environment: Environment,
  findings: Findings,
): Pick<ServerConfig, 'apiAddr' | 'clusterAddr' | 'siteAddr' | 'publicAddr'> {
  const read = (
    variables: readonly string[],
    setting: string,
    placed: Positioned<string> | undefined,
  ): URL | undefined => {
    const variable = variables.find((name) => (environment[name] ?? '') !== '');
    const text = variable === undefined ? (placed?.value ?? '') : filledFrom(variable, environment, findings);
    if (text === '') return undefined;
    // The cluster port has one scheme, so `host:port` is enough.
    const bare = setting === 'cluster_addr' && /^[^/]+:\d+$/.test(text);
    const url = parseAddress(bare ? `https://${text}` : text);
    if (url === undefined) {
      const what = variable ?? `"${setting}"`;
      findings.problem(
        variable === undefined ? placed?.place : undefined,
        `${what} must be a URL such as "https://vault.example.com:8200", not "${text}"`,
      );
    }
    return url;
  };
  const api = read(
    ['VAULT_API_ADDR', 'VAULT_REDIRECT_ADDR', 'VAULT_ADVERTISE_ADDR'],
    'api_addr',
    settings.apiAddr ?? settings.storage?.apiAddr,
  );
  const cluster = read(
    ['VAULT_CLUSTER_ADDR'],
    'cluster_addr',
    settings.clusterAddr ?? settings.storage?.clusterAddr,
  );
  const apiAddr =
    api === undefined ? derivedApiAddr(cluster, settings.listeners) : addressText(api, api.protocol);
  // The cluster port always speaks TLS, whatever the address says (Vault rewrites it as well).
  const clusterAddr = cluster === undefined ? derivedClusterAddr(apiAddr) : addressText(cluster, 'https:');
  const shared = read([], 'public_addr', settings.publicAddr);
  const siteAddr = siteAddrOf(settings, environment, findings);
  return {
    apiAddr,
    clusterAddr,
    ...(siteAddr && { siteAddr }),
    ...(shared && { publicAddr: addressText(shared, shared.protocol) }),
  };
}

function siteAddrOf(
  { siteAddr }: Settings,
  environment: Environment,
  findings: Findings,
): string | undefined {
  const variable = environment['VAULT_SITE_ADDR'];
  const text = variable || siteAddr?.value;
  if (!text) return undefined;
  const address = dialAddress(text);
  if (address !== undefined) return shownAddress(address);
  const [place, what] = variable ? [undefined, 'VAULT_SITE_ADDR'] : [siteAddr?.place, '"site_addr"'];
  findings.problem(
    place,
    `${what} must be an address such as "https://dublin.example.com:8201", not "${text}"`,
  );
  return undefined;
}

/** An environment variable with its address templates expanded. '' after a mistake. */
function filledFrom(variable: string, environment: Environment, findings: Findings): string {
  try {
    return fillAddressTemplate(environment[variable] ?? '');
  } catch (error) {
    findings.generalProblem(`${variable}: ${messageOf(error)}`);
    return '';
  }
}

function parseAddress(text: string): URL | undefined {
  const url = URL.parse(text);
  if (url === null || (url.protocol !== 'http:' && url.protocol !== 'https:')) return undefined;
  return url.username !== '' || url.password !== '' || url.hostname === '' ? undefined : url;
}

function addressText(url: URL, protocol: string): string {
  const path = url.pathname === '/' ? '' : url.pathname.replace(/\/$/, '');
  return `${protocol}//${url.host}${path}`;
}

/** The default `api_addr`: the host of `cluster_addr`, with the port of the first TCP listener. */
function derivedApiAddr(cluster: URL | undefined, listeners: readonly ListenerConfig[]): string {
  const listener = listeners.find((candidate) => candidate.endpoint.type === 'tcp');
  if (cluster === undefined || listener?.endpoint.type !== 'tcp') return '';
  const host = cluster.hostname.replace(/^\[|\]$/g, '');
  return `${listener.tls === undefined ? 'http' : 'https'}://${hostPortText({ host, port: listener.endpoint.port })}`;
}

/** The default `cluster_addr`. As in Vault, it has the port after that of `api_addr`. */
function derivedClusterAddr(apiAddr: string): string {
  if (apiAddr === '') return '';
  const url = new URL(apiAddr);
  const port = url.port === '' ? (url.protocol === 'https:' ? 443 : 80) : Number(url.port);
  const address = parseHostPort(`${url.hostname}:${port}`, port);
  return address === undefined
    ? ''
    : `https://${hostPortText({ host: address.host, port: address.port + 1 })}`;
}

function logOf(settings: Settings, environment: Environment, findings: Findings): LogConfig {
  const fromEnvironment = <T>(
    name: string,
    parse: (text: string) => T | undefined,
    options: readonly string[],
  ) => {
    const text = environment[name] ?? '';
    if (text === '') return undefined;
    const value = parse(text);
    if (value === undefined) {
      findings.generalProblem(
        `${name} must be one of ${options.join(', ')}, not "${text}"${didYouMean(text, options)}`,
      );
    }
    return value;
  };
  const level = fromEnvironment('VAULT_LOG_LEVEL', parseLogLevel, LOG_LEVELS);
  const format = fromEnvironment('VAULT_LOG_FORMAT', parseLogFormat, LOG_FORMATS);
  return {
    level: level ?? settings.logLevel?.value ?? 'info',
    format: format ?? settings.logFormat?.value ?? 'standard',
    file: environment['VAULT_LOG_FILE'] || settings.logFile?.value || undefined,
    rotateBytes: settings.logRotateBytes?.value ?? 0,
    rotateMs: settings.logRotateMs?.value ?? LOG_ROTATE_MS,
    maxFiles: settings.logRotateMaxFiles?.value ?? 0,
  };
}

function requestWorkersFrom(environment: Environment, findings: Findings): number | undefined {
  const text = environment['VAULT_REQUEST_WORKERS']?.trim() ?? '';
  if (text === '') return undefined;
  if (/^\d+$/.test(text) && Number(text) <= REQUEST_WORKERS_MAX) return Number(text);
  findings.generalProblem(
    `VAULT_REQUEST_WORKERS must be a whole number from 0 to ${REQUEST_WORKERS_MAX}, not "${text}"`,
  );
  return undefined;
}

function booleanFrom(name: string, environment: Environment, findings: Findings): boolean | undefined {
  const text = environment[name] ?? '';
  if (text === '') return undefined;
  const value = parseBool(text);
  if (value === undefined) findings.generalProblem(`${name} must be true or false, not "${text}"`);
  return value;
}
