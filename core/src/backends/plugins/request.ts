/** Converts a client's request for a plugin. The policies have been checked against all of its data. */
import { type Bytes, fromBase64, toBase64, toHex, utf8 } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import type { PluginRequest } from '../../base/plugins.ts';
import { findUnrelatedCertificate } from '../../base/x509/appended.ts';
import { readCertificate } from '../../base/x509/certificate.ts';
import type { Context } from '../../model/logical/context.ts';
import type { ForwardedClient } from '../../model/logical/forwarded.ts';
import { isScan, type Json, type Request } from '../../model/logical/request.ts';
import { passedHeaders } from './headers.ts';
import { mountFields } from './session.ts';
import { type PluginAccess, pathBelow } from './special-paths.ts';

type Call = Pick<Context, 'request' | 'mount' | 'caller' | 'env' | 'creates'>;

/**
 * Builds the request of the plugin protocol. The client's token is replaced by a hash that differs for each mount. A forwarded
 * request carries the headers, token hash and certificates of the original client.
 */
export async function pluginRequest(call: Call, access: PluginAccess): Promise<PluginRequest> {
  const { request, mount, env } = call;
  const unauthenticated = access === 'login' || access === 'unauthenticated';
  const caller = unauthenticated ? undefined : call.caller;
  const { token } = caller ?? {};
  // The ID of a service token is a keyed hash, so not even a token that a person chose can be guessed from this.
  const identifier = token?.id || caller?.tokenText;
  const client = request.forwarded?.kind === 'request' ? request.forwarded.client : undefined;
  const connection = await connectionOf(env, request);
  return {
    id: request.id,
    operation: operationOf(call),
    path: pathBelow(mount, request),
    data: dataOf(request),
    headers: passedHeaders(call),
    clientToken: identifier && toHex(env.crypto.sha256(utf8(mount.uuid + identifier))),
    clientTokenAccessor: token?.accessor,
    displayName: token?.displayName,
    entityId: token?.entityId,
    wrapInfo: request.wrapTtlMs
      ? { ttlMs: request.wrapTtlMs, format: request.wrapFormat === 'jwt' ? 'jwt' : '' }
      : undefined,
    unauthenticated,
    connection,
    ...mountFields(mount),
    ...(client && {
      headers: client.headers,
      clientToken: caller && client.tokenHash,
      connection: {
        ...connection,
        peerCertificates: client.certificates?.flatMap((one) => fromBase64(one) ?? []),
      },
    }),
  };
}

/** Returns the client's headers, token hash and certificates, for a request that is forwarded to the performance primary. */
export async function describeClient(call: Call): Promise<ForwardedClient> {
  const { headers = {}, clientToken: tokenHash, connection } = await pluginRequest(call, 'token');
  return { headers, tokenHash, certificates: connection?.peerCertificates?.map((one) => toBase64(one)) };
}

export async function connectionOf(env: Env, request: Request): Promise<PluginRequest['connection']> {
  const { remoteAddress, remotePort } = request;
  return { remoteAddress, remotePort, peerCertificates: await certificatesOf(env, request) };
}

/**
 * Returns the client's certificate chain for the plugin. A plugin treats the first certificate as the client's, so the list is
 * empty if an appended certificate is unrelated to it and could be the real one. The plugin verifies the first certificate
 * itself, since only it knows its CAs.
 */
async function certificatesOf(
  env: Env,
  { clientCertificates: presented, appendedCertificates = [] }: Request,
): Promise<readonly Bytes[] | undefined> {
  if (presented === undefined || appendedCertificates.length === 0) return presented;
  const read = [0, ...appendedCertificates].map((at) => presented[at] && readCertificate(presented[at]));
  if (!read.every((one) => one !== undefined)) return [];
  return (await findUnrelatedCertificate(env, read.slice(1), read.slice(0, 1))) === undefined
    ? presented
    : [];
}

function operationOf({ request, creates }: Call): string {
  if (creates) return 'create';
  if (isScan(request)) return 'scan';
  return request.method === 'HEAD' ? 'header' : request.operation;
}

/** As in Vault, only a write has a body. */
function dataOf(request: Request): Json {
  const { operation, body, query } = request;
  if (operation === 'update' || operation === 'patch') return body;
  const requested = Object.entries(query)
    .filter(([name]) => name !== 'help' && !(name === 'scan' && isScan(request)))
    .map(([name, values]) => [name, values.length === 1 ? values[0] : values]);
  return Object.fromEntries(requested);
}
