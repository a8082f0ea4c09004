/**
 * Converts identity groups from Vault or OpenBao, in three passes over their storage buckets. The first writes the groups. The
 * second nests them, because Vault stores a group's parents and Holdfast its member groups. The third closes those that could not
 * be fully converted, by disabling their members. Members and parents that no longer exist are dropped, as Vault ignores them. A
 * foreign member is one from another namespace; Holdfast stores those in `ancestorMembers`. A `home` is the item in the namespace
 * of an entity or group. `part` converts one API object unless the operator has excluded it; if that fails, it undoes the writes
 * and reports the path.
 */
import type { Decoded } from '@holdfast/api/protobuf';
import type { Bytes } from '../../../base/bytes.ts';
import { isWithin, namespaceId } from '../../../base/namespace.ts';
import { mapPaced, paceOf } from '../../../base/pace.ts';
import type { GroupMember } from '../../../model/identity/foreign-members.ts';
import {
  type Group,
  type GroupAlias,
  getGroup,
  joinExternalGroup,
  saveGroup,
} from '../../../model/identity/group.ts';
import { entityKey, groupKey } from '../../../model/identity/keys.ts';
import { allEnforcements } from '../../../model/identity/mfa/enforcements.ts';
import { policyName } from '../../../model/policy/names.ts';
import { idOf } from '../../../requests/system/import/given.ts';
import type { Item, Section } from '../../contract/converter.ts';
import { messageOf } from '../../source/protobuf.ts';
import { closeBucket, closeLater, disableForeign } from './closed-groups.ts';
import { admitAlias, freeName } from './duplicates.ts';
import { homeOf } from './home.ts';
import { successorOf } from './merges.ts';
import { type ALIAS, BUCKET_FOLDERS, GROUP, metadataOf, timesOf, unpack } from './messages.ts';

/** A callback that receives the reason why the group has to be closed. */
type Refuse = (reason: string) => void;

const BUCKETS = BUCKET_FOLDERS.Group;

export const GROUP_SECTIONS: readonly Section[] = [
  { entries: BUCKETS, convert: convertBucket },
  { entries: BUCKETS, convert: nestBucket },
  { entries: BUCKETS, convert: closeBucket },
];

const EXCLUDED =
  'the members of an excluded group are no longer restricted by its policies and login enforcements, nor by those of its parent groups';

async function convertBucket(item: Item): Promise<void> {
  for (const [id, message] of await unpack(item.env, item.value)) {
    const path = `group/id/${id}`;
    if (item.isExcluded(path)) item.note('group', EXCLUDED);
    else await item.part(path, () => convertGroup(item, message));
  }
}

async function convertGroup(item: Item, message: Bytes): Promise<void> {
  const reasons: string[] = [];
  const refuse: Refuse = (reason) => reasons.push(reason);
  const stored = messageOf(GROUP, message, refuse);
  // Early versions of OpenBao have left copies in other namespaces, which it deletes when it starts.
  if ((stored.namespace || 'root') !== namespaceId(item.tx.namespace)) return;
  const failure = await item.failureOf(() => writeGroup(item, stored, refuse));
  if (failure !== undefined) {
    const bare = { name: stored.id, metadata: [], alias: undefined, created: undefined, updated: undefined };
    await writeGroup(item, { ...stored, ...bare }, refuse);
  }
  const reason = failure ?? reasons[0];
  if (reason !== undefined)
    await closeLater(item, stored.id, { reason, accessor: stored.alias?.mountAccessor });
}

async function writeGroup(item: Item, stored: Decoded<typeof GROUP>, refuse: Refuse): Promise<void> {
  const type = stored.type === 'external' ? 'external' : 'internal';
  if (stored.type !== '' && stored.type !== type) refuse('Holdfast does not know its type');
  const policies = stored.policies.filter((name) => policyName(name) !== 'root');
  if (policies.length < stored.policies.length) refuse('policies cannot contain root');
  const { own, foreign } = await entitiesOf(item, stored, refuse);
  const alias = stored.alias && (await aliasOf(item, stored.alias));
  const group: Group = {
    id: idOf(stored.id),
    name: await freeName(item, 'group', stored, refuse),
    type,
    metadata: metadataOf(stored.metadata),
    policies,
    memberEntityIds: [],
    memberGroupIds: [],
    modifyIndex: stored.modifyIndex,
    ...timesOf(stored),
  };
  if (type === 'external') {
    if (foreign.length > 0) refuse('an external group cannot have members from other namespaces');
    for (const member of foreign) await disableForeign(item, member);
    await mapPaced(own, paceOf(item.env), (id) => joinExternalGroup(item.tx, id, group.id));
  }
  await save(item, group, {
    ...(alias && { alias }),
    ...(type === 'internal' && { memberEntityIds: own }),
    ...(type === 'internal' && foreign.length > 0 && { ancestorMembers: foreign }),
  });
}

