/** Parses the `listener` stanzas, which say where clients connect and under which rules. */
import { readFileSync } from 'node:fs';
import { BlockList } from 'node:net';
import { didYouMean } from '@holdfast/api/suggest';
import { messageOf, undefinedOnError } from '@holdfast/api/values';
import { type Block, lastItemNamed, toPlainJson } from '@holdfast/core/base/hcl/blocks';
import {
  JSON_DEPTH_MAX,
  JSON_FREE_FORM_FIELDS_MAX,
  JSON_FREE_FORM_STRING_MAX,
  REQUEST_BODY_BYTES_MAX,
  TOKEN_TEXT_BYTES_MAX,
} from '@holdfast/core/base/limits';
import { isNamespaceName } from '@holdfast/core/model/namespaces/names';
import {
  API_PORT,
  hostPortText,
  isLoopback,
  isOneInterface,
  parseAddressSet,
  parseHostPort,
} from './address.ts';
import { fillAddressTemplate } from './address-template.ts';
import { BlockReader } from './block-reader.ts';
import type { Findings, Positioned, SourcePosition } from './findings.ts';
import { type ProxyProtocolConfig, readProxyProtocol } from './proxy-protocol.ts';
import { type ResponseHeaders, readResponseHeaders } from './response-headers.ts';
import { readTls, type TlsConfig } from './tls-settings.ts';

export type ForwardedForConfig = {
  /** Proxies whose X-Forwarded-For is trusted. */
  readonly authorized: BlockList;
  readonly hopSkips: number;
  readonly rejectNotPresent: boolean;
  readonly rejectNotAuthorized: boolean;
  /** The lowercase name of the header in which these proxies pass their client's certificate. */
  readonly certificateHeader: string | undefined;
  /** That header is read only as Envoy's list. Otherwise its format is detected. */
  readonly isEnvoy: boolean;
  /** The header also counts when one of these proxies sends no X-Forwarded-For, as with a sidecar. */
  readonly keepsNotForwarded: boolean;
};

export type Endpoint =
  | { readonly type: 'tcp'; readonly host: string; readonly port: number }
  | {
      readonly type: 'unix';
      readonly path: string;
      readonly mode: number | undefined;
      readonly uid: number | undefined;
      readonly gid: number | undefined;
    };

const REQUEST_LIMITS = [
  'max_json_depth',
  'max_json_string_value_length',
  'max_json_object_entry_count',
  'max_json_array_element_count',
  'max_json_token',
  'max_json_token_count',
  'max_request_json_strings',
  'max_token_header_size',
] as const;

/** Request limits, keyed by the names of their settings. */
export type RequestLimits = { readonly [name in (typeof REQUEST_LIMITS)[number]]?: number };

/** No request may exceed these, whatever its listener allows. */
const BUILT_IN_LIMITS: RequestLimits = {
  max_json_depth: JSON_DEPTH_MAX,
  max_json_string_value_length: JSON_FREE_FORM_STRING_MAX,
  max_json_object_entry_count: JSON_FREE_FORM_FIELDS_MAX,
  max_json_array_element_count: JSON_FREE_FORM_FIELDS_MAX,
  max_token_header_size: TOKEN_TEXT_BYTES_MAX,
};

export type ListenerConfig = {
  readonly place: SourcePosition;
  readonly endpoint: Endpoint;
  /** `host:port` or the socket's path, for display. */
  readonly address: string;
  /** The address of this listener's cluster port, `host:port`; '' for unix sockets. */
  readonly clusterAddress: string;
  readonly tls: TlsConfig | undefined;
  /** 0 is no limit. */
  readonly requestBytesMax: number;
  /** How long the handling of one request may take, ms. */
  readonly requestMsMax: number | undefined;
  /** Absent when the stanza sets none. */
  readonly requestLimits?: RequestLimits | undefined;
  readonly headerTimeoutMs: number;
  /** Timeout for reading the whole request, headers and body, ms. */
  readonly readTimeoutMs: number;
  /** 0 is no limit. */
  readonly writeTimeoutMs: number;
  readonly idleTimeoutMs: number;
  readonly requireRequestHeader: boolean;
  readonly forwardedFor: ForwardedForConfig | undefined;
  /** Undefined when no connection may begin with a PROXY header. */
  readonly proxyProtocol: ProxyProtocolConfig | undefined;
  readonly unauthenticatedMetrics: boolean;
  /** The fields that status responses leave empty on this listener. */
  readonly redacted: readonly string[];
  /** Whether `sys/metrics` is served here: beside the rest of the API, alone, or not at all. */
  readonly metrics: 'served' | 'alone' | 'hidden';
  /** Where a listener with only metrics serves them too. */
  readonly metricsPath?: string;
  readonly statusEndpointsDisabled: boolean;
  /** The namespace that acts as the root on this listener, with a trailing slash. */
  readonly chroot?: string;
  readonly responseHeaders: ResponseHeaders;
  /** The stanza as it was written, for sys/config/state/sanitized. */
  readonly raw: Readonly<Record<string, unknown>>;
};

