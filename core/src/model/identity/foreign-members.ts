/**
 * Entities and groups that are members of a group in another namespace (docs/formats/namespaces.md).
 *
 * Only that group records the membership, in its entry and in an index by member. In the group policy mode `any`, its policies
 * apply to members from all namespaces, and otherwise only to those from its ancestors. The member's own entries never change,
 * and its namespace deletes and merges it without looking elsewhere. So a merged member counts for its successor, and a deleted
 * one is ignored.
 */

import { EMPTY } from '../../base/bytes.ts';
import { FETCH_PARALLEL_MAX } from '../../base/limits.ts';
import { type Namespace, namespaceId, namespacePath } from '../../base/namespace.ts';
import type { Pace } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { featureKey } from '../../storage/ledger/features.ts';
import { holdsNamespace } from '../mounts/builtin.ts';
import { inAncestors, inNamespaceById } from '../namespaces/lineage.ts';
import { eachDescendant, NAMESPACES } from '../namespaces/registry.ts';
import { idsWithout } from './id-lists.ts';
import { entityKey, GROUP_SOURCES, groupKey, mergedKey, OPEN_GROUPS } from './keys.ts';
import { isAnyMode } from './policy-mode.ts';

/** A member of a group. Namespaces choose IDs freely, so an ID is unique only together with its namespace. */
export type GroupMember = {
  readonly namespaceId: string;
  readonly kind: 'entity' | 'group';
  readonly id: string;
};

/** The members of a group. */
export type GroupMembers = {
  readonly memberEntityIds: readonly string[];
  readonly memberGroupIds: readonly string[];
  /** From any other namespace; the name is that of the stored format. Absent when there are none. */
  readonly ancestorMembers?: readonly GroupMember[] | undefined;
};

/** Ends the path of a namespace in an index key. No namespace has this name. */
export const GROUPS_FOLDER = '+/';

/** The limit for one group, so that their index entries fit in one WAL entry. */
const FOREIGN_MEMBERS_MAX = 1000;

/** The most namespaces that one write searches for new members. No index leads from an ID to its namespace. */
const SEARCH_READS_MAX = 100_000;

const KEY_OF = { entity: entityKey, group: groupKey } as const;

/** Returns the index folder of all members of one kind from one namespace. */
export function membersFolder({ namespaceId: from, kind }: Omit<GroupMember, 'id'>): string {
  return `${NAMESPACES}member/${from}/${kind}/`;
}

/**
 * Returns the index folder of one member. Below it are the paths of namespaces, and in the `GROUPS_FOLDER` of each the IDs of the
 * groups that have the member.
 */
export function memberFolder(member: GroupMember): string {
  return `${membersFolder(member)}${member.id}/`;
}

/**
 * Resolves the member IDs that a client gives to their namespaces. An ID keeps the meaning that it has in `before`. A new one is
 * looked for in the namespace of `tx`, then upward, then in all that the `writer`'s token reaches, or, in the group policy mode
 * `any`, everywhere. Refusal 400 for one that is found nowhere; without namespaces that is left to `saveGroup`.
 */
export async function resolveMembers(
  tx: ReadTx,
  given: { readonly [kind in GroupMember['kind']]: readonly string[] | undefined },
  before: GroupMembers | undefined,
  writer: { readonly namespace?: Namespace | undefined } | undefined,
  pace: Pace,
): Promise<GroupMembers> {
  const hasNamespaces = (await tx.get(featureKey('namespaces'))) !== undefined;
  const nearest = (await inAncestors(tx)).toReversed();
  const searched = inNamespace(tx, (await isAnyMode(tx)) ? undefined : (writer ?? tx).namespace);
  const budget = { left: SEARCH_READS_MAX };
  const foreign: GroupMember[] = [];
  const ownOf = async (kind: GroupMember['kind'], ownBefore: readonly string[] = []) => {
    const foreignBefore = before?.ancestorMembers?.filter((member) => member.kind === kind) ?? [];
    const ids = given[kind];
    if (ids === undefined) foreign.push(...foreignBefore);
    if (ids === undefined || !hasNamespaces) return ids ?? ownBefore;
    const homes = new Map(foreignBefore.map((member) => [member.id, member.namespaceId]));
    const added = await idsWithout(ids, await idsWithout(ownBefore, [...homes.keys()], pace), pace);
    const here = await storedAmong(tx, kind, added, pace);
    const others: string[] = [];
    for (const id of added) {
      await pace();
      if (here.has(id) && !homes.has(id)) continue;
      const home =
        homes.get(id) ??
        (await firstWith(nearest, KEY_OF[kind](id))) ??
        (await onlyWith(searched, { kind, id }, budget, pace));
      if (home === undefined)
        throw badRequest(`invalid ${kind === 'group' ? 'member group' : kind} ID "${id}"`);
      if (home === namespaceId(tx.namespace)) continue;
      foreign.push({ namespaceId: home, kind, id });
      others.push(id);
    }
    return idsWithout(ids, others, pace);
  };
  const memberEntityIds = await ownOf('entity', before?.memberEntityIds);
  const memberGroupIds = await ownOf('group', before?.memberGroupIds);
  if (foreign.length > FOREIGN_MEMBERS_MAX)
    throw badRequest(
      `a group has at most ${FOREIGN_MEMBERS_MAX} members from other namespaces; add a group that contains them`,
    );
  return { memberEntityIds, memberGroupIds, ancestorMembers: foreign.length === 0 ? undefined : foreign };
}

