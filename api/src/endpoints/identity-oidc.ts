/** Identity tokens: signed statements (JWT) about the entity of a caller, which other services check by themselves. */
import { declare, type Field } from '../endpoint.ts';

export const identityOidcConfig = declare({
  backend: 'identity',
  path: 'oidc/config',
  synopsis: 'Shows and sets who issues identity tokens.',
  description: `The address stands in each token, and services fetch the keys below it. Without an issuer it is the api_addr
of the cluster, and a cluster that is promoted goes on with the address that services know: set one that leads to both. An
empty issuer takes the api_addr of the cluster that serves now.`,
  fields: {
    issuer: {
      type: 'string',
      description: 'Scheme, host and port, such as https://vault.example.com:8200. Empty: the api_addr.',
    },
  },
  operations: {
    read: { summary: 'Show the issuer.', access: 'token' },
    update: { summary: 'Set the issuer.', access: 'token' },
  },
});

const KEY_NAME = { type: 'string', in: 'path', description: 'Name of the key.' } as const satisfies Field;

export const identityOidcKeys = declare({
  backend: 'identity',
  path: 'oidc/key',
  synopsis: 'Lists the keys of identity tokens.',
  description: 'The key "default" is always there.',
  fields: {},
  operations: { list: { summary: 'List the keys.', access: 'token' } },
});

export const identityOidcKey = declare({
  backend: 'identity',
  path: 'oidc/key/{name}',
  synopsis: 'Shows, creates, changes and deletes a key of identity tokens.',
  description: `A named key signs the tokens of its roles. It is replaced by time; the next one is published a whole
rotation_period before it signs.`,
  fields: {
    name: KEY_NAME,
    rotation_period: {
      type: 'duration',
      default: '24h',
      description: 'How often the key is replaced, at least a minute.',
    },
    verification_ttl: {
      type: 'duration',
      default: '24h',
      description: 'How long a replaced key stays published, at most ten times rotation_period.',
    },
    allowed_client_ids: {
      type: 'list',
      description: 'Client ids of the roles that may use the key; "*" allows all.',
    },
    algorithm: {
      type: 'string',
      default: 'RS256',
      choices: ['RS256', 'RS384', 'RS512', 'ES256', 'ES384', 'ES512', 'EdDSA'],
      description: 'How the key signs.',
    },
  },
  operations: {
    read: { summary: 'Show a key.', access: 'token' },
    update: { summary: 'Create or change a key.', access: 'token', status: 204 },
    delete: { summary: 'Delete a key that no role uses.', access: 'token', status: 204 },
  },
});

export const identityOidcKeyRotate = declare({
  backend: 'identity',
  path: 'oidc/key/{name}/rotate',
  synopsis: 'Replaces a key of identity tokens now.',
  description: 'Tokens that the old key signed are good until it is not published any more.',
  fields: {
    name: KEY_NAME,
    verification_ttl: {
      type: 'duration',
      description: 'How long the old key stays published; absent: as the named key says.',
    },
  },
  operations: { update: { summary: 'Replace a key.', access: 'token', status: 204 } },
});

const ROLE_NAME = { type: 'string', in: 'path', description: 'Name of the role.' } as const satisfies Field;

export const identityOidcRoles = declare({
  backend: 'identity',
  path: 'oidc/role',
  synopsis: 'Lists the roles of identity tokens.',
  description: 'Shows the name of each role.',
  fields: {},
  operations: { list: { summary: 'List the roles.', access: 'token' } },
});

export const identityOidcRole = declare({
  backend: 'identity',
  path: 'oidc/role/{name}',
  synopsis: 'Shows, creates, changes and deletes a role of identity tokens.',
  description: 'A role says which key signs its tokens, what they tell and how long they are good.',
  fields: {
    name: ROLE_NAME,
    key: { type: 'string', name: true, description: 'Name of the key that signs.' },
    template: {
      type: 'string',
      description:
        'JSON of further claims, also as base64, such as {"groups": {{identity.entity.groups.names}}}.',
    },
    ttl: {
      type: 'duration',
      default: '24h',
      description: 'How long a token is good, at most the verification_ttl of the key.',
    },
    client_id: { type: 'string', description: 'Whom the tokens are for (aud); absent: a random text.' },
  },
  operations: {
    read: { summary: 'Show a role.', access: 'token' },
    update: { summary: 'Create or change a role.', access: 'token', status: 204 },
    delete: { summary: 'Delete a role.', access: 'token', status: 204 },
  },
});

export const identityOidcToken = declare({
  backend: 'identity',
  path: 'oidc/token/{name}',
  synopsis: 'Makes an identity token for the caller.',
  description: 'The token tells other services who the caller is. The token that calls needs an entity.',
  fields: { name: ROLE_NAME },
  operations: { read: { summary: 'Make an identity token.', access: 'token' } },
});

export const identityOidcIntrospect = declare({
  backend: 'identity',
  path: 'oidc/introspect',
  synopsis: 'Says whether an identity token is good.',
  description: 'Checks the signature, the times, the issuer, and that the entity is there and not disabled.',
  fields: {
    token: { type: 'string', pasted: true, sensitive: true, description: 'The identity token.' },
    client_id: { type: 'string', description: 'Whom the token has to be for; absent: anybody.' },
  },
  operations: { update: { summary: 'Check an identity token.', access: 'token' } },
});

export const identityOidcConfiguration = declare({
  backend: 'identity',
  path: 'oidc/.well-known/openid-configuration',
  synopsis: 'Says where the keys of identity tokens are.',
  description: 'The discovery document of OpenID Connect. It needs no token.',
  fields: {},
  operations: { read: { summary: 'Show the OpenID configuration.', access: 'unauthenticated' } },
});

export const identityOidcPublicKeys = declare({
  backend: 'identity',
  path: 'oidc/.well-known/keys',
  synopsis: 'Shows the public keys of identity tokens.',
  description:
    'A JSON Web Key Set with the keys that a role uses: those that sign, the next ones, and replaced ones.',
  fields: {},
  operations: { read: { summary: 'Show the public keys.', access: 'unauthenticated' } },
});