/** Vault's default is 10 s. Five seconds are enough for a few kilobytes of headers, and make slow-client attacks more expensive. */
const HEADER_TIMEOUT_MS = 5_000;
const READ_TIMEOUT_MS = 30_000;
const IDLE_TIMEOUT_MS = 5 * 60_000;
/** The upper limit of `http_read_header_timeout`. A longer timeout would let slow clients exhaust the connections. */
const HEADER_TIMEOUT_MS_MAX = 60_000;

type ListenerBlock = Block & { readonly place: SourcePosition };

/** Reads one stanza. Returns undefined, and adds findings, if its mistakes leave nothing to listen on. */
export function readListener(
  block: ListenerBlock,
  file: string,
  findings: Findings,
): ListenerConfig | undefined {
  const type = listenerType(block, findings);
  if (type !== 'tcp' && type !== 'unix') {
    findings.problem(
      block.place,
      `listener type "${type}" is unknown, only "tcp" and "unix" are${didYouMean(type, ['tcp', 'unix'])}`,
    );
    return undefined;
  }
  const reader = new BlockReader(file, block.body, ` in listener "${type}"`, findings);
  const addresses =
    type === 'tcp' ? readTcp(reader, block.place, findings) : readUnix(reader, block.place, findings);
  const tls = readTls(reader, block.place, findings, type === 'tcp');
  const limits = readLimits(reader, findings);
  const switches = readSwitches(reader, findings);
  const forwardedFor = readForwardedFor(reader, findings);
  const proxyProtocol = type === 'tcp' ? readProxyProtocol(reader, findings) : ignoreProxyProtocol(reader);
  const bodies = reader.blocks('custom_response_headers', 0).map((headers) => headers.body);
  const responseHeaders = readResponseHeaders(file, bodies, findings);
  rejectOthers(reader);
  reader.finish();
  if (addresses === undefined) return undefined;
  if (tls === undefined && addresses.endpoint.type === 'tcp' && !isLoopback(addresses.endpoint.host)) {
    findings.warning(
      block.place,
      `listener ${addresses.address} has TLS off and is not on a loopback address: tokens and secrets can be read on the network`,
    );
  }
  return {
    place: block.place,
    ...addresses,
    tls,
    ...limits,
    ...switches,
    forwardedFor,
    proxyProtocol,
    responseHeaders,
    raw: rawOf(block),
  };
}

/** The setting `type` overrides the label. Both are case-insensitive. */
function listenerType(block: ListenerBlock, findings: Findings): string {
  const given = lastItemNamed(block.body, 'type')?.value;
  const written = given?.kind === 'string' ? given.value : (block.labels[0] ?? '');
  const type = written.toLowerCase();
  if (type !== written) findings.warning(block.place, `listener type "${written}" is read as "${type}"`);
  return type;
}

function rawOf(block: ListenerBlock): Readonly<Record<string, unknown>> {
  const value = toPlainJson(block.body);
  return typeof value === 'object' && value !== null ? { ...value } : {};
}

type Addresses = Pick<ListenerConfig, 'endpoint' | 'address' | 'clusterAddress'>;

function readTcp(reader: BlockReader, place: SourcePosition, findings: Findings): Addresses | undefined {
  reader.string('type');
  const written = reader.given('address') ?? { value: `127.0.0.1:${API_PORT}`, place };
  const main = readAddress(written, API_PORT, 'address', findings);
  const cluster = reader.given('cluster_address');
  const clusterPort = main === undefined || main.port === 0 ? 0 : main.port + 1;
  const clusterMain =
    cluster === undefined
      ? main && { ...main, port: clusterPort }
      : readAddress(cluster, clusterPort, 'cluster_address', findings);
  if (main === undefined || clusterMain === undefined) return undefined;
  return {
    endpoint: { type: 'tcp', ...main },
    address: hostPortText(main),
    clusterAddress: hostPortText(clusterMain),
  };
}

