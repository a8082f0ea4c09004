/** identity/oidc/provider/{name}/authorize and check-redirect. The checks run in Vault's order. */

import {
  identityOidcAuthorize,
  identityOidcCheckRedirect,
} from '@holdfast/api/endpoints/identity-oidc-provider';
import { sameNamespace } from '../../../../../base/namespace.ts';
import { identityOfLogin, loginToken } from '../../../../../model/logical/caller.ts';
import { type Context, type Route, route } from '../../../../../model/logical/context.ts';
import { NO_CONTENT, type Response } from '../../../../../model/logical/request.ts';
import type { TokenEntry } from '../../../../../model/tokens/token.ts';
import type { ReadTx } from '../../../../../storage/barrier/store.ts';
import { noteClusterAddress } from '../config.ts';
import { allowsClient } from '../named-key.ts';
import { OTHER_NAMESPACE } from '../signed-token.ts';
import { isAssigned } from './assignment.ts';
import { neededAliasMetadata, supportedScopes } from './authorization.ts';
import { createCode } from './codes.ts';
import { type Client, clientById, OPENID_SCOPE, providers } from './entries.ts';
import {
  invalidRequest,
  NO_PROVIDER,
  NOT_ALLOWED,
  NOT_ASSIGNED,
  OAuthError,
  orOAuthError,
  required,
} from './oauth-error.ts';
import { parseChallenge } from './pkce.ts';

type Call = Context<typeof identityOidcAuthorize>;

/** Every user may create codes, and each stores its nonce. Libraries send at most 150 characters. */
const NONCE_LENGTH_MAX = 2048;
const SCOPES_MAX = 1000;

/** A native application listens on whatever port is free (RFC 8252, 7.3). */
const LOOPBACK_PORT = /^([a-z][a-z0-9+.-]*:\/\/(?:localhost|127\.0\.0\.1|\[::1\])):\d{1,5}(?=[/?#]|$)/;

export const authorizeRoutes: readonly Route[] = [
  route(identityOidcAuthorize, { read: respond, update: respond }),
  route(identityOidcCheckRedirect, {
    read: ({ tx, fields }) =>
      orOAuthError(
        redirectOf(tx, fields).then(() => NO_CONTENT),
        ({ body }) => ({ status: 400, bare: body }),
      ),
  }),
];

function respond(call: Call): Promise<Response> {
  const { state = '' } = call.fields;
  return orOAuthError(
    authorize(call).then((code) => ({ bare: { code, state } })),
    ({ body }) => ({ status: 400, bare: { ...body, state } }),
  );
}

async function authorize(call: Call): Promise<string> {
  const { tx, fields, caller } = call;
  const { client, redirectUri } = await redirectOf(tx, fields);
  const provider = await providers.get(tx, fields.name);
  if (provider === undefined) throw invalidRequest(NO_PROVIDER);
  if (!allowsClient(provider, client.id)) throw new OAuthError('unauthorized_client', NOT_ALLOWED);
  for (const name of ['request', 'request_uri'] as const)
    if (fields[name]) throw new OAuthError(`${name}_not_supported`, `${name} parameter is not supported`);
  const requested = (fields.scope ?? '').split(' ', SCOPES_MAX);
  if (!requested.includes(OPENID_SCOPE))
    throw invalidRequest(`scope parameter must contain the "${OPENID_SCOPE}" value`);
  if (required('response_type', fields.response_type) !== 'code')
    throw new OAuthError('unsupported_response_type', 'unsupported response_type value');
  const { nonce = '', code_challenge: challenge } = fields;
  if (nonce.length > NONCE_LENGTH_MAX)
    throw invalidRequest(`nonce must not be longer than ${NONCE_LENGTH_MAX} characters`);

  if (!caller?.token.entityId)
    throw new OAuthError('access_denied', 'identity entity must be associated with the request');
  if (!sameNamespace(caller.token.namespace, tx.namespace))
    throw new OAuthError('access_denied', OTHER_NAMESPACE);
  const { template: identity } = await identityOfLogin(tx, caller.token);
  if (!(await isAssigned(tx, client, identity))) throw new OAuthError('access_denied', NOT_ASSIGNED);
  if (challenge === undefined && client.secret === undefined)
    throw invalidRequest('PKCE is required for public clients');

  const scopes = supportedScopes(provider, requested);
  const code = createCode(call, {
    authorization: {
      provider: fields.name,
      clientId: client.id,
      entityId: identity.entity.id,
      scopes,
      aliasMetadata: await neededAliasMetadata(tx, scopes, identity),
    },
    redirectUri,
    nonce,
    challenge: challenge === undefined ? undefined : parseChallenge(challenge, fields.code_challenge_method),
    authTime: await checkedAuthTime(call, caller.token),
  });
  await noteClusterAddress(tx, call);
  return code;
}

/**
 * Validates the client and its redirect URI. A request that fails here must not be redirected, not even with the error (RFC 6749,
 * 4.1.2.1).
 */
async function redirectOf(
  tx: ReadTx,
  fields: Pick<Call['fields'], 'client_id' | 'redirect_uri'>,
): Promise<{ readonly client: Client; readonly redirectUri: string }> {
  if (!fields.client_id) throw new OAuthError('invalid_client_id', 'client_id parameter is required');
  const client = await clientById(tx, fields.client_id);
  if (client === undefined) throw new OAuthError('invalid_client_id', 'client with client_id not found');
  const redirectUri = required('redirect_uri', fields.redirect_uri);
  const wanted = redirectUri.replace(LOOPBACK_PORT, '$1');
  if (!client.redirectUris.some((uri) => uri.replace(LOOPBACK_PORT, '$1') === wanted))
    throw new OAuthError('invalid_redirect_uri', 'redirect_uri is not allowed for the client');
  return { client, redirectUri };
}

/** With max_age: the time of the login, in seconds. Creating a child token is no new login. */
async function checkedAuthTime({ tx, env, fields }: Call, token: TokenEntry): Promise<number | undefined> {
  if (fields.max_age === undefined) return undefined;
  if (fields.max_age < 1) throw invalidRequest('max_age must be greater than zero');
  const { creationTime } = await loginToken(tx, token);
  if (env.clock.now() - creationTime > fields.max_age * 1000)
    throw new OAuthError('max_age_violation', 'active re-authentication is required by max_age');
  return Math.floor(creationTime / 1000);
}
