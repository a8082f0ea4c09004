/** The WebSocket handshake that opens an event subscription. */
import type { IncomingMessage } from 'node:http';
import { Refusal } from '@holdfast/core/base/refusal';
import type { HttpResult } from '@holdfast/core/requests/kernel/answer';
import { CATCH_UP_HEADER, isGoClient } from '@holdfast/core/requests/kernel/events/caches';
import type { Ingress } from '../forward-protocol.ts';
import type { HttpRequest } from '../messages.ts';
import { refusalResult } from '../write-response.ts';

/** The subscription path. A namespace may precede it. */
const SUBSCRIBE = /^[^?]*\/sys\/events\/subscribe\//;

/** Whether the request opens a subscription. On any other request an `Upgrade` header is ignored. */
export function isHandshake({ method, url = '', headers }: IncomingMessage): boolean {
  return (
    method === 'GET' &&
    headers.upgrade?.toLowerCase() === 'websocket' &&
    headers['transfer-encoding'] === undefined &&
    Number(headers['content-length'] ?? 0) === 0 &&
    SUBSCRIBE.test(url)
  );
}

/**
 * Merges the repeated headers of a handshake. Vault's command line sends the namespace twice. Vault Proxy adds it again at each
 * reconnect, with its current token after those that have expired. Different namespaces stay, and are refused as on any request.
 *
 * Repeated tokens thus identify a proxy that has reconnected and may have missed events. By itself it would reread only the
 * latest version of each secret, so this adds the catch-up header for it, which requests events that make it reread the
 * individual versions too.
 */
export function mergeRepeatedHeaders(request: IncomingMessage): void {
  const { headers, headersDistinct } = request;
  const isReconnect =
    (headersDistinct['x-vault-token']?.length ?? 0) > 1 && isGoClient(headers['user-agent']);
  if (isReconnect && headers[CATCH_UP_HEADER] === undefined) {
    headers[CATCH_UP_HEADER] = 'versions';
    headersDistinct[CATCH_UP_HEADER] = ['versions'];
  }
  for (const name of ['x-vault-token', 'x-vault-namespace']) {
    const values = headersDistinct[name] ?? [];
    const last = values.at(-1);
    if (last === undefined || (name === 'x-vault-namespace' && new Set(values).size > 1)) continue;
    headers[name] = last;
    headersDistinct[name] = [last];
  }
  request.rawHeaders = Object.entries(headersDistinct).flatMap(([name, values = []]) =>
    values.flatMap((value) => [name, value]),
  );
}

/** Returns the refusal if this client cannot have the subscription that core has granted. */
export function handshakeRefusal(
  { headers }: HttpRequest,
  ingress: Ingress,
  isAllowedByCors: boolean,
): HttpResult | undefined {
  if (!ingress.webSocket) {
    const refusal = new Refusal(
      426,
      'event subscriptions need a WebSocket: the client and each proxy must send the Upgrade header',
    );
    return { ...refusalResult(refusal), headers: { upgrade: 'websocket' } };
  }
  // Browsers apply no CORS rules to a WebSocket, and a proxy in between may add the token.
  if (!headers.origin || isAllowedByCors || isSameHost(headers.origin, headers.host)) return undefined;
  return refusalResult(new Refusal(403, 'origin not allowed'));
}

function isSameHost(origin: string, host = ''): boolean {
  const url = URL.parse(origin);
  return url !== null && url.host === URL.parse(`${url.protocol}//${host}`)?.host;
}
