/**
 * Checks lost writes to a mount that this cluster has since deleted and recovered from a snapshot. The recovery restored the
 * snapshot's roles, and for a namespace also its policies and logins. These may allow more than the rules that applied to the
 * write, which are no longer known.
 */

import { liveChain } from '../../../../model/namespaces/registry.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import type { LostWrite } from './plan.ts';
import { isHarmless, KEYS } from './prerequisites.ts';

/** Kinds whose use is governed by the roles of their mount. */
const UNDER_ROLES = [...KEYS, 'secret-id'];

/**
 * Returns a message if a recovery may have undone the rules that governed a lost write, or else undefined. Such a write is put
 * back only if an administrator confirms it.
 */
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
