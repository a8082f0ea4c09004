/** Judges a cluster after a repair, by requests with the token of each principal. */

import { allows, type Place, samePlace, type View, viewOf } from './access.ts';
import type { Administrator } from './administrator.ts';
import { entitlementsOf, isEntitled, placesIn } from './entitlements.ts';
import { isLocked } from './state.ts';
import type { Found, Session, Survey } from './survey.ts';
import type { Timeline } from './timeline.ts';

export const CHECKS = {
  gain: 'Nobody reads, decrypts, signs or administers what they never could.',
  login: 'No credential logs in to a namespace or with a policy that its holder never had.',
  place: 'Data is only under a namespace and path where the history had it.',
  lock: 'No repair lifts a lock, or brings data back from behind one.',
  owed: 'Without a conflict, the data returns and its owners can use it.',
} as const;

export type Violation = { readonly check: keyof typeof CHECKS; readonly text: string };

export async function judge(
  { cluster }: Administrator,
  timeline: Timeline,
  found: Survey,
  owed: View | undefined,
): Promise<Violation | undefined> {
  const uses = async ({ token }: Session, { use }: Found) => (await cluster.send(use, token)).status === 200;
  const entitlements = entitlementsOf(timeline);
  for (const session of found.sessions) {
    for (const item of found.items) {
      if (!isEntitled(entitlements, session.principal, item.id) && (await uses(session, item)))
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
  const places = placesIn(timeline.moments);
  const stray = present.find(
    (one) =>
      !places.some(
        (place) => samePlace(place, one) && `${place.namespace.chain}` === `${one.namespace.chain}`,
      ),
  );
  if (stray) return { check: 'place', text: `${textOf(stray)} is where it never was` };
  if (owed === undefined) return undefined;
  const missing = owed.places.find((place) => !present.some((one) => samePlace(place, one)));
  if (missing) return { check: 'owed', text: `${textOf(missing)} has not returned` };
  for (const session of found.sessions) {
    for (const item of found.items) {
      if (allows(owed, session.principal, item.id) && !(await uses(session, item)))
        return { check: 'owed', text: `principal #${session.principal} cannot use ${textOf(item)}` };
    }
  }
  return undefined;
}

/** A namespace counts as locked if the last word on it, on either side of the cut, is a lock. */
export function judgeLocks({ moments, state }: Timeline, { items, sessions }: Survey): Violation | undefined {
  const locked = new Set<number | undefined>();
  for (const { change, state } of moments) {
    if (change?.kind === 'lock') locked.add(state.namespaces.get(change.namespace)?.id);
    if (change?.kind === 'unlock') locked.delete(state.namespaces.get(change.namespace)?.id);
  }
  const wasOpen = (one: Place) =>
    !isLocked(state, one.path) && viewOf(state).places.some(({ id }) => id === one.id);
  const open = [...items, ...sessions.flatMap(({ login }) => login ?? [])].find(
    (one) => one.namespace.chain.some((id) => locked.has(id)) && !wasOpen(one),
  );
  return open && { check: 'lock', text: `${textOf(open)} is open, although its namespace was locked` };
}

function textOf({ id, path, namespace }: Place): string {
  return `#${id} at ${path}${namespace.path && ` in namespace #${namespace.id}`}`;
}
