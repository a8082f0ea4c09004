/**
 * The groups that an entity is in below its own namespace.
 *
 * A request needs only those on the way to its namespace, and needs all of them, for a policy may deny. A survey of the whole
 * subtree only informs. It spends a fixed budget on each child, so no tenant delays it without bound or crowds out a sibling.
 */
import { inNamespace } from '../barrier/namespace-view.ts';
import type { ReadTx } from '../barrier/store.ts';
import { GROUPS_OF_ENTITY_MAX } from '../base/limits.ts';
import { type Namespace, namespaceId, namespacePath, relativeTo } from '../base/namespace.ts';
import type { Pace } from '../base/pace.ts';
import { badRequest, Refusal } from '../base/refusal.ts';
import { featureKey } from '../ledger/features.ts';
import { holdsNamespace } from '../mounts/builtin.ts';
import { childNamespace, descend, type NamespaceEntry } from '../namespaces/registry.ts';
import { policyNames } from '../policy/names.ts';
import { GROUPS_FOLDER, type Member, memberFolder, membersFolder } from './ancestor-members.ts';
import { type IdentityOfToken, templateGroup } from './entity.ts';
import { foldersAmong, type Group, getGroup, groupsAbove } from './group.ts';
import { OPEN_GROUPS } from './keys.ts';

/** An identity, and the namespace of its entity. */
export type Person = IdentityOfToken & { readonly namespace: Namespace | undefined };

/** What the groups of one descendant give. */
export type Membership = {
  readonly namespace: Namespace;
  /** Sorted. */
  readonly policies: readonly string[];
  readonly groups: IdentityOfToken['template']['groups'];
};

/** Index folders, groups and policy names that a survey reads in one child and all its descendants. */
const SURVEYED_PER_CHILD_MAX = 2000;

type Budget = { left: number };

/** In the namespaces from below the person's down to that of `tx`, outermost first. Refusal 400 for too many groups. */
export async function membershipsOnTheWay(
  tx: ReadTx,
  person: Person,
  pace: Pace,
): Promise<readonly Membership[]> {
  const way = relativeTo(person.namespace, namespacePath(tx.namespace));
  const found: Membership[] = [];
  for (const namespace of (await descend(tx, person.namespace, way)).chain) {
    if (!(await isServed(tx, namespace))) break;
    if ((await inNamespace(tx, namespace).list(OPEN_GROUPS, { limit: 1 })).length === 0) continue;
    const members = await indexed(tx, [...membersOf(person), ...found.flatMap(groupsAsMembers)]);
    const membership = await membershipIn(tx, namespace, members, pace);
    if (membership !== undefined) found.push(membership);
  }
  return found;
}

/** For each descendant of `tx.namespace` in which the person has groups, parents first: the memberships on the way to it. */
export async function* surveyMemberships(
  tx: ReadTx,
  person: Person,
  pace: Pace,
  childrenMax?: number,
): AsyncGenerator<readonly Membership[]> {
  if ((await tx.get(featureKey('namespaces'))) === undefined) return;
  const way = await membershipsOnTheWay(tx, person, pace);
  const members = [...membersOf(person), ...way.flatMap(groupsAsMembers)];
  for (const [name, there] of await byChild(tx, members, pace, childrenMax)) {
    try {
      yield* surveyChild(tx, name, there, way, { left: SURVEYED_PER_CHILD_MAX }, pace);
    } catch (failure) {
      // Too many groups. Only requests in that namespace are refused for it.
      if (!(failure instanceof Refusal && failure.status === 400)) throw failure;
    }
  }
}

