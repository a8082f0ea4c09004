/**
 * A lost write to a mount that this cluster has deleted and recovered since. The recovery brought back the roles of its snapshot,
 * and with a namespace also its policies and logins. They may allow more than those that governed the write, and nothing tells
 * what those were.
 */

import { liveChain } from '../../../../model/namespaces/registry.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import type { LostWrite } from './plan.ts';
import { isHarmless, KEYS } from './prerequisites.ts';

/** Kinds whose use is governed by the roles of their mount. */
const UNDER_ROLES = [...KEYS, 'secret-id'];

/** Says why a recovery may have undone the rules that governed a write, if so. See `ReturningData.lacks`. */
export async function undoneByRecovery(tx: ReadTx, write: LostWrite): Promise<string | undefined> {
  const { owner, how, changes, item } = write;
  const { mount, backend } = owner;
  const isOfFormerMount = [item, ...changes].some((one) => one?.uuid && one.uuid !== mount.uuid);
  if (mount.formerUuids === undefined || !isOfFormerMount || (await isHarmless(tx, write))) return undefined;
  const recovered = (await liveChain(tx, mount.namespace))?.find(({ originId }) => originId !== undefined);
  if (recovered !== undefined)
    return `the namespace ${recovered.path} was recovered, and may have policies or logins that were removed before this write`;
  const hasRoles = backend?.keys.families.some((family) => family.class === 'grant');
  return hasRoles && UNDER_ROLES.includes(how.kind)
    ? 'its mount was recovered, and may have roles that were narrowed before this write'
    : undefined;
}
