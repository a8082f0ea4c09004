/** The JWT/OIDC auth method: login with a JSON Web Token, or through an OpenID Connect provider. */
import { declareIn, type Field } from '../endpoint.ts';
import { OLD_TOKEN_FIELDS } from './old-token-fields.ts';
import { LIST_PAGE } from './paging.ts';
import { TOKEN_FIELDS } from './token-fields.ts';

const declare = declareIn('jwt');

const ROLE = {
  type: 'string',
  name: true,
  description: 'Name of the role. Without it the default role of the mount.',
} as const satisfies Field;

export const jwtConfig = declare({
  path: 'config',
  synopsis: 'Configures how JWTs are validated.',
  description: `Specifies the issuer in one of four ways: by its address (oidc_discovery_url), by the address of its keys (jwks_url,
or several in jwks_pairs), or by the keys themselves (jwt_validation_pubkeys).

With oidc_client_id and oidc_client_secret users log in through that issuer in a browser. A write replaces the whole
configuration.`,
  fields: {
    oidc_discovery_url: {
      type: 'string',
      description: 'URL of the issuer, without "/.well-known/openid-configuration".',
    },
    oidc_discovery_ca_pem: {
      type: 'string',
      public: true,
      description: 'CA certificates (PEM) for the issuer. The system CAs when empty.',
    },
    oidc_client_id: { type: 'string', description: 'The client ID of this server at the issuer.' },
    oidc_client_secret: { type: 'string', description: 'The secret of this client.', sensitive: true },
    oidc_response_mode: {
      type: 'string',
      choices: ['query', 'form_post'],
      description: 'OIDC response mode. "query" when empty.',
    },
    oidc_response_types: {
      type: 'list',
      description: 'The response types to ask the issuer for: "code" (when empty) or "id_token".',
    },
    jwks_url: { type: 'string', description: 'URL of the JSON Web Key Set.' },
    jwks_ca_pem: {
      type: 'string',
      public: true,
      description: 'CA certificates (PEM) for jwks_url.',
    },
    jwks_pairs: {
      type: 'any',
      public: true,
      description: 'Several key sets: a list of objects with jwks_url and jwks_ca_pem.',
    },
    jwt_validation_pubkeys: {
      type: 'list',
      public: true,
      description: 'Public keys or certificates, as PEM.',
    },
    jwt_supported_algs: {
      type: 'list',
      description: 'Algorithms that tokens may be signed with, such as RS256 and ES256.',
    },
    bound_issuer: {
      type: 'string',
      description: 'The required value of the claim "iss". Anything when empty.',
    },
    default_role: { type: 'string', name: true, description: 'Default role for logins that specify none.' },
    provider_config: {
      type: 'map',
      description:
        'Settings for one kind of issuer. "provider" is azure, gsuite, ibmisam or secureauth. The first two take fetch_groups. A read omits gsuite_service_account, so repeat it in each write.',
    },
    namespace_in_state: {
      type: 'bool',
      description: 'Whether a namespace is passed in the state instead of the redirect URI. True by default.',
    },
  },
  operations: {
    read: { summary: 'Show the configuration.', access: 'token' },
    update: { summary: 'Set the configuration.', access: 'token', status: 204 },
  },
});

export const jwtRoles = declare({
  path: 'role',
  synopsis: 'Lists the roles.',
  description: 'Lists the roles of this mount.',
  fields: { ...LIST_PAGE },
  operations: { list: { summary: 'List the roles.', access: 'token' } },
});

