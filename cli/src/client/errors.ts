/** Error responses formatted as Vault's client does, and network errors formatted as Go does. */

import { isSealedResponse } from '@holdfast/api/conditions/released';
import { messageOf } from '@holdfast/api/values';
import { RequestError } from '../failure.ts';
import { isMap, parseTree, type Tree, textsOf } from '../output/tree.ts';

/** The server responded with an error status. */
export class ApiError extends RequestError {
  readonly status: number;
  /** The body, for callers that look into a 404. */
  readonly body: string;
  /** The header Retry-After: seconds, or a date. */
  readonly retryAfter: string | undefined;

  constructor(
    method: string,
    url: string,
    status: number,
    body: string,
    retryAfter?: string,
    namespace = '',
  ) {
    const errors = decodedErrors(body);
    const texts = errors?.map((text) => `* ${text}`).join('\n') ?? body;
    const kind = errors === undefined ? 'Raw Message' : 'Errors';
    const where = namespace === '' ? '' : `Namespace: ${namespace}\n`;
    super(
      `Error making API request.\n\n${where}URL: ${method} ${url}\nCode: ${status}. ${kind}:\n\n${texts}`,
    );
    this.status = status;
    this.body = body;
    this.retryAfter = retryAfter;
  }
}

type TlsFailure = 'expired' | 'unverified' | 'plain';

/** There was no response. */
export class TransportError extends RequestError {
  /** A second try may succeed (false for certificates and protocol mismatches). */
  readonly retryable: boolean;
  readonly reason: string;
  /** No connection was established, so the server has not seen the request. */
  readonly isUnsent: boolean;
  /** Why the TLS handshake has failed, if the server responded to it. */
  readonly tls: TlsFailure | undefined;

  constructor(
    method: string,
    url: string,
    cause: string,
    retryable: boolean,
    isUnsent = false,
    tls?: TlsFailure,
  ) {
    super(`${method.slice(0, 1)}${method.slice(1).toLowerCase()} ${JSON.stringify(url)}: ${cause}`);
    this.retryable = retryable;
    this.reason = cause;
    this.isUnsent = isUnsent;
    this.tls = tls;
  }
}

/** One of several configured addresses responded with a redirect. */
export class Redirected extends RequestError {
  constructor(from: string, to: string) {
    super(
      `${new URL(from).origin} redirects to ${new URL(to).origin}. With several addresses, requests go only to listed nodes of the serving cluster: add its active node to VAULT_ADDR or -address.`,
    );
  }
}

export function isSealedError(error: unknown): boolean {
  return error instanceof RequestError && isSealedResponse(error.message);
}

/** The `errors` of an error body; undefined when the body is not JSON. */
export function decodedErrors(body: string): readonly string[] | undefined {
  try {
    const tree = parseTree(body);
    return isMap(tree) ? [...textsOf(tree.get('errors')), ...failedItems(tree.get('data'))] : undefined;
  } catch {
    return undefined;
  }
}

/** Transit rejects a batch without `errors`: the reasons are in its items. */
function failedItems(data: Tree | undefined): readonly string[] {
  const items = isMap(data) ? data.get('batch_results') : undefined;
  if (!Array.isArray(items)) return [];
  return items.flatMap((item: Tree, at) => {
    const error = isMap(item) ? item.get('error') : undefined;
    return typeof error === 'string' ? [`batch_input[${at}]: ${error}`] : [];
  });
}

/** Returns Go's message for a Node.js error code, whether a retry makes sense, and the kind of TLS failure if it is one. */
export function transportCause(
  error: unknown,
  host: string,
  port: string,
): readonly [string, boolean, TlsFailure?] {
  const code = error instanceof Error && 'code' in error ? String(error.code ?? '') : '';
  const message = messageOf(error);
  switch (code) {
    case 'ECONNREFUSED':
      return [`dial tcp ${host}:${port}: connect: connection refused`, true];
    case 'ENOENT':
      return [`dial unix ${host}: connect: no such file or directory`, true];
    case 'EACCES':
      return [`dial unix ${host}: connect: permission denied`, true];
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return [`dial tcp: lookup ${host}: no such host`, true];
    case 'EHOSTUNREACH':
      return [`dial tcp ${host}:${port}: connect: no route to host`, true];
    case 'ETIMEDOUT':
      return [`dial tcp ${host}:${port}: i/o timeout`, true];
    case 'ECONNRESET':
      return ['EOF', true];
    case 'ABORT_ERR':
      return ['context deadline exceeded', false];
    case 'ERR_SSL_WRONG_VERSION_NUMBER':
    case 'ERR_SSL_PACKET_LENGTH_TOO_LONG':
    case 'EPROTO':
      return ['http: server gave HTTP response to HTTPS client', false, 'plain'];
    case 'DEPTH_ZERO_SELF_SIGNED_CERT':
    case 'SELF_SIGNED_CERT_IN_CHAIN':
    case 'UNABLE_TO_VERIFY_LEAF_SIGNATURE':
    case 'UNABLE_TO_GET_ISSUER_CERT':
    case 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY':
      return [
        'tls: failed to verify certificate: x509: certificate signed by unknown authority',
        false,
        'unverified',
      ];
    case 'CERT_HAS_EXPIRED':
      return [
        'tls: failed to verify certificate: x509: certificate has expired or is not yet valid',
        false,
        'expired',
      ];
    case 'ERR_TLS_CERT_ALTNAME_INVALID':
      return [`tls: failed to verify certificate: x509: ${message}`, false, 'unverified'];
    default:
      return [message === '' ? code : message, !code.startsWith('ERR_')];
  }
}
