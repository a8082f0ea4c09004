/**
 * Chooses the screen that matches the cluster's state. A screen is the group of pages that can be used in one state. The order of
 * precedence is Vault's: initialize, unseal, DR secondary, log in, everything else. Pure.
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
 * Returns the URL to redirect to from `path` (with its query), or undefined to stay. `owner` is the screen that the path's route
 * belongs to, or undefined for an unknown route, which shows "not found" after login. A link that cannot be opened yet is saved
 * in the `next` parameter, and opened after the unseal, promotion or login.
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
 * Returns `token` if it should stay in memory when the screen changes, so that the user need not enter it again. A batch token is
 * kept, because it works in every role. Any token is kept when a fenced primary becomes a secondary, because the next step is to
 * connect it to the new primary.
 */
export function retainedToken(from: Screen, to: Screen, token: string | undefined): string | undefined {
  if (from === 'fenced' && to === 'dr-secondary') return token;
  const isKept = to === 'fenced' || to === 'dr-secondary' || (from === 'dr-secondary' && to === 'login');
  return from !== to && isKept && isBatchToken(token) ? token : undefined;
}
