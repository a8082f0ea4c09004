/**
 * Converts core's `TlsMaterial` (a certificate, its private key and the CA certificate `authority`, all in DER) to the form of
 * Node's TLS, and describes connection errors.
 */

import { hash } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { pem } from '@holdfast/api/pem';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { TlsMaterial } from '@holdfast/core/replication/link/network';
import type { TlsOptions } from '../outside/dial.ts';

export type Credentials = { readonly cert: string; readonly key: string; readonly ca: string };

/** Converts the certificate, private key and CA certificate to PEM. */
export function credentials(material: TlsMaterial): Credentials {
  return {
    cert: pem('CERTIFICATE', material.identity.certificate.toBase64()),
    key: pem('PRIVATE KEY', material.identity.privateKey.toBase64()),
    ca: pem('CERTIFICATE', material.authority.toBase64()),
  };
}

/** TLS options for a client of a cluster port. The name in the certificate is not checked, because the caller pins the key. */
export function clusterTls(material: TlsMaterial): TlsOptions {
  return {
    secureContext: createSecureContext({ ...credentials(material), minVersion: 'TLSv1.3' }),
    rejectUnauthorized: true,
    checkServerIdentity: () => undefined,
  };
}

/**
 * The ALPN value that identifies a CA. A caller names the CA that it trusts as a second ALPN protocol, which is never selected.
 * An earlier release ignores it, and the server name stays as it is for load balancers that route by it.
 */
export function caHint(authority: Bytes): string {
  return `ca-${hash('sha256', authority).slice(0, 32)}`;
}

/** Whether both have the same certificate and the same CA. */
export function sameMaterial(a: TlsMaterial, b: TlsMaterial): boolean {
  return (
    a === b ||
    (Buffer.compare(a.identity.certificate, b.identity.certificate) === 0 &&
      Buffer.compare(a.authority, b.authority) === 0)
  );
}

/** The error code of a TLS handshake in which the server supports none of the offered ALPN protocols. */
export const NO_PROTOCOL = 'ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL';

/** Descriptions of error codes, which operators read in the status. */
const REASONS: ReadonlyMap<string, string> = new Map([
  ['ECONNREFUSED', 'connection refused'],
  ['ECONNRESET', 'connection reset by peer'],
  ['EADDRINUSE', 'the address is in use'],
  ['EADDRNOTAVAIL', 'this machine does not have the address'],
  ['EACCES', 'permission denied'],
  ['EHOSTUNREACH', 'no route to the host'],
  ['ENETUNREACH', 'no route to the network'],
  ['ENOTFOUND', 'no such host'],
  ['EAI_AGAIN', 'the name cannot be resolved at the moment'],
  ['ABORT_ERR', 'cancelled'],
  ['ETIMEDOUT', 'timed out'],
  [NO_PROTOCOL, 'the node does not serve this protocol now: it may be sealed, or not the active node'],
]);

/** Describes a connection error without naming any file or secret. */
export function reasonOf(error: Error): string {
  const code = (error as { readonly code?: unknown }).code;
  if (typeof code !== 'string') return error.message;
  return REASONS.get(code) ?? code.toLowerCase().replaceAll('_', ' ');
}
