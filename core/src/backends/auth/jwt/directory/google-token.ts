/**
 * Access tokens for Google's Directory API. The server's own token goes only to Google's fixed hosts. No message quotes
 * `gsuite_service_account`, because what looks like a path may be a damaged key.
 */
import { type Bytes, toBase64Url, utf8 } from '../../../../base/bytes.ts';
import { jsonObject, signedJws } from '../../../../base/jws.ts';
import type { AmbientGoogle, GoogleToken } from '../../../../base/outside.ts';
import { textAt } from '../../../../base/parsed.ts';
import { Fault } from '../../../../base/refusal.ts';
import { pooledCache } from '../../../../model/logical/instance.ts';
import type { Json } from '../../../../model/logical/request.ts';
import type { FetchContext } from '../../jose/fetch.ts';
import { encodeForm } from '../oidc/address.ts';
import { hasInlineKey, type Workspace } from '../provider.ts';
import { authorized, call, Rejected } from './pages.ts';

/** The scopes that Vault requests, so that its domain-wide delegation stays valid. */
const SCOPES = ['group', 'user'].map(
  (kind) => `https://www.googleapis.com/auth/admin.directory.${kind}.readonly`,
);
const IAM_SCOPES = ['https://www.googleapis.com/auth/cloud-platform'];
const TOKEN_URL = 'https://oauth2.googleapis.com/token';
const ACCOUNTS_URL = 'https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts/';
const LIFETIME_SECONDS = 3600;
/** Google refuses an assertion from the future. */
const SKEW_SECONDS = 10;
/** A cached token must outlive the login that uses it. */
const MARGIN_MS = 120_000;
const CACHED_CHARACTERS_MAX = 1024 * 1024;

const tokensOf = pooledCache<GoogleToken>(CACHED_CHARACTERS_MAX);

/** Runs `work` again with a new token if Google no longer accepts the cached one. */
export async function withGoogleToken<T>(
  external: FetchContext,
  workspace: Workspace,
  work: (token: string) => Promise<T>,
): Promise<T> {
  const { crypto, clock } = external.env;
  // Throws if the mount may not use the server's credentials. It precedes the cache lookup, because a mount that has moved to a
  // namespace keeps its cache but loses that right.
  if (!hasInlineKey(workspace)) ambientOf(external);
  const key = await serviceAccountKey(external, workspace);
  const name = toBase64Url(crypto.sha256(utf8(JSON.stringify([key, workspace.admin, workspace.principal]))));
  const tokens = tokensOf(external.instance);
  const cached = tokens.get(name);
  try {
    if (cached !== undefined && cached.expiresAt - MARGIN_MS > clock.now()) return await work(cached.token);
  } catch (failure) {
    if (!(failure instanceof Rejected && failure.status === 401)) throw failure;
    tokens.delete(name);
  }
  const fresh = await (key === undefined
    ? tokenOfServer(external, workspace)
    : tokenOfKey(external, key, workspace));
  if (fresh.token === '') throw new Fault('Google issued no access token');
  tokens.set(name, fresh, name.length + fresh.token.length);
  return work(fresh.token);
}

/** Loads the service account key, or returns undefined if none is configured. Throws Fault. */
export async function serviceAccountKey(
  external: FetchContext,
  workspace: Workspace,
): Promise<Json | undefined> {
  const { serviceAccount } = workspace;
  if (serviceAccount === '') return undefined;
  const bytes: Bytes | undefined = hasInlineKey(workspace)
    ? utf8(serviceAccount)
    : await ambientOf(external).keyFile(serviceAccount);
  const key = bytes && jsonObject(toBase64Url(bytes));
  if (key?.['type'] === 'service_account') return key;
  throw new Fault(
    'gsuite_service_account is neither a service account key in JSON nor the path of one on this node',
  );
}

/** Returns the server's own Google credentials and key files. Throws Fault if this mount may not use them. */
function ambientOf({ outside }: FetchContext): AmbientGoogle {
  if (outside.google !== undefined) return outside.google;
  throw new Fault(
    "this mount cannot use the server's Google credentials or files: set gsuite_service_account to the key itself",
  );
}

async function tokenOfKey(external: FetchContext, key: Json, { admin }: Workspace): Promise<GoogleToken> {
  const { keys } = external.env.crypto;
  const pair = keys.read(textAt(key, 'private_key'));
  const privateKey = pair?.kind === 'rsa' ? pair.privateKey : undefined;
  if (privateKey === undefined) throw new Fault('gsuite_service_account has no RSA private key');
  const url = textAt(key, 'token_uri') || TOKEN_URL;
  const assertion = await signedJws(
    { alg: 'RS256', typ: 'JWT', kid: textAt(key, 'private_key_id') || undefined },
    assertedClaims(external, textAt(key, 'client_email'), admin, url),
    (message) => keys.sign(privateKey, { kind: 'rsa-pkcs1v15', hash: 'sha2-256' }, message),
  );
  return redeem(external, url, assertion);
}

async function tokenOfServer(external: FetchContext, { principal, admin }: Workspace): Promise<GoogleToken> {
  if (principal === '') return ambientOf(external).token(SCOPES);
  const { token } = await ambientOf(external).token(IAM_SCOPES);
  const account = ACCOUNTS_URL + encodeURIComponent(principal).replace('%40', '@');
  if (admin === '') {
    const body = { scope: SCOPES, lifetime: `${LIFETIME_SECONDS}s` };
    const issued = await call(external, authorized(token, `${account}:generateAccessToken`, body));
    return { token: textAt(issued, 'accessToken'), expiresAt: Date.parse(textAt(issued, 'expireTime')) || 0 };
  }
  const payload = JSON.stringify(assertedClaims(external, principal, admin, TOKEN_URL));
  const signed = await call(external, authorized(token, `${account}:signJwt`, { payload }));
  return redeem(external, TOKEN_URL, textAt(signed, 'signedJwt'));
}

function assertedClaims({ env }: FetchContext, iss: string, sub: string, aud: string): Json {
  const iat = Math.floor(env.clock.now() / 1000) - SKEW_SECONDS;
  return { iss, ...(sub && { sub }), aud, scope: SCOPES.join(' '), iat, exp: iat + LIFETIME_SECONDS };
}

/** Exchanges an assertion for an access token (RFC 7523, section 2.1). */
async function redeem(external: FetchContext, url: string, assertion: string): Promise<GoogleToken> {
  const issued = await call(external, {
    method: 'POST',
    url,
    headers: { 'content-type': 'application/x-www-form-urlencoded' },
    body: encodeForm({ grant_type: 'urn:ietf:params:oauth:grant-type:jwt-bearer', assertion }),
  });
  const seconds = typeof issued['expires_in'] === 'number' ? issued['expires_in'] : 0;
  return { token: textAt(issued, 'access_token'), expiresAt: external.env.clock.now() + seconds * 1000 };
}
