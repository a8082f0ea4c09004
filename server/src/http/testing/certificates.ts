/** Certificate files for tests of TLS. */

import { mkdtempDisposableSync, readFileSync, renameSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeCrypto } from '../../crypto/node-crypto.ts';
import { type DevCertificates, generateDevCertificates } from '../../dev/dev-certificates.ts';
import { directLibraries } from '../../libraries/direct.ts';
import { systemClock } from '../../process/system-env.ts';

export type TestCertificates = DevCertificates &
  Disposable & {
    readonly folder: string;
    readonly ca: string;
    /** The settings of a listener that serves the certificate. */
    readonly settings: Readonly<Record<string, string>>;
    /** Replaces the certificate and its key with those of `other`. */
    renewFrom(other: DevCertificates): void;
  };

/** A new CA and a certificate for localhost, in a folder that goes away at the end of the scope. */
export async function testCertificates(): Promise<TestCertificates> {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-tls-'));
  const files = await generateDevCertificates(folder.path, [], {
    crypto: nodeCrypto(directLibraries),
    clock: systemClock(),
  });
  return {
    ...files,
    folder: folder.path,
    ca: readFileSync(files.caFile, 'utf8'),
    settings: { tls_cert_file: files.certFile, tls_key_file: files.keyFile },
    renewFrom(other) {
      for (const file of ['certFile', 'keyFile'] as const) renameSync(other[file], files[file]);
    },
    [Symbol.dispose]: () => folder.remove(),
  };
}
