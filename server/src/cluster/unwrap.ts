/**
 * The only API call of a new secondary, which unwraps the activation token at the primary. The address comes from an operator or
 * a token, so the call is restricted: no redirects, no credentials in the address, no link-local targets (cloud metadata),
 * bounded time and size, and no part of the response body in an error.
 */

import { readdir, readFile, stat } from 'node:fs/promises';
import { STATUS_CODES } from 'node:http';
import { join } from 'node:path';
import { certificatesPem, pemText } from '@holdfast/api/pem';
import { NotText } from '@holdfast/api/text';
import { objectOf } from '@holdfast/api/values';
import type { Log } from '@holdfast/core/base/env';
import { tryParseJson } from '@holdfast/core/base/json';
import { Outage, Unreachable } from '@holdfast/core/base/outage';
import type { HttpReply } from '@holdfast/core/base/outside';
import { badRequest, Fault } from '@holdfast/core/base/refusal';
import { type UnwrapAtPrimary, UnwrapRefused } from '@holdfast/core/replication/link/enroll/unwrap';
import type { ApiAccess } from '@holdfast/core/replication/operations/doctor/prober';
import { exchange } from '../outside/exchange.ts';
import { keyPair } from '../outside/key-pair.ts';
import { connectionFault, withRetries } from '../outside/retries.ts';
import type { Trust } from '../outside/trust.ts';

const TIMEOUT_MS = 10_000;
const RESPONSE_BYTES_MAX = 1024 * 1024;
const CA_FILE_BYTES_MAX = 1024 * 1024;
const CA_FILES_MAX = 200;

type ApiReply = Omit<HttpReply, 'body'> & { readonly body: string };

/** Returns the function that calls `sys/wrapping/unwrap` at the primary, with retries, and returns the response's `data`. */
export function unwrapOverHttp(log: Log): UnwrapAtPrimary {
  return async (call) => {
    const url = apiUrl(call.apiAddress);
    if (url === undefined)
      throw badRequest('invalid primary_api_addr: it must be a URL like https://host:8200');
    if (url.protocol === 'http:') {
      log.write('warn', "the primary's API address is plain http: the activation token is sent unencrypted");
    }
    let lost: Outage | undefined;
    const answer = await withRetries(() =>
      callApi(url, call, { method: 'PUT', path: 'sys/wrapping/unwrap', token: call.token }).catch(
        (error: unknown) => {
          if (error instanceof Outage && !(error instanceof Unreachable)) lost = error;
          throw error;
        },
      ),
    );
    const status = answer.status;
    // An earlier attempt whose response was lost may have used up the token. Say so, or it would look as if an attacker had
    // intercepted the token.
    if (status === 400 && lost !== undefined)
      throw new Fault(
        `${lost.message}; that attempt may have used the token, which is now refused: create a new one`,
      );
    if (status !== 200) throw new UnwrapRefused(status, STATUS_CODES[status] ?? '');
    return dataOf(answer.body);
  };
}

/** Parses an API address. Returns undefined if it is invalid. */
export function apiUrl(address: string): URL | undefined {
  const url = URL.parse(address);
  if (url === null || (url.protocol !== 'https:' && url.protocol !== 'http:')) return undefined;
  return url.pathname === '/' && url.search + url.hash + url.username + url.password === '' ? url : undefined;
}

/** The CAs and the client certificate for a call, or undefined for plain HTTP. Throws Refusal 400 for unusable certificates. */
export async function trustOf(url: URL, call: ApiAccess): Promise<Trust | undefined> {
  const ca = await caCertificates(call);
  if (url.protocol !== 'https:') return undefined;
  try {
    return {
      ca: ca?.map(certificatesPem).join(''),
      ...(call.clientCertPem !== '' && keyPair(call.clientCertPem, call.clientKeyPem)),
    };
  } catch {
    throw badRequest('client_cert_pem and client_key_pem must be a certificate and its key in PEM');
  }
}

/** The PEM certificates of the CAs that may sign the primary's certificate. Undefined selects the system's CAs. */
async function caCertificates(call: ApiAccess): Promise<readonly string[] | undefined> {
  const found: string[] = [];
  if (call.caCert !== '') found.push(call.caCert);
  if (call.caFile !== '') found.push(await readPem(call.caFile, 'ca_file'));
  if (call.caPath !== '') {
    const names = await readdir(call.caPath).catch(() => {
      throw badRequest('error loading CA certificates: ca_path cannot be read');
    });
    for (const name of names.sort().slice(0, CA_FILES_MAX)) {
      if (/\.(pem|crt|cer|p7b)$/i.test(name)) found.push(await readPem(join(call.caPath, name), 'ca_path'));
    }
  }
  // A CA path without certificates must not fall back to the system's CAs.
  if (call.caPath !== '' && found.length === 0) {
    throw badRequest('error loading CA certificates: ca_path has no .pem, .crt or .cer file');
  }
  const bad = found.some((pem) => certificatesPem(pem) === '');
  if (bad) throw badRequest('error loading CA certificates: no PEM certificate was found');
  return found.length === 0 ? undefined : found;
}

async function readPem(file: string, field: string): Promise<string> {
  try {
    const facts = await stat(file);
    if (facts.isFile() && facts.size <= CA_FILE_BYTES_MAX) return pemText(await readFile(file), field);
  } catch (error) {
    if (error instanceof NotText) throw badRequest(`error loading CA certificates: ${error.message}`);
    // Falls through: any other reason is for the server's operator, and is not revealed to the caller.
  }
  throw badRequest(`error loading CA certificates: ${field} cannot be read`);
}

/** Makes one API call without a body. Throws Fault if there is no response. */
export async function callApi(
  url: URL,
  access: ApiAccess,
  {
    method,
    path,
    token,
  }: { readonly method: 'GET' | 'PUT'; readonly path: string; readonly token: string | undefined },
): Promise<ApiReply> {
  const tls = await trustOf(url, access);
  const headers = { ...(token !== undefined && { 'x-vault-token': token }), 'x-vault-request': 'true' };
  const request = {
    method,
    url: new URL(`/v1/${path}`, url),
    headers,
    body: '',
    tls,
    replyBytesMax: RESPONSE_BYTES_MAX,
    isDirect: true,
    msMax: TIMEOUT_MS,
  };
  try {
    const reply = await exchange(request);
    return { ...reply, body: Buffer.from(reply.body).toString('utf8') };
  } catch (fault) {
    if (!(fault instanceof Fault && fault.cause instanceof Error)) throw fault;
    const error = fault.cause;
    throw connectionFault(
      `${method === 'PUT' ? 'Put' : 'Get'} "${url.origin}/v1/${path}": ${reasonOf(error)}`,
      error,
    );
  }
}

function dataOf(body: string): Readonly<Record<string, unknown>> {
  const { data } = objectOf(tryParseJson(body));
  if (typeof data === 'object' && data !== null) return data as Readonly<Record<string, unknown>>;
  throw new Fault('the response of the primary is not a wrapped activation token');
}

const UNTRUSTED: ReadonlySet<string> = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]);

/** Describes an error with a remedy for the operator. Node's own text suggests flags that cannot be set here. */
function reasonOf(error: Error & { readonly code?: string }): string {
  if (error.code === undefined || !UNTRUSTED.has(error.code)) return error.message;
  return 'the certificate of the primary is not trusted: give its CA certificate as "ca_file" (a path on this server) or "ca_cert" (PEM). The address must be its API port, not its cluster port: "operator dr doctor" checks both';
}
