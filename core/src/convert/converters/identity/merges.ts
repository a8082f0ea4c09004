/**
 * Races in older versions have stored one alias in two entities. At each unseal the source merges the earlier entity into the later
 * one, in memory only. So operators and clients see one entity, and that one has to arrive.
 */
import type { Alias } from '../../../model/identity/alias.ts';
import { deleteEntity, type Entity, entityByFactors } from '../../../model/identity/entity.ts';
import { inheritSecrets } from '../../../model/identity/mfa/secrets.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { Item } from '../../contract/converter.ts';

type Login = Pick<Alias, 'id' | 'name' | 'mountAccessor'>;

/** Apart from the stored merges: a group that still lists such a former ID gives its successor nothing. */
const SUCCESSORS = 'identity/successor/';

/** Removes the earlier entities that have one of the `aliases` of the entity `id`, and gives them. */
export async function takeTwins(
  item: Item,
  id: string,
  aliases: readonly Login[],
): Promise<readonly Entity[]> {
  const twins: Entity[] = [];
  for (const alias of aliases) {
    const twin = await entityByFactors(item.tx, alias.mountAccessor, alias.name);
    if (
      !twin?.aliases.some((other) => isSame(alias, other)) ||
      item.isExcluded(`entity-alias/id/${alias.id}`)
    )
      continue;
    await inheritSecrets(item.tx, twin.id, id);
    await deleteEntity(item.tx, twin);
    putJson(item.links, SUCCESSORS + twin.id, id);
    item.note(
      `entity/id/${twin.id}`,
      `merged into the entity ${id}, as on the source, because both have the same alias`,
    );
    twins.push(twin);
  }
  return twins;
}

/** OpenBao loads its buckets in any order, so either of the two may be the one that an operator has disabled. */
export function mergedWith(entity: Entity, twin: Entity): Entity {
  const moved = twin.aliases.map((alias) => ({
    ...alias,
    mergedFromCanonicalIds: [...(alias.mergedFromCanonicalIds ?? []), twin.id],
  }));
  const kept = entity.aliases.filter(
    (own) => !moved.some((alias) => own.id === alias.id || isSame(own, alias)),
  );
  const mergedIds = new Set([...(entity.mergedEntityIds ?? []), ...(twin.mergedEntityIds ?? []), twin.id]);
  // A write after an earlier merge may have stored it in the other direction.
  mergedIds.delete(entity.id);
  return {
    ...entity,
    policies: [...entity.policies, ...twin.policies],
    disabled: entity.disabled || twin.disabled,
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
