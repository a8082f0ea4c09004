/** The OIDC provider: applications log their users in through this server, by the authorization code flow. */
import { declareIn, type Field } from '../endpoint.ts';

const declare = declareIn('identity');

const nameOf = (what: string) =>
  ({
    type: 'string',
    in: 'path',
    identifier: true,
    description: `Name of the ${what}.`,
  }) as const satisfies Field;

export const identityOidcProviders = declare({
  path: 'oidc/provider',
  synopsis: 'Lists the OIDC providers.',
  description: 'Shows each provider with its settings. The provider "default" always exists.',
  fields: {
    allowed_client_id: {
      type: 'string',
      in: 'query',
      description: 'Lists only the providers that allow this client ID.',
    },
  },
  operations: { list: { summary: 'List the providers.', access: 'token' } },
});

export const identityOidcProvider = declare({
  path: 'oidc/provider/{name}',
  synopsis: 'Shows, creates, changes and deletes an OIDC provider.',
  description: `A provider is an issuer with its own discovery document. It decides which clients may use it, and which
scopes they may request. The provider "default" allows all clients; it can be changed, but not deleted.`,
  fields: {
    name: nameOf('provider'),
    issuer: {
      type: 'string',
      description:
        'Scheme, host and port of the issuer URL, such as https://vault.example.com:8200. Empty: the api_addr.',
    },
    allowed_client_ids: {
      type: 'list',
      description: 'IDs of the clients that may use the provider; "*" allows all.',
    },
    scopes_supported: { type: 'list', description: 'Scopes that clients may request besides "openid".' },
  },
  operations: {
    read: { summary: 'Show a provider.', access: 'token' },
    update: { summary: 'Create or change a provider.', access: 'token', status: 204 },
    delete: { summary: 'Delete a provider.', access: 'token', status: 204 },
  },
});

export const identityOidcClients = declare({
  path: 'oidc/client',
  synopsis: 'Lists the clients of the OIDC providers.',
  description: 'Shows each client with its settings, without its secret.',
  operations: { list: { summary: 'List the clients.', access: 'token' } },
});

export const OIDC_CLIENT_FIELDS = {
  redirect_uris: {
    type: 'list',
    description: 'Where users may be sent after a login. Each must match exactly, except a loopback port.',
  },
  assignments: {
    type: 'list',
    description: 'Assignments whose members may log in; "allow_all" admits every entity.',
  },
  client_type: {
    type: 'string',
    default: 'confidential',
    choices: ['confidential', 'public'],
    description: 'A confidential client has a secret; a public one must use PKCE. It cannot be changed.',
  },
  key: {
    type: 'string',
    name: true,
    default: 'default',
    description: 'Name of the key that signs the ID tokens. It cannot be changed.',
  },
  id_token_ttl: {
    type: 'duration',
    default: '24h',
    description: 'TTL of an ID token, at most the verification_ttl of the key.',
  },
  access_token_ttl: { type: 'duration', default: '24h', description: 'TTL of an access token.' },
  authorization_code: { type: 'bool', description: 'A field of OpenBao. Only true is supported.' },
  client_credentials: { type: 'bool', description: 'A field of OpenBao. Only false is supported.' },
} as const satisfies Readonly<Record<string, Field>>;

export const identityOidcClient = declare({
  path: 'oidc/client/{name}',
  synopsis: 'Shows, creates, changes and deletes a client of the OIDC providers.',
  description:
    'A client is an application whose users log in here. The server generates its ID and secret, and a read shows both.',
  fields: { name: nameOf('client'), ...OIDC_CLIENT_FIELDS },
  operations: {
    read: { summary: 'Show a client with its secret.', access: 'token' },
    update: { summary: 'Create or change a client.', access: 'token', status: 204 },
    delete: { summary: 'Delete a client.', access: 'token', status: 204 },
  },
});

export const identityOidcScopes = declare({
  path: 'oidc/scope',
  synopsis: 'Lists the scopes of the OIDC providers.',
  description: 'Shows the name of each scope. The scope "openid" is built in, and not listed.',
  operations: { list: { summary: 'List the scopes.', access: 'token' } },
});

export const identityOidcScope = declare({
  path: 'oidc/scope/{name}',
  synopsis: 'Shows, creates, changes and deletes a scope of the OIDC providers.',
  description: 'A scope adds claims to ID tokens and to the userinfo response.',
  fields: {
    name: nameOf('scope'),
    template: {
      type: 'string',
      description:
        'JSON of the claims, also as base64, such as {"groups": {{identity.entity.groups.names}}}.',
    },
    description: { type: 'string', description: 'What the scope discloses, for operators.' },
  },
  operations: {
    read: { summary: 'Show a scope.', access: 'token' },
    update: { summary: 'Create or change a scope.', access: 'token', status: 204 },
    delete: { summary: 'Delete a scope that no provider uses.', access: 'token', status: 204 },
  },
});

export const identityOidcAssignments = declare({
  path: 'oidc/assignment',
  synopsis: 'Lists the assignments of OIDC clients.',
  description: 'The assignment "allow_all" always exists.',
  operations: { list: { summary: 'List the assignments.', access: 'token' } },
});

