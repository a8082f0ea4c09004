/**
 * The gRPC service of secrets engine and auth method plugins: protobuf schemas and conversions. The field numbers are those of
 * Vault's SDK. A `long` duration is in nanoseconds.
 */
import type { Decoded } from '@holdfast/api/protobuf';
import { jsonBytes } from '@holdfast/core/base/json-text';
import type { Steps } from '@holdfast/core/base/pace';
import {
  PLUGIN_ERROR_KINDS,
  PLUGIN_TOKEN_TYPES,
  type PluginAuth,
  type PluginError,
  type PluginLease,
  type PluginReply,
  type PluginRequest,
  type PluginResponse,
  type PluginWrapInfo,
} from '@holdfast/core/base/plugins';
import { Refusal } from '@holdfast/core/base/refusal';
import type { Encodable } from '../../libraries/protobuf.ts';
import { ALIAS, readAlias, writeAlias } from './identity.ts';
import {
  EMPTY,
  invalidReply,
  LABEL,
  msOf,
  nanosOf,
  readDocument,
  readLabels,
  readTime,
  TEXT,
  TEXTS,
  TIME,
  writeLabels,
  writeTime,
} from './values.ts';

const ERROR = { kind: [1, 'int'], message: [2, 'string'], code: [3, 'int'] } as const;
const HEADER = { name: [1, 'string'], values: [2, () => TEXTS] } as const;
const LEASE = {
  ttl: [1, 'long'],
  renewable: [2, 'bool'],
  increment: [3, 'long'],
  issuedAt: [4, () => TIME],
  maxTtl: [5, 'long'],
} as const;
const SECRET = { lease: [1, () => LEASE], internal: [2, 'bytes'], leaseId: [3, 'string'] } as const;
const AUTH = {
  lease: [1, () => LEASE],
  internal: [2, 'bytes'],
  displayName: [3, 'string'],
  policies: [4, 'string', 'repeated'],
  metadata: [5, () => LABEL, 'repeated'],
  accessor: [7, 'string'],
  period: [8, 'long'],
  numUses: [9, 'long'],
  entityId: [10, 'string'],
  alias: [11, () => ALIAS],
  groupAliases: [12, () => ALIAS, 'repeated'],
  boundCidrs: [13, 'string', 'repeated'],
  tokenPolicies: [14, 'string', 'repeated'],
  identityPolicies: [15, 'string', 'repeated'],
  explicitMaxTtl: [16, 'long'],
  tokenType: [17, 'int'],
  noDefaultPolicy: [18, 'bool'],
} as const;

const CERTIFICATE = { der: [1, 'bytes'] } as const;
const CHAIN = { certificates: [1, () => CERTIFICATE, 'repeated'] } as const;
const TLS = { isComplete: [2, 'bool'], peer: [8, () => CHAIN] } as const;
const CONNECTION = {
  remoteAddress: [1, 'string'],
  tls: [2, () => TLS],
  remotePort: [3, 'int'],
  /** Only OpenBao's SDK reads it. */
  peerCertificates: [5, 'bytes', 'repeated'],
} as const;
const WRAPPING = { ttl: [1, 'long'], format: [2, 'string'] } as const;
const REQUEST = {
  id: [1, 'string'],
  operation: [3, 'string'],
  path: [4, 'string'],
  data: [5, 'bytes'],
  secret: [6, () => SECRET],
  auth: [7, () => AUTH],
  headers: [8, () => HEADER, 'repeated'],
  clientToken: [9, 'string'],
  clientTokenAccessor: [10, 'string'],
  displayName: [11, 'string'],
  mountPoint: [12, 'string'],
  mountType: [13, 'string'],
  mountAccessor: [14, 'string'],
  wrapInfo: [15, () => WRAPPING],
  clientTokenRemainingUses: [16, 'long'],
  entityId: [17, 'string'],
  unauthenticated: [19, 'bool'],
  connection: [20, () => CONNECTION],
} as const;

export const WRAP_INFO = {
  ttl: [1, 'long'],
  token: [2, 'string'],
  accessor: [3, 'string'],
  createdAt: [4, () => TIME],
  wrappedAccessor: [5, 'string'],
  format: [7, 'string'],
  creationPath: [8, 'string'],
} as const;
const RESPONSE = {
  secret: [1, () => SECRET],
  auth: [2, () => AUTH],
  data: [3, 'bytes'],
  redirect: [4, 'string'],
  warnings: [5, 'string', 'repeated'],
  wrapInfo: [6, () => WRAP_INFO],
  headers: [7, () => HEADER, 'repeated'],
} as const;

export const PATHS = {
  root: [1, 'string', 'repeated'],
  unauthenticated: [2, 'string', 'repeated'],
  localStorage: [3, 'string', 'repeated'],
  sealWrapStorage: [4, 'string', 'repeated'],
  writeForwardedStorage: [5, 'string', 'repeated'],
  binary: [6, 'string', 'repeated'],
} as const;

export const BACKEND = {
  setup: {
    path: '/pb.Backend/Setup',
    request: { brokerId: [1, 'int'], config: [2, () => LABEL, 'repeated'], uuid: [3, 'string'] },
    reply: TEXT,
  },
  type: { path: '/pb.Backend/Type', request: EMPTY, reply: { type: [1, 'int'] } },
  paths: { path: '/pb.Backend/SpecialPaths', request: EMPTY, reply: { paths: [1, () => PATHS] } },
  initialize: {
    path: '/pb.Backend/Initialize',
    request: EMPTY,
    reply: { error: [1, () => ERROR] },
    isOptional: true,
  },
  handle: {
    path: '/pb.Backend/HandleRequest',
    request: { request: [2, () => REQUEST] },
    reply: { response: [1, () => RESPONSE], error: [2, () => ERROR] },
  },
  exists: {
    path: '/pb.Backend/HandleExistenceCheck',
    request: { request: [2, () => REQUEST] },
    reply: { checkFound: [1, 'bool'], exists: [2, 'bool'], error: [3, () => ERROR] },
  },
  invalidate: { path: '/pb.Backend/InvalidateKey', request: TEXT, reply: EMPTY },
  cleanup: { path: '/pb.Backend/Cleanup', request: EMPTY, reply: EMPTY },
} as const;

