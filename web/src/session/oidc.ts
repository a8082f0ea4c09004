/**
 * Logs in at an OpenID Connect issuer. A second window goes to the issuer, and passes the callback parameters to this page over a
 * same-origin channel. That way this page keeps its unsaved input. A channel is used because the security headers of both sites
 * disconnect the window from its opener.
 */

import { jwtOidcAuthUrl, jwtOidcCallback } from '@holdfast/api/endpoints/jwt';
import { call } from '../api/call.ts';
import { encodePath } from '../api/endpoint-request.ts';
import { ServerError } from '../api/server-error.ts';
import { type LoginOutcome, outcomeOf } from './login.ts';
import { addressOf, namespaceHeader, namespaceStore } from './namespace.ts';

/** The server's page for posted responses uses this channel too. */
const CHANNEL = 'oidc-callback';

/** The parameters of the issuer's callback. */
export type OidcCallbackParams = {
  readonly source: 'oidc-callback';
  readonly state: string;
  readonly code: string;
  /** Why there is no code, in the issuer's words. */
  readonly error?: string;
};

/**
 * Returns the redirect URI for the auth method at `mount` (below auth/). It is the same as in Vault's UI, so that issuers know it
 * already.
 */
export function oidcRedirectUri(mount: string): string {
  return `${location.origin}/ui/vault/auth/${encodePath(mount.replace(/\/+$/, ''))}/oidc/callback`;
}

export type PendingOidcLogin = { readonly url: string; readonly state: string; readonly nonce: string };

/** Requests the issuer's authorization URL. `mount` includes `auth/` and its trailing slash. */
export async function beginOidc(mount: string, role: string, signal: AbortSignal): Promise<PendingOidcLogin> {
  const nonce = crypto.getRandomValues(new Uint8Array(16)).toHex();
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

/** Resolves with the callback of the login that has this state. Rejects when it is aborted. */
export function awaitCallback(state: string, signal: AbortSignal): Promise<OidcCallbackParams> {
  const channel = new BroadcastChannel(CHANNEL);
  return new Promise<OidcCallbackParams>((resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason), { once: true });
    channel.addEventListener('message', ({ data }: MessageEvent<OidcCallbackParams | Taken>) => {
      if (data.source !== 'oidc-callback' || data.state !== state) return;
      channel.postMessage({ source: 'oidc-taken', state } satisfies Taken);
      resolve(data);
    });
  }).finally(() => channel.close());
}

type Taken = { readonly source: 'oidc-taken'; readonly state: string };

/** Passes the callback to the page that began the login. `onReceived` is called when that page has received it. */
export function deliverCallback(returned: OidcCallbackParams, onReceived: () => void): () => void {
  const channel = new BroadcastChannel(CHANNEL);
  channel.addEventListener('message', ({ data }: MessageEvent<OidcCallbackParams | Taken>) => {
    if (data.source === 'oidc-taken' && data.state === returned.state) onReceived();
  });
  channel.postMessage(returned);
  return () => channel.close();
}

/** Completes the login with what the issuer sent. */
export async function endOidc(
  mount: string,
  { nonce }: PendingOidcLogin,
  returned: OidcCallbackParams,
): Promise<LoginOutcome> {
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
 * Logs in at the issuer. Call it directly in the click handler, because browsers block windows that open later. `mount` includes
 * `auth/` and its slash. `onIssuerUrl` gets the issuer's URL once it is known, in case no window opened.
 */
export async function logInAtIssuer(
  mount: string,
  role: string,
  signal: AbortSignal,
  onIssuerUrl: (url: string) => void,
): Promise<LoginOutcome> {
  const popup = window.open('', '_blank', WINDOW);
  try {
    const begun = await beginOidc(mount, role, signal);
    const returned = awaitCallback(begun.state, signal);
    if (popup !== null) {
      // The issuer must have no access to this page.
      popup.opener = null;
      popup.location.href = begun.url;
    }
    onIssuerUrl(begun.url);
    return await endOidc(mount, begun, await returned);
  } catch (error) {
    popup?.close();
    throw error;
  }
}
