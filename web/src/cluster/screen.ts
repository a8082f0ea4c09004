/**
 * Chooses the screen that matches the cluster's state. The order is Vault's: initialise, unseal, DR secondary, log in, everything
 * else. Pure, and tested for all pairs.
 */
import { isBatchToken } from '../session/secrets.ts';
import type { DrStatus, Seal } from './facts.ts';

export type Screen =
  | 'connecting'
  | 'uninitialized'
  | 'sealed'
  /** Serves no clients; its pages need no login. */
  | 'dr-secondary'
  /** A former primary that serves nobody until it is demoted or disabled. */
  | 'fenced'
  | 'login'
  | 'app';

/** The screen that a route belongs to. Pages of `unsealed` need no login, and outlive a change of role. */
export type RouteScreen = Screen | 'unsealed';

export type Facts = {
  /** Undefined before the first response. */
  readonly seal: Seal | undefined;
  /** Undefined while the server does not report it: sealed, or disabled. */
  readonly dr: DrStatus | undefined;
  /** Defined while the listener hides the status from this page. */
  readonly locked?: Locked | undefined;
};

/** What is known when a listener shows the replication status only to a valid token, and this page has none. */
export type Locked = {
  /** As far as sys/health shows it. */
  readonly role: 'primary' | 'secondary' | 'fenced' | 'other';
  /** True if a token was sent and rejected. */
  readonly isRefused: boolean;
};

export function screenFor(facts: Facts, loggedIn: boolean): Screen {
  if (facts.seal === undefined) return 'connecting';
  if (!facts.seal.initialized) return 'uninitialized';
  if (facts.seal.sealed) return 'sealed';
  if ((facts.dr ?? facts.locked)?.role === 'fenced') return 'fenced';
  if (facts.dr?.mode === 'secondary' || facts.locked?.role === 'secondary') return 'dr-secondary';
  return loggedIn ? 'app' : 'login';
}

/**
 * Whether the page at `path` has nothing to show without the replication status. The page on which key holders enter their shares
 * works without it.
 */
export function needsStatus(path: string): boolean {
  return /^\/(?:dr|dr-secondary|fenced)(?:\/|$)/.test(path) && path !== '/dr/key';
}

/** The home page of each screen. */
export const HOME: Readonly<Record<Screen, string>> = {
  connecting: '/',
  uninitialized: '/init',
  sealed: '/unseal',
  'dr-secondary': '/dr-secondary',
  fenced: '/fenced',
  login: '/login',
  app: '/',
};

/**
 * Returns the URL to redirect to from `path` (with its query), or undefined to stay. `owner` is the screen of its route;
 * undefined means no such route, for which the app has its own page. A link that cannot open yet waits in `next` for the unseal,
 * the promotion and the login.
 */
export function redirectFor(
  screen: Screen,
  owner: RouteScreen | undefined,
  path: string,
  next: string | undefined,
): string | undefined {
  if (screen === 'connecting' || owner === screen) return undefined;
  if (owner === 'unsealed' && screen !== 'uninitialized' && screen !== 'sealed') return undefined;
  if (screen === 'app' && owner === undefined) return undefined;
  const isOfApp = owner === 'app' || owner === undefined;
  // Try the link in `next` again. If it belongs to yet another screen, the next call defers it again.
  const wanted = isOfApp ? undefined : safeNext(next);
  if (wanted !== undefined) return wanted;
  const waits = isOfApp
    ? screen !== 'uninitialized'
    : screen === 'sealed' && owner !== 'login' && owner !== 'uninitialized';
  return waits && path !== '/' ? `${HOME[screen]}?next=${encodeURIComponent(path)}` : HOME[screen];
}

/** Accepts only a local path with its query, so that a link cannot name another host. */
export function safeNext(next: string | undefined): string | undefined {
  return next !== undefined && /^\/(?![/\\])[\w./%~@:+\u0080-\uffff-]*(?:\?[\w./%~@:+=&-]*)?$/.test(next)
    ? next
    : undefined;
}

/**
 * Whether a change to this screen ends the session: a token from before the cluster became a secondary is unknown there, and a
 * sealed cluster needs a new login. An unreachable cluster changes nothing.
 */
export function endsSession(to: Screen): boolean {
  return to === 'uninitialized' || to === 'sealed' || to === 'dr-secondary';
}

/**
 * The token that stays in memory when the screen changes, so that nobody enters it twice. A batch token works in every role.
 * An operation token demotes a fenced primary, and then connects it to its successor.
 */
export function retainedToken(from: Screen, to: Screen, token: string | undefined): string | undefined {
  if (from === 'fenced' && to === 'dr-secondary') return token;
  const isKept = to === 'fenced' || to === 'dr-secondary' || (from === 'dr-secondary' && to === 'login');
  return from !== to && isKept && isBatchToken(token) ? token : undefined;
}