function readAddress(text: Positioned<string>, port: number, name: string, findings: Findings) {
  try {
    const address = parseHostPort(fillAddressTemplate(text.value), port);
    if (address === undefined) {
      findings.problem(
        text.place,
        `"${name}" must be host:port, such as "127.0.0.1:${API_PORT}", not "${text.value}"`,
      );
    }
    return address;
  } catch (error) {
    findings.problem(text.place, `"${name}": ${messageOf(error)}`);
    return undefined;
  }
}

function readUnix(reader: BlockReader, place: SourcePosition, findings: Findings): Addresses | undefined {
  reader.string('type');
  const path = reader.given('address');
  const mode = reader.given('socket_mode');
  const uid = readId(reader.string('socket_user'), 'user', findings);
  const gid = readId(reader.string('socket_group'), 'group', findings);
  const bits =
    mode === undefined ? undefined : /^0?[0-7]{3}$/.test(mode.value) ? Number.parseInt(mode.value, 8) : -1;
  if (mode !== undefined && bits === -1) {
    findings.problem(mode.place, `"socket_mode" must be an octal mode such as "660", not "${mode.value}"`);
  }
  if (path === undefined) {
    findings.problem(place, 'listener "unix" needs "address", the path of the socket');
    return undefined;
  }
  return {
    endpoint: { type: 'unix', path: path.value, mode: bits, uid, gid },
    address: path.value,
    clusterAddress: '',
  };
}

function readId(
  name: Positioned<string> | undefined,
  kind: 'user' | 'group',
  findings: Findings,
): number | undefined {
  if (name === undefined || name.value === '') return undefined;
  const id = accountId(kind, name.value);
  if (id === undefined) {
    findings.problem(name.place, `"socket_${kind}": this machine has no ${kind} "${name.value}"`);
  }
  return id;
}

function readLimits(reader: BlockReader, findings: Findings) {
  const bytes = reader.size('max_request_size', true);
  const duration = reader.duration('max_request_duration');
  const header = reader.duration('http_read_header_timeout');
  if (header !== undefined && (header.value === 0 || header.value > HEADER_TIMEOUT_MS_MAX)) {
    findings.warning(header.place, '"http_read_header_timeout" is read as "60s", the maximum');
  }
  const read = reader.duration('http_read_timeout');
  const readTimeoutMs = read?.value ?? READ_TIMEOUT_MS;
  const headerTimeoutMs = Math.min(
    header === undefined ? HEADER_TIMEOUT_MS : header.value || HEADER_TIMEOUT_MS_MAX,
    HEADER_TIMEOUT_MS_MAX,
  );
  const given = bytes?.value ?? 0;
  const limits = REQUEST_LIMITS.map((name) => {
    const max = reader.size(name, true)?.value ?? 0;
    if (max < 0 || max > (BUILT_IN_LIMITS[name] ?? max))
      reader.ignored(name, 'it can only lower the built-in limit');
    return [name, max] as const;
  }).filter(([, max]) => max > 0);
  return {
    ...(limits.length > 0 && { requestLimits: Object.fromEntries(limits) }),
    requestBytesMax: given < 0 ? 0 : given === 0 ? REQUEST_BODY_BYTES_MAX : given,
    requestMsMax: duration?.value === 0 ? undefined : duration?.value,
    headerTimeoutMs: readTimeoutMs === 0 ? headerTimeoutMs : Math.min(headerTimeoutMs, readTimeoutMs),
    readTimeoutMs,
    writeTimeoutMs: reader.duration('http_write_timeout')?.value ?? 0,
    idleTimeoutMs: reader.duration('http_idle_timeout')?.value ?? IDLE_TIMEOUT_MS,
  };
}

/** The fields that each setting removes from unauthenticated responses. */
const REDACTED: Readonly<Record<string, readonly string[]>> = {
  redact_addresses: ['leader_address', 'leader_cluster_address'],
  redact_cluster_name: ['cluster_name'],
  redact_version: ['version', 'build_date'],
};

