/**
 * The data that one cluster of a performance replication set adds to an entity, in a row of its own: the aliases of its local
 * auth mounts and, on a secondary, the metadata of its latest logins at shared aliases.
 *
 * The primary deletes and merges entities without knowing these rows. So the row of a merged entity counts for its successor, and
 * that of a deleted one is ignored.
 */
import { getFrozenJson, getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { type Alias, aliasKeys, type StringMap } from './alias.ts';
import { localEntityKey, localKey } from './keys.ts';

export type LocalRow = {
  readonly aliases: readonly Alias[];
  /** By alias ID. An item is valid while the shared alias's `lastUpdateTime` equals `over`, that is until the primary changes it. */
  readonly logins: Readonly<Record<string, { readonly over: number; readonly metadata: StringMap }>>;
};

type Owner = {
  readonly id: string;
  readonly aliases: readonly Alias[];
  readonly mergedEntityIds?: readonly string[];
  readonly keptAliasIds?: readonly string[];
};

const NO_ROW: LocalRow = { aliases: [], logins: {} };

export function localRow(tx: ReadTx, entityId: string): Promise<LocalRow | undefined> {
  return getFrozenJson<LocalRow>(tx, localEntityKey(entityId));
}

/** The shared `entity` as this cluster sees it. */
export async function withLocalAliases<E extends Owner>(tx: ReadTx, entity: E): Promise<E> {
  let { aliases } = entity;
  const local: Alias[] = [];
  for (const id of idsOf(entity)) {
    const row = await localRow(tx, id);
    if (row === undefined) continue;
    aliases = aliases.map((alias) => withLogin(alias, row));
    // Templates take the first alias of a mount, which is the entity's own.
    local.unshift(...(id === entity.id ? row.aliases : row.aliases.map((alias) => mergedFrom(alias, id))));
  }
  return aliases === entity.aliases ? entity : { ...entity, aliases: [...aliases, ...keptOf(local, entity)] };
}

/** Makes `aliases` the local ones of `entity`, in place of its own and those of the entities merged into it. */
export async function storeLocalAliases(tx: Tx, entity: Owner, aliases: readonly Alias[]): Promise<void> {
  for (const id of idsOf(entity)) {
    const { logins } = await dropLocalRow(tx, id);
    storeRow(tx, id, { aliases: id === entity.id ? aliases : [], logins });
  }
  for (const key of aliases.flatMap(aliasKeys)) {
    await takeFromAbsent(tx, key, entity.id);
    putJson(tx, localKey(key), entity.id);
  }
}

/** Removes the row of an entity with its index rows, and returns it. */
export async function dropLocalRow(tx: Tx, entityId: string): Promise<LocalRow> {
  const row = await localRow(tx, entityId);
  if (row === undefined) return NO_ROW;
  for (const key of row.aliases.flatMap(aliasKeys).map(localKey)) {
    // The user of a deleted entity may have logged in again.
    if ((await getJson<string>(tx, key)) === entityId) tx.delete(key);
  }
  tx.delete(localEntityKey(entityId));
  return row;
}

/** On a performance secondary: stores the metadata of a login at a shared alias, which this cluster cannot change. */
export async function storeLoginMetadata(
  tx: Tx,
  entityId: string,
  alias: Alias,
  metadata: StringMap,
): Promise<void> {
  const row = (await localRow(tx, entityId)) ?? NO_ROW;
  storeRow(tx, entityId, {
    ...row,
    logins: { ...row.logins, [alias.id]: { over: alias.lastUpdateTime, metadata } },
  });
}

/** The entity's own ID is last, so that its row takes precedence. */
function idsOf({ id, mergedEntityIds = [] }: Owner): readonly string[] {
  return [...mergedEntityIds, id];
}

function mergedFrom(alias: Alias, entityId: string): Alias {
  return { ...alias, mergedFromCanonicalIds: [...(alias.mergedFromCanonicalIds ?? []), entityId] };
}

/** Filters out the aliases that a merge has dropped in favor of another alias on their mount. */
function keptOf(aliases: readonly Alias[], { keptAliasIds }: Owner): readonly Alias[] {
  if (keptAliasIds === undefined) return aliases;
  const rank = ({ id }: Alias) => keptAliasIds.lastIndexOf(id);
  return aliases.filter(
    (alias) =>
      !aliases.some((other) => other.mountAccessor === alias.mountAccessor && rank(other) > rank(alias)),
  );
}

/**
 * Removes the alias with the index key `key` from the row of the deleted or lost entity that had it before `takerId`. If that
 * entity is recovered, it must not claim a name whose user has a new entity by now.
 */
async function takeFromAbsent(tx: Tx, key: string, takerId: string): Promise<void> {
  const id = await getJson<string>(tx, localKey(key));
  if (id === undefined || id === takerId) return;
  const row = await dropLocalRow(tx, id);
  const aliases = row.aliases.filter((alias) => !aliasKeys(alias).includes(key));
  storeRow(tx, id, { ...row, aliases });
  for (const kept of aliases.flatMap(aliasKeys).map(localKey)) {
    if ((await tx.get(kept)) === undefined) putJson(tx, kept, id);
  }
}

function withLogin(alias: Alias, { logins }: LocalRow): Alias {
  const login = logins[alias.id];
  return login?.over === alias.lastUpdateTime ? { ...alias, metadata: login.metadata } : alias;
}

function storeRow(tx: Tx, entityId: string, row: LocalRow): void {
  if (row.aliases.length > 0 || Object.keys(row.logins).length > 0)
    putJson(tx, localEntityKey(entityId), row);
}
