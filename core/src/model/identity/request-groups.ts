/**
 * The groups of other namespaces that count for a request: those on the way to its namespace, and all of them, for a policy may
 * deny. It reads these namespaces and those whose groups they have as members, so a stranger cannot delay it by adding the entity
 * to groups.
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
  CROSSINGS_MAX,
  groupCount,
  indexed,
  type Membership,
  membershipIn,
  membersOf,
  onTheWayTo,
  type Person,
} from './foreign-groups.ts';
import { surveyMemberships } from './group-survey.ts';
import { GROUP_SOURCES, OPEN_GROUPS } from './keys.ts';
import { isAnyMode } from './policy-mode.ts';

const WITHHELD =
  'permission denied: a paths filter withholds a namespace from this cluster whose groups may apply to this request';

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

/** Groups may nest in any direction, also in a circle, so the search repeats until it finds no new one. */
async function fromAnywhere(tx: ReadTx, person: Person, pace: Pace): Promise<readonly Membership[]> {
  // A lock also keeps the tokens of a namespace out of the others.
  if (
    (await liveChain(tx, person.namespace))?.some(({ lock }) => lock) &&
    !isWithin(tx.namespace, person.namespace)
  )
    return [];
  const { sources, lacksOne } = await sourcesOf(tx, pace);
  // The index of members is replicated whole, so a survey tells whether the entity has groups that are not here.
  if (lacksOne && !(await surveyMemberships(tx, person, pace)).isComplete) throw new Refusal(403, WITHHELD);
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
