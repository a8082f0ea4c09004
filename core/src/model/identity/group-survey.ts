/**
 * Lists all groups of other namespaces that an entity or a group is in. Such a listing is called a survey. In the group policy
 * mode `any`, groups may be nested across namespaces in every direction, so the search repeats for each crossing from one
 * namespace into another. It is informational, and grants no access. It spends a fixed budget of reads on each child namespace,
 * so that no tenant can delay it without bound or crowd out a sibling; `isComplete` is false if something was skipped.
 */

import { namespaceId, namespacePath } from '../../base/namespace.ts';
import type { Pace } from '../../base/pace.ts';
import { Refusal } from '../../base/refusal.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { featureKey } from '../../storage/ledger/features.ts';
import { holdsNamespace } from '../mounts/builtin.ts';
import { childNamespace } from '../namespaces/registry.ts';
import {
  CROSSINGS_MAX,
  groupCount,
  groupsAsMembers,
  type Member,
  type Membership,
  membershipIn,
  membersOf,
  possiblyIndexed,
} from './foreign-groups.ts';
import { GROUPS_FOLDER, type GroupMember, memberFolder } from './foreign-members.ts';
import { isAnyMode } from './policy-mode.ts';

export type Survey = { readonly memberships: readonly Membership[]; readonly isComplete: boolean };

type Findings = { readonly memberships: Membership[]; isComplete: boolean };

/** Index folders, groups and policy names that a survey reads in one child and all its descendants. */
const SURVEYED_PER_CHILD_MAX = 2000;

/** Finds the memberships whose policies apply, parents first. `childrenMax` bounds the subtrees that it enters. */
export async function surveyMemberships(
  tx: ReadTx,
  identity: Member,
  pace: Pace,
  childrenMax?: number,
): Promise<Survey> {
  let survey: Survey = { memberships: [], isComplete: true };
  if ((await tx.get(featureKey('namespaces'))) === undefined) return survey;
  if (!(await isAnyMode(tx)))
    return surveyBelow(inNamespace(tx, identity.namespace), membersOf(identity, []), pace, childrenMax);
  const root = inNamespace(tx, undefined);
  for (let crossings = 0; crossings <= CROSSINGS_MAX; crossings++) {
    const members = membersOf(identity, survey.memberships);
    const next = await surveyBelow(root, members, pace, childrenMax);
    const inRoot = await membershipIn(root, await possiblyIndexed(tx, members), pace);
    if (inRoot !== undefined) next.memberships.unshift(inRoot);
    if (groupCount(next.memberships) <= groupCount(survey.memberships))
      return { ...survey, isComplete: next.isComplete };
    survey = next;
  }
  return { ...survey, isComplete: false };
}

/** The groups of other namespaces that have the group `id` itself as a member. */
export async function foreignParents(
  tx: ReadTx,
  id: string,
  pace: Pace,
): Promise<Pick<Survey, 'isComplete'> & { readonly ids: readonly string[] }> {
  const found: { ids: string[]; isComplete: boolean } = { ids: [], isComplete: true };
  if ((await tx.get(featureKey('namespaces'))) === undefined) return found;
  const folder = memberFolder({ namespaceId: namespaceId(tx.namespace), kind: 'group', id });
  for (const child of await tx.list(folder)) {
    const keys = await tx.scan(folder + child, SURVEYED_PER_CHILD_MAX);
    if (keys.length === SURVEYED_PER_CHILD_MAX) found.isComplete = false;
    // The index is replicated whole, so it also names the groups that a paths filter withholds.
    found.ids.push(...keys.map((key) => key.slice(key.lastIndexOf('/') + 1)));
    await pace();
  }
  return found;
}

async function surveyBelow(
  tx: ReadTx,
  members: readonly GroupMember[],
  pace: Pace,
  childrenMax?: number,
): Promise<Findings> {
  const findings: Findings = { memberships: [], isComplete: true };
  for (const [name, childMembers] of await byChild(tx, members, pace, childrenMax)) {
    const budget = { left: SURVEYED_PER_CHILD_MAX };
    try {
      await surveyChild(tx, name, childMembers, findings, budget, pace);
    } catch (failure) {
      // Too many groups. Only requests in that namespace are refused for it.
      if (!(failure instanceof Refusal && failure.status === 400)) throw failure;
      budget.left = 0;
    }
    if (budget.left <= 0) findings.isComplete = false;
  }
  return findings;
}

async function surveyChild(
  parent: ReadTx,
  name: string,
  members: readonly GroupMember[],
  findings: Findings,
  budget: { left: number },
  pace: Pace,
): Promise<void> {
  budget.left -= members.length;
  const namespace = await childNamespace(parent, parent.namespace, name);
  if (namespace === undefined || namespace.isDeleting) return;
  if (!(await holdsNamespace(parent, namespace))) {
    findings.isComplete = false;
    return;
  }
  const tx = inNamespace(parent, namespace);
  const found = await membershipIn(tx, members, pace);
  if (found !== undefined) budget.left -= found.groups.length + found.policies.length;
  if (budget.left <= 0) return;
  if (found !== undefined) findings.memberships.push(found);
  const all = found === undefined ? members : [...members, ...groupsAsMembers(found)];
  const limit = Math.ceil(budget.left / all.length);
  const children = await byChild(tx, all, pace, limit);
  if (children.length === limit) findings.isComplete = false;
  for (const [child, childMembers] of children) {
    if (budget.left > 0) await surveyChild(tx, child, childMembers, findings, budget, pace);
  }
}

/** The first children of `tx.namespace` in whose subtrees a group has one of `members`, each with those members. */
async function byChild(
  tx: ReadTx,
  members: readonly GroupMember[],
  pace: Pace,
  limit?: number,
): Promise<readonly (readonly [name: string, members: readonly GroupMember[]])[]> {
  const children = new Map<string, GroupMember[]>();
  const page = limit === undefined ? undefined : { limit: limit + 1 };
  for (const member of await possiblyIndexed(tx, members)) {
    for (const folder of await tx.list(memberFolder(member) + namespacePath(tx.namespace), page)) {
      if (folder === GROUPS_FOLDER) continue;
      children.getOrInsert(folder, []).push(member);
    }
    await pace();
  }
  const folders = [...children.keys()].sort().slice(0, limit);
  return folders.map((folder) => [folder.slice(0, -1), children.get(folder) ?? []]);
}
