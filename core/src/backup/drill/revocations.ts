/**
 * The copy of a drill does not follow the WAL. So before it accepts a token, it checks on the DR secondary that the token is
 * still valid.
 */

import { lookupToken, lookupTokenById } from '../../model/tokens/lookup.ts';
import { revokeTree } from '../../model/tokens/revoke.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import type { BackupDeps } from '../deps.ts';

/**
 * Revokes in the copy what the DR secondary has revoked of `token`. Tokens created from `opened` on (ms since 1970) are the
 * copy's own; for those and for batch tokens, the nearest copied ancestor is checked.
 */
export async function repeatRevocation(
  { env, barrier: secondary }: BackupDeps,
  copy: BarrierControl,
  { token, opened }: { readonly token: string; readonly opened: number },
): Promise<void> {
  const deps = { env, cipher: copy.cipher };
  const inherited = await copy.read(async (tx) => {
    let entry = await lookupToken(tx, deps, token);
    while (entry !== undefined && (entry.type === 'batch' || entry.creationTime >= opened))
      entry = entry.parent === '' ? undefined : await lookupTokenById(tx, deps, entry.parent);
    return entry;
  });
  if (inherited === undefined || (await secondary.read((tx) => lookupTokenById(tx, deps, inherited.id))))
    return;
  await copy.transact((tx) => revokeTree(tx, deps, inherited.id));
}
