/**
 * One session for all tabs of a browser, when the user asks for it. The token passes from tab to tab over a same-origin channel,
 * so it is gone with the last tab. Local storage holds only the "mark": a random ID of the shared session. A logout removes it,
 * so a tab that was suspended meanwhile notices the logout.
 */
import { beginSession, forgetSession, type Session, sessionStore, updateSession } from './session.ts';
import { createStore, type Store } from './store.ts';

const MARK = 'holdfast-shared';
/** How long a new tab waits before it shows the login. A later response still logs it in. */
const RESPONSE_MS_MAX = 500;

type Message = 'ask' | { readonly mark: string; readonly session: Session };

export const sharedStore: Store<boolean> = createStore(false);

let channel: BroadcastChannel | undefined;
/** The mark of the session that this tab left, so that an offer still in flight cannot bring it back. */
let leftMark: string | null = null;

/** Listens to the other tabs. Call it once, before a stored token is resumed. */
export function watchTabs(): void {
  channel = new BroadcastChannel(MARK);
  channel.addEventListener('message', ({ data }: MessageEvent<Message>) =>
    data === 'ask' ? broadcastSession() : adoptSession(data),
  );
  window.addEventListener('storage', leaveIfEnded);
  sessionStore.subscribe(followSession);
  setMark(sessionStorage.getItem(MARK));
  leaveIfEnded();
}

/** Resolves when another tab has given its session, or none does. */
export async function joinTabs(): Promise<void> {
  if (sessionStore.get().session !== undefined) return;
  // Remove the mark of a session that did not survive the reload, or the next login would be shared too.
  sessionStorage.removeItem(MARK);
  sharedStore.set(false);
  if (localStorage.getItem(MARK) === null) return;
  await new Promise((answered) => {
    setTimeout(answered, RESPONSE_MS_MAX);
    channel?.addEventListener('message', answered, { once: true });
    channel?.postMessage('ask');
  });
}

export function shareSession(): void {
  const { session } = sessionStore.get();
  if (session === undefined) return;
  const mark = crypto.getRandomValues(new Uint32Array(2)).join('-');
  localStorage.setItem(MARK, mark);
  setMark(mark);
  beginSession(session, true);
}

/** Stops sharing the session, which logs the other tabs out. */
export function stopSharing(): void {
  setMark(null);
  localStorage.removeItem(MARK);
}

function setMark(mark: string | null): void {
  leftMark = mark === null ? (sessionStorage.getItem(MARK) ?? leftMark) : null;
  if (mark === null) sessionStorage.removeItem(MARK);
  else sessionStorage.setItem(MARK, mark);
  sharedStore.set(mark !== null);
}

function followSession(): void {
  const { session, ended } = sessionStore.get();
  if (session !== undefined) broadcastSession();
  else if (ended === 'logout' && sharedStore.get()) stopSharing();
  else setMark(null);
}

function broadcastSession(): void {
  const { session } = sessionStore.get();
  const mark = sessionStorage.getItem(MARK);
  if (session !== undefined && mark !== null && mark === localStorage.getItem(MARK))
    channel?.postMessage({ mark, session });
}

/** Adopts a session that another tab has broadcast. A tab with a login of its own keeps it. */
function adoptSession({ mark, session }: Exclude<Message, 'ask'>): void {
  const own = sessionStore.get().session;
  if (own === undefined && mark !== leftMark) {
    setMark(mark);
    beginSession(session, true);
  } else if (own?.token === session.token && (session.expires ?? 0) > (own.expires ?? 0)) {
    updateSession({ expires: session.expires });
  }
}

function leaveIfEnded(): void {
  if (!sharedStore.get() || sessionStorage.getItem(MARK) === localStorage.getItem(MARK)) return;
  setMark(null);
  forgetSession('logout');
}