/** Converts a request to its protobuf form. An absent JSON document is sent as `{}`, because the SDK parses each one. */
export function* writeRequest(request: PluginRequest): Steps<Encodable<typeof REQUEST>> {
  const { secret, auth, headers = {}, wrapInfo, connection } = request;
  const certificates = connection?.peerCertificates?.map((der) => ({ der }));
  return {
    ...request,
    data: yield* jsonBytes(request.data ?? {}),
    secret: secret && {
      ...secret,
      lease: writeLease(secret.lease),
      internal: yield* jsonBytes(secret.internal ?? {}),
    },
    auth: auth && (yield* writeAuth(auth)),
    headers: Object.entries(headers).map(([name, texts]) => ({ name, values: { texts } })),
    wrapInfo: wrapInfo && { ttl: nanosOf(wrapInfo.ttlMs), format: wrapInfo.format },
    clientTokenRemainingUses: BigInt(request.clientTokenRemainingUses ?? 0),
    connection: connection && {
      ...connection,
      tls: certificates && { isComplete: true, peer: { certificates } },
    },
  };
}

/** Converts a plugin's reply from its protobuf form. Throws PluginFailure if it is invalid. */
export function* readReply({ response, error }: Decoded<typeof BACKEND.handle.reply>): Steps<PluginReply> {
  try {
    return { response: response && (yield* readResponse(response)), error: readError(error) };
  } catch (failure) {
    throw failure instanceof RangeError || failure instanceof Refusal ? invalidReply(failure) : failure;
  }
}

export function readError(error: Decoded<typeof ERROR> | undefined): PluginError | undefined {
  return error && { ...error, kind: PLUGIN_ERROR_KINDS[error.kind] ?? 'unknown' };
}

export function writeWrapInfo({ ttlMs, ...info }: PluginWrapInfo): Encodable<typeof WRAP_INFO> {
  return { ...info, ttl: nanosOf(ttlMs), createdAt: writeTime(info.createdAt) };
}

function readWrapInfo({ ttl, ...info }: Decoded<typeof WRAP_INFO>): PluginWrapInfo {
  return { ...info, ttlMs: msOf(ttl), createdAt: readTime(info.createdAt) };
}

function* readResponse(response: Decoded<typeof RESPONSE>): Steps<PluginResponse> {
  const { secret, auth, wrapInfo, redirect, warnings, headers } = response;
  return {
    secret: secret && {
      ...secret,
      lease: readLease(secret.lease),
      internal: yield* readDocument(secret.internal),
    },
    auth: auth && (yield* readAuth(auth)),
    data: yield* readDocument(response.data),
    redirect: redirect || undefined,
    warnings,
    wrapInfo: wrapInfo && readWrapInfo(wrapInfo),
    headers: Object.fromEntries(headers.map(({ name, values }) => [name, values?.texts ?? []])),
  };
}

function* writeAuth({ periodMs, explicitMaxTtlMs, ...auth }: PluginAuth): Steps<Encodable<typeof AUTH>> {
  return {
    ...auth,
    lease: writeLease(auth.lease),
    internal: yield* jsonBytes(auth.internal ?? {}),
    metadata: writeLabels(auth.metadata),
    period: nanosOf(periodMs),
    explicitMaxTtl: nanosOf(explicitMaxTtlMs),
    numUses: BigInt(auth.numUses ?? 0),
    alias: auth.alias && writeAlias(auth.alias),
    groupAliases: auth.groupAliases?.map(writeAlias),
    tokenType: PLUGIN_TOKEN_TYPES.indexOf(auth.tokenType ?? 'default'),
  };
}

function* readAuth({ period, explicitMaxTtl, ...auth }: Decoded<typeof AUTH>): Steps<PluginAuth> {
  const tokenType = PLUGIN_TOKEN_TYPES[auth.tokenType];
  if (tokenType === undefined) throw new RangeError(`unknown token type ${auth.tokenType}`);
  if (auth.numUses < 0n) throw new RangeError('the number of uses is negative');
  return {
    ...auth,
    lease: readLease(auth.lease),
    internal: yield* readDocument(auth.internal),
    metadata: readLabels(auth.metadata),
    periodMs: msOf(period),
    explicitMaxTtlMs: msOf(explicitMaxTtl),
    numUses: Math.min(Number(auth.numUses), Number.MAX_SAFE_INTEGER),
    alias: auth.alias && readAlias(auth.alias),
    groupAliases: auth.groupAliases.map(readAlias),
    tokenType,
  };
}

function writeLease(lease: PluginLease = {}): Encodable<typeof LEASE> {
  return {
    ttl: nanosOf(lease.ttlMs),
    renewable: lease.renewable,
    increment: nanosOf(lease.incrementMs),
    issuedAt: writeTime(lease.issuedAt),
    maxTtl: nanosOf(lease.maxTtlMs),
  };
}

function readLease(lease: Decoded<typeof LEASE> | undefined): PluginLease | undefined {
  return (
    lease && {
      ttlMs: msOf(lease.ttl),
      renewable: lease.renewable,
      incrementMs: msOf(lease.increment),
      issuedAt: readTime(lease.issuedAt),
      maxTtlMs: msOf(lease.maxTtl),
    }
  );
}
