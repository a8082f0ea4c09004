/** The identity side of a login at a shared mount. */

import type { Env } from '../../../base/env.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import type { StringMap } from '../alias.ts';
import { entityOfLogin, type LoginIdentity } from '../login.ts';

export async function entityForAlias(
  tx: Tx,
  env: Env,
  mountAccessor: string,
  name: string,
  metadata: StringMap,
  groupAliases?: readonly string[],
): Promise<Omit<LoginIdentity, 'isNew'>> {
  const { isNew: _, ...identity } = await entityOfLogin(
    { tx, env },
    { mountAccessor, name, metadata, groupAliases },
  );
  return identity;
}
