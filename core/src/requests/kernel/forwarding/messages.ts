/**
 * Validates and encodes the messages with which a performance secondary forwards work to its primary, and their replies. The call
 * `request` carries a client request. The call `identity` carries a change of an entity or its groups that a login needs. See
 * docs/formats/performance-replication.md.
 */
import type { OperationName } from '@holdfast/api';
import { isObject } from '@holdfast/api/values';
import { EMPTY, fromBase64, toBase64 } from '../../../base/bytes.ts';
import { isUuid } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { IdentityChange, IdentityChanged } from '../../../model/identity/change.ts';
import type { ForwardedCaller, ForwardedClient } from '../../../model/logical/forwarded.ts';
import type { Json, Request, Response } from '../../../model/logical/request.ts';

export const REQUEST_CALL = 'request';
export const IDENTITY_CALL = 'identity';

/** Headers and client certificates stay on the secondary: they may hold credentials, and only a plugin gets some, as `client`. */
type Origin = Pick<Request, 'id' | 'remoteAddress' | 'remotePort' | 'namespace'>;

export type RequestMessage = Origin &
  Pick<Request, 'operation' | 'path' | 'body' | 'query' | 'wrapTtlMs'> & {
    readonly mountUuid: string;
    readonly caller: ForwardedCaller | undefined;
    readonly client?: ForwardedClient | undefined;
  };

export type IdentityMessage = Origin & { readonly change: IdentityChange };

export type PrimaryReply = { readonly response: Response; readonly identity: IdentityChanged | undefined };

type Check = (value: unknown) => boolean;

const OPERATIONS: readonly OperationName[] = ['read', 'update', 'delete', 'list', 'patch'];

const isText: Check = (value) => typeof value === 'string';
const isNumber: Check = (value) => typeof value === 'number';
const isFlag: Check = (value) => typeof value === 'boolean';
const isTexts = listOf(isText);
const isTextMap = mapOf(isText);

const isNamespace = optional(shaped({ id: isText, path: isText }));

const ORIGIN = { id: isText, remoteAddress: isText, remotePort: isNumber, namespace: isNamespace };

const isCaller = shaped({
  type: oneOf('service', 'batch'),
  namespace: isNamespace,
  policies: isTexts,
  entityId: isText,
  noIdentityPolicies: isFlag,
  displayName: isText,
  aliases: listOf(
    shaped({
      id: isText,
      mountAccessor: isText,
      name: isText,
      metadata: isTextMap,
      customMetadata: isTextMap,
    }),
  ),
  creationTime: isNumber,
  expireTime: optional(isNumber),
});

const isRequestMessage = shaped({
  ...ORIGIN,
  operation: oneOf(...OPERATIONS),
  path: isText,
  body: isObject,
  query: mapOf(isTexts),
  wrapTtlMs: optional(isNumber),
  mountUuid: isText,
  caller: optional(isCaller),
  client: optional(
    shaped({ headers: mapOf(isTexts), tokenHash: optional(isText), certificates: optional(isTexts) }),
  ),
});

const CHANGES: readonly Check[] = [
  shaped({
    kind: oneOf('login'),
    mountAccessor: isText,
    name: isText,
    metadata: isTextMap,
    customMetadata: optional(isTextMap),
    groupAliases: optional(isTexts),
  }),
  shaped({ kind: oneOf('entity'), id: optional((value) => typeof value === 'string' && isUuid(value)) }),
  shaped({
    kind: oneOf('enrollment'),
    entityId: isText,
    secrets: mapOf(
      shaped({
        ...{ id: isText, secret: isText, creationTime: isNumber, periodSeconds: isNumber },
        ...{ algorithm: oneOf('SHA1', 'SHA256', 'SHA512'), digits: oneOf(6, 8), skew: oneOf(0, 1) },
      }),
    ),
  }),
  shaped({ kind: oneOf('groups'), entityId: isText, mountAccessor: isText, groupAliases: isTexts }),
];

const isIdentityMessage = shaped({ ...ORIGIN, change: (value) => CHANGES.some((fits) => fits(value)) });

/** Copies the fields that say where a request came from. */
export function originOf({ id, remoteAddress, remotePort, namespace }: Origin): Origin {
  return { id, remoteAddress, remotePort, ...(namespace && { namespace }) };
}

export function readRequestMessage(body: Json): RequestMessage {
  if (!isRequestMessage(body)) throw malformed();
  // Every field was just checked.
  return body as RequestMessage;
}

export function readIdentityMessage(body: Json): IdentityMessage {
  if (!isIdentityMessage(body)) throw malformed();
  // Every field was just checked.
  return body as IdentityMessage;
}

export function encodeReply({ response: { raw, ...response }, identity }: PrimaryReply): Json {
  return { response, identity, raw: raw && { contentType: raw.contentType, base64: toBase64(raw.bytes) } };
}

export function decodeReply(body: Json): PrimaryReply {
  // The primary wrote it with `encodeReply`, and a secondary trusts its primary with all its data.
  const { response, identity, raw } = body as PrimaryReply & {
    raw?: { contentType: string; base64: string };
  };
  if (raw === undefined) return { response, identity };
  const bytes = fromBase64(raw.base64) ?? EMPTY;
  return { response: { ...response, raw: { contentType: raw.contentType, bytes } }, identity };
}

function malformed() {
  return badRequest('the performance primary cannot read the forwarded request');
}

function shaped(fields: Readonly<Record<string, Check>>): Check {
  return (value) => isObject(value) && Object.entries(fields).every(([name, fits]) => fits(value[name]));
}

function optional(fits: Check): Check {
  return (value) => value === undefined || fits(value);
}

function oneOf(...allowed: readonly unknown[]): Check {
  return (value) => allowed.includes(value);
}

function listOf(fits: Check): Check {
  return (value) => Array.isArray(value) && value.every(fits);
}

function mapOf(fits: Check): Check {
  return (value) => isObject(value) && Object.values(value).every(fits);
}