function readSwitches(reader: BlockReader, findings: Findings) {
  const telemetry = reader.block('telemetry');
  const unauthenticatedMetrics = telemetry?.bool('unauthenticated_metrics_access')?.value ?? false;
  const refuseTrue = (from: BlockReader | undefined, name: string, why: string): void => {
    const setting = from?.bool(name);
    if (setting?.value === true) findings.problem(setting.place, `"${name}" = true is not supported: ${why}`);
  };
  const hidden = telemetry?.bool('disallow_metrics')?.value ?? false;
  const role = reader.choice('role', ['default', 'metrics_only', ''])?.value;
  const alone = (telemetry?.bool('metrics_only')?.value ?? false) || role === 'metrics_only';
  if (hidden && alone) telemetry?.ignored('disallow_metrics', 'this listener serves only metrics');
  const metricsPath = telemetry && readMetricsPath(telemetry, alone);
  telemetry?.finish();
  const profiling = reader.block('profiling');
  profiling?.ignored('unauthenticated_pprof_access', 'there are no Go profiles in this server');
  profiling?.ignored(
    'unauthenticated_in_flight_request_access',
    'requests in flight are listed for tokens only',
  );
  profiling?.finish();
  const inFlight = reader.block('inflight_requests_logging');
  inFlight?.ignored(
    'unauthenticated_in_flight_requests_access',
    'requests in flight are listed for tokens only',
  );
  inFlight?.finish();
  const closed =
    'name the groups that need no token in "enable_unauthenticated_access" at the top of the file';
  refuseTrue(reader, 'disable_unauthed_rekey_endpoints', closed);
  refuseTrue(reader, 'disable_unauthed_generate_root_endpoints', closed);
  const redacted = Object.entries(REDACTED).flatMap(([name, fields]) =>
    reader.bool(name)?.value === true ? fields : [],
  );
  return {
    requireRequestHeader: reader.bool('require_request_header')?.value ?? false,
    statusEndpointsDisabled: reader.bool('disable_replication_status_endpoints')?.value ?? false,
    ...readChroot(reader, findings),
    unauthenticatedMetrics,
    redacted,
    ...(metricsPath !== undefined && { metricsPath }),
    metrics: alone ? 'alone' : hidden ? 'hidden' : 'served',
  } as const;
}

function readMetricsPath(telemetry: BlockReader, isAlone: boolean): string | undefined {
  const path = telemetry.given('metrics_path')?.value;
  if (path === undefined || (isAlone && path.startsWith('/'))) return path;
  telemetry.ignored('metrics_path', isAlone ? 'it must begin with a slash' : 'it needs "metrics_only"');
  return undefined;
}

function readForwardedFor(reader: BlockReader, findings: Findings): ForwardedForConfig | undefined {
  const addresses = reader.list('x_forwarded_for_authorized_addrs');
  const header = reader.given('x_forwarded_for_client_cert_header');
  const decoding = readDecoding(reader, header !== undefined);
  const hopSkips = reader.int('x_forwarded_for_hop_skips', 0, 64);
  const notPresent = reader.bool('x_forwarded_for_reject_not_present');
  const notAuthorized = reader.bool('x_forwarded_for_reject_not_authorized');
  if (addresses === undefined || addresses.value.length === 0) {
    if (header !== undefined) {
      findings.problem(
        header.place,
        '"x_forwarded_for_client_cert_header" needs "x_forwarded_for_authorized_addrs", the proxies that may write it',
      );
    }
    const why = 'it needs "x_forwarded_for_authorized_addrs"';
    if (hopSkips?.value) reader.ignored('x_forwarded_for_hop_skips', why);
    if (notPresent?.value) reader.ignored('x_forwarded_for_reject_not_present', why);
    if (notAuthorized?.value) reader.ignored('x_forwarded_for_reject_not_authorized', why);
    return undefined;
  }
  const authorized = parseAddressSet(addresses.value);
  if (!(authorized instanceof BlockList)) {
    findings.problem(
      addresses.place,
      `"x_forwarded_for_authorized_addrs": "${authorized.wrong}" is neither an IP address nor a CIDR range`,
    );
    return undefined;
  }
  return {
    authorized,
    hopSkips: hopSkips?.value ?? 0,
    // Vault's defaults: once proxies are named, everything else is rejected.
    rejectNotPresent: notPresent?.value ?? true,
    rejectNotAuthorized: notAuthorized?.value ?? true,
    certificateHeader: header?.value.toLowerCase(),
    ...decoding,
  };
}

