/**
 * What a restore in place keeps in the identity store. Names, metadata and policies go back with the other configuration. An
 * entity stays disabled or deleted, and does not get back an alias or a membership that was taken from it.
 */

import { paceOf } from '../../../base/pace.ts';
import { type Entity, saveLocalAliases } from '../../../model/identity/entity.ts';
import { memberFolder } from '../../../model/identity/foreign-members.ts';
import { type Group, getGroup, type ShardedGroup, saveGroup } from '../../../model/identity/group.ts';
import { GROUP_SHARDS, GROUPS, LOCAL_ENTITIES, mergedKey } from '../../../model/identity/keys.ts';
import type { LocalRow } from '../../../model/identity/local-aliases.ts';
import { lastStored, type RecoveryContext } from '../../../model/logical/recovery.ts';
import {
  ifRestored,
  isDeleted,
  lastValue,
  lastWritten,
  type RestoreContext,
  type RestoreKey,
} from '../../../model/logical/restore.ts';
import { mountByAccessorInCluster } from '../../../model/mounts/table.ts';
import { getJson, jsonEntry, parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { KEYS, type NamedKey, putNamedKey } from './oidc/named-key.ts';

type Aliases = Entity['aliases'];

/** A merge also deletes an entity, but takes nothing from its user, so it is undone. */
export const restoreEntity: RestoreKey = async (at, key, value) => {
  if (value === undefined) return;
  const past = parseJsonEntry<Entity>(value);
  const stored = lastWritten(at, key, value);
  if (stored === undefined && mergeTargetOf(at, past.id) === undefined) return at.putBack(key, undefined);
  const last = parseJsonEntry<Entity>(lastStored(at.later, key, value) ?? value);
  const aliases = await aliasesLeft(at, past.aliases, last.aliases);
  if (aliases.length < past.aliases.length || (last.disabled && !past.disabled))
    await at.putBack(key, jsonEntry({ ...past, aliases, disabled: past.disabled || last.disabled }));
};

export const restoreLocalAliases: RestoreKey = async (at, key, value) => {
  const id = key.slice(LOCAL_ENTITIES.length);
  if (value === undefined || mergeTargetOf(at, id) !== undefined) return;
  const stored = lastWritten(at, key, value);
  const past = parseJsonEntry<LocalRow>(value).aliases;
  const aliases = await aliasesLeft(at, past, stored ? parseJsonEntry<LocalRow>(stored).aliases : []);
  if (aliases.length < past.length) await saveLocalAliases(at.tx, { id, aliases });
};

/** A deleted group returns with the members that it had last. */
export const restoreGroup: RestoreKey = ifRestored(async (at, key) => {
  const pace = paceOf(at.env);
  const past = await getGroup(at.tx, key.slice(GROUPS.length), pace);
  if (past === undefined) return;
  const members = await lastMembers(at, past.id);
  const kept = {
    ...past,
    memberEntityIds: past.memberEntityIds.filter(
      (id) => members.has(id) || members.has(mergeTargetOf(at, id) ?? id),
    ),
    // The deletion of a group, which the restore undoes, also takes it out of its parents.
    memberGroupIds: past.memberGroupIds.filter((id) => members.has(id) || isDeleted(at, GROUPS + id)),
    ancestorMembers: past.ancestorMembers?.filter((member) => members.has(memberFolder(member))),
  };
  if (countOf(kept) < countOf(past)) await saveGroup(at.tx, kept, past, pace);
});

/** A login has found that the auth method no longer lists the user in an external group. */
export const restoreExternalMember: RestoreKey = ifRestored((at, key) =>
  isDeleted(at, key) ? at.putBack(key, undefined) : undefined,
);

/** A named key keeps its last key pairs, so that later identity tokens verify, and those of a withdrawn pair do not. */
export const restoreNamedKey: RestoreKey = async (at, key, value) => {
  const stored = value ? lastStored(at.later, key, undefined) : lastWritten(at, key, value);
  if (stored === undefined) return;
  const last = parseJsonEntry<NamedKey>(stored);
  const { allowedClientIds } = (await getJson<NamedKey>(at.view, key)) ?? last;
  putNamedKey(at.tx, key.slice(KEYS.length), { ...last, allowedClientIds });
};

/** The IDs of the members that a group had last, even if it was deleted. One of another namespace is named by its `memberFolder`. */
export async function lastMembers(at: RecoveryContext, id: string): Promise<ReadonlySet<string>> {
  const stored = await lastValue(at, GROUPS + id);
  const last = stored && parseJsonEntry<Group | ShardedGroup>(stored);
  if (last === undefined) return new Set();
  return new Set([
    ...('shardedCount' in last ? await lastShardedMembers(at, id) : last.memberEntityIds),
    ...last.memberGroupIds,
    ...(last.ancestorMembers ?? []).map(memberFolder),
  ]);
}

function mergeTargetOf(at: RestoreContext, id: string): string | undefined {
  const target = lastWritten(at, mergedKey(id), undefined);
  return target && parseJsonEntry<string>(target);
}

/** An alias that vanished with its auth method returns with it. */
async function aliasesLeft({ live }: RestoreContext, past: Aliases, last: Aliases): Promise<Aliases> {
  const left: Aliases[number][] = [];
  for (const alias of past) {
    const isLeft = last.some(
      ({ id, mountAccessor, name }) =>
        (id === alias.id || mountAccessor === alias.mountAccessor) && name === alias.name,
    );
    if (isLeft || (live && !(await mountByAccessorInCluster(live.tx, alias.mountAccessor)))) left.push(alias);
  }
  return left;
}

async function lastShardedMembers(at: RecoveryContext, id: string): Promise<readonly string[]> {
  const prefix = `${GROUP_SHARDS}${id}/`;
  const written = [...at.later.writes.keys()].filter((key) => key.startsWith(prefix));
  const isGone = isDeleted(at, GROUPS + id);
  const members: (readonly string[])[] = [];
  for (const key of new Set([
    ...written,
    ...(await at.past.view.list(prefix)).map((name) => prefix + name),
  ])) {
    const shard = isGone ? await lastValue(at, key) : lastWritten(at, key, await at.past.view.get(key));
    if (shard !== undefined) members.push(parseJsonEntry<readonly string[]>(shard));
  }
  return members.flat();
}

function countOf({ memberEntityIds, memberGroupIds, ancestorMembers = [] }: Group): number {
  return memberEntityIds.length + memberGroupIds.length + ancestorMembers.length;
}
