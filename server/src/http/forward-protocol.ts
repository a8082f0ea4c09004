/**
 * How a standby node forwards a request to the active node: as HTTP/1.1 over the cluster port, with one extra header. The header
 * identifies the client, and gives the rules of the listener that received the request (docs/formats/forwarding.md).
 */

import { isObject } from '@holdfast/api/values';
import { tryParseJson } from '@holdfast/core/base/json';
import { HTTP_HEAD_BYTES_MAX } from '@holdfast/core/base/limits';
import type { HandedOver } from '@holdfast/core/model/logical/request';
import type { ListenerConfig, RequestLimits } from '../config/listener-stanza.ts';
import type { PresentedChain } from './client-certificates.ts';
import type { Peer } from './proxy-header.ts';

/** The TLS server name by which a standby node selects the active node's service on the cluster port. */
export const ACTIVE_NAME = 'active.node.holdfast.internal';
/** The TLS server name by which a node reaches any other node of its cluster, with a request for NODE_PATH. */
export const NODE_NAME = 'any.node.holdfast.internal';
/** The only path that is relayed to a node of the caller's choice. */
export const NODE_PATH = '/v1/sys/replication/dr/doctor/node';
/** The TLS server name by which a former primary forwards the requests that still reach it after a switchover. */
export const SUCCESSOR_REQUESTS_NAME = 'requests.replication.holdfast.internal';
export const ALPN_REQUESTS = 'holdfast_requests_v1';
/** The `Upgrade` that turns such a connection into one for event subscriptions. */
export const CHANNELS_PROTOCOL = 'holdfast-channels/1';
/** Removed from every request that does not come over the cluster port. */
export const ORIGIN_HEADER = 'x-holdfast-origin';
/**
 * A response header that closes the client's connection. `Connection` would close the one between the nodes, which is costly to
 * open.
 */
export const CLOSE_HEADER = 'x-holdfast-close';
/** The status with which a node that is not active refuses a request unexecuted. No API response has it. */
export const MISDIRECTED = 421;
/** The header limit of a forwarded request: all of a client's headers, plus its certificates. */
export const FORWARDED_HEAD_BYTES_MAX: number = 4 * HTTP_HEAD_BYTES_MAX;

/** The settings of a listener that apply to a request until its response is sent. */
export type ListenerRules = Pick<
  ListenerConfig,
  | 'requestBytesMax'
  | 'requestMsMax'
  | 'requestLimits'
  | 'statusEndpointsDisabled'
  | 'unauthenticatedMetrics'
  | 'redacted'
  | 'chroot'
  | 'requireRequestHeader'
  | 'forwardedFor'
  | 'metrics'
  | 'metricsPath'
  | 'responseHeaders'
>;

/** How a request reached this node: its connection, its client, and who forwarded it. */
export type Ingress = {
  readonly secure: boolean;
  /** The peer of the client's connection. For a forwarded request, the original client. */
  readonly client: Peer;
  /** Whether the node that forwarded the request trusted its X-Forwarded-For. Undefined for a client's own connection. */
  readonly believed?: boolean;
  /** Age of the client's connection, counted from its first request, ms. */
  readonly connectedMs?: number | undefined;
  /** The client has asked for a WebSocket, so the response can be a stream of event frames. */
  readonly webSocket?: boolean;
  /** Another cluster has forwarded the request, so it is not forwarded to a third. */
  readonly fromPredecessor?: boolean;
  /** A request worker of this process has begun the request. It is never read from the network. */
  readonly handedOver?: HandedOver | undefined;
  /** The certificates that the client presented in the handshake. Undefined without TLS. */
  readonly certificates: PresentedChain | undefined;
  /** The positions in `certificates` at which a further comma-separated value of the proxy's certificate header begins. */
  readonly appended?: readonly number[] | undefined;
  /** The serial number of the client's verified certificate, in decimal. */
  readonly certificateSerial: string | undefined;
};

export type Certificates = Pick<Ingress, 'certificates' | 'appended'>;

/** The contents of a forwarded request's origin header. */
export type Origin = { readonly method: string; readonly ingress: Ingress; readonly rules: ListenerRules };

type OriginJson = {
  readonly method: string;
  readonly secure: boolean;
  readonly address: string;
  readonly port: number;
  readonly forwarded: boolean;
  readonly connectedMs?: number;
  readonly webSocket?: boolean;
  readonly certificates?: readonly string[];
  readonly appended?: readonly number[];
  readonly serial?: string;
  readonly bytesMax: number;
  readonly msMax?: number;
  readonly limits?: RequestLimits;
  readonly statusDisabled: boolean;
  readonly metricsOpen: boolean;
  readonly redacted: readonly string[];
};

