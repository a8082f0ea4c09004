/**
 * Finds the groups that apply to a request, and that are outside the namespace of the caller's entity. A group applies if it is
 * in the request's namespace or an ancestor of it. By default the entity's namespace must be an ancestor of the group's; in the
 * group policy mode `any`, it may be any namespace.
 *
 * The result must be complete, because a group's policy may deny. The search reads only the request's namespace, its ancestors,
 * and the namespaces whose groups are members of groups there. So another tenant cannot slow it down by adding the entity to its
 * own groups.
 */

import { isWithin, namespaceId, namespacePath, relativeTo, sameNamespace } from '../../base/namespace.ts';
import type { Pace } from '../../base/pace.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { holdsNamespace, isServed } from '../mounts/builtin.ts';
import { inAncestors, inNamespaceById } from '../namespaces/lineage.ts';
import { descend, liveChain } from '../namespaces/registry.ts';
import {
  applyingIn,
  CROSSINGS_MAX,
  groupCount,
  type Membership,
  membershipIn,
  membersOf,
  type NamespacedIdentity,
  possiblyIndexed,
} from './foreign-groups.ts';
import { surveyMemberships } from './group-survey.ts';
import { GROUP_SOURCES, OPEN_GROUPS } from './keys.ts';
import { isAnyMode } from './policy-mode.ts';

const NAMESPACE_WITHHELD_MESSAGE =
  'permission denied: a paths filter withholds a namespace from this cluster whose groups may apply to this request';

/**
 * Returns the entity's memberships in the namespace of `tx` and its ancestors, outermost first. Throws Refusal 400 if it is in
 * too many groups.
 */
export async function applicableMemberships(
  tx: ReadTx,
  identity: NamespacedIdentity,
  pace: Pace,
): Promise<readonly Membership[]> {
  if (await isAnyMode(tx)) return applyingIn(tx.namespace, await membershipsInAnyMode(tx, identity, pace));
  if (sameNamespace(tx.namespace, identity.namespace) || !isWithin(tx.namespace, identity.namespace))
    return [];
  const relativePath = relativeTo(identity.namespace, namespacePath(tx.namespace));
  const found: Membership[] = [];
  for (const namespace of (await descend(tx, identity.namespace, relativePath)).chain) {
    if (!(await isServed(tx, namespace))) break;
    const namespaceTx = inNamespace(tx, namespace);
    if (!(await hasGroupsWithForeignMembers(namespaceTx))) continue;
    const membership = await membershipIn(
      namespaceTx,
      await possiblyIndexed(tx, membersOf(identity, found)),
      pace,
    );
    if (membership !== undefined) found.push(membership);
  }
  return found;
}

/**
 * Finds the memberships in the mode `any`. Groups may be nested across namespaces in any direction, even in a cycle. So the
 * search repeats, following one more step between namespaces each time, until it finds no new group.
 */
async function membershipsInAnyMode(
  tx: ReadTx,
  identity: NamespacedIdentity,
  pace: Pace,
): Promise<readonly Membership[]> {
  // A token from a locked namespace gets no groups outside that namespace.
  if (
    (await liveChain(tx, identity.namespace))?.some(({ lock }) => lock) &&
    !isWithin(tx.namespace, identity.namespace)
  )
    return [];
  const { sources, lacksOne } = await namespacesToSearch(tx, pace);
  // A paths filter withholds a relevant namespace from this cluster. The membership index is replicated in full, so a listing of
  // all memberships shows whether the entity has groups there.
  if (lacksOne && !(await surveyMemberships(tx, identity, pace)).isComplete)
    throw new Refusal(403, NAMESPACE_WITHHELD_MESSAGE);
  let found: readonly Membership[] = [];
  if (sources.length === 0) return found;
  for (let pass = 0; pass <= CROSSINGS_MAX; pass++) {
    const members = await possiblyIndexed(tx, membersOf(identity, found));
    const next: Membership[] = [];
    for (const source of sources) {
      const membership = await membershipIn(source, members, pace);
      if (membership !== undefined) next.push(membership);
    }
    // With only one namespace, the first pass has found all nested groups.
    if (sources.length === 1 || groupCount(next) === groupCount(found)) return next;
    found = next;
  }
  throw badRequest(`the groups of the entity are nested across namespaces more than ${CROSSINGS_MAX} times`);
}

/**
 * Returns the namespaces to search (`sources`): those that have groups with members from other namespaces, and whose groups can
 * lead to a group in the namespace of `tx` or an ancestor. `lacksOne` is true if a paths filter withholds a candidate namespace
 * from this cluster.
 */
async function namespacesToSearch(
  tx: ReadTx,
  pace: Pace,
): Promise<{ readonly sources: readonly ReadTx[]; readonly lacksOne: boolean }> {
  const ids = new Set([namespaceId(tx.namespace)]);
  const sources: ReadTx[] = [];
  let lacksOne = false;
  for (const id of ids) {
    await pace();
    const namespaceTx = await inNamespaceById(tx, id);
    if (namespaceTx === undefined) continue;
    for (const { namespace } of await inAncestors(namespaceTx)) ids.add(namespaceId(namespace));
    if (namespaceTx.namespace !== undefined && !(await holdsNamespace(tx, namespaceTx.namespace))) {
      lacksOne = true;
      continue;
    }
    if (!(await hasGroupsWithForeignMembers(namespaceTx))) continue;
    sources.push(namespaceTx);
    for (const folder of await namespaceTx.list(GROUP_SOURCES)) ids.add(folder.slice(0, -1));
  }
  return { sources, lacksOne };
}

/** Whether the namespace of `tx` has a group with members from other namespaces. */
async function hasGroupsWithForeignMembers(tx: ReadTx): Promise<boolean> {
  return (await tx.list(OPEN_GROUPS, { limit: 1 })).length > 0;
}
