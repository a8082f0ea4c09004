/** Identity tokens: signed JWTs about the caller's entity, which other services verify on their own. */
import { declareIn, type Field } from '../endpoint.ts';

const declare = declareIn('identity');

export const identityOidcConfig = declare({
  path: 'oidc/config',
  synopsis: 'Shows and sets the issuer of identity tokens.',
  description: `The issuer appears in each token, and services fetch the keys from it. By default it is the api_addr
of the cluster, and a promoted cluster keeps the address that services know, so set one that reaches both clusters.
Writing an empty issuer uses the api_addr of the current primary.`,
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
  path: 'oidc/key',
  synopsis: 'Lists the keys of identity tokens.',
  description: 'The key "default" always exists.',
  operations: { list: { summary: 'List the keys.', access: 'token' } },
});

export const identityOidcKey = declare({
  path: 'oidc/key/{name}',
  synopsis: 'Shows, creates, changes and deletes a key of identity tokens.',
  description: `A named key signs the tokens of its roles and OIDC clients. It is rotated periodically; the next key is published one
rotation_period before it signs.`,
  fields: {
    name: KEY_NAME,
    rotation_period: {
      type: 'duration',
      default: '24h',
      description: 'How often the key is rotated, at least a minute.',
    },
    verification_ttl: {
      type: 'duration',
      default: '24h',
      description: 'How long a rotated key stays published, at most ten times rotation_period.',
    },
    allowed_client_ids: {
      type: 'list',
      description: 'Client IDs of the roles and OIDC clients that may use the key; "*" allows all.',
    },
    algorithm: {
      type: 'string',
      default: 'RS256',
      choices: ['RS256', 'RS384', 'RS512', 'ES256', 'ES384', 'ES512', 'EdDSA'],
      description: 'Signing algorithm.',
    },
  },
  operations: {
    read: { summary: 'Show a key.', access: 'token' },
    update: { summary: 'Create or change a key.', access: 'token', status: 204 },
    delete: { summary: 'Delete a key that no role or client uses.', access: 'token', status: 204 },
  },
});

export const identityOidcKeyRotate = declare({
  path: 'oidc/key/{name}/rotate',
  synopsis: 'Rotates a key of identity tokens now.',
  description: 'Tokens signed by the old key stay valid while it is published.',
  fields: {
    name: KEY_NAME,
    verification_ttl: {
      type: 'duration',
      description: "How long the old key stays published. The default is the key's verification_ttl.",
    },
  },
  operations: { update: { summary: 'Rotate a key.', access: 'token', status: 204 } },
});

const ROLE_NAME = { type: 'string', in: 'path', description: 'Name of the role.' } as const satisfies Field;

export const identityOidcRoles = declare({
  path: 'oidc/role',
  synopsis: 'Lists the roles of identity tokens.',
  description: 'Lists the names of the roles of identity tokens.',
  operations: { list: { summary: 'List the roles.', access: 'token' } },
});

export const identityOidcRole = declare({
  path: 'oidc/role/{name}',
  synopsis: 'Shows, creates, changes and deletes a role of identity tokens.',
  description: 'A role defines the signing key, claims and TTL of its tokens.',
  fields: {
    name: ROLE_NAME,
    key: { type: 'string', name: true, description: 'Required for a new role. Name of the key that signs.' },
    template: {
      type: 'string',
      description:
        'JSON of further claims, also as base64, such as {"groups": {{identity.entity.groups.names}}}.',
    },
    ttl: {
      type: 'duration',
      default: '24h',
      description: 'TTL of a token, at most the verification_ttl of the key.',
    },
    client_id: {
      type: 'string',
      description: 'Audience (aud) of the tokens. The default is a random string.',
    },
  },
  operations: {
    read: { summary: 'Show a role.', access: 'token' },
    update: { summary: 'Create or change a role.', access: 'token', status: 204 },
    delete: { summary: 'Delete a role.', access: 'token', status: 204 },
  },
});

export const identityOidcToken = declare({
  path: 'oidc/token/{name}',
  synopsis: 'Creates an identity token for the caller.',
  description:
    "The token proves the caller's identity to other services. The calling token must have an entity.",
  fields: { name: ROLE_NAME },
  operations: { read: { summary: 'Create an identity token.', access: 'token' } },
});

export const identityOidcIntrospect = declare({
  path: 'oidc/introspect',
  synopsis: 'Validates an identity token.',
  description: 'Checks the signature, the times, the issuer, and that the entity exists and is not disabled.',
  fields: {
    token: { type: 'string', pasted: true, sensitive: true, description: 'The identity token.' },
    client_id: { type: 'string', description: 'Required audience of the token. The default is any.' },
  },
  operations: {
    update: { summary: 'Check an identity token.', access: 'token', onPerformanceSecondary: 'serve' },
  },
});

export const identityOidcConfiguration = declare({
  path: 'oidc/.well-known/openid-configuration',
  synopsis: 'Returns the OpenID Connect discovery document.',
  description: 'The discovery document of OpenID Connect. It needs no token.',
  operations: { read: { summary: 'Show the OpenID configuration.', access: 'unauthenticated' } },
});

export const identityOidcPublicKeys = declare({
  path: 'oidc/.well-known/keys',
  synopsis: 'Shows the public keys of identity tokens.',
  description:
    'A JSON Web Key Set with the keys that a role uses: those that sign, the next ones, and replaced ones.',
  operations: { read: { summary: 'Show the public keys.', access: 'unauthenticated' } },
});