async function* surveyChild(
  parent: ReadTx,
  name: string,
  members: readonly Member[],
  above: readonly Membership[],
  budget: Budget,
  pace: Pace,
): AsyncGenerator<readonly Membership[]> {
  budget.left -= members.length;
  const namespace = await childNamespace(parent, parent.namespace, name);
  if (namespace === undefined || !(await isServed(parent, namespace))) return;
  const tx = inNamespace(parent, namespace);
  const found = await membershipIn(tx, namespace, members, pace);
  if (found !== undefined) budget.left -= found.groups.length + found.policies.length;
  if (budget.left <= 0) return;
  const way = found === undefined ? above : [...above, found];
  if (found !== undefined) yield way;
  const all = found === undefined ? members : [...members, ...groupsAsMembers(found)];
  for (const [child, there] of await byChild(tx, all, pace, Math.ceil(budget.left / all.length))) {
    if (budget.left > 0) yield* surveyChild(tx, child, there, way, budget, pace);
  }
}

/** The first children of `tx.namespace` in whose subtrees a group has one of `members`, each with those members. */
async function byChild(
  tx: ReadTx,
  members: readonly Member[],
  pace: Pace,
  limit?: number,
): Promise<readonly (readonly [name: string, members: readonly Member[]])[]> {
  const children = new Map<string, Member[]>();
  const page = limit === undefined ? undefined : { limit: limit + 1 };
  for (const member of await indexed(tx, members)) {
    for (const folder of await tx.list(memberFolder(member) + namespacePath(tx.namespace), page)) {
      if (folder === GROUPS_FOLDER) continue;
      const there = children.get(folder) ?? [];
      there.push(member);
      children.set(folder, there);
    }
    await pace();
  }
  const folders = [...children.keys()].sort().slice(0, limit);
  return folders.map((folder) => [folder.slice(0, -1), children.get(folder) ?? []]);
}

/** Undefined when no group of `namespace` has one of `members`. */
async function membershipIn(
  anywhere: ReadTx,
  { id, path }: Namespace,
  members: readonly Member[],
  pace: Pace,
): Promise<Membership | undefined> {
  const namespace = { id, path };
  const tx = inNamespace(anywhere, namespace);
  const folders = new Set(members.map(memberFolder));
  const page = { limit: GROUPS_OF_ENTITY_MAX + 1 };
  const directIds = new Set<string>();
  for (const folder of folders) {
    for (const groupId of await tx.list(folder + path + GROUPS_FOLDER, page)) directIds.add(groupId);
    if (directIds.size > GROUPS_OF_ENTITY_MAX)
      throw badRequest(`the entity is in too many groups of ${path}`);
    await pace();
  }
  const groups = new Map<string, Group>();
  for (const groupId of directIds) {
    const group = await getGroup(tx, groupId);
    // The index may be left from a filtered namespace that had this path.
    if (group?.ancestorMembers?.some((member) => folders.has(memberFolder(member))))
      groups.set(groupId, group);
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
  return { namespace, policies, groups: all.map(templateGroup) };
}

/** `members` without most of those that no descendant's group has. */
async function indexed(tx: ReadTx, members: readonly Member[]): Promise<readonly Member[]> {
  const kept: Member[] = [];
  for (const [folder, alike] of Map.groupBy(members, membersFolder)) {
    const ids = await foldersAmong(tx, folder, alike.length);
    kept.push(...alike.filter(({ id }) => ids?.has(id) ?? true));
  }
  return kept;
}

function membersOf(person: Person): readonly Member[] {
  const from = namespaceId(person.namespace);
  const entities = person.entityIds.map((id): Member => ({ namespaceId: from, kind: 'entity', id }));
  return [...entities, ...groupsAsMembers({ namespace: person.namespace, groups: person.template.groups })];
}

function groupsAsMembers(held: Pick<Person, 'namespace'> & Pick<Membership, 'groups'>): readonly Member[] {
  return held.groups.map(({ id }) => ({ namespaceId: namespaceId(held.namespace), kind: 'group', id }));
}

async function isServed(tx: ReadTx, namespace: NamespaceEntry): Promise<boolean> {
  return !namespace.isDeleting && (await holdsNamespace(tx, namespace));
}
