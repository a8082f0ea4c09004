/** SHA256SUMS of a release, and its OpenSSH signature. docs/install-reference.md has the commands that check both. */
import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export type Signer = (text: string) => string;

/** A signature that the same key made for another purpose does not pass as that of a release. */
const NAMESPACE = 'holdfast-release';

/**
 * Returns a signer. It signs once immediately, so that an unusable key fails before the build. `keyFile` is a private key, or the
 * public key of one in ssh-agent.
 */
export function signerOf(keyFile: string): Signer {
  const sign = (namespace: string, input: string): string => {
    const done = spawnSync('ssh-keygen', ['-Y', 'sign', '-n', namespace, '-f', keyFile], {
      input,
      encoding: 'utf8',
    });
    if (done.status === 0) return done.stdout;
    const why =
      done.stderr?.trim() || `this needs ssh-keygen of OpenSSH 8.1 or newer: ${done.error?.message}`;
    throw new Error(`cannot sign with the key "${keyFile}": ${why}`);
  };
  sign(`${NAMESPACE}-key-check`, '');
  return (text) => sign(NAMESPACE, text);
}

/** Writes the checksums of every file in `folder`, and returns a report for the person who releases. */
export function writeChecksums(folder: string, sign: Signer | undefined): string {
  const sums = readdirSync(folder)
    .sort()
    .map((file) => `${hash('sha256', readFileSync(join(folder, file)))}  ${file}\n`)
    .join('');
  writeFileSync(join(folder, 'SHA256SUMS'), sums);
  if (sign === undefined)
    return `${sums}\nThis release is unsigned. To sign it, run: npm run release -- --sign-key FILE`;
  writeFileSync(join(folder, 'SHA256SUMS.sig'), sign(sums));
  return `${sums}\nThe signature of SHA256SUMS is in SHA256SUMS.sig.`;
}
