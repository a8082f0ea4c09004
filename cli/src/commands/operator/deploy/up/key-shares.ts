/**
 * Writes each key share to a file for its holder, optionally encrypted with PGP. Only the primary's shares are written, because
 * the DR secondary is unsealed with the same ones.
 */
import { messageOf } from '@holdfast/api/values';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import { pgpEncrypt } from '@holdfast/server/libraries/pgp';
import { Failure } from '../../../../failure.ts';
import type { Cluster } from './cluster.ts';
import { readOptional, writeSecret } from './files.ts';

export async function checkPgpKeys(keys: readonly string[], shares: number): Promise<void> {
  if (keys.length !== shares)
    throw new Failure(1, `-pgp-keys needs ${shares} keys, one for each key share, but has ${keys.length}`);
  for (const [at, key] of keys.entries()) await encrypted('', key, at);
}

/** Writes the cluster's key shares to the deployment directory: all of them, or only those whose file is missing. */
export async function writeKeyShares({ run, keys }: Cluster, which: 'all' | 'missing'): Promise<void> {
  const { folder } = run.options;
  for (const [at, share] of keys.shares.entries()) {
    const key = run.state.pgpKeys[at];
    const name = LAYOUT.keyShare(at + 1);
    if (which === 'missing' && readOptional(folder, name)) continue;
    writeSecret(folder, name, key === undefined ? share : await encrypted(share, key, at));
  }
}

/** Encrypts a key share in the format of `operator init`: base64 of a message whose text is the share in hex. */
async function encrypted(share: string, key: string, at: number): Promise<string> {
  try {
    const hex = Buffer.from(share, 'base64').toString('hex');
    return Buffer.from(await pgpEncrypt(key, Buffer.from(hex))).toString('base64');
  } catch (error) {
    throw new Failure(1, `Key ${at + 1} of -pgp-keys cannot encrypt: ${messageOf(error)}`);
  }
}
