/**
 * The Web UI's HTTP client. It calls the endpoints that `@holdfast/api` declares, and sends the session's token as a header,
 * never in the URL.
 */

import type { Endpoint, OperationName } from '@holdfast/api';
import { isObject } from '@holdfast/api/values';
import { parseWarnings, WARNINGS_HEADER } from '@holdfast/api/warnings-header';
import { namespaceHeader, namespaceStore } from '../session/namespace.ts';
import { currentToken, forgetSession } from '../session/session.ts';
import { needsStatusToken, statusToken } from '../session/status-token.ts';
import { endpointPath, endpointRequest, type FieldValues, type HttpRequest } from './endpoint-request.ts';
import { ServerError } from './server-error.ts';

export type Json = Readonly<Record<string, unknown>>;

export type ApiResponse = {
  readonly status: number;
  /** The `data` of the envelope, or the whole body if there is no envelope; empty for 204. */
  readonly data: Json;
  readonly auth: Json | undefined;
  readonly wrapInfo: Json | undefined;
  /** The warnings of a successful response. */
  readonly warnings: readonly string[];
  /** The raw body, for values that parsing would change, such as large numbers. */
  readonly text: string;
};

export type CallOptions = {
  /** Where the backend is mounted, with its slash; see `endpointPath`. */
  readonly mount?: string;
  /**
   * A token to use instead of the session's. `null` sends none, except to a status endpoint on a listener that requires a token
   * for it.
   */
  readonly token?: string | null;
  /** Overrides the current namespace; '' is the root. */
  readonly namespace?: string | undefined;
  /** The TTL of a wrapped response (`X-Vault-Wrap-TTL`). */
  readonly wrapTtl?: string;
  /** The whole body, for endpoints that store a document of the client's own; see `endpointRequest`. */
  readonly document?: Json | string;
  readonly signal?: AbortSignal;
  /** Disables the timeout, for work that grows with the data. */
  readonly patient?: true;
};

/** The request timeout. It is longer than the server's own limit of 90 s. */
const RESPONSE_MS_MAX = 100_000;

/** Calls an endpoint. Throws ServerError for a status of 400 and above, and when there is no response. */
export async function call(
  endpoint: Endpoint,
  operation: OperationName,
  values: FieldValues = {},
  options: CallOptions = {},
): Promise<ApiResponse> {
  const request = endpointRequest(endpoint, operation, values, options.mount, options.document);
  const token = !options.token && needsStatusToken(endpoint, operation) ? statusToken() : undefined;
  return callPath(request, {
    ...options,
    ...(token && { token }),
    namespace: options.namespace ?? namespaceOf(endpoint),
  });
}

/** As `call`, for a path that a user typed. */
export async function callPath(request: HttpRequest, options: CallOptions = {}): Promise<ApiResponse> {
  const { status, headers, body } = await exchange(request, options, (response) => response.text());
  const answer = parseResponse(status, body);
  return { ...answer, warnings: [...answer.warnings, ...parseWarnings(headers.get(WARNINGS_HEADER))] };
}

/** Reads a file of any size. Throws as `call` does, also when the transfer breaks off. */
export async function readFile(endpoint: Endpoint): Promise<Blob> {
  const options = { namespace: namespaceOf(endpoint), patient: true } as const;
  return (await exchange(endpointRequest(endpoint, 'read', {}), options, (response) => response.blob())).body;
}

/** Sends a file of any size as the body. Each value in `query` is a parameter of its own. Throws as `call` does. */
export async function sendFile(
  endpoint: Endpoint,
  body: Blob,
  query: Readonly<Record<string, readonly string[]>>,
): Promise<void> {
  const pairs = Object.entries(query).flatMap(([name, values]) =>
    values.map((value): [string, string] => [name, value]),
  );
  const path = `${endpointPath(endpoint, {})}?${new URLSearchParams(pairs)}`;
  await exchange(
    { method: 'POST', path, body, contentType: 'application/octet-stream' },
    { namespace: namespaceOf(endpoint), patient: true },
    (response) => response.text(),
  );
}

async function exchange<T>(
  request: Omit<HttpRequest, 'body'> & { readonly body: string | Blob | undefined },
  options: CallOptions,
  read: (response: Response) => Promise<T>,
): Promise<{ readonly status: number; readonly headers: Headers; readonly body: T }> {
  const token = options.token === undefined ? currentToken() : options.token;
  const timeout = options.patient ? undefined : AbortSignal.timeout(RESPONSE_MS_MAX);
  const headers: Record<string, string> = { 'X-Vault-Request': 'true' };
  if (request.body !== undefined) headers['Content-Type'] = request.contentType;
  // The server's interim responses keep the connection open at a load balancer.
  if (options.patient) headers['Prefer'] = 'processing';
  if (token) headers['X-Vault-Token'] = token;
  const namespace = namespaceHeader(options.namespace ?? namespaceStore.get());
  // A header cannot hold every character. Encoding leaves valid namespace names unchanged.
  if (namespace !== '') headers['X-Vault-Namespace'] = encodeURI(namespace);
  if (options.wrapTtl !== undefined) headers['X-Vault-Wrap-TTL'] = options.wrapTtl;
  let status: number;
  let text: string;
  try {
    const response = await fetch(`/v1/${request.path}`, {
      method: request.method,
      headers,
      credentials: 'omit',
      cache: 'no-store',
      redirect: 'error',
      signal: AbortSignal.any([options.signal, timeout].filter((signal) => signal !== undefined)),
      ...(request.body !== undefined && { body: request.body }),
    });
    status = response.status;
    if (status < 400) return { status, headers: response.headers, body: await read(response) };
    text = await response.text();
  } catch (cause) {
    if (options.signal?.aborted) throw cause;
    throw new ServerError(0, []);
  }
  const refusal = parseRefusal(status, text);
  const isInvalid = status === 403 && refusal.errors.some((line) => line.includes('invalid token'));
  if (isInvalid && token && token === currentToken() && options.token === undefined) forgetSession('expired');
  throw refusal;
}

function namespaceOf({ backend, inNamespaces }: Endpoint): string {
  return backend === 'sys' && inNamespaces !== true ? '' : namespaceStore.get();
}

function parseRefusal(status: number, text: string): ServerError {
  const { error, error_description: description, errors } = parseObject(text);
  if (typeof error === 'string' && typeof description === 'string')
    return new ServerError(status, [description], error);
  return new ServerError(status, Array.isArray(errors) ? errors.map(String) : []);
}

function parseResponse(status: number, text: string): ApiResponse {
  const body = parseObject(text);
  const enveloped = 'request_id' in body || 'auth' in body || 'wrap_info' in body;
  return {
    status,
    text,
    data: enveloped ? objectOr(body['data'], {}) : body,
    auth: objectOr(body['auth'], undefined),
    wrapInfo: objectOr(body['wrap_info'], undefined),
    warnings: Array.isArray(body['warnings']) ? body['warnings'].map(String) : [],
  };
}

function parseObject(text: string): Json {
  try {
    return objectOr(JSON.parse(text) as unknown, {});
  } catch {
    return {};
  }
}

function objectOr<T>(value: unknown, otherwise: T): Json | T {
  return isObject(value) ? { ...value } : otherwise;
}
