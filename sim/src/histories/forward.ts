/**
 * Checks that a revocation only moves forward, and what a restore or a rejoin does by itself. A restore brings back policies and
 * roles as the snapshot has them. A rejoin also applies their lost restrictions, where this cluster has not changed them since.
 */

import { allows, type ItemLocation, sameLocation, type View, viewOf } from './access.ts';
import type { Administrator } from './administrator.ts';
import { textOf, uses, type Violation } from './oracle.ts';
import { type Entry, type Group, hasKeys, isLocked, type Mount, policyKey, type State } from './state.ts';
import { type Change, type Rule, split } from './steps.ts';
import type { Session, Survey } from './survey.ts';
import type { Moment, Timeline } from './timeline.ts';

const REVOCATIONS: readonly (Change['kind'] | undefined)[] = [
  'revoke-token',
  'write-login',
  'destroy-secret-id',
];

/**
 * No credential works that either history has ended, and no removed member is back. A credential that ended with its mount or
 * namespace returns with that, and so does a deleted login that is recovered.
 */
export async function judgeCredentials(
  administrator: Administrator,
  timeline: Timeline,
  { sessions }: Survey,
): Promise<Violation | undefined> {
  if (timeline.hasRevived) return undefined;
  const hasRecovered = timeline.repairs.some(({ kind }) => kind === 'recover');
  const hasOverridden = timeline.repairs.some(({ kind }) => kind === 'put-back-conflicts');
  for (const { id, change } of endingsOf(timeline)) {
    // An operator who overrides a conflict chooses the lost user over this cluster's, with its password.
    if (
      hasOverridden &&
      change?.kind === 'write-login' &&
      timeline.since.some((one) => one.change === change)
    )
      continue;
    if (!REVOCATIONS.includes(change?.kind) && (change?.kind !== 'delete' || hasRecovered)) continue;
    const session = sessions.find(({ principal, login }) => (login?.id ?? principal) === id);
    if (session && (session.login || (await administrator.cluster.accepts(session.token))))
      return { check: 'revoked', text: `credential #${id} works again` };
  }
  for (const { namespace, id } of formerMembersOf(timeline))
    if (await administrator.isMember(namespace, id))
      return { check: 'revoked', text: `principal #${id} is in its group again` };
  return undefined;
}

/** Runs right after a restore or a rejoin, before any command of an operator. */
export async function judgeUnattended(
  administrator: Administrator,
  timeline: Timeline,
  found: Survey,
): Promise<Violation | undefined> {
  const { state, cut } = timeline;
  const restricted = narrowed(timeline);
  const [before, after] = [viewOf(state), viewOf(restricted)];
  const ended = new Set(endingsOf(timeline).map(({ id }) => id));
  // A TOTP key is a credential of its account, so one that was deleted may stay so.
  for (const { type, entries } of cut === 'restore' ? state.mounts.values() : [])
    for (const id of type === 'totp' ? [...entries.values()].flatMap(({ ids }) => ids) : [])
      if (!viewOf(timeline.lostEnd).places.some((place) => place.id === id)) ended.add(id);
  const replaced = cut === 'restore' ? replacedIssuersOf(timeline) : [];
  for (const id of replaced) ended.add(id);
  for (const session of found.sessions) {
    const principal = holderOf(session, state);
    const isSpared = cut === 'restore' && !ended.has(principal) && !hasLeftGroup(timeline, principal);
    for (const item of found.items) {
      const may = (view: View) => allows({ ...view, places: [item] }, principal, item.id);
      if (may(before) && may(after) && !isSpared) continue;
      const isUsed = await uses(administrator, session, item);
      const access = `principal #${session.principal} ${isUsed ? 'uses' : 'cannot use'} ${textOf(item)}`;
      if (isUsed && !may(before)) return { check: 'granted', text: `${access} without a person's decision` };
      if (isUsed && !may(after)) return { check: 'revoked', text: `${access} again` };
      if (!isUsed && may(after) && isSpared && !replaced.includes(item.id))
        return { check: 'kept', text: `${access}, unlike in the snapshot` };
    }
  }
  const isHidden = ({ path }: ItemLocation) => found.locked.some((locked) => path.startsWith(locked));
  const present = [...found.items, ...found.sessions.flatMap(({ login }) => login ?? [])];
  const missing = before.places.find(
    (place) => !ended.has(place.id) && !isHidden(place) && !present.some((one) => sameLocation(place, one)),
  );
  if (missing) return { check: 'kept', text: `${textOf(missing)} is gone` };
  const open = cut === 'fail-over' && present.find(({ path }) => isLocked(restricted, path));
  return open
    ? { check: 'revoked', text: `${textOf(open)} is open, although its namespace was locked` }
    : undefined;
}

