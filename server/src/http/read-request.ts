/** Converts an HTTP request to core's request: method, headers, body. */

import type { OperationName } from '@holdfast/api';
import { RECOVER_SOURCE_HEADER } from '@holdfast/api/loaded-snapshot';
import { pastedText } from '@holdfast/api/text';
import { parseBool } from '@holdfast/api/values';
import type { Charge } from '@holdfast/core/base/charge';
import type { Entropy } from '@holdfast/core/base/env';
import { uuid } from '@holdfast/core/base/ids';
import type { Steps } from '@holdfast/core/base/pace';
import { badRequest, Refusal } from '@holdfast/core/base/refusal';
import { parseDuration } from '@holdfast/core/base/time';
import type { Request } from '@holdfast/core/model/logical/request';
import { mediaType, parseBody } from './body.ts';
import type { Query } from './path.ts';

export const API_PREFIX = '/v1/';

export type Incoming = {
  readonly method: string;
  /** Canonical, with `/v1/`. */
  readonly path: string;
  readonly query: Query;
  /** Lower-case names, with every value that was sent. */
  readonly headers: Readonly<Record<string, readonly string[] | undefined>>;
  readonly body: Uint8Array;
  readonly charge?: Charge;
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly connectedMs?: number | undefined;
  readonly clientCertificateSerial?: string | undefined;
  readonly clientCertificates?: readonly Uint8Array[] | undefined;
  readonly appendedCertificates?: readonly number[] | undefined;
  readonly listener: Request['listener'];
};

type Method = {
  readonly operation: OperationName;
  /** Whether a body counts; Vault ignores the body of a GET. */
  readonly body: boolean;
};

/** Vault's methods. */
const METHODS: ReadonlyMap<string, Method> = new Map([
  ['GET', { operation: 'read', body: false }],
  ['HEAD', { operation: 'read', body: false }],
  ['LIST', { operation: 'list', body: false }],
  ['SCAN', { operation: 'list', body: false }],
  ['POST', { operation: 'update', body: true }],
  ['PUT', { operation: 'update', body: true }],
  ['RECOVER', { operation: 'update', body: true }],
  ['PATCH', { operation: 'patch', body: true }],
  ['DELETE', { operation: 'delete', body: true }],
]);

/** Whether the body of such a request is read at all. */
export function takesBody(method: string): boolean {
  return METHODS.get(method)?.body ?? false;
}

/** Builds core's request. Throws Refusal: 405 for an unknown method, 415 for a PATCH of another type, 400 for the rest. */
export function* readRequest(incoming: Incoming, entropy: Entropy): Steps<Request> {
  const { method, query, charge } = incoming;
  const known = METHODS.get(method);
  // No message, as in Vault. OPTIONS gets here when CORS is not configured.
  if (known === undefined) throw new Refusal(405, []);
  const { operation, query: rest } = requestedOperation(method, known.operation, query);
  const contentType = header(incoming, 'content-type') ?? '';
  if (operation === 'patch' && mediaType(contentType) !== MERGE_PATCH) throw wrongPatchType(contentType);
  const path = incoming.path.slice(API_PREFIX.length);
  const wrapTtlMs = wrapTtl(header(incoming, 'x-vault-wrap-ttl'));
  const warnings: string[] = [];
  const body = known.body
    ? yield* parseBody(incoming.body, contentType, path, warnings, (bytes) => charge?.raise('values', bytes))
    : Object.create(null);
  return {
    id: uuid(entropy),
    operation,
    method,
    path: operation === 'list' && !path.endsWith('/') ? `${path}/` : path,
    body,
    charge,
    warnings,
    query: rest,
    token: tokenOf(incoming),
    mfa: mfaValues(incoming),
    basicCredentials: header(incoming, 'authorization')?.match(/^basic +(\S+)$/i)?.[1],
    wrapTtlMs,
    wrapFormat: header(incoming, 'x-vault-wrap-format') === 'jwt' ? 'jwt' : 'token',
    remoteAddress: incoming.remoteAddress,
    remotePort: incoming.remotePort,
    connectedMs: incoming.connectedMs,
    clientCertificateSerial: incoming.clientCertificateSerial,
    clientCertificates: incoming.clientCertificates,
    appendedCertificates: incoming.appendedCertificates,
    headers: publicHeaders(incoming),
    secretHeaders: secretHeaders(incoming),
    listener: incoming.listener,
  };
}

