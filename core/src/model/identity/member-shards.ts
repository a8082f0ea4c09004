/**
 * The member entities of large internal groups (docs/decisions/0128-large-groups.md). A hash of the ID puts each member into one
 * of a fixed number of entries, so any change of a group is one WAL entry.
 *
 * Invariant: while a group is listed in `SHARDED_GROUPS`, its shards alone say who is in it. Rows below `entity-group/` that are
 * left from before are ignored.
 */

import { mapPaced, type Pace } from '../../base/pace.ts';
import { getFrozenJson, getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { groupShardKey, SHARDED_GROUPS } from './keys.ts';

const SHARDS = 256;

/** The high byte of the ID's FNV-1a hash. It is part of the stored format. */
export function shardOf(entityId: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < entityId.length; at++) hash = Math.imul(hash ^ entityId.charCodeAt(at), 0x01000193);
  return hash >>> 24;
}

export async function isSharded(tx: ReadTx, groupId: string): Promise<boolean> {
  return (await shardedGroups(tx)).includes(groupId);
}

/**
 * Returns the sorted IDs of the groups that have the entity as a direct member. `rows` are the group IDs in its `entity-group/`
 * index, which the shards correct.
 */
export async function withShardedGroups(
  tx: ReadTx,
  entityId: string,
  rows: readonly string[],
): Promise<readonly string[]> {
  const sharded = await shardedGroups(tx);
  if (sharded.length === 0) return rows;
  const ids = new Set(rows);
  const shard = shardOf(entityId);
  for (const id of sharded) {
    if ((await getFrozenJson<readonly string[]>(tx, groupShardKey(id, shard)))?.includes(entityId))
      ids.add(id);
    else ids.delete(id);
  }
  return [...ids].sort();
}

export async function readShards(tx: ReadTx, groupId: string, pace: Pace): Promise<readonly string[]> {
  const ids: string[] = [];
  for (let shard = 0; shard < SHARDS; shard++) {
    for (const id of (await getJson<readonly string[]>(tx, groupShardKey(groupId, shard))) ?? [])
      ids.push(id);
    await pace();
  }
  return ids;
}

/** Writes all shards of a group, even the unchanged ones, so that a stranded write has the whole list. */
export async function writeShards(
  tx: Tx,
  groupId: string,
  ids: readonly string[],
  pace: Pace,
): Promise<void> {
  const shards = Array.from({ length: SHARDS }, (): string[] => []);
  await mapPaced(ids, pace, (id) => shards[shardOf(id)]?.push(id));
  for (const [shard, members] of shards.entries()) {
    storeList(tx, groupShardKey(groupId, shard), members);
    await pace();
  }
  const sharded = await shardedGroups(tx);
  if (!sharded.includes(groupId)) storeList(tx, SHARDED_GROUPS, [...sharded, groupId]);
}

export async function deleteShards(tx: Tx, groupId: string): Promise<void> {
  for (let shard = 0; shard < SHARDS; shard++) tx.delete(groupShardKey(groupId, shard));
  const others = (await shardedGroups(tx)).filter((id) => id !== groupId);
  storeList(tx, SHARDED_GROUPS, others);
}

/** Adds or removes one member. Returns the change in the number of members. */
export async function setInShard(
  tx: Tx,
  groupId: string,
  entityId: string,
  isMember: boolean,
): Promise<number> {
  const key = groupShardKey(groupId, shardOf(entityId));
  const before = (await getJson<readonly string[]>(tx, key)) ?? [];
  const after = [...before.filter((id) => id !== entityId), ...(isMember ? [entityId] : [])];
  storeList(tx, key, after);
  return after.length - before.length;
}

async function shardedGroups(tx: ReadTx): Promise<readonly string[]> {
  return (await getFrozenJson<readonly string[]>(tx, SHARDED_GROUPS)) ?? [];
}

function storeList(tx: Tx, key: string, ids: readonly string[]): void {
  if (ids.length === 0) tx.delete(key);
  else putJson(tx, key, ids);
}