/** Formats the origin header as JSON. */
export function writeOrigin({ method, ingress, rules }: Origin): string {
  const { client, certificates, appended = [], certificateSerial } = ingress;
  const written: OriginJson = {
    method,
    secure: ingress.secure,
    address: client.address,
    port: client.port,
    forwarded: ingress.believed ?? false,
    ...(ingress.connectedMs !== undefined && { connectedMs: Math.round(ingress.connectedMs) }),
    ...(ingress.webSocket && { webSocket: true }),
    ...(certificates !== undefined && {
      certificates: certificates.map((certificate) => Buffer.from(certificate).toString('base64')),
    }),
    ...(appended.length > 0 && { appended }),
    ...(certificateSerial !== undefined && { serial: certificateSerial }),
    bytesMax: rules.requestBytesMax,
    ...(rules.requestMsMax !== undefined && { msMax: rules.requestMsMax }),
    ...(rules.requestLimits && { limits: rules.requestLimits }),
    statusDisabled: rules.statusEndpointsDisabled,
    metricsOpen: rules.unauthenticatedMetrics,
    redacted: rules.redacted,
  };
  // With a chroot the origin is nested, so that a reader that overlooks the chroot refuses the header, and does not serve the root namespace.
  return JSON.stringify(rules.chroot === undefined ? written : { chroot: rules.chroot, origin: written });
}

/** Parses the origin header. Returns undefined if it is missing or malformed. */
export function readOrigin(text: string | undefined): Origin | undefined {
  const value = tryParseJson(text ?? '');
  const { chroot, origin: written } = isObject(value) && 'chroot' in value ? value : { origin: value };
  if (!isOriginJson(written) || (chroot !== undefined && typeof chroot !== 'string')) return undefined;
  return {
    method: written.method,
    ingress: {
      secure: written.secure,
      client: { address: written.address, port: written.port },
      believed: written.forwarded,
      ...(written.connectedMs !== undefined && { connectedMs: written.connectedMs }),
      ...(written.webSocket && { webSocket: true }),
      certificates: written.certificates?.map((one) => new Uint8Array(Buffer.from(one, 'base64'))),
      ...(written.appended && { appended: written.appended }),
      certificateSerial: written.serial,
    },
    rules: {
      requestBytesMax: written.bytesMax,
      requestMsMax: written.msMax,
      ...(written.limits && { requestLimits: written.limits }),
      statusEndpointsDisabled: written.statusDisabled,
      unauthenticatedMetrics: written.metricsOpen,
      redacted: written.redacted,
      ...(chroot !== undefined && { chroot }),
      ...APPLIED_BY_SENDER,
    },
  };
}

/** Rules that the forwarding node applies itself, before it sends the request or to the response. */
const APPLIED_BY_SENDER = {
  requireRequestHeader: false,
  forwardedFor: undefined,
  metrics: 'served',
  responseHeaders: new Map(),
} as const;

const KINDS: Readonly<Record<keyof OriginJson, (value: unknown) => boolean>> = {
  method: (value) => typeof value === 'string',
  secure: (value) => typeof value === 'boolean',
  address: (value) => typeof value === 'string',
  port: (value) => typeof value === 'number',
  forwarded: (value) => typeof value === 'boolean',
  connectedMs: (value) => value === undefined || typeof value === 'number',
  webSocket: (value) => value === undefined || typeof value === 'boolean',
  certificates: (value) => value === undefined || areTexts(value),
  appended: (value) => value === undefined || (Array.isArray(value) && value.every(Number.isInteger)),
  serial: (value) => value === undefined || typeof value === 'string',
  bytesMax: (value) => typeof value === 'number',
  msMax: (value) => value === undefined || typeof value === 'number',
  limits: (value) =>
    value === undefined || (value instanceof Object && Object.values(value).every(Number.isFinite)),
  statusDisabled: (value) => typeof value === 'boolean',
  metricsOpen: (value) => typeof value === 'boolean',
  redacted: areTexts,
};
const CHECKS = Object.entries(KINDS);

function areTexts(value: unknown): boolean {
  return Array.isArray(value) && value.every((one) => typeof one === 'string');
}

function isOriginJson(value: unknown): value is OriginJson {
  return isObject(value) && CHECKS.every(([name, isOfKind]) => isOfKind(value[name]));
}
