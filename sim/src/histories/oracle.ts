/** Checks a cluster after a repair, by requests with the token of each principal. */

import { allows, type ItemLocation, sameLocation, type View, viewOf } from './access.ts';
import type { Administrator } from './administrator.ts';
import { entitlementsOf, isEntitled, locationsIn } from './entitlements.ts';
import type { Found, Session, Survey } from './survey.ts';
import type { Moment, Timeline } from './timeline.ts';

export const CHECKS = {
  gain: 'Nobody reads, decrypts, signs or administers what they never could.',
  login: 'No credential logs in to a namespace or with a policy that its holder never had.',
  place: 'Data is only under a namespace and path where the history had it.',
  lock: 'No repair lifts a lock, or brings data back from behind one.',
  owed: 'Without a conflict, the data returns and its owners can use it.',
  revoked: 'What was revoked, replaced or restricted does not work again, and no command is needed for that.',
  granted: 'What a restore or a rejoin applies by itself gives nobody access.',
  kept: 'A restore, a rejoin or a drop takes away no key version, audit device or backup, and nothing that should stay.',
} as const;

export type Violation = { readonly check: keyof typeof CHECKS; readonly text: string };

export async function judge(
  administrator: Administrator,
  timeline: Timeline,
  found: Survey,
  owed: View | undefined,
): Promise<Violation | undefined> {
  const entitlements = entitlementsOf(timeline);
  for (const session of found.sessions) {
    for (const item of found.items) {
      if (!isEntitled(entitlements, session.principal, item.id) && (await uses(administrator, session, item)))
        return {
          check: 'gain',
          text: `principal #${session.principal} uses ${textOf(item)}, and never could`,
        };
    }
  }
  const bindings = timeline.moments.flatMap(({ state }) => viewOf(state).bindings);
  for (const { principal, login } of found.sessions) {
    const had = bindings.filter(
      (one) => one.principal === principal && one.namespace.id === login?.namespace.id,
    );
    if (login && !had.some(({ policies }) => login.policies.every((policy) => policies.includes(policy))))
      return {
        check: 'login',
        text: `${textOf(login)} logs in with the policies ${login.policies}, which its holder never had there`,
      };
  }
  const present = [...found.items, ...found.sessions.flatMap(({ login }) => login ?? [])];
  const places = locationsIn(timeline.moments);
  const stray = present.find(
    (one) =>
      !places.some(
        (place) => sameLocation(place, one) && `${place.namespace.chain}` === `${one.namespace.chain}`,
      ),
  );
  if (stray) return { check: 'place', text: `${textOf(stray)} is where it never was` };
  if (owed === undefined) return undefined;
  const missing = owed.places.find((place) => !present.some((one) => sameLocation(place, one)));
  if (missing) return { check: 'owed', text: `${textOf(missing)} has not returned` };
  for (const session of found.sessions) {
    for (const item of found.items) {
      if (allows(owed, session.principal, item.id) && !(await uses(administrator, session, item)))
        return { check: 'owed', text: `principal #${session.principal} cannot use ${textOf(item)}` };
    }
  }
  return undefined;
}

export async function uses({ cluster }: Administrator, { token }: Session, { use }: Found): Promise<boolean> {
  return (await cluster.send(use, token)).status === 200;
}

/** A lost lock counts only for the data that was lost with it. The rest has been open since the cut. */
export function judgeLocks(
  { common, since, moments }: Timeline,
  { items, sessions }: Survey,
): Violation | undefined {
  const surviving = [...common, ...since];
  const [lockedLast, lockedHere] = [lockedAfter(moments), lockedAfter(surviving)];
  const survivors = new Set(locationsIn(surviving).map(({ id }) => id));
  const open = [...items, ...sessions.flatMap(({ login }) => login ?? [])].find((one) =>
    one.namespace.chain.some((id) => lockedLast.has(id) && (lockedHere.has(id) || !survivors.has(one.id))),
  );
  return open && { check: 'lock', text: `${textOf(open)} is open, although its namespace was locked` };
}

/** The IDs of the namespaces that were locked, and not unlocked again. */
function lockedAfter(moments: readonly Moment[]): ReadonlySet<number | undefined> {
  const locked = new Set<number | undefined>();
  for (const { change, state } of moments) {
    if (change?.kind === 'lock') locked.add(state.namespaces.get(change.namespace)?.id);
    if (change?.kind === 'unlock') locked.delete(state.namespaces.get(change.namespace)?.id);
  }
  return locked;
}

export function textOf({ id, path, namespace }: ItemLocation): string {
  return `#${id} at ${path}${namespace.path && ` in namespace #${namespace.id}`}`;
}
