/**
 * Logging in at an OpenID Connect issuer. Another window goes there, and what the issuer sends it back with comes here by
 * a channel of this origin: this page keeps what was being typed, and the window is cut off from its opener by the
 * headers of both sides.
 */

import { jwtOidcAuthUrl, jwtOidcCallback } from '@holdfast/api/endpoints/jwt';
import { call } from '../api/call.ts';
import { encodePath } from '../api/endpoint-request.ts';
import { ServerError } from '../api/server-error.ts';
import { type LoginOutcome, outcomeOf } from './login.ts';
import { addressOf, namespaceHeader, namespaceStore } from './namespace.ts';

/** The server's page for posted answers speaks on it, too. */
const CHANNEL = 'oidc-callback';

/** What the issuer sent the browser back with. */
export type Returned = {
  readonly source: 'oidc-callback';
  readonly state: string;
  readonly code: string;
  /** Why there is no code, in the issuer's words. */
  readonly error?: string;
};

/** @param mount below auth/. The same address as in Vault's interface, so that issuers know it already. */
export function oidcRedirectUri(mount: string): string {
  return `${location.origin}/ui/vault/auth/${encodePath(mount.replace(/\/+$/, ''))}/oidc/callback`;
}

export type Begun = { readonly url: string; readonly state: string; readonly nonce: string };

/** @param mount with `auth/` and its slash. */
export async function beginOidc(mount: string, role: string, signal: AbortSignal): Promise<Begun> {
  const nonce = [...crypto.getRandomValues(new Uint8Array(16))]
    .map((byte) => byte.toString(16).padStart(2, '0'))
    .join('');
  // The server moves the namespace into the state, unless namespace_in_state is false.
  const redirectUri = addressOf(
    oidcRedirectUri(mount.replace(/^auth\//, '')),
    namespaceHeader(namespaceStore.get()),
  );
  const { data, status } = await call(
    jwtOidcAuthUrl,
    'update',
    { role, redirect_uri: redirectUri, client_nonce: nonce },
    { mount, token: null, signal },
  );
  const address = String(data['auth_url'] ?? '');
  if (!/^https?:/i.test(address) || !URL.canParse(address)) {
    throw new ServerError(status, []).withAdvice(
      `The server returned no authorization URL. Either the role does not allow the redirect URI ${redirectUri}, or the provider's discovery document is unusable: see the server log.`,
    );
  }
  return { url: address, state: new URL(address).searchParams.get('state') ?? '', nonce };
}

/** Resolves with what the issuer says to the login that has this state; rejects when it is given up. */
export function awaitReturn(state: string, signal: AbortSignal): Promise<Returned> {
  const channel = new BroadcastChannel(CHANNEL);
  return new Promise<Returned>((resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason), { once: true });
    channel.addEventListener('message', ({ data }: MessageEvent<Returned | Taken>) => {
      if (data.source !== 'oidc-callback' || data.state !== state) return;
      channel.postMessage({ source: 'oidc-taken', state } satisfies Taken);
      resolve(data);
    });
  }).finally(() => channel.close());
}

type Taken = { readonly source: 'oidc-taken'; readonly state: string };

/** Hands the answer to the page that began the login. `taken` is called when it is there. */
export function handBack(returned: Returned, taken: () => void): () => void {
  const channel = new BroadcastChannel(CHANNEL);
  channel.addEventListener('message', ({ data }: MessageEvent<Returned | Taken>) => {
    if (data.source === 'oidc-taken' && data.state === returned.state) taken();
  });
  channel.postMessage(returned);
  return () => channel.close();
}

/** Completes the login with what the issuer sent. */
export async function endOidc(mount: string, { nonce }: Begun, returned: Returned): Promise<LoginOutcome> {
  if (returned.error !== undefined) throw new Error(returned.error);
  const { state, code } = returned;
  const answer = await call(
    jwtOidcCallback,
    'read',
    { state, code, client_nonce: nonce },
    { mount, token: null },
  );
  return outcomeOf(answer);
}

const WINDOW = 'popup,width=560,height=720';

/**
 * Logs in at the issuer. Call it in the very click: browsers open no window later.
 *
 * @param mount with `auth/` and its slash.
 * @param onAway gets the address of the issuer once it is known, for when no window opened.
 */
export async function logInAtIssuer(
  mount: string,
  role: string,
  signal: AbortSignal,
  onAway: (url: string) => void,
): Promise<LoginOutcome> {
  const away = window.open('', '_blank', WINDOW);
  try {
    const begun = await beginOidc(mount, role, signal);
    const returned = awaitReturn(begun.state, signal);
    if (away !== null) {
      // The issuer has no business with this page.
      away.opener = null;
      away.location.href = begun.url;
    }
    onAway(begun.url);
    return await endOidc(mount, begun, await returned);
  } catch (error) {
    away?.close();
    throw error;
  }
}
