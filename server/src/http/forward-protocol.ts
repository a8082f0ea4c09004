/**
 * How a standby hands a request to the active node: as HTTP/1.1 over the cluster port, with one more header. The header tells
 * who sent the request and under which rules it came in (docs/formats/forwarding.md).
 */

import { isObject } from '@holdfast/api/values';
import { HTTP_HEAD_BYTES_MAX } from '@holdfast/core/base/limits';
import type { HandedOver } from '@holdfast/core/model/logical/request';
import type { ListenerConfig, RequestLimits } from '../config/listener-stanza.ts';
import type { PresentedChain } from './client-certificates.ts';
import type { Peer } from './proxy-header.ts';

/** Whom a standby wants to meet on the cluster port. */
export const ACTIVE_NAME = 'active.node.holdfast.internal';
/** Whom a former primary wants to meet there, with the requests that still reach it after a switchover. */
export const SUCCESSOR_REQUESTS_NAME = 'requests.replication.holdfast.internal';
export const ALPN_REQUESTS = 'holdfast_requests_v1';
/** The `Upgrade` that turns such a connection into one for event subscriptions. */
export const CHANNELS_PROTOCOL = 'holdfast-channels/1';
/** Removed from every request that does not come over the cluster port. */
export const ORIGIN_HEADER = 'x-holdfast-origin';
/** In a response: the client's connection is to end. `Connection` would end the one between the nodes, which is costly to open. */
export const CLOSE_HEADER = 'x-holdfast-close';
/** The status of a node that is not the active one and did nothing. No answer of the API has it. */
export const MISDIRECTED = 421;
/** A client's whole head, and its certificates beside it. */
export const FORWARDED_HEAD_BYTES_MAX: number = 4 * HTTP_HEAD_BYTES_MAX;

/** The rules of a listener that hold for a request until its answer is there. */
export type Rules = Pick<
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

/** How a request came. */
export type Way = {
  readonly secure: boolean;
  /** Who is at the other end of the client's connection; of a request that a standby sent, who the client is. */
  readonly client: Peer;
  /** Whether the standby that sent the request believed its X-Forwarded-For; undefined for a client's own connection. */
  readonly believed?: boolean;
  /** Age of the client's connection, counted from its first request, ms. */
  readonly connectedMs?: number | undefined;
  /** The client has asked for a WebSocket, so the response can be a stream of event frames. */
  readonly webSocket?: boolean;
  /** Another cluster has forwarded the request: it goes no further. */
  readonly fromPredecessor?: boolean;
  /** A request worker of this process has begun the request. It is never read from the network. */
  readonly handedOver?: HandedOver | undefined;
  /** What the client showed in the handshake; undefined without TLS. */
  readonly certificates: PresentedChain | undefined;
  /** As `appendedCertificates` of a request. */
  readonly appended?: readonly number[] | undefined;
  /** Of the client's verified certificate, decimal. */
  readonly certificateSerial: string | undefined;
};

export type Certificates = Pick<Way, 'certificates' | 'appended'>;

export type Origin = { readonly method: string; readonly way: Way; readonly rules: Rules };

type Written = {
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

export function writeOrigin({ method, way, rules }: Origin): string {
  const { client, certificates, appended = [], certificateSerial } = way;
  const written: Written = {
    method,
    secure: way.secure,
    address: client.address,
    port: client.port,
    forwarded: way.believed ?? false,
    ...(way.connectedMs !== undefined && { connectedMs: Math.round(way.connectedMs) }),
    ...(way.webSocket && { webSocket: true }),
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
  // A version without `chroot` would ignore one more field, and serve the root namespace. It refuses this form.
  return JSON.stringify(rules.chroot === undefined ? written : { chroot: rules.chroot, origin: written });
}

/** Undefined for what no standby writes. */
export function readOrigin(text: string | undefined): Origin | undefined {
  const value = parse(text);
  const { chroot, origin: written } = isObject(value) && 'chroot' in value ? value : { origin: value };
  if (!isWritten(written) || (chroot !== undefined && typeof chroot !== 'string')) return undefined;
  return {
    method: written.method,
    way: {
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
      ...DECIDED,
    },
  };
}

/** The standby has applied these before it sent the request, or does with the answer. */
const DECIDED = {
  requireRequestHeader: false,
  forwardedFor: undefined,
  metrics: 'served',
  responseHeaders: new Map(),
} as const;

const KINDS: Readonly<Record<keyof Written, (value: unknown) => boolean>> = {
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

function parse(text: string | undefined): unknown {
  try {
    return JSON.parse(text ?? '');
  } catch {
    // JSON.parse says only by throwing that something is no JSON.
    return undefined;
  }
}

function isWritten(value: unknown): value is Written {
  return isObject(value) && CHECKS.every(([name, isOfKind]) => isOfKind(value[name]));
}
