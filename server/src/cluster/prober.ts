/**
 * Probes connections for the doctor: one step at a time, each with a deadline, and only to addresses that enabling a secondary
 * would accept.
 */
import { createHash } from 'node:crypto';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { objectOf } from '@holdfast/api/values';
import { tryParseJson } from '@holdfast/core/base/json';
import { orAborted } from '@holdfast/core/base/scope';
import type {
  Handshake,
  Prober,
  Trace,
  TraceFailure,
} from '@holdfast/core/replication/operations/doctor/prober';
import { checkAddress } from '../outside/addresses.ts';
import { dial, type Resolve, startTls, systemAddresses, type TlsOptions } from '../outside/dial.ts';
import { hostAndPortOf } from '../outside/proxy.ts';
import { tlsOptions } from '../outside/trust.ts';
import { reasonOf } from './credentials.ts';
import { serverNameOf, splitAddress } from './tls-network.ts';
import { apiUrl, callApi, trustOf } from './unwrap.ts';

type NetworkCalls = { readonly resolve: Resolve; readonly hopMs: number };

const SYSTEM: NetworkCalls = { resolve: systemAddresses, hopMs: 5000 };

const CAUSES: readonly (readonly [RegExp, TraceFailure['cause']])[] = [
  [/ECONNREFUSED/, 'refused'],
  [/ABORT_ERR|TimeoutError|ETIMEDOUT|timed out/, 'silent'],
  [/ECONNRESET|EPIPE/, 'closed'],
  [/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/, 'plain'],
  [/CERTIFICATE_REQUIRED|ALERT_BAD_CERTIFICATE|ALERT_UNKNOWN_CA/, 'client-certificate'],
];

/**
 * Returns the `Prober` that uses the real network. A trace runs the steps (hops) DNS lookup, address check, TCP connection and
 * TLS handshake, and reports the first that fails.
 */
export function networkProber(calls: NetworkCalls = SYSTEM): Prober {
  return {
    async traceApi(access) {
      const url = apiUrl(access.apiAddress);
      if (url === undefined)
        return {
          addresses: [],
          failure: {
            hop: 'address',
            cause: 'other',
            reason: 'it is not a URL with a scheme, a host and a port',
          },
        };
      const { host, port } = hostAndPortOf(url);
      const trust = await trustOf(url, access);
      return trace(calls, host, port, trust && (await tlsOptions(trust)));
    },
    traceCluster(address, alpn) {
      const { host, port } = splitAddress(address);
      // Offer HTTP too, so that a proxy completes its handshake and presents its certificate.
      return trace(calls, host, port, {
        servername: serverNameOf(alpn),
        ALPNProtocols: [alpn, 'h2', 'http/1.1'],
      });
    },
    async read(access, path, token) {
      try {
        const { status, headers, body } = await callApi(new URL(access.apiAddress), access, {
          method: 'GET',
          path,
          token,
        });
        return {
          status,
          body: objectOf(tryParseJson(body)),
          via: sanitized(headers['via'] ?? headers['server']),
        };
      } catch (error) {
        return failureOf('tls', error instanceof Error ? (error.cause ?? error) : error);
      }
    },
  };
}

async function trace(
  { resolve, hopMs }: NetworkCalls,
  host: string,
  port: number,
  tls: TlsOptions | undefined,
): Promise<Trace> {
  let socket: Socket | undefined;
  let secure: TLSSocket | undefined;
  let hop: TraceFailure['hop'] = 'dns';
  let found: Trace = { addresses: [] };
  try {
    const resolved = await orAborted(resolve(host), AbortSignal.timeout(hopMs));
    hop = 'address';
    for (const address of resolved) checkAddress(host, address);
    found = { addresses: resolved };
    hop = 'route';
    const begun = performance.now();
    socket = await dial({ host, port, resolve: async () => resolved }, { msMax: hopMs });
    found = { ...found, connectMs: performance.now() - begun };
    if (tls === undefined) return found;
    hop = 'tls';
    // The certificate is reported and not trusted: nothing is sent over this connection.
    secure = await startTls(socket, host, { ...tls, rejectUnauthorized: false }, { msMax: hopMs });
    return { ...found, handshake: handshakeOf(secure) };
  } catch (error) {
    return { ...found, failure: failureOf(hop, error) };
  } finally {
    secure?.destroy();
    socket?.destroy();
  }
}

function handshakeOf(socket: TLSSocket): Handshake {
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) throw new Error('the peer presented no certificate');
  const commonName = (name = '') => sanitized(/^CN=(.*)$/m.exec(name)?.[1] ?? name);
  const misnamed = String(socket.authorizationError).includes('ALTNAME');
  return {
    protocol: socket.getProtocol() ?? 'TLS',
    alpn: socket.alpnProtocol || '',
    subject: commonName(certificate.subject),
    issuer: commonName(certificate.issuer),
    names: sanitized(certificate.subjectAltName),
    pin: createHash('sha256')
      .update(certificate.publicKey.export({ type: 'spki', format: 'der' }))
      .digest('hex'),
    notBefore: certificate.validFromDate.getTime(),
    notAfter: certificate.validToDate.getTime(),
    distrust: socket.authorized ? undefined : misnamed ? 'name' : 'authority',
  };
}

function failureOf(hop: TraceFailure['hop'], thrown: unknown): TraceFailure {
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  const errorText = `${'code' in error ? error.code : error.message} ${error.name}`;
  const cause = CAUSES.find(([pattern]) => pattern.test(errorText))?.[1] ?? 'other';
  const reason = cause === 'silent' ? 'timed out' : sanitized(reasonOf(error));
  return { hop: errorText.includes('NO_APPLICATION_PROTOCOL') ? 'alpn' : hop, cause, reason };
}

/** Sanitizes untrusted text for display in a terminal. */
function sanitized(text: unknown = ''): string {
  return String(text).slice(0, 200).replace(/\p{C}/gu, ' ');
}
