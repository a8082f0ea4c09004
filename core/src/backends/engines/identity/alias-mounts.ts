/** Whether an alias is local or shared in a performance replication set, which follows from its auth mount. */

import type { Alias } from '../../../model/identity/alias.ts';
import { type Subject, subjectOfMounts } from '../../../model/logical/subject.ts';
import { mountByAccessor } from '../../../model/mounts/table.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';

type Named = { readonly mountAccessor: string; readonly local?: boolean };

/** Classifies a request about these aliases as local to this cluster or shared. An alias stays local when its mount is disabled. */
export async function subjectOfAliases(
  tx: ReadTx,
  aliases: readonly (Named | undefined)[],
): Promise<Subject> {
  const named = aliases.filter((alias) => alias !== undefined);
  const mounts = await Promise.all(named.map(({ mountAccessor }) => mountByAccessor(tx, mountAccessor)));
  const subject = subjectOfMounts(...mounts);
  return { ...subject, isLocal: subject.isLocal || named.some(({ local }) => local) };
}

/** Returns `aliases`, each marked as local if its mount is. */
export function withLocalFlags(tx: ReadTx, aliases: readonly Alias[]): Promise<readonly Alias[]> {
  return Promise.all(
    aliases.map(async (alias) => ({
      ...alias,
      local: (await mountByAccessor(tx, alias.mountAccessor))?.local ?? alias.local,
    })),
  );
}
