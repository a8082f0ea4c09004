/** Looks up a token other than the caller's and builds its ACL, for the sys/capabilities endpoints. */

import type { Charge } from '../../base/charge.ts';
import { isWithin, namespacePath, relativeTo } from '../../base/namespace.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import { callerOf } from '../../model/logical/caller.ts';
import type { Acl } from '../../model/policy/acl.ts';
import type { TokenEntry } from '../../model/tokens/token.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { Core } from '../kernel/core.ts';

/**
 * Looks a token up with `find` in the namespace of `tx`. Failing that, returns a token of another namespace whose entity is in a
 * group that applies there.
 */
export async function tokenOrGuest(
  tx: ReadTx,
  core: Core,
  find: (from: ReadTx) => Promise<TokenEntry | undefined>,
): Promise<TokenEntry | undefined> {
  const entry = await find(inNamespace(tx, undefined));
  if (entry === undefined || isWithin(entry.namespace, tx.namespace)) return entry;
  try {
    const { memberships } = await callerOf(tx, core.memory, entry, '', core.env);
    return memberships && entry;
  } catch (error) {
    if (error instanceof Refusal && error.status === 403) return undefined;
    throw error;
  }
}

/** Policies of the token and of its entity, for paths in the namespace of `tx`. Refusal 400 when the entity is disabled or gone. */
export async function aclOfToken(
  tx: ReadTx,
  core: Core,
  entry: TokenEntry,
  charge?: Charge,
): Promise<Pick<Acl, 'capabilities'>> {
  try {
    const home = isWithin(entry.namespace, tx.namespace) ? inNamespace(tx, entry.namespace) : tx;
    const { acl } = await callerOf(home, core.memory, entry, '', core.env, charge);
    const prefix = relativeTo(tx.namespace, namespacePath(home.namespace));
    if (prefix === '') return acl;
    return {
      capabilities(asked) {
        const path = typeof asked === 'string' ? asked : asked.path;
        return path.startsWith(prefix) ? acl.capabilities(path.slice(prefix.length)) : ['deny'];
      },
    };
  } catch (error) {
    // The request was about another token, so its owner's state must not look like the caller's lack of rights.
    if (error instanceof Refusal && error.status === 403) throw badRequest('invalid token');
    throw error;
  }
}
