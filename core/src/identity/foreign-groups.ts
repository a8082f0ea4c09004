/**
 * The groups that an entity is in through other namespaces than its own: its descendants, or in the mode `any` all.
 *
 * A request needs only those on the way to its namespace, and needs all of them, for a policy may deny. It reads no namespace
 * but these and those whose groups they have as members, so a stranger cannot delay it by adding the entity to groups.
 */
import { inNamespace } from '../barrier/namespace-view.ts';
import type { ReadTx } from '../barrier/store.ts';
import { GROUPS_OF_ENTITY_MAX } from '../base/limits.ts';
import {
  isWithin,
  type Namespace,
  namespaceId,
  namespacePath,
  relativeTo,
  sameNamespace,
} from '../base/namespace.ts';
import type { Pace } from '../base/pace.ts';
import { badRequest } from '../base/refusal.ts';
import { holdsNamespace, isServed } from '../mounts/builtin.ts';
import { inAncestors, inNamespaceById } from '../namespaces/lineage.ts';
import { descend, liveChain } from '../namespaces/registry.ts';
import { policyNames } from '../policy/names.ts';
import { type IdentityOfToken, templateGroup } from './entity.ts';
import { GROUPS_FOLDER, type Member, memberFolder, membersFolder } from './foreign-members.ts';
import { foldersAmong, type Group, getGroup, groupsAbove } from './group.ts';
import { GROUP_SOURCES, OPEN_GROUPS } from './keys.ts';
import { isAnyMode } from './policy-mode.ts';

/** An identity, and the namespace of its entity. */
export type Person = IdentityOfToken & { readonly namespace: Namespace | undefined };

/** What the groups of one namespace give. */
export type Membership = {
  readonly namespace: Namespace | undefined;
  /** Sorted. */
  readonly policies: readonly string[];
  readonly groups: IdentityOfToken['template']['groups'];
  /** Of those that have the entity itself as a member. */
  readonly directIds: readonly string[];
};

/** How often one chain of nested groups may lead into another namespace, in the mode `any`. */
export const CROSSINGS_MAX = 16;

/** In the namespace of `tx` and its ancestors, outermost first. Refusal 400 for too many groups. */
export async function membershipsOnTheWay(
  tx: ReadTx,
  person: Person,
  pace: Pace,
): Promise<readonly Membership[]> {
  if (await isAnyMode(tx)) return onTheWayTo(tx.namespace, await fromAnywhere(tx, person, pace));
  if (sameNamespace(tx.namespace, person.namespace) || !isWithin(tx.namespace, person.namespace)) return [];
  const way = relativeTo(person.namespace, namespacePath(tx.namespace));
  const found: Membership[] = [];
  for (const namespace of (await descend(tx, person.namespace, way)).chain) {
    if (!(await isServed(tx, namespace))) break;
    const there = inNamespace(tx, namespace);
    if (!(await hasOpenGroups(there))) continue;
    const membership = await membershipIn(there, await indexed(tx, membersOf(person, found)), pace);
    if (membership !== undefined) found.push(membership);
  }
  return found;
}

/** Those of `memberships` whose policies apply in `namespace`, outermost first. */
export function onTheWayTo(
  namespace: Namespace | undefined,
  memberships: readonly Membership[],
): readonly Membership[] {
  return memberships
    .filter((one) => isWithin(namespace, one.namespace))
    .sort((a, b) => namespacePath(a.namespace).length - namespacePath(b.namespace).length);
}

