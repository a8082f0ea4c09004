/** Logging in as a service account of Kubernetes. */
import { declareIn } from '../endpoint.ts';
import { OLD_TOKEN_FIELDS } from './old-token-fields.ts';
import { LIST_PAGE } from './paging.ts';
import { TOKEN_FIELDS } from './token-fields.ts';

const declare = declareIn('kubernetes');

export const kubernetesConfig = declare({
  path: 'config',
  synopsis: 'Configures the Kubernetes API server.',
  description: `Sets the API server that validates service account tokens (TokenReview).

In a pod the server uses the pod's CA certificate and service account token, unless disable_local_ca_jwt is true. A
write replaces the whole configuration.`,
  fields: {
    kubernetes_host: {
      type: 'string',
      description: 'Required. Address of the API server, such as https://10.0.0.1:6443.',
    },
    kubernetes_ca_cert: {
      type: 'string',
      public: true,
      description: 'CA certificates (PEM) for the API server.',
    },
    token_reviewer_jwt: {
      type: 'string',
      description:
        'Token of a service account that may create TokenReviews. Without it each login uses its own token.',
      sensitive: true,
    },
    pem_keys: {
      type: 'list',
      public: true,
      description:
        'Public keys or certificates (PEM) that must have signed the tokens, checked before the TokenReview.',
    },
    issuer: { type: 'string', description: 'The required value of the claim "iss".', deprecated: true },
    disable_iss_validation: {
      type: 'bool',
      default: true,
      description: 'Whether "iss" may be anything.',
      deprecated: true,
    },
    disable_local_ca_jwt: {
      type: 'bool',
      default: false,
      description: 'Whether to ignore the CA certificate and token that Kubernetes mounts into the pod.',
    },
    use_annotations_as_alias_metadata: {
      type: 'bool',
      default: false,
      description:
        'Whether annotations "vault.hashicorp.com/alias-metadata-..." of a service account become metadata of its alias.',
    },
  },
  operations: {
    read: { summary: 'Show the configuration.', access: 'token' },
    update: { summary: 'Set the configuration.', access: 'token', status: 204 },
  },
});

export const kubernetesRoles = declare({
  path: 'role',
  synopsis: 'Lists the roles.',
  description: 'Lists the roles of this mount.',
  fields: { ...LIST_PAGE },
  operations: { list: { summary: 'List the roles.', access: 'token' } },
});

export const kubernetesRole = declare({
  path: 'role/{name}',
  synopsis: 'Creates, shows, changes and deletes a role.',
  description: 'A role defines which service accounts may log in, and the tokens they get.',
  fields: {
    name: {
      type: 'string',
      in: 'path',
      compared: 'caseless',
      description: 'Name of the role; names are lowercased.',
    },
    bound_service_account_names: {
      type: 'list',
      description: 'Required for a new role. Names of service accounts. "*" is a wildcard.',
    },
    bound_service_account_namespaces: {
      type: 'list',
      description:
        'Required for a new role without a namespace selector. Namespaces of service accounts. "*" is a wildcard.',
    },
    bound_service_account_namespace_selector: {
      type: 'string',
      description:
        'Labels that a namespace may have instead: {"matchLabels": {"name": "value"}}, or the same in YAML.',
    },
    audience: { type: 'string', description: 'Required audience of the tokens.' },
    alias_name_source: {
      type: 'string',
      choices: ['serviceaccount_uid', 'serviceaccount_name'],
      description:
        'The name of the entity alias: the UID of the service account (when empty), or namespace and name.',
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

export const kubernetesLogin = declare({
  path: 'login',
  synopsis: 'Logs a service account in.',
  description: 'Returns a token if Kubernetes validates the JWT and the role allows its service account.',
  fields: {
    role: { type: 'string', name: true, description: 'Required. Name of the role.' },
    jwt: { type: 'string', description: 'Required. The token of the service account.', sensitive: true },
  },
  operations: { update: { summary: 'Log a service account in.', access: 'login' } },
});
