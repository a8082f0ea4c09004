/** The key shares in the deployment directory, which a rebuild uses before it asks the key holders. A rekey does not update them. */
import { existsSync, readdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import { readOptional } from './files.ts';
import type { Run } from './run.ts';

export const SHARES_DIRECTORY: string = dirname(LAYOUT.keyShare(1));

/** A longer file holds a PGP-encrypted share, which cannot be used. */
const SHARE_LENGTH_MAX = 100;

export function storedShares(run: Run): string[] {
  const directory = run.pathOf(SHARES_DIRECTORY);
  return (existsSync(directory) ? readdirSync(directory) : [])
    .filter((name) => !name.startsWith('.'))
    .map((name) => readOptional(run.options.folder, `${SHARES_DIRECTORY}/${name}`)?.trim() ?? '')
    .filter((text) => text !== '' && text.length <= SHARE_LENGTH_MAX);
}

/** Returns the remedy for refused key shares, if a rebuild has taken them from the directory. */
export function staleSharesHint(run: Run): string | undefined {
  if (run.keyShares === undefined || storedShares(run).length === 0) return undefined;
  return `The key shares were read from ${run.pathOf(SHARES_DIRECTORY)}. If a rekey has replaced them, move them away, and enter the later ones at a terminal or put each into a file there.`;
}
