/** The copy of a drill follows no log. So before it takes a token, it asks the standby whether that token still lives. */

import { lookupToken, lookupTokenById } from '../../model/tokens/lookup.ts';
import { revokeTree } from '../../model/tokens/revoke.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import type { BackupDeps } from '../deps.ts';

/** The copy made the tokens from `opened` on (ms since 1970) itself. Those and batch tokens end with their ancestors. */
export async function repeatRevocation(
  { env, barrier: standby }: BackupDeps,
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
  if (inherited === undefined || (await standby.read((tx) => lookupTokenById(tx, deps, inherited.id))))
    return;
  await copy.transact((tx) => revokeTree(tx, deps, inherited.id));
}
