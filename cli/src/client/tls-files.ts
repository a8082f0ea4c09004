/** The TLS files named by flags or environment variables. They are read only when a TLS connection is opened. */
import { readFileSync } from 'node:fs';
import { certificatesPem, pemText } from '@holdfast/api/pem';
import { NotText } from '@holdfast/api/text';
import { type KeyPair, keyPair } from '@holdfast/server/outside/key-pair';
import { filesBelow } from '@holdfast/server/outside/system-cas';
import type { Trust } from '@holdfast/server/outside/trust';
import { Failure } from '../failure.ts';
import { fileCause } from '../input/file-cause.ts';

export type TlsNames = {
  readonly caCert: string;
  /** PEM text itself (VAULT_CACERT_BYTES); used when caCert is empty. */
  readonly caCertBytes: string;
  readonly caPath: string;
  readonly clientCert: string;
  readonly clientKey: string;
  readonly serverName: string;
  readonly skipVerify: boolean;
};

export type TlsFiles = {
  readonly names: TlsNames;
  /** Throws Failure 2 when a file cannot be read or used. */
  trust(): Trust;
};

/** Throws Failure 2 when only one of certificate and key is named. */
export function tlsFiles(names: TlsNames): TlsFiles {
  if ((names.clientCert === '') !== (names.clientKey === '')) {
    throw new Failure(2, 'failed to setup TLS config: both client cert and client key must be provided');
  }
  return {
    names,
    trust: () => ({
      ca: caCertificates(names),
      ...(names.clientCert !== '' && clientPair(names)),
      serverName: names.serverName,
      skipVerify: names.skipVerify,
    }),
  };
}

function caCertificates({ caCert, caCertBytes, caPath, skipVerify }: TlsNames): string | undefined {
  if (caCert !== '') return skipVerify ? read(caCert) : certificates(caCert);
  if (caCertBytes !== '') return caCertBytes;
  if (caPath === '') return undefined;
  return attempt(caPath, () => filesBelow(caPath))
    .map((file) => certificatesPem(read(file)))
    .join('');
}

/** Node.js silently skips invalid PEM, and the error would then blame the server's certificate. */
function certificates(path: string): string {
  const pem = certificatesPem(read(path));
  if (pem !== '') return pem;
  throw new Failure(2, `failed to setup TLS config: ${path} contains no PEM certificate`);
}

function clientPair({ clientCert, clientKey }: TlsNames): KeyPair {
  const [cert, key] = [certificates(clientCert), read(clientKey)];
  try {
    return keyPair(cert, key);
  } catch {
    throw new Failure(
      2,
      `failed to setup TLS config: ${clientKey} must contain the private key of ${clientCert}, as PEM without a passphrase`,
    );
  }
}

function read(path: string): string {
  return attempt(path, () => pemText(readFileSync(path), path));
}

function attempt<T>(path: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    if (error instanceof NotText) throw new Failure(2, `failed to setup TLS config: ${error.message}`);
    throw new Failure(2, `failed to setup TLS config: open ${path}: ${fileCause(error)}`);
  }
}
