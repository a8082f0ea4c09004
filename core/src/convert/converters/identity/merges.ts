/**
 * Merges duplicate entities during a conversion from Vault or OpenBao (the source). Races in older versions have stored one alias
 * in two entities. At each unseal the source merges the earlier entity into the later one, in memory only. Operators and clients
 * see only the merged entity, so that is what is converted. `item.links` is temporary storage that later steps of the conversion
 * read.
 */
import type { Alias } from '../../../model/identity/alias.ts';
import { deleteEntity, type Entity, entityByFactors } from '../../../model/identity/entity.ts';
import { inheritSecrets } from '../../../model/identity/mfa/secrets.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { Item } from '../../contract/converter.ts';

type Login = Pick<Alias, 'id' | 'name' | 'mountAccessor'>;

/** Kept separately from the stored merges: a group that still lists such a former ID grants its successor nothing. */
const SUCCESSORS = 'identity/successor/';

/** Removes and returns the earlier entities that have one of the `aliases` of the entity `id`. */
export async function takeDuplicates(
  item: Item,
  id: string,
  aliases: readonly Login[],
): Promise<readonly Entity[]> {
  const duplicates: Entity[] = [];
  for (const alias of aliases) {
    const duplicate = await entityByFactors(item.tx, alias.mountAccessor, alias.name);
    if (
      !duplicate?.aliases.some((other) => isSame(alias, other)) ||
      item.isExcluded(`entity-alias/id/${alias.id}`)
    )
      continue;
    await inheritSecrets(item.tx, duplicate.id, id);
    await deleteEntity(item.tx, duplicate);
    putJson(item.links, SUCCESSORS + duplicate.id, id);
    item.note(
      `entity/id/${duplicate.id}`,
      `merged into the entity ${id}, as on the source, because both have the same alias`,
    );
    duplicates.push(duplicate);
  }
  return duplicates;
}

/** Merges two entities. OpenBao loads its buckets in any order, so either may be the one that an operator has disabled. */
export function mergedWith(entity: Entity, duplicate: Entity): Entity {
  const moved = duplicate.aliases.map((alias) => ({
    ...alias,
    mergedFromCanonicalIds: [...(alias.mergedFromCanonicalIds ?? []), duplicate.id],
  }));
  const kept = entity.aliases.filter(
    (own) => !moved.some((alias) => own.id === alias.id || isSame(own, alias)),
  );
  const mergedIds = new Set([
    ...(entity.mergedEntityIds ?? []),
    ...(duplicate.mergedEntityIds ?? []),
    duplicate.id,
  ]);
  // A write after an earlier merge may have stored it in the other direction.
  mergedIds.delete(entity.id);
  return {
    ...entity,
    policies: [...entity.policies, ...duplicate.policies],
    disabled: entity.disabled || duplicate.disabled,
    aliases: [...kept, ...moved],
    mergedEntityIds: [...mergedIds],
  };
}

/** The entity that has the group memberships of `id` after these merges. Each leads to a later entity, so the chain ends. */
export async function successorOf(item: Item, id: string): Promise<string> {
  const next = await getJson<string>(item.links, SUCCESSORS + id);
  return next === undefined ? id : successorOf(item, next);
}

function isSame(a: Login, b: Login): boolean {
  return a.mountAccessor === b.mountAccessor && a.name === b.name;
}