async function entitiesOf(
  item: Item,
  group: Decoded<typeof GROUP>,
  refuse: Refuse,
): Promise<{ readonly own: readonly string[]; readonly foreign: readonly GroupMember[] }> {
  const pace = paceOf(item.env);
  const own: string[] = [];
  const foreign: GroupMember[] = [];
  for (const listed of group.entityIds) {
    const id = await successorOf(item, idOf(listed));
    const home = await homeOf(item, id, entityKey(id));
    if (home === item) own.push(id);
    else if (home)
      foreign.push({ namespaceId: await admitForeign(item, group.id, home, refuse), kind: 'entity', id });
    await pace();
  }
  return { own, foreign };
}

async function aliasOf(item: Item, stored: Decoded<typeof ALIAS>): Promise<GroupAlias | undefined> {
  const mount = item.mountOfAlias(stored.mountAccessor);
  if (!(await admitAlias(item, 'group', stored, mount !== undefined))) return undefined;
  return {
    id: idOf(stored.id),
    mountAccessor: idOf(stored.mountAccessor),
    name: stored.name,
    ...(mount?.local && { local: true }),
    ...timesOf(stored),
  };
}

async function nestBucket(item: Item): Promise<void> {
  const children = new Map<string, string[]>();
  for (const [id, message] of await unpack(item.env, item.value)) {
    if ((await item.tx.get(groupKey(id))) === undefined) continue;
    for (const parentId of new Set(messageOf(GROUP, message, () => undefined).parentIds))
      children.getOrInsert(parentId, []).push(id);
  }
  for (const [parentId, ids] of children) await nestOrClose(item, parentId, ids);
}

/**
 * Nests the groups `ids` in their parent. One that cannot be nested, as in a cycle, would escape the parent's restrictions, so it
 * is closed.
 */
async function nestOrClose(item: Item, parentId: string, ids: readonly string[]): Promise<void> {
  const reasons: string[] = [];
  const failure = await item.failureOf(() => nest(item, parentId, ids, (reason) => reasons.push(reason)));
  const reason = failure ?? reasons[0];
  if (reason === undefined) return;
  for (const id of ids) {
    if (failure !== undefined && ids.length > 1) await nestOrClose(item, parentId, [id]);
    else await closeLater(item, id, { reason });
  }
}

async function nest(item: Item, parentId: string, ids: readonly string[], refuse: Refuse): Promise<void> {
  const home = await homeOf(item, parentId, groupKey(idOf(parentId)));
  const parent = home && (await getGroup(home.tx, parentId, paceOf(item.env)));
  if (home === undefined || parent === undefined) return;
  if (home === item) return save(home, parent, { memberGroupIds: [...parent.memberGroupIds, ...ids].sort() });
  const from = await admitForeign(home, parentId, item, refuse);
  const members = ids.map((id): GroupMember => ({ namespaceId: from, kind: 'group', id }));
  await save(home, parent, { ancestorMembers: [...(parent.ancestorMembers ?? []), ...members] });
}

/** Admits a member from the namespace `home` to a group at `item`. Returns the ID of that namespace. */
async function admitForeign(item: Item, groupId: string, home: Item, refuse: Refuse): Promise<string> {
  const isFromAbove = isWithin(item.tx.namespace, home.tx.namespace);
  if (!isFromAbove && (await allEnforcements(item.tx)).some(({ groupIds }) => groupIds.length > 0)) {
    refuse(
      `the group ${groupId} has members from other namespaces, whom a login enforcement for groups would not cover in Holdfast`,
    );
  }
  item.note(
    `group/id/${groupId}`,
    'it keeps its members from other namespaces, as with unsafe_cross_namespace_identity',
  );
  return namespaceId(home.tx.namespace);
}

/** Saves a group without counting a change, as `saveGroup` would: a conversion is not one. */
function save({ tx, env, useFeature }: Item, before: Group, added: Partial<Group>): Promise<void> {
  return saveGroup(
    tx,
    { ...before, ...added },
    { ...before, modifyIndex: before.modifyIndex - 1 },
    paceOf(env),
    { useFeature, isUnbounded: true },
  );
}
