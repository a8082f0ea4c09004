/**
 * Exports identity groups to Vault or OpenBao (the target). A group may restrict its members by its policies, its name and login
 * enforcements, so a failure stops the export. The target stores groups in 256 buckets, to which `pack` appends.
 * `ancestorMembers` are the members from other namespaces (foreign members). `checkedTargetId` and `idInTarget` give an ID as the
 * target needs it: in a namespace, OpenBao appends the namespace's ID.
 */
import { isWithin, namespaceId } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { foreignMemberIds, type GroupMember } from '../../../model/identity/foreign-members.ts';
import {
  type Group,
  type GroupAlias,
  groupHead,
  groupsAbove,
  memberEntityIds,
  parentIds,
  type ShardedGroup,
  withMembers,
} from '../../../model/identity/group.ts';
import { foreignParents } from '../../../model/identity/group-survey.ts';
import { GROUPS, groupFactorKey, groupNameKey } from '../../../model/identity/keys.ts';
import { readShards } from '../../../model/identity/member-shards.ts';
import { isAnyMode } from '../../../model/identity/policy-mode.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { ExportItem, ExportSection } from '../../contract/exporter.ts';
import { fieldsOf } from '../../contract/fields.ts';
import { encodeMessage } from '../../source/protobuf.ts';
import { Unconvertible } from '../../source/storage.ts';
import { bucketKey, pack } from './buckets-export.ts';
import { aliasOwnerFields, isLeftOutMount } from './entities-export.ts';
import { GROUP } from './messages.ts';
import { checkedTargetId, idInTarget, metadataFields, timeDecisions, uniqueName } from './names-export.ts';
import { policyUsesOf } from './policy-uses-export.ts';

export const GROUP_EXPORT: ExportSection = {
  keys: GROUPS,
  path: 'group/id/',
  export: exportGroup,
  ifLeftOut: 'everything',
};

async function exportGroup(item: ExportItem): Promise<void> {
  const { tx } = item;
  const pace = paceOf(item.env);
  const stored = item.json<Group | ShardedGroup>();
  const group =
    'shardedCount' in stored ? withMembers(stored, await readShards(tx, stored.id, pace)) : stored;
  const path = `group/id/${group.id}`;
  const id = await checkedTargetId(item, group.id);
  const name = await uniqueName(item, group.name, group.id, groupNameKey);
  const [members, parents] = [await memberEntityIds(tx, group), await parentIds(tx, group.id)];
  const alias = group.alias && (await aliasFields(item, group, group.alias, members.length > 0));
  await dropForeignMembers(item, group);
  const fields = fieldsOf<Group>(group, {
    id: () => ({ id, bucket: bucketKey('Group', id), namespace: namespaceId(tx.namespace) }),
    name: () => ({ name }),
    type: 'type',
    metadata: (metadata) => metadataFields(item, path, metadata),
    policies: 'policies',
    memberEntityIds: () => ({ entityIds: members.map((one) => idInTarget(item, one)) }),
    memberGroupIds: { omitted: 'each of them names its parents' },
    ancestorMembers: { omitted: 'the target has no members from other namespaces' },
    // The target adds one when it loads the group.
    modifyIndex: (index) => ({ modifyIndex: Math.max(index - 1, 0) }),
    alias: () => ({ alias }),
    ...timeDecisions(group),
  });
  const message = { ...fields, parentIds: parents.map((one) => idInTarget(item, one)) };
  pack(item, path, 'Group', id, encodeMessage(GROUP, message));

  if (id !== group.id) return;
  const crosses = group.ancestorMembers || (await foreignParents(tx, group.id, pace)).ids.length > 0;
  const lists = crosses || tx.namespace ? ['member_entity_ids', 'member_group_ids', 'parent_group_ids'] : [];
  item.verify(path, { except: [...lists, ...(alias && !tx.namespace ? [] : ['alias'])] });
}

/**
 * Returns the fields of a group's alias, or undefined to drop it. The alias of a group with members is always kept: without it,
 * any login would remove its entity from the external group, and so from the group's restrictions.
 */
async function aliasFields(
  item: ExportItem,
  group: Group,
  alias: GroupAlias,
  hasMembers: boolean,
): Promise<Json | undefined> {
  if (isLeftOutMount(item, alias.mountAccessor)) {
    item.report(
      'warning',
      hasMembers
        ? 'the auth method of its alias is not exported, so it keeps its present members until you delete the alias'
        : 'exported without its alias on an auth method that is not exported',
      `group/id/${group.id}`,
    );
    if (!hasMembers) return undefined;
  }
  const id = await checkedTargetId(item, alias.id);
  const name = await uniqueName(item, alias.name, group.id, (one) =>
    groupFactorKey(alias.mountAccessor, one),
  );
  return fieldsOf(alias, {
    id: () => ({ id }),
    mountAccessor: (accessor) => aliasOwnerFields(item, idInTarget(item, group.id), accessor),
    name: () => ({ name }),
    local: { omitted: 'for performance replication' },
    ...timeDecisions(alias),
  });
}

/**
 * Reports a group's members from other namespaces, which are not exported, and fails if they would gain access. OpenBao deletes
 * such members at its unseal, unless it runs with `unsafe_cross_namespace_identity`.
 */
async function dropForeignMembers(item: ExportItem, group: Group): Promise<void> {
  if (group.ancestorMembers === undefined) return;
  const { tx } = item;
  const isAny = await isAnyMode(tx);
  const exists = async (members: readonly GroupMember[]) => {
    const some = { ...group, ancestorMembers: members };
    return (
      [...(await foreignMemberIds(tx, some, 'entity')), ...(await foreignMemberIds(tx, some, 'group'))]
        .length > 0
    );
  };
  // A group of a namespace that is left out may contain entities that are exported.
  const arriving = group.ancestorMembers.filter(
    ({ namespaceId: from, kind }) => item.namespaceOf(from) !== undefined || (isAny && kind === 'group'),
  );
  if (!(await exists(arriving))) return;
  const bound = arriving.filter(
    (member) => isAny || isWithin(tx.namespace, item.namespaceOf(member.namespaceId)?.namespace),
  );
  const policy = (await exists(bound)) ? await restrictingPolicy(item, group) : undefined;
  if (policy !== undefined)
    throw new Unconvertible(
      `the target cannot have its members from other namespaces, and they could do more without the policy ${policy}: restrict them in their own namespace, and remove them from this group`,
    );
  item.report(
    'loss',
    'exported without its members from other namespaces: its policies no longer apply to them',
    `group/id/${group.id}`,
  );
}

/** Returns a restricting policy that applies to the members of `group` because they are in it. */
async function restrictingPolicy(item: ExportItem, group: Group): Promise<string | undefined> {
  const { restricting, byGroups } = await policyUsesOf(item);
  for (const id of [group.id, ...(await groupsAbove(item.tx, [group.id]))]) {
    const name = (await groupHead(item.tx, id))?.policies.find((one) => restricting.has(one));
    if (name !== undefined) return name;
  }
  return byGroups;
}
