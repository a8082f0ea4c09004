/**
 * Recovery of entities and their MFA secrets from a snapshot, individually or with their namespace. `later` holds the writes
 * since the snapshot. A recovery preserves the later changes that took access away: an entity stays disabled, and a destroyed or
 * replaced MFA secret does not return.
 */

import { type Bytes, sameValue } from '../../../base/bytes.ts';
import type { Entity } from '../../../model/identity/entity.ts';
import { entityKey, mergedKey } from '../../../model/identity/keys.ts';
import { SECRETS } from '../../../model/identity/mfa/secrets.ts';
import {
  asInSnapshot,
  lastStored,
  type RecoverKey,
  type WritesSinceSnapshot,
} from '../../../model/logical/recovery.ts';
import { jsonEntry, parseJsonEntry } from '../../../storage/barrier/json-entry.ts';

/** Whether the last version of the entity that was written after the snapshot is disabled. */
export function wasDisabledLater(later: WritesSinceSnapshot, id: string): boolean {
  const last = lastStored(later, entityKey(id), undefined);
  return last !== undefined && parseJsonEntry<Entity>(last).disabled;
}

/** Recovers an entity as the snapshot has it, but disabled if it was disabled later. */
export const recoverEntity: RecoverKey = (at, key, value) => {
  const entity = value && parseJsonEntry<Entity>(value);
  const isDisabled = entity !== undefined && wasDisabledLater(at.later, entity.id);
  return asInSnapshot(at, key, isDisabled ? jsonEntry({ ...entity, disabled: true }) : value);
};

/**
 * Returns the entity's last MFA secret. Deleting an entity deletes its secrets, which does not count as revoking them. A stranded
 * write that changed the secret does.
 */
export function lastMfaSecret(
  later: WritesSinceSnapshot,
  key: string,
  value: Bytes | undefined,
): Bytes | undefined {
  const ofEntity = later.writes.get(entityKey(ownerOf(key))) ?? [];
  const deletions = new Set(ofEntity.flatMap((write) => (write.value ? [] : write.index)));
  const last = later.writes.get(key)?.findLast((write) => write.value || !deletions.has(write.index));
  if (last !== undefined) return last.value;
  const stranded = later.elsewhere.get(key)?.at(-1);
  return stranded === undefined || sameValue(stranded.value, value) ? value : undefined;
}

/**
 * Recovers an MFA secret. The secret of an entity that was merged later moved to the merge target, which may have replaced it
 * since.
 */
export const recoverMfaSecret: RecoverKey = async (at, key, value) => {
  const owner = ownerOf(key);
  if ((await at.past.view.get(entityKey(owner))) === undefined) return;
  const own = lastMfaSecret(at.later, key, value);
  const mergeTarget = own && lastStored(at.later, mergedKey(owner), undefined);
  const inherited = mergeTarget && key.replace(owner, parseJsonEntry<string>(mergeTarget));
  await asInSnapshot(at, key, inherited ? lastMfaSecret(at.later, inherited, own) : own);
};

/**
 * Recovers the record of a merge as the snapshot has it. Having a rule of its own causes later merges to be collected for
 * `recoverMfaSecret`.
 */
export const recoverMerge: RecoverKey = (at, key, value) => asInSnapshot(at, key, value);

function ownerOf(key: string): string {
  return key.slice(SECRETS.length, key.lastIndexOf('/'));
}