export const identityOidcAssignment = declare({
  path: 'oidc/assignment/{name}',
  synopsis: 'Shows, creates, changes and deletes an assignment of OIDC clients.',
  description: 'An assignment names the entities and groups that may log in to a client.',
  fields: {
    name: nameOf('assignment'),
    entity_ids: { type: 'list', compared: 'caseless', description: 'IDs of the entities that it admits.' },
    group_ids: {
      type: 'list',
      compared: 'caseless',
      description: 'IDs of the groups whose members it admits, including those of subgroups.',
    },
  },
  operations: {
    read: { summary: 'Show an assignment.', access: 'token' },
    update: { summary: 'Create or change an assignment.', access: 'token', status: 204 },
    delete: { summary: 'Delete an assignment that no client uses.', access: 'token', status: 204 },
  },
});

const PROVIDER = { name: nameOf('provider') } as const;
const CLIENT_ID = { type: 'string', description: 'Required. ID of the client.' } as const satisfies Field;
const REDIRECT_URI = {
  type: 'string',
  description: 'Required. One of the redirect URIs of the client.',
} as const satisfies Field;

export const identityOidcProviderConfiguration = declare({
  path: 'oidc/provider/{name}/.well-known/openid-configuration',
  synopsis: 'Returns the discovery document of an OIDC provider.',
  description: 'Clients find the endpoints and the keys of the provider in it. It needs no token.',
  fields: PROVIDER,
  operations: { read: { summary: 'Show the discovery document.', access: 'unauthenticated' } },
});

export const identityOidcProviderKeys = declare({
  path: 'oidc/provider/{name}/.well-known/keys',
  synopsis: 'Shows the public keys of an OIDC provider.',
  description: 'A JSON Web Key Set with the keys of the clients that the provider allows. It needs no token.',
  fields: PROVIDER,
  operations: { read: { summary: 'Show the public keys.', access: 'unauthenticated' } },
});

export const identityOidcCheckRedirect = declare({
  path: 'oidc/provider/{name}/check-redirect',
  synopsis: 'Checks a client ID and a redirect URI before a login.',
  description: `Only in Holdfast. The Web UI asks before it shows its login form, and redirects only to a URI that passed.
It needs no token, and has the errors of the authorization endpoint.`,
  fields: { ...PROVIDER, client_id: CLIENT_ID, redirect_uri: REDIRECT_URI },
  operations: { read: { summary: 'Check a redirect URI.', access: 'unauthenticated' } },
});

const AUTHORIZE = {
  summary: 'Create an authorization code.',
  access: 'token',
  onPerformanceSecondary: 'local',
} as const;

export const identityOidcAuthorize = declare({
  path: 'oidc/provider/{name}/authorize',
  logsIn: true,
  synopsis: 'Creates an authorization code for the entity of the caller.',
  description: `The Web UI calls this for the user whom a client has sent there. The code can be used once, within
five minutes, on the cluster that created it.`,
  fields: {
    ...PROVIDER,
    client_id: CLIENT_ID,
    redirect_uri: REDIRECT_URI,
    response_type: { type: 'string', description: 'Required. Must be "code".' },
    scope: { type: 'string', description: 'Required. Scopes, separated by spaces. One must be "openid".' },
    state: { type: 'string', description: 'Returned to the client unchanged.' },
    nonce: { type: 'string', description: 'Becomes the nonce claim of the ID token.' },
    max_age: { type: 'int', description: 'Maximum number of seconds since the user logged in.' },
    code_challenge: { type: 'string', description: 'The PKCE challenge. Public clients must send one.' },
    code_challenge_method: { type: 'string', description: '"S256" or "plain". The default is "plain".' },
    request: { type: 'string', description: 'Request objects are refused.' },
    request_uri: { type: 'string', description: 'References to request objects are refused.' },
  },
  operations: { read: AUTHORIZE, update: AUTHORIZE },
});

export const identityOidcProviderToken = declare({
  path: 'oidc/provider/{name}/token',
  logsIn: true,
  synopsis: 'Exchanges an authorization code for an ID token and an access token.',
  description: `A confidential client authenticates by HTTP Basic, or by client_id and client_secret. A public client
sends client_id and code_verifier.`,
  fields: {
    ...PROVIDER,
    grant_type: { type: 'string', description: 'Required. Must be "authorization_code".' },
    code: { type: 'string', sensitive: true, description: 'Required. The authorization code.' },
    redirect_uri: { type: 'string', description: 'Required. The redirect URI of the authorization request.' },
    client_id: { ...CLIENT_ID, description: 'Required without HTTP Basic authentication. ID of the client.' },
    client_secret: { type: 'string', sensitive: true, description: 'Secret of a confidential client.' },
    code_verifier: { type: 'string', sensitive: true, description: 'The PKCE verifier.' },
  },
  operations: {
    update: { summary: 'Exchange a code.', access: 'unauthenticated', onPerformanceSecondary: 'local' },
  },
});

const USERINFO = {
  summary: 'Show the claims of the user.',
  access: 'unauthenticated',
  onPerformanceSecondary: 'local',
  onStandbyNode: 'serve',
} as const;

export const identityOidcUserinfo = declare({
  path: 'oidc/provider/{name}/userinfo',
  synopsis: 'Returns the claims of the user behind an access token.',
  description: 'Send the access token of this provider as a bearer token. No other endpoint accepts it.',
  fields: PROVIDER,
  operations: { read: USERINFO, update: USERINFO },
});