/** Groups may nest in any direction, also in a circle, so the search repeats until it finds no new one. */
async function fromAnywhere(tx: ReadTx, person: Person, pace: Pace): Promise<readonly Membership[]> {
  // A lock also keeps the tokens of a namespace out of the others.
  if (
    (await liveChain(tx, person.namespace))?.some(({ lock }) => lock) &&
    !isWithin(tx.namespace, person.namespace)
  )
    return [];
  const sources = await sourcesOf(tx, pace);
  let found: readonly Membership[] = [];
  if (sources.length === 0) return found;
  for (let crossings = 0; crossings <= CROSSINGS_MAX; crossings++) {
    const members = await indexed(tx, membersOf(person, found));
    const next: Membership[] = [];
    for (const source of sources) {
      const membership = await membershipIn(source, members, pace);
      if (membership !== undefined) next.push(membership);
    }
    // The groups of one namespace reach each other without a crossing.
    if (sources.length === 1 || groupCount(next) === groupCount(found)) return next;
    found = next;
  }
  throw badRequest(`the groups of the entity are nested across namespaces more than ${CROSSINGS_MAX} times`);
}

/** The namespaces with foreign members that can lead to a group on the way to that of `tx`. */
async function sourcesOf(tx: ReadTx, pace: Pace): Promise<readonly ReadTx[]> {
  const ids = new Set([namespaceId(tx.namespace)]);
  const sources: ReadTx[] = [];
  for (const id of ids) {
    await pace();
    const there = await inNamespaceById(tx, id);
    if (there === undefined) continue;
    for (const { namespace } of await inAncestors(there)) ids.add(namespaceId(namespace));
    if (there.namespace !== undefined && !(await holdsNamespace(tx, there.namespace))) continue;
    if (!(await hasOpenGroups(there))) continue;
    sources.push(there);
    for (const folder of await there.list(GROUP_SOURCES)) ids.add(folder.slice(0, -1));
  }
  return sources;
}

export function groupCount(memberships: readonly Membership[]): number {
  return memberships.reduce((sum, { groups }) => sum + groups.length, 0);
}

async function hasOpenGroups(tx: ReadTx): Promise<boolean> {
  return (await tx.list(OPEN_GROUPS, { limit: 1 })).length > 0;
}

/** Undefined when no group in the namespace of `tx` has one of `members`. */
export async function membershipIn(
  tx: ReadTx,
  members: readonly Member[],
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
  const groups = new Map<string, Group>();
  const directIds: string[] = [];
  for (const groupId of indexedIds) {
    const group = await getGroup(tx, groupId);
    // The index may be left from a filtered namespace that had this path.
    const matching = group?.ancestorMembers?.filter((member) => folders.has(memberFolder(member))) ?? [];
    if (group !== undefined && matching.length > 0) groups.set(groupId, group);
    if (matching.some(({ kind }) => kind === 'entity')) directIds.push(groupId);
    await pace();
  }
  if (groups.size === 0) return undefined;
  for (const groupId of await groupsAbove(tx, [...groups.keys()])) {
    const group = await getGroup(tx, groupId);
    if (group !== undefined) groups.set(groupId, group);
    await pace();
  }
  const all = [...groups.values()];
  const policies = policyNames(all.flatMap((group) => group.policies));
  return { namespace, policies, groups: all.map(templateGroup), directIds };
}

/** `members` without most of those that no foreign group has. */
export async function indexed(tx: ReadTx, members: readonly Member[]): Promise<readonly Member[]> {
  const kept: Member[] = [];
  for (const [folder, alike] of Map.groupBy(members, membersFolder)) {
    const ids = await foldersAmong(tx, folder, alike.length);
    kept.push(...alike.filter(({ id }) => ids?.has(id) ?? true));
  }
  return kept;
}

/** The person's entities, its own groups, and those of `memberships`. */
export function membersOf(person: Person, memberships: readonly Membership[]): readonly Member[] {
  const from = namespaceId(person.namespace);
  const entities = person.entityIds.map((id): Member => ({ namespaceId: from, kind: 'entity', id }));
  const own = { namespace: person.namespace, groups: person.template.groups };
  return [...entities, ...[own, ...memberships].flatMap(groupsAsMembers)];
}

export function groupsAsMembers(held: Pick<Membership, 'namespace' | 'groups'>): readonly Member[] {
  return held.groups.map(({ id }) => ({ namespaceId: namespaceId(held.namespace), kind: 'group', id }));
}
