/**
 * Holds the session of the logged-in user. The token is kept in memory and, only if the user asks for it, in session storage, so
 * that it survives a reload but not closing the tab. It is never put into local storage, cookies or URLs, because those outlive
 * the tab.
 */
import { claimDrafts, dropDrafts, saveDrafts } from './drafts.ts';
import { homeStore } from './namespace.ts';
import { clearSecrets } from './secrets.ts';
import { createStore, type Store } from './store.ts';

export type Session = {
  readonly token: string;
  /** The token may not look itself up, so its name, policies and expiry are unknown. */
  readonly isOpaque?: true;
  /** Name to show, as `lookup-self` gives it. */
  readonly displayName: string;
  /** The same for every token of one user. It is only used for comparisons. */
  readonly identity: string;
  /** The token's namespace. It works there and in the descendants. */
  readonly namespace: string;
  readonly policies: readonly string[];
  /** When the token ends, ms since 1970; undefined when it does not. */
  readonly expires: number | undefined;
  readonly renewable: boolean;
};

/**
 * Why there is no session. `never`: nobody has logged in yet. `role`: the cluster changed its role. `again`: an OIDC client needs
 * a new login.
 */
export type Ended = 'never' | 'logout' | 'expired' | 'sealed' | 'role' | 'again';

export type SessionState = { readonly session: Session | undefined; readonly ended: Ended };

const STORAGE_KEY = 'holdfast-token';

export const sessionStore: Store<SessionState> = createStore<SessionState>({
  session: undefined,
  ended: 'never',
});

/** The session's token, or undefined if nobody is logged in. */
export function currentToken(): string | undefined {
  return sessionStore.get().session?.token;
}

export function beginSession(session: Session, keep: boolean): void {
  if (keep) globalThis.sessionStorage?.setItem(STORAGE_KEY, session.token);
  claimDrafts(session.identity);
  homeStore.set(session.namespace);
  sessionStore.set({ session, ended: 'never' });
}

/** New facts about the same token, for example after it was renewed. */
export function updateSession(change: Partial<Omit<Session, 'token'>>): void {
  const { session } = sessionStore.get();
  if (session !== undefined) sessionStore.set({ session: { ...session, ...change }, ended: 'never' });
}

/**
 * Forgets the token and every secret on the screen. Input that was unsaved when the session expired is kept for the same user
 * (`drafts.ts`).
 */
export function forgetSession(ended: Exclude<Ended, 'never'>): void {
  globalThis.sessionStorage?.removeItem(STORAGE_KEY);
  clearSecrets();
  const { session } = sessionStore.get();
  if (ended !== 'expired') dropDrafts();
  else if (session !== undefined) saveDrafts(session);
  if (session !== undefined || ended === 'logout') {
    sessionStore.set({ session: undefined, ended });
  }
}

/** The token a reload left behind, when the user asked to keep it. */
export function storedToken(): string | undefined {
  return globalThis.sessionStorage?.getItem(STORAGE_KEY) ?? undefined;
}
