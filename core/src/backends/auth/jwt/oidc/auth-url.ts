/**
 * auth/<mount>/oidc/auth_url.
 *
 * The endpoint is unauthenticated, so an invalid redirect URI gives an empty URL, as in Vault, and an outage a bare 500. The
 * reason is logged.
 */
import { jwtOidcAuthUrl } from '@holdfast/api/endpoints/jwt';
import { toBase64Url, utf8 } from '../../../../base/bytes.ts';
import type { Env } from '../../../../base/env.ts';
import { OUTAGE_STATUS, Outage } from '../../../../base/outage.ts';
import { badRequest, Fault, Refusal } from '../../../../base/refusal.ts';
import { type Context, route, withRole } from '../../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../../model/logical/external-call.ts';
import type { Response } from '../../../../model/logical/request.ts';
import { reasonOf } from '../../jose/fetch.ts';
import { type Config, hasBrowserLogins, issuerOf } from '../config.ts';
import { discover } from '../discovery.ts';
import { configOf, namedRole, requestedRole } from '../login.ts';
import type { Role } from '../role.ts';
import { encodeForm, isAllowedRedirect, parseAddress } from './address.ts';
import { beginLogin, unguessable } from './started.ts';

type AuthUrlInput = {
  readonly config: Config;
  readonly name: string;
  readonly role: Role;
  readonly redirectUri: string;
  readonly clientNonce: string;
  readonly remoteAddress: string;
};

/** Longest client nonce, characters; Vault's command line sends 20. */
const CLIENT_NONCE_MAX = 256;

export const authUrlRoute = withRole(
  route(jwtOidcAuthUrl, {
    update: withExternalCall({ prepare: prepareAuthUrl, call: buildAuthUrl, handle }),
  }),
  requestedRole,
);

async function prepareAuthUrl({
  view,
  fields,
  request,
}: Context<typeof jwtOidcAuthUrl>): Promise<AuthUrlInput> {
  const config = await configOf(view);
  if (!hasBrowserLogins(config)) throw badRequest('OIDC login is not configured for this mount');
  const { redirect_uri: redirectUri = '', client_nonce: clientNonce = '' } = fields;
  if ((fields.role || config.defaultRole) === '') throw badRequest('missing role');
  if (redirectUri === '') throw badRequest('missing redirect_uri');
  if (clientNonce.length > CLIENT_NONCE_MAX) {
    throw badRequest(`client_nonce is longer than ${CLIENT_NONCE_MAX} characters`);
  }
  const { name, role } = await namedRole(view, config, fields.role);
  const { remoteAddress } = request;
  return { config, name, role, redirectUri, clientNonce, remoteAddress };
}

async function buildAuthUrl(input: AuthUrlInput, external: ExternalContext): Promise<string> {
  try {
    return await addressFor(input, external);
  } catch (failure) {
    const reason = reasonOf(failure);
    if (reason === undefined) throw failure;
    const fields = { role: input.name, reason };
    external.env.log.named('auth.oidc').write('warn', 'could not start an OIDC login', fields);
    if (failure instanceof Outage)
      throw new Refusal(OUTAGE_STATUS, 'the OIDC provider is unavailable; try again');
    return '';
  }
}

async function handle(_call: Context<typeof jwtOidcAuthUrl>, address: string): Promise<Response> {
  return { data: { auth_url: address } };
}

/** Builds the authorization URL. Throws Fault if the role does not allow the redirect URI, or discovery fails. */
async function addressFor(input: AuthUrlInput, external: ExternalContext): Promise<string> {
  const { config, role, name, clientNonce, remoteAddress } = input;
  const { env } = external;
  const { bare, namespace } = withoutNamespace(input);
  if (!isAllowedRedirect(bare, role.allowedRedirectUris ?? [])) {
    throw new Fault(`allowed_redirect_uris of the role lacks ${bare.slice(0, 200)}`);
  }
  // The web UI names its own page, but a form_post response must come to this server.
  const redirectUri = config.responseMode === 'form_post' ? bare.replace('ui/vault', 'v1') : bare;
  const { authorizationEndpoint } = await discover(external, issuerOf(external.instance, config));
  if (authorizationEndpoint === '') {
    // Vault returns the parameters alone, and some clients look for them.
    const reason = 'the discovery document has no authorization_endpoint';
    env.log
      .named('auth.oidc')
      .write('warn', 'the OIDC login has no authorization URL', { role: name, reason });
  }
  const implicit = config.responseTypes.includes('id_token');
  const [nonce, verifier] = [unguessable(env), implicit ? '' : unguessable(env)];
  const loggedInSince = role.maxAgeMs === 0 ? 0 : env.clock.now() - role.maxAgeMs;
  const known = { role: name, redirectUri, clientNonce, remoteAddress };
  const state = beginLogin(external, { ...known, nonce, verifier, loggedInSince });
  const parameters = encodeForm({
    client_id: config.clientId,
    code_challenge: verifier && challengeOf(env, verifier),
    code_challenge_method: verifier && 'S256',
    max_age: role.maxAgeMs === 0 ? '' : String(Math.trunc(role.maxAgeMs / 1000)),
    nonce,
    redirect_uri: redirectUri,
    response_mode: config.responseMode === 'form_post' ? 'form_post' : '',
    response_type: implicit ? 'id_token' : 'code',
    scope: [...new Set(['openid', ...(role.oidcScopes ?? [])])].join(' '),
    state: namespace === '' ? state : `${state},ns=${namespace}`,
  });
  return authorizationEndpoint + (authorizationEndpoint.includes('?') ? '&' : '?') + parameters;
}

function challengeOf({ crypto }: Pick<Env, 'crypto'>, verifier: string): string {
  return toBase64Url(crypto.sha256(utf8(verifier)));
}

/** A namespace may travel in the state instead of the redirect URI, so that issuers need to know one address only. */
function withoutNamespace({ config, redirectUri }: AuthUrlInput): {
  readonly bare: string;
  readonly namespace: string;
} {
  const address = parseAddress(redirectUri);
  const namespace = (config.namespaceInState && address?.searchParams.get('namespace')) || '';
  if (address === undefined || namespace === '') return { bare: redirectUri, namespace: '' };
  address.searchParams.delete('namespace');
  return { bare: address.href, namespace };
}