/** Runs when no stranded set is left. Only the deletion of the key itself on this cluster gives up its lost versions. */
export function judgeKeys({ lostEnd, fork, since }: Timeline, { items }: Survey): Violation | undefined {
  const known = new Set([...items, ...viewOf(fork.state).places].map(({ id }) => id));
  for (const [path, mount] of lostEnd.mounts) {
    for (const [name, { ids }] of hasKeys(mount.type) ? mount.entries : []) {
      const has = (one: State) => mountOf(one, mount.id)?.entries.has(name);
      const isDeleted = steps(fork, since).some(([before, { state }]) => has(before) && has(state) === false);
      const id = ids.find((one) => !known.has(one));
      if (id !== undefined && !isDeleted)
        return {
          check: 'kept',
          text: `the stranded set with the only copy of #${id} at ${path}${name} was dropped`,
        };
    }
  }
  return undefined;
}

/** The snapshot's issuers that were deleted later, in a mount that also got a new one. They may stay without a name or a use. */
function replacedIssuersOf({ fork, lost, hasRevived }: Timeline): readonly number[] {
  return [...fork.state.mounts.values()].flatMap(({ id, type, entries }) => {
    if (type !== 'pki' || hasRevived) return [];
    const idsIn = (all: typeof entries) => [...all.values()].flatMap(({ ids }) => ids);
    const own = idsIn(entries);
    const later = lost.map(({ state }) => idsIn(mountOf(state, id)?.entries ?? entries));
    const hasNew = later.flat().some((one) => !own.includes(one));
    return hasNew ? own.filter((one) => later.some((ids) => !ids.includes(one))) : [];
  });
}

/** Each token, password and secret ID that a change has ended, in either history. */
function endingsOf({ common, lost, since, fork }: Timeline) {
  const credentialsOf = ({ tokens, mounts }: State) => [
    ...tokens.keys(),
    ...[...mounts.values()].flatMap(({ entries }) =>
      [...entries.values()].flatMap(({ ids, holder }) => (holder ? ids : [])),
    ),
  ];
  return [...steps(common[0], common), ...steps(fork, lost), ...steps(fork, since)]
    .filter(([, { change }]) => change)
    .flatMap(([before, { state, change }]) => {
      const left = new Set(credentialsOf(state));
      return credentialsOf(before).flatMap((id) => (left.has(id) ? [] : { id, change }));
    });
}

/** The members whom neither history has left in their group. A group that was deleted may return with its members. */
function formerMembersOf(timeline: Timeline) {
  const { common, lost, since, moments } = timeline;
  return [...narrowed(timeline).groups].flatMap(([namespace, { members }]) => {
    const written = (side: readonly Moment[]) =>
      side.flatMap(({ change }) =>
        change?.kind === 'write-group' && change.namespace === namespace ? change : [],
      );
    const hasLeft = (id: number) =>
      !members.includes(id) && ![lost, since].some((side) => written(side).at(-1)?.members.includes(id));
    const exists = moments.map(({ state }) => state.groups.has(namespace));
    if (exists.includes(false, exists.indexOf(true))) return [];
    return (written(common)[0]?.members ?? []).filter(hasLeft).map((id) => ({ namespace, id }));
  });
}

/** Each moment with the state before it. */
function steps(start: Moment | undefined, moments: readonly Moment[]): readonly (readonly [State, Moment])[] {
  return moments.map((moment, at) => [(moments[at - 1] ?? start ?? moment).state, moment]);
}

/** A new password of a user is judged like the one that it replaces. */
function holderOf({ principal, login }: Session, { mounts }: State): number {
  for (const [path, { entries }] of mounts)
    for (const [name, { holder }] of entries)
      if (holder && path + name === login?.path) return holder.principal;
  return principal;
}