/** Those of `ids` that the namespace of `tx` has. */
export async function storedAmong(
  tx: ReadTx,
  kind: GroupMember['kind'],
  ids: readonly string[],
  pace: Pace,
): Promise<ReadonlySet<string>> {
  const stored = new Set<string>();
  const read = async (id: string) => (await tx.get(KEY_OF[kind](id))) && stored.add(id);
  for (let at = 0; at < ids.length; at += FETCH_PARALLEL_MAX) {
    await Promise.all(ids.slice(at, at + FETCH_PARALLEL_MAX).map(read));
    await pace();
  }
  return stored;
}

/**
 * Whether some members get no policies from the group, because they are not from an ancestor namespace and the group policy mode
 * is not `any`.
 */
export async function hasIdleMembers(tx: ReadTx, { ancestorMembers }: GroupMembers): Promise<boolean> {
  if (ancestorMembers === undefined || (await isAnyMode(tx))) return false;
  const above = new Set((await inAncestors(tx)).map(({ namespace }) => namespaceId(namespace)));
  return ancestorMembers.some((member) => !above.has(member.namespaceId));
}

/**
 * Returns the current IDs of the group's members from other namespaces. A merged entity is replaced by its successor, and a
 * deleted member is left out.
 */
export async function foreignMemberIds(
  tx: ReadTx,
  { ancestorMembers = [] }: GroupMembers,
  kind: GroupMember['kind'],
): Promise<readonly string[]> {
  const ids = new Set<string>();
  for (const { id, ...from } of ancestorMembers) {
    const home = from.kind === kind ? await inNamespaceById(tx, from.namespaceId) : undefined;
    if (home === undefined) continue;
    // A client writes back what it has read, and must not remove the members that a paths filter withholds here.
    const isWithheld = home.namespace !== undefined && !(await holdsNamespace(tx, home.namespace));
    const exists = isWithheld || (await home.get(KEY_OF[kind](id))) !== undefined;
    const now = exists ? id : kind === 'entity' && (await getJson<string>(home, mergedKey(id)));
    if (now) ids.add(now);
  }
  return [...ids];
}

/**
 * Updates the index from a group's members `before` to those `after`. It also maintains `OPEN_GROUPS`, the groups that have
 * foreign members, and `GROUP_SOURCES`, the namespaces of their member groups. Returns the number of writes.
 */
export function indexForeignMembers(
  tx: Tx,
  groupId: string,
  before: readonly GroupMember[] = [],
  after: readonly GroupMember[] = [],
): number {
  const keysOf = (members: readonly GroupMember[]) =>
    new Set([
      ...members.map(
        (member) => memberFolder(member) + namespacePath(tx.namespace) + GROUPS_FOLDER + groupId,
      ),
      ...members.flatMap(({ kind, namespaceId: from }) =>
        kind === 'group' ? `${GROUP_SOURCES}${from}/${groupId}` : [],
      ),
      ...(members.length > 0 ? [OPEN_GROUPS + groupId] : []),
    ]);
  const [stored, wanted] = [keysOf(before), keysOf(after)];
  const removed = [...stored.difference(wanted)];
  const added = [...wanted.difference(stored)];
  for (const key of removed) tx.delete(key);
  for (const key of added) tx.put(key, EMPTY);
  return removed.length + added.length;
}

/** For a namespace that is being deleted: removes one of its groups from the index. False when none is left. */
export async function unindexNextGroup(tx: Tx): Promise<boolean> {
  const [id] = await tx.list(OPEN_GROUPS, { limit: 1 });
  if (id === undefined) return false;
  indexForeignMembers(tx, id, (await getJson<GroupMembers>(tx, groupKey(id)))?.ancestorMembers);
  tx.delete(OPEN_GROUPS + id);
  return true;
}

/** The ID of the first namespace that has `key`. */
async function firstWith(homes: readonly ReadTx[], key: string): Promise<string | undefined> {
  for (const home of homes) if ((await home.get(key)) !== undefined) return namespaceId(home.namespace);
  return undefined;
}

/** The ID of the descendant that has the member. Refusal 400 for two: a tenant must not get in by importing another entity's ID. */
async function onlyWith(
  tx: ReadTx,
  { kind, id }: Omit<GroupMember, 'namespaceId'>,
  budget: { left: number },
  pace: Pace,
): Promise<string | undefined> {
  let found: string | undefined;
  for await (const namespace of eachDescendant(tx, tx.namespace, ({ isDeleting }) => !isDeleting)) {
    if (--budget.left < 0)
      throw badRequest('too many new members from other namespaces: add them in several writes');
    await pace();
    if ((await inNamespace(tx, namespace).get(KEY_OF[kind](id))) === undefined) continue;
    if (found !== undefined) throw badRequest(`the ${kind} ID "${id}" exists in more than one namespace`);
    found = namespace.id;
  }
  return found;
}
