/**
 * Finds the groups of other namespaces that apply to a request: those in its namespace and its ancestors. The result must be
 * complete, because a policy may deny. It reads only these namespaces and those whose groups they have as members, so another
 * tenant cannot delay it by adding the entity to groups.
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

const WITHHELD =
  'permission denied: a paths filter withholds a namespace from this cluster whose groups may apply to this request';

/** The memberships in the namespace of `tx` and its ancestors, outermost first. Refusal 400 for too many groups. */
export async function applicableMemberships(
  tx: ReadTx,
  identity: NamespacedIdentity,
  pace: Pace,
): Promise<readonly Membership[]> {
  if (await isAnyMode(tx)) return applyingIn(tx.namespace, await fromAnywhere(tx, identity, pace));
  if (sameNamespace(tx.namespace, identity.namespace) || !isWithin(tx.namespace, identity.namespace))
    return [];
  const way = relativeTo(identity.namespace, namespacePath(tx.namespace));
  const found: Membership[] = [];
  for (const namespace of (await descend(tx, identity.namespace, way)).chain) {
    if (!(await isServed(tx, namespace))) break;
    const there = inNamespace(tx, namespace);
    if (!(await hasOpenGroups(there))) continue;
    const membership = await membershipIn(there, await possiblyIndexed(tx, membersOf(identity, found)), pace);
    if (membership !== undefined) found.push(membership);
  }
  return found;
}

/** Groups may nest in any direction, even in a cycle, so the search repeats until it finds no new one. */
async function fromAnywhere(
  tx: ReadTx,
  identity: NamespacedIdentity,
  pace: Pace,
): Promise<readonly Membership[]> {
  // A lock also keeps the tokens of a namespace out of the others.
  if (
    (await liveChain(tx, identity.namespace))?.some(({ lock }) => lock) &&
    !isWithin(tx.namespace, identity.namespace)
  )
    return [];
  const { sources, lacksOne } = await sourcesOf(tx, pace);
  // The index of members is replicated whole, so a survey tells whether the entity has groups that are not here.
  if (lacksOne && !(await surveyMemberships(tx, identity, pace)).isComplete) throw new Refusal(403, WITHHELD);
  let found: readonly Membership[] = [];
  if (sources.length === 0) return found;
  for (let crossings = 0; crossings <= CROSSINGS_MAX; crossings++) {
    const members = await possiblyIndexed(tx, membersOf(identity, found));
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

/** The namespaces with foreign members that can lead to a group in the namespace of `tx` or an ancestor. */
async function sourcesOf(
  tx: ReadTx,
  pace: Pace,
): Promise<{ readonly sources: readonly ReadTx[]; readonly lacksOne: boolean }> {
  const ids = new Set([namespaceId(tx.namespace)]);
  const sources: ReadTx[] = [];
  let lacksOne = false;
  for (const id of ids) {
    await pace();
    const there = await inNamespaceById(tx, id);
    if (there === undefined) continue;
    for (const { namespace } of await inAncestors(there)) ids.add(namespaceId(namespace));
    if (there.namespace !== undefined && !(await holdsNamespace(tx, there.namespace))) {
      lacksOne = true;
      continue;
    }
    if (!(await hasOpenGroups(there))) continue;
    sources.push(there);
    for (const folder of await there.list(GROUP_SOURCES)) ids.add(folder.slice(0, -1));
  }
  return { sources, lacksOne };
}

async function hasOpenGroups(tx: ReadTx): Promise<boolean> {
  return (await tx.list(OPEN_GROUPS, { limit: 1 })).length > 0;
}