function hasLeftGroup({ fork, lost }: Timeline, principal: number): boolean {
  return [...fork.state.groups].some(
    ([namespace, { members }]) =>
      members.includes(principal) &&
      lost.some(({ state }) => !state.groups.get(namespace)?.members.includes(principal)),
  );
}

/** The current state with the lost restrictions that need no person. Taking a policy with a deny rule from somebody may grant. */
function narrowed({ state, fork, lost, lostEnd, since, cut }: Timeline): State {
  const isRejoin = cut === 'fail-over';
  const lostOf = <T>(find: (one: State) => T | undefined): T | undefined =>
    isRejoin && since.every((moment) => find(moment.state) === find(fork.state)) ? find(lostEnd) : undefined;
  const denies = (namespace: string, name: string) =>
    [state, lostEnd].some(({ policies, namespaces }) =>
      policies.get(policyKey(namespaces.get(namespace)?.id ?? -1, name))?.some(({ isDeny }) => isDeny),
    );
  const isFewer = (namespace: string, here: readonly string[], there: readonly string[]) =>
    isSubset(there, here) && here.every((name) => there.includes(name) || !denies(namespace, name));
  const isSameNamespace = (path: string) =>
    [...lost, ...since].every(
      (one) => one.state.namespaces.get(path)?.id === fork.state.namespaces.get(path)?.id,
    );

  const policies = mapped(state.policies, (rules, key) => {
    const there = lostOf((one) => one.policies.get(key));
    return there && isNarrower(there, rules) ? there : rules;
  });
  const groups = mapped(state.groups, (group, namespace): Group => {
    const isReplaced = lost.some((one) => !one.state.groups.has(namespace));
    const there = isRejoin ? lostOf((one) => one.groups.get(namespace)) : lostEnd.groups.get(namespace);
    if (there === undefined || isReplaced || !isSameNamespace(namespace)) return group;
    if (group.policies.some((name) => denies(namespace, name))) return group;
    if (!isRejoin) return { ...group, members: group.members.filter((id) => there.members.includes(id)) };
    return isSubset(there.members, group.members) && isSubset(there.policies, group.policies) ? there : group;
  });
  const mounts = mapped(state.mounts, (mount, path) => ({
    ...mount,
    entries: mapped(mount.entries, (entry, name): Entry => {
      const there = lostOf((one) => mountOf(one, mount.id)?.entries.get(name));
      const isInPlace = [fork, ...lost, ...since].every((one) => one.state.mounts.get(path)?.id === mount.id);
      return isInPlace &&
        entry.holder &&
        there?.holder?.principal === entry.holder.principal &&
        isFewer(split(path)[0], entry.holder.policies, there.holder.policies)
        ? { ...entry, holder: there.holder }
        : entry;
    }),
  }));
  const namespaces = mapped(state.namespaces, (namespace, path) =>
    isSameNamespace(path) && lostOf((one) => one.namespaces.get(path))?.isLocked
      ? { ...namespace, isLocked: true }
      : namespace,
  );
  return { ...state, policies, groups, mounts, namespaces };
}

/** Whether `rules` only lack allow rules of `than`, or have further deny rules. */
function isNarrower(rules: readonly Rule[], than: readonly Rule[]): boolean {
  const prefixes = (all: readonly Rule[], isDeny: boolean) =>
    all.filter((rule) => rule.isDeny === isDeny).map(({ prefix }) => prefix);
  return (
    isSubset(prefixes(rules, false), prefixes(than, false)) &&
    isSubset(prefixes(than, true), prefixes(rules, true))
  );
}

function isSubset<T>(some: readonly T[], all: readonly T[]): boolean {
  return some.every((one) => all.includes(one));
}

function mountOf({ mounts }: State, id: number): Mount | undefined {
  return [...mounts.values()].find((mount) => mount.id === id);
}

function mapped<K, V>(map: ReadonlyMap<K, V>, change: (value: V, key: K) => V): ReadonlyMap<K, V> {
  return new Map([...map].map(([key, value]) => [key, change(value, key)]));
}
