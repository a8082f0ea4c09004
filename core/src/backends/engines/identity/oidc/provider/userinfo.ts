/** identity/oidc/provider/{name}/userinfo. It shows the user as they are now, while they may still log in to the client. */
import { identityOidcUserinfo } from '@holdfast/api/endpoints/identity-oidc-provider';
import { type Context, route } from '../../../../../model/logical/context.ts';
import type { Response } from '../../../../../model/logical/request.ts';
import { allowsClient } from '../named-key.ts';
import { openAccessToken, openImportedAccessToken } from './access-token.ts';
import { isAssigned } from './assignment.ts';
import { authorizedClaims, currentIdentity } from './authorization.ts';
import { clientById, providers } from './entries.ts';
import {
  invalidRequest,
  NO_PROVIDER,
  NOT_ALLOWED,
  NOT_ASSIGNED,
  OAuthError,
  orOAuthError,
} from './oauth-error.ts';

type Call = Context<typeof identityOidcUserinfo>;

export const userinfoRoute = route(identityOidcUserinfo, { read: respond, update: respond });

function respond(call: Call): Promise<Response> {
  return orOAuthError(userinfo(call), ({ code, message, body }) => {
    if (code === 'access_denied') return { status: 403, bare: body };
    // RFC 6750, 3. A description may name a claim, which can hold any character.
    const description = message.replace(/[^ !#-[\]-~]/g, '');
    const challenge = `Bearer error="${code}",error_description="${description}"`;
    return {
      status: code === 'invalid_token' ? 401 : 400,
      bare: body,
      headers: { 'www-authenticate': challenge },
    };
  });
}

async function userinfo(call: Call): Promise<Response> {
  const { tx, request, fields } = call;
  const { token = '' } = request;
  const authorization = openAccessToken(call, token) ?? (await openImportedAccessToken(call, token));
  const identity = authorization?.provider === fields.name && (await currentIdentity(tx, authorization));
  if (authorization === undefined || !identity) throw new OAuthError('invalid_token', 'permission denied');
  const provider = await providers.get(tx, fields.name);
  if (provider === undefined) throw invalidRequest(NO_PROVIDER);
  const client = await clientById(tx, authorization.clientId);
  if (client === undefined) throw new OAuthError('access_denied', 'client not found');
  if (!(await isAssigned(tx, client, identity))) throw new OAuthError('access_denied', NOT_ASSIGNED);
  if (!allowsClient(provider, client.id)) throw new OAuthError('access_denied', NOT_ALLOWED);
  const claims = await authorizedClaims(call, authorization, provider, identity);
  return { bare: { ...claims, sub: identity.entity.id } };
}