/** Vault's name, OpenBao's, and an alias of that. */
const DECODER_SETTINGS = [
  'x_forwarded_for_client_cert_header_decoders',
  'x_forwarded_for_client_cert_decoders',
  'x_forwarded_for_client_certificate_processing',
];
/** The accepted decoders. Except for ENVOY, these encodings are detected in any order, even if they are not listed. */
const DECODERS = ['BASE64', 'DER', 'ENVOY', 'PEM', 'RFC9440', 'URL'];

function readDecoding(
  reader: BlockReader,
  hasHeader: boolean,
): Pick<ForwardedForConfig, 'isEnvoy' | 'keepsNotForwarded'> {
  const noHeader = 'it needs "x_forwarded_for_client_cert_header"';
  const decoders = DECODER_SETTINGS.flatMap((name) => {
    const given = reader.list(name)?.value ?? [];
    const unknown = given.find((decoder) => !DECODERS.includes(decoder.toUpperCase()));
    if (given.length > 0 && !hasHeader) reader.ignored(name, noHeader);
    else if (unknown !== undefined) reader.ignored(name, `the decoder "${unknown}" is unknown`);
    return unknown === undefined ? given.map((decoder) => decoder.toUpperCase()) : [];
  });
  const notForwarded = 'x_forwarded_for_client_cert_keep_not_forwarded';
  const keepsNotForwarded = reader.bool(notForwarded)?.value ?? false;
  if (keepsNotForwarded && !hasHeader) reader.ignored(notForwarded, noHeader);
  const unauthorized = 'x_forwarded_for_client_cert_keep_unauthorized';
  if (reader.bool(unauthorized)?.value) {
    reader.ignored(
      unauthorized,
      'anybody could log in with a copied certificate; add the proxy to "x_forwarded_for_authorized_addrs"',
    );
  }
  return { isEnvoy: decoders.includes('ENVOY'), keepsNotForwarded };
}

function ignoreProxyProtocol(reader: BlockReader): undefined {
  const why = 'connections to a unix socket come from this machine';
  reader.ignored('proxy_protocol_behavior', why);
  reader.ignored('proxy_protocol_authorized_addrs', why);
}

function readChroot(reader: BlockReader, findings: Findings): Pick<ListenerConfig, 'chroot'> {
  const given = reader.given('chroot_namespace');
  const path = given?.value.replace(/^\/?(?:root(?:\/|$))?|\/$/g, '');
  if (given === undefined || !path) return {};
  if (!path.split('/').every(isNamespaceName))
    findings.problem(
      given.place,
      '"chroot_namespace" must be the path of a namespace, such as "payments/eu"',
    );
  return { chroot: `${path}/` };
}

function rejectOthers(reader: BlockReader): void {
  reader.ignored('disable_request_limiter', 'limits of connections and requests are always on');
  const misplaced = 'it belongs at the top of the file; a listener has "cluster_address"';
  reader.unobeyed('cluster_addr', reader.string('cluster_addr'), isOneInterface, misplaced);
  const operators = 'operator_namespace_path';
  const isSet = (path: string) => path !== '';
  reader.unobeyed(operators, reader.string(operators), isSet, '"chroot_namespace" confines a listener');
  reader.ignored('purpose', 'every listener serves the whole API');
  reader.ignored('agent_api', 'it is for agents, not for servers');
  reader.ignored('proxy_api', 'it is for proxies, not for servers');
  const memory = 'max_request_json_memory';
  const isLower = (bytes: number) => bytes > 0 && bytes < REQUEST_BODY_BYTES_MAX;
  reader.unobeyed(
    memory,
    reader.size(memory, true),
    isLower,
    '"max_request_size" limits the memory of a body',
  );
  for (const name of [
    'cors_enabled',
    'cors_allowed_origins',
    'cors_allowed_headers',
    'cors_allow_credentials',
  ]) {
    reader.ignored(name, 'use sys/config/cors to configure CORS');
  }
}

const FILES = { user: '/etc/passwd', group: '/etc/group' } as const;

/** Resolves a user or group name to its ID. A numeric ID is returned as it is. Undefined if there is no such account. */
function accountId(kind: keyof typeof FILES, name: string): number | undefined {
  if (/^\d+$/.test(name)) return Number(name);
  const lines = undefinedOnError(() => readFileSync(FILES[kind], 'utf8').split('\n')) ?? [];
  // Both files begin with name, password, id.
  const fields = lines.map((line) => line.split(':')).find(([known]) => known === name);
  return fields?.[2] !== undefined && /^\d+$/.test(fields[2]) ? Number(fields[2]) : undefined;
}