export const jwtRole = declare({
  path: 'role/{name}',
  synopsis: 'Creates, shows, changes and deletes a role.',
  description: `A role defines the required claims of a JWT, and the token that is issued.

Claims are named by themselves ("groups") or by a JSON pointer ("/resource/roles/0").`,
  fields: {
    name: {
      type: 'string',
      in: 'path',
      compared: 'caseless',
      description: 'Name of the role; names are lowercased.',
    },
    role_type: {
      type: 'string',
      choices: ['jwt', 'oidc'],
      description: 'Whether clients present a JWT ("jwt") or log in with a browser ("oidc", the default).',
    },
    user_claim: {
      type: 'string',
      description: 'Required for a new role. The claim that identifies the user.',
    },
    user_claim_json_pointer: { type: 'bool', description: 'Whether user_claim is a JSON pointer.' },
    groups_claim: { type: 'string', description: "The claim that lists the user's groups." },
    groups_claim_optional: {
      type: 'bool',
      description: 'Whether a token without the groups claim logs in, as a member of no group.',
    },
    bound_audiences: { type: 'list', description: 'The claim "aud" must contain one of these.' },
    bound_subject: { type: 'string', description: 'The required value of the claim "sub".' },
    bound_claims: {
      type: 'map',
      description: 'Claims, each with the value that it must have, or a list of them.',
    },
    bound_claims_type: {
      type: 'string',
      choices: ['string', 'glob'],
      description: 'Whether "*" in bound_claims is a wildcard ("glob"). By default it is not.',
    },
    claim_mappings: {
      type: 'kvpairs',
      description: 'Claims that go into the metadata of the token: claim=name.',
    },
    expiration_leeway: {
      type: 'duration',
      description: 'Leeway for a token without an exp claim. 0 is 150 seconds, -1 none.',
    },
    not_before_leeway: {
      type: 'duration',
      description:
        'Leeway for a token without an nbf claim, counted back from its expiry. 0 is 150 seconds, -1 none.',
    },
    clock_skew_leeway: {
      type: 'duration',
      description: 'Allowed clock skew. 0 is 60 seconds, -1 none.',
    },
    allowed_redirect_uris: {
      type: 'list',
      description:
        'Required for a new OIDC role. Allowed redirect URIs. For a loopback address, any port matches.',
    },
    oidc_scopes: { type: 'list', description: 'Scopes to ask the issuer for, besides "openid".' },
    max_age: {
      type: 'duration',
      description: 'Maximum time since the user authenticated at the issuer. 0 sets no limit.',
    },
    verbose_oidc_logging: {
      type: 'bool',
      description: 'Whether the log shows, at level debug, the claims of logins.',
    },
    ...TOKEN_FIELDS,
    ...OLD_TOKEN_FIELDS,
  },
  operations: {
    read: { summary: 'Show a role.', access: 'token' },
    update: { summary: 'Create or change a role.', access: 'token', status: 204 },
    delete: { summary: 'Delete a role.', access: 'token', status: 204 },
  },
});

export const jwtLogin = declare({
  path: 'login',
  synopsis: 'Logs in with a JSON Web Token.',
  description: 'Returns a token if the issuer signed the JWT and its claims match the role.',
  fields: {
    role: ROLE,
    jwt: { type: 'string', description: 'Required. The signed JWT.', sensitive: true },
    distributed_claim_access_token: {
      type: 'string',
      description:
        "The user's access token for Microsoft Graph, with which the provider azure fetches groups.",
      sensitive: true,
    },
  },
  operations: { update: { summary: 'Log in with a JSON Web Token.', access: 'login' } },
});

const STATE = {
  type: 'string',
  description: 'Required. The state from the authorization URL.',
} as const satisfies Field;
const CODE = {
  type: 'string',
  description: 'The code that the issuer gave to the browser.',
  sensitive: true,
} as const satisfies Field;
const CLIENT_NONCE = {
  type: 'string',
  description: 'A client nonce. If a login started with one, the callback must send the same one.',
} as const satisfies Field;

export const jwtOidcAuthUrl = declare({
  path: 'oidc/auth_url',
  logsIn: true,
  synopsis: 'Starts an OIDC login.',
  description: `Returns the authorization URL. It is empty if the role does not allow the redirect URI: see the
server log.`,
  fields: {
    role: ROLE,
    redirect_uri: { type: 'string', description: 'Required. The redirect URI.' },
    client_nonce: CLIENT_NONCE,
  },
  operations: {
    update: { summary: 'Start an OIDC login.', access: 'unauthenticated', onPerformanceSecondary: 'local' },
  },
});

export const jwtOidcCallback = declare({
  path: 'oidc/callback',
  logsIn: true,
  synopsis: 'Completes an OIDC login.',
  description: `Returns a token for the state and code from the issuer's redirect. Each state is single-use and
valid for 10 minutes.`,
  fields: {
    state: STATE,
    code: CODE,
    id_token: {
      type: 'string',
      description: 'The token that the issuer gave to the browser.',
      sensitive: true,
    },
    client_nonce: CLIENT_NONCE,
  },
  operations: {
    read: { summary: 'Complete an OIDC login.', access: 'login' },
    update: {
      summary: "Accept the issuer's form_post response.",
      access: 'unauthenticated',
      onPerformanceSecondary: 'local',
    },
  },
});
