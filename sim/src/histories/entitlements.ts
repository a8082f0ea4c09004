/**
 * Computes what a principal may access after a repair: what it could access in some state of the history, and what an
 * administrator granted it while the data was missing. A grant on a path covers the data that returns to that path. A move does
 * not apply to data that was missing. A policy that is created while a login is missing does not apply to that login, whatever
 * its name.
 */

import { allows, type Binding, type ItemLocation, sameLocation, type View, viewOf } from './access.ts';
import { policyKey, type State } from './state.ts';
import { type Change, type Repair, split, type Target } from './steps.ts';
import type { Moment, Timeline } from './timeline.ts';

const GRANTS: readonly (Change['kind'] | undefined)[] = [
  'write-policy',
  'create-token',
  'write-login',
  'set-policies',
  'write-group',
  'move',
];

export function isEntitled(views: readonly View[], principal: number, id: number): boolean {
  return views.some((view) => allows(view, principal, id));
}

export function entitlementsOf(timeline: Timeline): readonly View[] {
  const { common, since, moments, state } = timeline;
  const merged = timeline.cut === undefined ? [] : mergedViews(timeline);
  const views = [...statesIn(moments).map(viewOf), ...merged];
  // What a later change grants also covers the paths that the data had left before the cut.
  const former = locationsIn([...common, ...timeline.lost]);
  for (const [at, view] of merged.entries()) {
    const previous = merged[at - 1];
    if (previous) views.push({ ...view, places: former, except: { ...previous, places: former } });
  }
  // A policy, token or login that is written or moved after the cut is a grant under the policies and holders of this cluster.
  for (const [at, { state: after, change }] of since.entries()) {
    const before = (since[at - 1] ?? timeline.fork).state;
    if (GRANTS.includes(change?.kind))
      views.push({ ...viewOf(after), places: former, except: viewOf(before) });
  }
  const mergedEnd = merged.at(-1);
  const overridden =
    mergedEnd && timeline.repairs.some(overridesConflicts)
      ? withLostPolicies(mergedEnd, timeline.lostEnd)
      : [];
  views.push(...overridden.map((view) => ({ ...view, places: [...view.places, ...viewOf(state).places] })));
  let present: readonly View[] = [
    { ...viewOf(state), places: locationsIn([...common, ...since]) },
    ...[...merged.slice(-1), ...overridden].map((view) => ({ ...view, places: locationsIn(moments) })),
  ];
  const namespaces = new Map(state.namespaces);
  // A login that is put back may have been written before its method moved.
  const lostBindings = timeline.lost.flatMap((moment) => viewOf(moment.state).bindings);
  const remaining = new Set(viewOf(timeline.lostEnd).bindings.map(({ principal }) => principal));
  const moved = lostBindings.filter(
    ({ principal, namespace }) =>
      remaining.has(principal) &&
      !viewOf(timeline.lostEnd).bindings.some(
        (one) => one.principal === principal && one.namespace.id === namespace.id,
      ),
  );
  views.push(...merged.map((view) => ({ ...view, bindings: moved })));
  const ofLostLogins: View = { policies: new Map(), bindings: lostBindings, places: locationsIn(moments) };
  for (const repair of timeline.repairs) {
    const then = repair.kind === 'recover' ? timeline.snapshots.get(repair.snapshot) : undefined;
    if (repair.kind !== 'recover' || then === undefined) continue;
    const { target } = repair;
    const asThen = {
      ...viewOf(then.state),
      bindings: [...viewOf(then.state).bindings, ...loginsOf(then.state, moments)],
      places: locationsIn(moments.slice(0, moments.indexOf(then) + 1)),
    };
    present = present.flatMap((view) => [view, ...recovered(view, namespaces, then.state, target, moments)]);
    views.push(...present, ...recovered(ofLostLogins, namespaces, then.state, target, moments), asThen);
    // A namespace that has returned exists for the later repairs.
    const returned = [...then.state.namespaces].filter(
      ([path]) => target.kind === 'namespace' && path.startsWith(target.namespace) && !namespaces.has(path),
    );
    for (const [path, namespace] of returned) namespaces.set(path, namespace);
    // Its later keys have returned with it. Neither half of its view allows anything by itself.
    const halves = [{ bindings: [] }, { policies: new Map() }].map((half) => ({
      ...asThen,
      places: locationsIn(moments),
      ...half,
    }));
    if (returned.length > 0) present = [...present, asThen, ...halves];
  }
  return views;
}

function statesIn(moments: readonly Moment[]): readonly State[] {
  return [...new Set(moments.flatMap(({ state, others = [] }) => [state, ...others]))];
}

export function locationsIn(moments: readonly Moment[]): readonly ItemLocation[] {
  const places: ItemLocation[] = [];
  for (const place of statesIn(moments).flatMap((state) => viewOf(state).places))
    if (!places.some((other) => sameLocation(place, other))) places.push(place);
  return places;
}

