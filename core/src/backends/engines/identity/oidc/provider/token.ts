/**
 * identity/oidc/provider/{name}/token.
 *
 * The ID token is signed in the transaction that spends the code, so no token exists for a code that is still valid. Only the
 * holder of a valid code gets that far, and a signature takes about a millisecond on another thread.
 */
import { identityOidcProviderToken } from '@holdfast/api/endpoints/identity-oidc-provider';
import { equalConstantTime, fromBase64, text, toBase64Url, utf8 } from '../../../../../base/bytes.ts';
import type { Env } from '../../../../../base/env.ts';
import { seconds } from '../../../../../base/time.ts';
import { type Context, route } from '../../../../../model/logical/context.ts';
import type { Response } from '../../../../../model/logical/request.ts';
import { ALGORITHMS, allowsClient, getNamedKey, type KeyPair } from '../named-key.ts';
import { signedToken, standardClaims } from '../signed-token.ts';
import { createAccessToken } from './access-token.ts';
import { isAssigned } from './assignment.ts';
import { authorizedClaims, currentIdentity } from './authorization.ts';
import { type CodeRequest, spendCode } from './codes.ts';
import { type Client, clientById, providers } from './entries.ts';
import {
  invalidRequest,
  NO_PROVIDER,
  NOT_ALLOWED,
  NOT_ASSIGNED,
  OAuthError,
  orOAuthError,
  required,
} from './oauth-error.ts';
import { checkVerifier } from './pkce.ts';
import { providerUrls } from './provider.ts';

type Call = Context<typeof identityOidcProviderToken>;

/** RFC 6749, 5.1. */
const HEADERS = { 'cache-control': 'no-store', pragma: 'no-cache' } as const;

export const tokenRoute = route(identityOidcProviderToken, {
  update: (call) =>
    orOAuthError(exchange(call), ({ code, body }) =>
      code === 'invalid_client'
        ? { status: 401, bare: body, headers: { ...HEADERS, 'www-authenticate': 'Basic' } }
        : { status: 400, bare: body, headers: HEADERS },
    ),
});

async function exchange(call: Call): Promise<Response> {
  const { tx, env, fields } = call;
  const provider = await providers.get(tx, fields.name);
  if (provider === undefined) throw invalidRequest(NO_PROVIDER);
  const client = await authenticatedClient(call);
  if (!allowsClient(provider, client.id)) throw new OAuthError('invalid_client', NOT_ALLOWED);
  const key = await getNamedKey(tx, client.key);
  if (key?.pairs === undefined || !allowsClient(key, client.id))
    throw new OAuthError('invalid_client', 'client is not authorized to use the key');
  if (required('grant_type', fields.grant_type) !== 'authorization_code')
    throw new OAuthError('unsupported_grant_type', 'unsupported grant_type value');

  const code = required('code', fields.code);
  const { authorization, challenge, nonce, authTime } = await spentFor(call, client, code);
  const identity = await currentIdentity(tx, authorization);
  if (identity === undefined || !(await isAssigned(tx, client, identity))) throw invalidRequest(NOT_ASSIGNED);
  checkVerifier(env, challenge, fields.code_verifier);

  const { signing } = key.pairs;
  const accessToken = createAccessToken(call, authorization, client.accessTokenTtlMs);
  const idToken = await signedToken(env, signing, {
    ...(await authorizedClaims(call, authorization, provider, identity)),
    ...standardClaims({
      namespace: tx.namespace,
      issuer: (await providerUrls(tx, call, fields.name, provider)).issuer,
      clientId: client.id,
      entityId: identity.entity.id,
      now: env.clock.now(),
      ttlMs: client.idTokenTtlMs,
    }),
    at_hash: halfHash(env, signing, accessToken),
    c_hash: halfHash(env, signing, code),
    ...(nonce !== '' && { nonce }),
    ...(authTime !== undefined && { auth_time: authTime }),
  });
  return {
    bare: {
      access_token: accessToken,
      expires_in: seconds(client.accessTokenTtlMs),
      id_token: idToken,
      token_type: 'Bearer',
    },
    headers: HEADERS,
  };
}

/** Consumes the code, even if it turns out to belong to another request: it has leaked then. */
async function spentFor(call: Call, client: Client, code: string): Promise<CodeRequest> {
  const { fields } = call;
  const request = await spendCode(call, code);
  if (request === undefined) throw invalidGrant('authorization grant is invalid or expired');
  const { clientId, provider } = request.authorization;
  if (clientId !== client.id) throw invalidGrant('authorization code was not issued to the client');
  if (provider !== fields.name) throw invalidGrant('authorization code was not issued by the provider');
  if (required('redirect_uri', fields.redirect_uri) !== request.redirectUri)
    throw invalidGrant('redirect_uri does not match the redirect_uri used in the authorization request');
  return request;
}

function invalidGrant(description: string): OAuthError {
  return new OAuthError('invalid_grant', description);
}

/** The left half of the hash that the signature uses (OpenID Connect Core, 3.1.3.6). Ed25519 uses SHA-512. */
function halfHash({ crypto }: Env, { publicKey }: KeyPair, value: string): string {
  const { scheme } = ALGORITHMS[publicKey.alg];
  const hash = crypto.digest(
    'hash' in scheme && scheme.hash !== 'none' ? scheme.hash : 'sha2-512',
    utf8(value),
  );
  return toBase64Url(hash.subarray(0, hash.length / 2));
}

type Credentials = readonly [id: string | undefined, secret: string | undefined];

/**
 * Authenticates the client at the token endpoint (RFC 6749, 2.3.1). HTTP Basic wins over the body, as in Vault. A public client is
 * only identified: PKCE proves that the code is its own.
 */
async function authenticatedClient({
  tx,
  env: { crypto },
  request,
  fields,
}: Context<typeof identityOidcProviderToken>): Promise<Client> {
  const [id, secret = ''] = parseBasic(request.basicCredentials) ?? [fields.client_id, fields.client_secret];
  const client = await clientById(tx, required('client_id', id));
  // Hashes have one length, so the time of the comparison says nothing about the secret.
  const matches = (own: string) => equalConstantTime(crypto.sha256(utf8(own)), crypto.sha256(utf8(secret)));
  if (client === undefined || (client.secret !== undefined && !matches(client.secret)))
    throw new OAuthError('invalid_client', 'client failed to authenticate');
  return client;
}

/** Both halves are form-encoded, and some libraries encode even "_". Undefined for a malformed header. */
function parseBasic(encoded: string | undefined): Credentials | undefined {
  const bytes = encoded === undefined ? undefined : fromBase64(encoded);
  if (bytes === undefined) return undefined;
  try {
    const pair = text(bytes);
    const at = pair.indexOf(':');
    if (at < 0) return undefined;
    return [decodeURIComponent(pair.slice(0, at)), decodeURIComponent(pair.slice(at + 1))];
  } catch {
    // Invalid UTF-8, or a broken escape.
    return undefined;
  }
}