const MERGE_PATCH = 'application/merge-patch+json';

function wrongPatchType(contentType: string): Refusal {
  // For a missing content type, Vault responds with 400 and the error of Go's mime package.
  if (contentType.trim() === '') return badRequest('mime: no media type');
  const type = mediaType(contentType);
  return new Refusal(415, `PATCH requires Content-Type of ${MERGE_PATCH}, provided ${type}`);
}

/**
 * Resolves the operation. `GET …?list=true` means LIST, and `GET …?scan=true` without it means SCAN. The returned query has
 * `scan` only for a scan.
 */
function requestedOperation(
  method: string,
  operation: OperationName,
  query: Query,
): { readonly operation: OperationName; readonly query: Query } {
  const isList = method === 'LIST' || (method === 'GET' && isTrue(query, 'list'));
  const isScan =
    method === 'SCAN' || (method === 'GET' && !isList && parseBool(query['scan']?.[0] ?? '') === true);
  if (!isList && !isScan) return { operation, query };
  const rest: Record<string, readonly string[]> = Object.create(null);
  for (const [name, values] of Object.entries(query))
    if (name !== 'list' && name !== 'scan') rest[name] = values;
  if (isScan) rest['scan'] = ['true'];
  return { operation: isList || isScan ? 'list' : operation, query: rest };
}

/** Reads a boolean parameter. Any other value is refused without a message, as in Vault. */
function isTrue(query: Query, name: string): boolean {
  const value = query[name]?.[0] ?? '';
  const asked = value !== '' && parseBool(value);
  if (asked === undefined) throw new Refusal(400, []);
  return asked;
}

function header(incoming: Pick<Incoming, 'headers'>, name: string): string | undefined {
  return incoming.headers[name]?.[0];
}

/** X-Vault-Token, or else the bearer token. */
export function tokenOf(incoming: Pick<Incoming, 'headers'>): string | undefined {
  const sent = header(incoming, 'x-vault-token') ?? '';
  const own = /^[\w.-]*$/.test(sent) ? sent : pastedText(sent);
  if (own !== '') return own;
  for (const value of incoming.headers['authorization'] ?? []) {
    if (/^bearer /i.test(value)) return pastedText(value.slice('Bearer '.length)) || undefined;
  }
  return undefined;
}

function mfaValues({ headers }: Incoming): readonly string[] | undefined {
  const values = headers['x-vault-mfa']?.filter((value) => value !== '');
  return values?.length ? values : undefined;
}

function wrapTtl(value: string | undefined): number | undefined {
  if (value === undefined || value === '') return undefined;
  const ms = parseDuration(value);
  if (ms === undefined) {
    throw badRequest(
      `error parsing X-Vault-Wrap-TTL header: time: invalid duration ${JSON.stringify(value.slice(0, 64))}`,
    );
  }
  if (ms < 0)
    throw badRequest('error parsing X-Vault-Wrap-TTL header: requested wrap ttl cannot be negative');
  return ms === 0 ? undefined : ms;
}

/** Headers that carry a secret never reach core's request as headers. */
const SECRET_HEADERS: ReadonlySet<string> = new Set([
  'x-vault-token',
  'x-vault-mfa',
  'authorization',
  'proxy-authorization',
  'cookie',
]);

function secretHeaders({ headers }: Incoming): Request['secretHeaders'] {
  const { authorization, cookie, 'proxy-authorization': ofProxy } = headers;
  return (authorization ?? cookie ?? ofProxy) && { authorization, cookie, 'proxy-authorization': ofProxy };
}

function publicHeaders(incoming: Incoming): Readonly<Record<string, string>> {
  const headers: Record<string, string> = Object.create(null);
  for (const name of Object.keys(incoming.headers)) {
    const values = incoming.headers[name];
    if (!SECRET_HEADERS.has(name) && values !== undefined) headers[name] = values.join(', ');
  }
  // Node reads a header as Latin-1, and this one is a path.
  const source = headers[RECOVER_SOURCE_HEADER];
  if (source !== undefined) headers[RECOVER_SOURCE_HEADER] = Buffer.from(source, 'latin1').toString();
  return headers;
}