/** Returns the end of the lost history with each later change applied on top: what would hold if nothing had been lost. */
function mergedViews({ common, lost, since, fork, lostEnd }: Timeline): readonly View[] {
  const end = viewOf(lostEnd);
  // A grant on a mount also covers an entry whose deletion stays lost.
  const everIn = (path: string, id: number | undefined) =>
    [...common, ...lost]
      .filter(({ state }) => state.mounts.get(path)?.id === id)
      .flatMap(({ state }) => viewOf(state).places.filter((place) => place.path.startsWith(path)));
  const deleted = [...lostEnd.mounts].flatMap(([path, { id }]) => everIn(path, id));
  let view: View = { ...end, places: [...end.places, ...deleted] };
  let before = viewOf(fork.state);
  const views = [view];
  const isLost = (binding: Binding, name: string) =>
    ![fork, ...since].some(({ state }) =>
      viewOf(state).bindings.some(
        ({ principal, namespace, policies }) =>
          principal === binding.principal && namespace.id === binding.namespace.id && policies.includes(name),
      ),
    );
  for (const { state, change } of since) {
    const after = viewOf(state);
    const policies = new Map(view.policies);
    for (const key of before.policies.keys())
      if (!after.policies.has(key) && change?.kind === 'delete-policy') policies.delete(key);
    for (const [key, rules] of after.policies)
      if (before.policies.get(key) !== rules) policies.set(key, rules);
    const isNew = (binding: Binding) =>
      !before.bindings.some(
        (old) =>
          old.principal === binding.principal &&
          old.namespace.id === binding.namespace.id &&
          old.policies === binding.policies,
      );
    view = {
      policies,
      bindings: [...view.bindings, ...after.bindings.filter(isNew)],
      places: [
        ...view.places,
        ...after.places.filter((place) => !before.places.some((old) => sameLocation(old, place))),
        // What was written while the mount had this path returns there.
        ...(change?.kind === 'move' ? everIn(change.to, state.mounts.get(change.to)?.id) : []),
      ],
    };
    for (const key of after.policies.keys())
      if (!before.policies.has(key)) view = keepingPolicy(view, key, lostEnd, isLost);
    views.push(view);
    before = after;
  }
  return views;
}

/** Returns a view in which the missing bindings keep the rules that the policy `key` had in `then`, under a separate name. */
function keepingPolicy(
  view: View,
  key: string,
  then: State,
  isAway: (binding: Binding, name: string) => boolean,
): View {
  const bindings = view.bindings.map((binding) => ({
    ...binding,
    policies: binding.policies.map((name) =>
      policyKey(binding.namespace.id, name) === key && isAway(binding, name) ? `${name}~` : name,
    ),
  }));
  return { ...view, bindings, policies: new Map(view.policies).set(`${key}~`, then.policies.get(key) ?? []) };
}

function overridesConflicts(repair: Repair): boolean {
  return repair.kind === 'put-back-conflicts';
}

/** Resolving a policy conflict in favor of the lost version writes that version again. Returns a view for each possible choice. */
function withLostPolicies(merged: View, lostEnd: State): readonly View[] {
  let views = [merged];
  for (const key of new Set([...merged.policies.keys(), ...lostEnd.policies.keys()])) {
    const lost = lostEnd.policies.get(key);
    if (lost === merged.policies.get(key)) continue;
    views = views.flatMap((view) => [
      view,
      { ...view, policies: new Map(view.policies).set(key, lost ?? []) },
    ]);
  }
  return views.slice(1);
}

/** Recovering a policy or a login into an existing namespace writes it again, so it applies to the current data. */
function recovered(
  view: View,
  existing: State['namespaces'],
  then: State,
  target: Target,
  moments: readonly Moment[],
): readonly View[] {
  const path = 'mount' in target ? split(target.mount)[0] : target.namespace;
  const covered = [...then.namespaces.values()].filter(
    (one) =>
      (target.kind === 'namespace' ? one.path.startsWith(path) : one.path === path) &&
      existing.get(one.path)?.id === one.id,
  );
  const isRecovered = (key: string) =>
    covered.some(({ id }) =>
      target.kind === 'policy'
        ? key === policyKey(id, target.name)
        : target.kind === 'namespace' && key.startsWith(policyKey(id, '')),
    );
  const bindings = loginsOf(then, moments)
    .filter(({ mount }) => ('mount' in target ? mount === target.mount : target.kind === 'namespace'))
    .filter(({ name }) => target.kind !== 'item' || name === target.name)
    .filter(({ namespace }) => covered.some(({ id }) => id === namespace.id));
  const policies = [...then.policies].filter(([key]) => isRecovered(key));
  if (bindings.length + policies.length === 0) return [];
  return [
    {
      places: view.places,
      bindings: [...view.bindings, ...bindings],
      policies: new Map([...view.policies, ...policies]),
    },
  ];
}

/** A recovered login keeps its last credential, which may be another holder's. The check `login` limits the policies of that one. */
function loginsOf(then: State, moments: readonly Moment[]) {
  const mounts = moments.flatMap(({ state }) => [...state.mounts.values()]);
  return [...then.mounts].flatMap(([mount, { id, entries }]) =>
    [...entries].flatMap(([name, { holder }]) => {
      const namespace = then.namespaces.get(split(mount)[0]);
      if (holder === undefined || namespace === undefined) return [];
      const holders = mounts.flatMap((one) =>
        one.id === id ? (one.entries.get(name)?.holder?.principal ?? []) : [],
      );
      return [...new Set(holders)].map((principal) => ({
        mount,
        name,
        principal,
        namespace,
        policies: holder.policies,
      }));
    }),
  );
}
