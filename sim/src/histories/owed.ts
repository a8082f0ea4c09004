/** What the repairs of a history without conflicts must bring back. Without it, a server that refuses every repair would pass. */

import { sameLocation, type View, viewOf } from './access.ts';
import { isLocked } from './state.ts';
import type { Change, Repair, Target } from './steps.ts';
import type { Timeline } from './timeline.ts';

/** Changes that neither remove anything nor change what a path means. */
export const ADDITIONS = [
  'create-namespace',
  'enable',
  'write',
  'write-login',
  'set-policies',
  'write-policy',
  'create-token',
] as const satisfies readonly Change['kind'][];

/** Returns the access that the repairs must restore. Undefined if the history has a conflict, or its repair is incomplete. */
export function owedBy(timeline: Timeline): View | undefined {
  const { cut, lost, since, repairs, lostEnd, state } = timeline;
  const [first, second] = repairs;
  if (cut === undefined)
    return first?.kind === 'recover' && second === undefined ? owedByRecovery(timeline, first) : undefined;
  const isRunbook = first?.kind === 'put-back-all' && second === undefined;
  const isCalm =
    since.every(({ change }) => change === undefined) &&
    lost.every(({ change }) => ADDITIONS.some((kind) => kind === change?.kind));
  if (!isRunbook || !isCalm) return undefined;
  const { places, bindings, policies } = viewOf(lostEnd);
  // After a restore, a put-back of everything only adds data. It changes no rule, and a secret may wait for one.
  if (cut === 'restore')
    return lost.every(({ change }) => change?.kind === 'write' || change?.kind === 'create-token')
      ? { ...viewOf(state), places: places.filter(({ id }) => isNewItem(timeline, id)) }
      : undefined;
  return {
    places: places.filter(({ path }) => !isLocked(lostEnd, path)),
    // A lost token never returns.
    bindings: bindings.filter(
      ({ principal }) => state.tokens.has(principal) || !lostEnd.tokens.has(principal),
    ),
    policies,
  };
}

/** Whether the lost writes have created the secret or key with the version `id`. */
function isNewItem({ fork, lostEnd }: Timeline, id: number): boolean {
  return [...lostEnd.mounts].some(([path, { entries }]) =>
    [...entries].some(
      ([name, { ids }]) => ids.includes(id) && !fork.state.mounts.get(path)?.entries.has(name),
    ),
  );
}

/** The target that undoes a deletion. */
export function targetOf(change: Change | undefined, { moments }: Timeline): Target | undefined {
  if (change?.kind === 'delete-namespace') return { kind: 'namespace', namespace: change.namespace };
  if (change?.kind === 'disable') return { kind: 'mount', mount: change.mount };
  if (change?.kind === 'delete-policy')
    return { kind: 'policy', namespace: change.namespace, name: change.name };
  if (change?.kind !== 'delete') return undefined;
  const type = moments.find((moment) => moment.change === change)?.state.mounts.get(change.mount)?.type;
  return type && { kind: 'item', type, mount: change.mount, name: change.name };
}

/**
 * Returns the access that a recovery must restore, if one deletion ends the history and only secrets and keys were written
 * between the snapshot and it.
 */
function owedByRecovery(
  timeline: Timeline,
  { snapshot, target }: Extract<Repair, { kind: 'recover' }>,
): View | undefined {
  const then = timeline.snapshots.get(snapshot);
  if (then === undefined) return undefined;
  const later = timeline.common.slice(timeline.common.indexOf(then) + 1);
  const deletion = later.pop();
  if (JSON.stringify(targetOf(deletion?.change, timeline)) !== JSON.stringify(target)) return undefined;
  if (later.some(({ change }) => change?.kind !== 'write')) return undefined;
  const { places, bindings, policies } = viewOf(then.state);
  const last = viewOf((later.at(-1) ?? then).state);
  // A role that is recovered by itself has no secret IDs.
  const isRole = (path: string) =>
    target.kind === 'item' && target.type === 'approle' && path === target.mount + target.name;
  return {
    places: places.filter(
      (place) =>
        !isLocked(then.state, place.path) &&
        !isRole(place.path) &&
        last.places.some((one) => sameLocation(one, place)),
    ),
    bindings: bindings.filter(
      ({ principal }) => timeline.state.tokens.has(principal) || !then.state.tokens.has(principal),
    ),
    policies,
  };
}
