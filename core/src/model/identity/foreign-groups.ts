/**
 * Finds the groups that an entity is in outside its own namespace. It reads an index of foreign members (foreign-members.ts),
 * which has a folder for each entity or group that is a member of a group in another namespace. A group lists such members in
 * `ancestorMembers`. By default their policies apply only to members from ancestor namespaces; in the group policy mode `any`, to
 * members from all.
 */
import { GROUPS_OF_ENTITY_MAX } from '../../base/limits.ts';
import { isWithin, type Namespace, namespaceId, namespacePath } from '../../base/namespace.ts';
import type { Pace } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { policyNames } from '../policy/names.ts';
import { type IdentityOfToken, templateGroup } from './entity.ts';
import { GROUPS_FOLDER, type GroupMember, memberFolder, membersFolder } from './foreign-members.ts';
import { foldersAmong, type GroupHead, groupHead, groupsAbove } from './group.ts';

/** An identity, and the namespace of its entity. */
export type NamespacedIdentity = IdentityOfToken & { readonly namespace: Namespace | undefined };

/** What makes an identity a member of groups. A group alone has no entity. */
export type Member = Pick<NamespacedIdentity, 'namespace' | 'entityIds'> & {
  readonly template: { readonly groups: readonly { readonly id: string }[] };
};

/** The groups that an entity is in within one namespace, and the policies that they grant. */
export type Membership = {
  readonly namespace: Namespace | undefined;
  /** Sorted. */
  readonly policies: readonly string[];
  readonly groups: IdentityOfToken['template']['groups'];
  /** IDs of the groups that have the entity as a direct member. */
  readonly directIds: readonly string[];
};

/** How often one chain of nested groups may cross from one namespace into another, in the group policy mode `any`. */
export const CROSSINGS_MAX = 16;

/** Those of `memberships` whose policies apply in `namespace`, outermost first. */
export function applyingIn(
  namespace: Namespace | undefined,
  memberships: readonly Membership[],
): readonly Membership[] {
  return memberships
    .filter((one) => isWithin(namespace, one.namespace))
    .sort((a, b) => namespacePath(a.namespace).length - namespacePath(b.namespace).length);
}

export function groupCount(memberships: readonly Membership[]): number {
  return memberships.reduce((sum, { groups }) => sum + groups.length, 0);
}

/**
 * Returns the groups in the namespace of `tx` that contain one of `members`, directly or through nesting. Undefined if there are
 * none.
 */
export async function membershipIn(
  tx: ReadTx,
  members: readonly GroupMember[],
  pace: Pace,
): Promise<Membership | undefined> {
  const { namespace } = tx;
  const path = namespacePath(namespace);
  const folders = new Set(members.map(memberFolder));
  const page = { limit: GROUPS_OF_ENTITY_MAX + 1 };
  const indexedIds = new Set<string>();
  for (const folder of folders) {
    for (const groupId of await tx.list(folder + path + GROUPS_FOLDER, page)) indexedIds.add(groupId);
    if (indexedIds.size > GROUPS_OF_ENTITY_MAX)
      throw badRequest(`the entity is in too many groups of ${path || 'the root namespace'}`);
    await pace();
  }
  const groups = new Map<string, GroupHead>();
  const directIds: string[] = [];
  for (const groupId of indexedIds) {
    const group = await groupHead(tx, groupId);
    // The index may be left from a filtered namespace that had this path.
    const matching = group?.ancestorMembers?.filter((member) => folders.has(memberFolder(member))) ?? [];
    if (group !== undefined && matching.length > 0) groups.set(groupId, group);
    if (matching.some(({ kind }) => kind === 'entity')) directIds.push(groupId);
    await pace();
  }
  if (groups.size === 0) return undefined;
  for (const groupId of await groupsAbove(tx, [...groups.keys()])) {
    const group = await groupHead(tx, groupId);
    if (group !== undefined) groups.set(groupId, group);
    await pace();
  }
  const all = [...groups.values()];
  const policies = policyNames(all.flatMap((group) => group.policies));
  return { namespace, policies, groups: all.map(templateGroup), directIds };
}

/** A cheap prefilter: drops most of the `members` that are in no group of another namespace. */
export async function possiblyIndexed(
  tx: ReadTx,
  members: readonly GroupMember[],
): Promise<readonly GroupMember[]> {
  const kept: GroupMember[] = [];
  for (const [folder, alike] of Map.groupBy(members, membersFolder)) {
    const ids = await foldersAmong(tx, folder, alike.length);
    kept.push(...alike.filter(({ id }) => ids?.has(id) ?? true));
  }
  return kept;
}

/**
 * Returns everything through which the identity can be a group member: its entities, its own groups, and the groups of
 * `memberships`.
 */
export function membersOf(identity: Member, memberships: readonly Membership[]): readonly GroupMember[] {
  const from = namespaceId(identity.namespace);
  const entities = identity.entityIds.map((id): GroupMember => ({ namespaceId: from, kind: 'entity', id }));
  const own = { namespace: identity.namespace, groups: identity.template.groups };
  return [...entities, ...[own, ...memberships].flatMap(groupsAsMembers)];
}

/** Returns the groups of one namespace as members, to look up the groups that contain them. */
export function groupsAsMembers(
  held: Pick<Member, 'namespace'> & Member['template'],
): readonly GroupMember[] {
  return held.groups.map(({ id }) => ({ namespaceId: namespaceId(held.namespace), kind: 'group', id }));
}
