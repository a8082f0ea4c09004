/**
 * Entities and groups that are members of a group in a descendant namespace (docs/formats/namespaces.md).
 *
 * Only the descendant's group says so. The member's own entries never change, and its namespace deletes and merges it without
 * looking down. So a merged member counts for its successor, and a deleted one for nobody.
 */
import { getJson } from '../barrier/json-entry.ts';
import type { ReadTx, Tx } from '../barrier/store.ts';
import { EMPTY } from '../base/bytes.ts';
import { namespaceId, namespacePath } from '../base/namespace.ts';
import type { Pace } from '../base/pace.ts';
import { badRequest } from '../base/refusal.ts';
import { inAncestors } from '../namespaces/lineage.ts';
import { NAMESPACES } from '../namespaces/registry.ts';
import { entityKey, groupKey, mergedKey, OPEN_GROUPS } from './keys.ts';

/** Namespaces choose IDs freely, so an ID alone identifies nothing. */
export type Member = {
  readonly namespaceId: string;
  readonly kind: 'entity' | 'group';
  readonly id: string;
};

/** The members of a group. */
export type Members = {
  readonly memberEntityIds: readonly string[];
  readonly memberGroupIds: readonly string[];
  /** Absent when there are none. */
  readonly ancestorMembers?: readonly Member[] | undefined;
};

/** Ends the path of a namespace in an index key. No namespace has this name. */
export const GROUPS_FOLDER = '+/';

/** Of one group. One WAL entry has room for their index entries. */
const ANCESTOR_MEMBERS_MAX = 1000;

const KEY_OF = { entity: entityKey, group: groupKey } as const;

/** The folder of all members of one kind from one namespace. */
export function membersFolder({ namespaceId: from, kind }: Omit<Member, 'id'>): string {
  return `${NAMESPACES}member/${from}/${kind}/`;
}

/** Below it are the paths of namespaces, and in the `GROUPS_FOLDER` of each the IDs of the groups that have the member. */
export function memberFolder(member: Member): string {
  return `${membersFolder(member)}${member.id}/`;
}

/**
 * Sorts the IDs that a client gives by namespace. An ID keeps the meaning that it has in `before`. A new one is looked for in
 * the namespace of `tx`, then upward. One that is found nowhere is left for `saveGroup` to refuse.
 */
export async function resolveMembers(
  tx: ReadTx,
  given: { readonly [kind in Member['kind']]: readonly string[] | undefined },
  before: Members | undefined,
  pace: Pace,
): Promise<Members> {
  const ancestors = (await inAncestors(tx)).toReversed();
  const above: Member[] = [];
  const ownOf = async (kind: Member['kind'], ownBefore: readonly string[] = []) => {
    const aboveBefore = before?.ancestorMembers?.filter((member) => member.kind === kind) ?? [];
    const ids = given[kind];
    if (ids === undefined) above.push(...aboveBefore);
    if (ids === undefined || ancestors.length === 0) return ids ?? ownBefore;
    const known = new Map(aboveBefore.map((member) => [member.id, member]));
    const own: string[] = [];
    for (const id of new Set(ids)) {
      const member = known.get(id) ?? (await findAbove(tx, ancestors, kind, id));
      if (member === undefined) own.push(id);
      else above.push(member);
      await pace();
    }
    return own;
  };
  const memberEntityIds = await ownOf('entity', before?.memberEntityIds);
  const memberGroupIds = await ownOf('group', before?.memberGroupIds);
  if (above.length > ANCESTOR_MEMBERS_MAX)
    throw badRequest(
      `a group has at most ${ANCESTOR_MEMBERS_MAX} members from parent namespaces; add a group that contains them`,
    );
  return { memberEntityIds, memberGroupIds, ancestorMembers: above.length === 0 ? undefined : above };
}

/** The IDs that the group's members from ancestors have now. */
export async function ancestorMemberIds(
  tx: ReadTx,
  { ancestorMembers }: Members,
  kind: Member['kind'],
): Promise<readonly string[]> {
  if (ancestorMembers === undefined) return [];
  const ids = new Set<string>();
  for (const home of await inAncestors(tx)) {
    for (const { id, ...from } of ancestorMembers) {
      if (from.kind !== kind || from.namespaceId !== namespaceId(home.namespace)) continue;
      const isThere = (await home.get(KEY_OF[kind](id))) !== undefined;
      const now = isThere ? id : kind === 'entity' && (await getJson<string>(home, mergedKey(id)));
      if (now) ids.add(now);
    }
  }
  return [...ids];
}

/** Brings the index from the members `before` of a group to those `after`. */
export function indexAncestorMembers(
  tx: Tx,
  groupId: string,
  before: readonly Member[] = [],
  after: readonly Member[] = [],
): void {
  const keysOf = (members: readonly Member[]) =>
    new Set([
      ...members.map(
        (member) => memberFolder(member) + namespacePath(tx.namespace) + GROUPS_FOLDER + groupId,
      ),
      ...(members.length > 0 ? [OPEN_GROUPS + groupId] : []),
    ]);
  const [stored, wanted] = [keysOf(before), keysOf(after)];
  for (const key of stored) if (!wanted.has(key)) tx.delete(key);
  for (const key of wanted) if (!stored.has(key)) tx.put(key, EMPTY);
}

/** For a namespace that is being deleted: takes one of its groups out of the index. False when none is left. */
export async function unindexNextGroup(tx: Tx): Promise<boolean> {
  const [id] = await tx.list(OPEN_GROUPS, { limit: 1 });
  if (id === undefined) return false;
  indexAncestorMembers(tx, id, (await getJson<Members>(tx, groupKey(id)))?.ancestorMembers);
  tx.delete(OPEN_GROUPS + id);
  return true;
}

/** Undefined also when the namespace of `tx` has the ID itself. */
async function findAbove(
  tx: ReadTx,
  ancestors: readonly ReadTx[],
  kind: Member['kind'],
  id: string,
): Promise<Member | undefined> {
  for (const home of [tx, ...ancestors]) {
    if ((await home.get(KEY_OF[kind](id))) === undefined) continue;
    return home === tx ? undefined : { namespaceId: namespaceId(home.namespace), kind, id };
  }
  return undefined;
}
