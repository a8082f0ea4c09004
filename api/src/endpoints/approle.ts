/** The AppRole auth method: machines log in with a role ID and a secret ID. */
import { declareIn, type Field } from '../endpoint.ts';
import { OLD_TOKEN_FIELDS } from './old-token-fields.ts';
import { LIST_PAGE } from './paging.ts';
import { TOKEN_FIELDS } from './token-fields.ts';

const declare = declareIn('approle');

const ROLE_NAME = {
  type: 'string',
  in: 'path',
  compared: 'caseless',
  description: 'Name of the role; names are lowercased.',
} as const satisfies Field;

/** A role's settings for its logins and secret IDs. */
const ROLE_OPTIONS = {
  bind_secret_id: {
    type: 'bool',
    description:
      'Requires a secret ID at login; true by default. Without it the role ID alone logs in, so the role needs bound CIDRs.',
  },
  secret_id_bound_cidrs: {
    type: 'list',
    description: 'CIDR blocks that may log in. Any address when empty.',
  },
  bound_cidr_list: {
    type: 'list',
    description: 'Old name of secret_id_bound_cidrs.',
    sameAs: 'secret_id_bound_cidrs',
    deprecated: true,
  },
  secret_id_num_uses: {
    type: 'int',
    description: 'Number of logins that a secret ID allows. 0 sets no limit.',
  },
  secret_id_ttl: {
    type: 'duration',
    description: 'A secret ID stops working this long after it is generated. 0 sets no limit.',
  },
} as const satisfies Readonly<Record<string, Field>>;

const ROLE_ID = {
  type: 'string',
  pasted: true,
  description: 'The role ID used to log in. The default is a random UUID.',
} as const satisfies Field;

const SECRET_ID = {
  type: 'string',
  pasted: true,
  description: 'Required. The secret ID.',
  sensitive: true,
} as const satisfies Field;

const SECRET_ID_ACCESSOR = {
  type: 'string',
  pasted: true,
  description: 'Required. Accessor of a secret ID.',
} as const satisfies Field;

/** The options of a new secret ID. */
const SECRET_ID_OPTIONS = {
  metadata: {
    type: 'string',
    description:
      'Metadata for the tokens issued with it: a JSON object of strings, or "name=value,name=value".',
  },
  cidr_list: {
    type: 'list',
    description: 'CIDR blocks that may log in with it, within those of the role.',
  },
  token_bound_cidrs: {
    type: 'list',
    description: 'CIDR blocks that may use its tokens, within those of the role.',
  },
  num_uses: { type: 'int', description: 'Number of logins that it allows; the role may set a limit.' },
  ttl: {
    type: 'duration',
    description: "The secret ID expires after this time. The role's TTL is the default and the limit.",
  },
} as const satisfies Readonly<Record<string, Field>>;

export const approleRoles = declare({
  path: 'role',
  synopsis: 'Lists the roles.',
  description: 'Lists the roles of this mount.',
  fields: { ...LIST_PAGE },
  operations: { list: { summary: 'List the roles.', access: 'token' } },
});

export const approleRole = declare({
  path: 'role/{role_name}',
  synopsis: 'Creates, shows, changes and deletes a role.',
  description: `A role represents one application. It logs in with the role ID and, unless bind_secret_id is false, a secret ID, and
gets a token with the given policies and limits.

Deleting a role invalidates its secret IDs immediately. Its tokens stay valid: revoke the prefix auth/<mount>/login to
revoke those of all roles.`,
  fields: {
    role_name: ROLE_NAME,
    role_id: ROLE_ID,
    ...ROLE_OPTIONS,
    local_secret_ids: {
      type: 'bool',
      description: 'Whether secret IDs stay on this cluster and its DR secondaries. Only for a new role.',
    },
    ...TOKEN_FIELDS,
    policies: OLD_TOKEN_FIELDS.policies,
    period: OLD_TOKEN_FIELDS.period,
  },
  operations: {
    read: { summary: 'Show a role.', access: 'token' },
    update: { summary: 'Create or change a role.', access: 'token', status: 204 },
    delete: { summary: 'Delete a role and its secret IDs.', access: 'token', status: 204 },
  },
});

export const approleRoleId = declare({
  path: 'role/{role_name}/role-id',
  synopsis: 'The ID of a role.',
  description: 'Shows or sets the role ID. It must be unique within the mount.',
  fields: {
    role_name: ROLE_NAME,
    role_id: { ...ROLE_ID, description: 'Required. The role ID used to log in.' },
  },
  operations: {
    read: { summary: 'Show the ID of a role.', access: 'token' },
    update: { summary: 'Set the ID of a role.', access: 'token', status: 204 },
  },
});

export const approlePolicies = declare({
  path: 'role/{role_name}/policies',
  synopsis: 'The policies of a role.',
  description: 'Shows, sets or clears the policies of tokens that later logins get.',
  fields: {
    role_name: ROLE_NAME,
    token_policies: TOKEN_FIELDS.token_policies,
    policies: OLD_TOKEN_FIELDS.policies,
  },
  operations: {
    read: { summary: 'Show the policies of a role.', access: 'token' },
    update: { summary: 'Set the policies of a role.', access: 'token', status: 204 },
    delete: { summary: 'Clear the policies of a role.', access: 'token', status: 204 },
  },
});

export const approlePeriod = declare({
  path: 'role/{role_name}/period',
  synopsis: 'The period of tokens of a role.',
  description: 'Shows, sets or clears the period. Existing tokens use it when they are renewed.',
  fields: { role_name: ROLE_NAME, token_period: TOKEN_FIELDS.token_period, period: OLD_TOKEN_FIELDS.period },
  operations: {
    read: { summary: 'Show the period of a role.', access: 'token' },
    update: { summary: 'Set the period of a role.', access: 'token', status: 204 },
    delete: { summary: 'Clear the period of a role.', access: 'token', status: 204 },
  },
});

export const approleBindSecretId = declare({
  path: 'role/{role_name}/bind-secret-id',
  synopsis: 'Whether a login needs a secret ID.',
  description: 'Shows or sets it. Deleting sets it to true.',
  fields: { role_name: ROLE_NAME, bind_secret_id: ROLE_OPTIONS.bind_secret_id },
  operations: {
    read: { summary: 'Show whether a login needs a secret ID.', access: 'token' },
    update: { summary: 'Set whether a login needs a secret ID.', access: 'token', status: 204 },
    delete: { summary: 'Require a secret ID for logins.', access: 'token', status: 204 },
  },
});

export const approleBoundCidrList = declare({
  path: 'role/{role_name}/bound-cidr-list',
  synopsis: 'CIDR blocks that may log in.',
  description: 'Old name of secret-id-bound-cidrs.',
  fields: { role_name: ROLE_NAME, bound_cidr_list: ROLE_OPTIONS.bound_cidr_list },
  operations: {
    read: { summary: 'Show which addresses may log in.', access: 'token' },
    update: { summary: 'Set which addresses may log in.', access: 'token', status: 204 },
    delete: { summary: 'Let any address log in.', access: 'token', status: 204 },
  },
});

export const approleSecretIdBoundCidrs = declare({
  path: 'role/{role_name}/secret-id-bound-cidrs',
  synopsis: 'CIDR blocks that may log in.',
  description: 'Shows, sets or clears them. Those of a secret ID must be within these.',
  fields: { role_name: ROLE_NAME, secret_id_bound_cidrs: ROLE_OPTIONS.secret_id_bound_cidrs },
  operations: {
    read: { summary: 'Show which addresses may log in.', access: 'token' },
    update: { summary: 'Set which addresses may log in.', access: 'token', status: 204 },
    delete: { summary: 'Let any address log in.', access: 'token', status: 204 },
  },
});

export const approleSecretIdNumUses = declare({
  path: 'role/{role_name}/secret-id-num-uses',
  synopsis: 'Number of logins that a secret ID allows.',
  description: 'Shows, sets or clears the use limit of new secret IDs.',
  fields: { role_name: ROLE_NAME, secret_id_num_uses: ROLE_OPTIONS.secret_id_num_uses },
  operations: {
    read: { summary: 'Show the use limit of new secret IDs.', access: 'token' },
    update: { summary: 'Set the use limit of new secret IDs.', access: 'token', status: 204 },
    delete: { summary: 'Remove the use limit of new secret IDs.', access: 'token', status: 204 },
  },
});

export const approleSecretIdTtl = declare({
  path: 'role/{role_name}/secret-id-ttl',
  synopsis: 'TTL of a secret ID.',
  description: 'Shows, sets or clears the TTL of new secret IDs.',
  fields: { role_name: ROLE_NAME, secret_id_ttl: ROLE_OPTIONS.secret_id_ttl },
  operations: {
    read: { summary: 'Show the TTL of new secret IDs.', access: 'token' },
    update: { summary: 'Set the TTL of new secret IDs.', access: 'token', status: 204 },
    delete: { summary: 'Remove the TTL of new secret IDs.', access: 'token', status: 204 },
  },
});

export const approleTokenBoundCidrs = declare({
  path: 'role/{role_name}/token-bound-cidrs',
  synopsis: 'CIDR blocks that may use the tokens.',
  description: 'Shows, sets or clears them for later logins.',
  fields: { role_name: ROLE_NAME, token_bound_cidrs: TOKEN_FIELDS.token_bound_cidrs },
  operations: {
    read: { summary: 'Show which addresses may use the tokens.', access: 'token' },
    update: { summary: 'Set which addresses may use the tokens.', access: 'token', status: 204 },
    delete: { summary: 'Let any address use the tokens.', access: 'token', status: 204 },
  },
});

export const approleTokenNumUses = declare({
  path: 'role/{role_name}/token-num-uses',
  synopsis: 'Use limit of a token.',
  description: 'Shows, sets or clears the limit for later logins.',
  fields: { role_name: ROLE_NAME, token_num_uses: TOKEN_FIELDS.token_num_uses },
  operations: {
    read: { summary: 'Show the use limit of tokens.', access: 'token' },
    update: { summary: 'Set the use limit of tokens.', access: 'token', status: 204 },
    delete: { summary: 'Remove the use limit of tokens.', access: 'token', status: 204 },
  },
});

export const approleTokenTtl = declare({
  path: 'role/{role_name}/token-ttl',
  synopsis: 'TTL of a token.',
  description: 'Shows, sets or clears it. Existing tokens use it when they are renewed.',
  fields: { role_name: ROLE_NAME, token_ttl: TOKEN_FIELDS.token_ttl },
  operations: {
    read: { summary: 'Show the token TTL.', access: 'token' },
    update: { summary: 'Set the token TTL.', access: 'token', status: 204 },
    delete: { summary: 'Reset the token TTL to the mount default.', access: 'token', status: 204 },
  },
});

export const approleTokenMaxTtl = declare({
  path: 'role/{role_name}/token-max-ttl',
  synopsis: 'Maximum TTL of a token, including renewals.',
  description: 'Shows, sets or clears it. Existing tokens use it when they are renewed.',
  fields: { role_name: ROLE_NAME, token_max_ttl: TOKEN_FIELDS.token_max_ttl },
  operations: {
    read: { summary: 'Show the maximum token TTL.', access: 'token' },
    update: { summary: 'Set the maximum token TTL.', access: 'token', status: 204 },
    delete: { summary: 'Reset the maximum token TTL to the mount default.', access: 'token', status: 204 },
  },
});

export const approleLocalSecretIds = declare({
  path: 'role/{role_name}/local-secret-ids',
  synopsis: 'Whether secret IDs stay on this cluster.',
  description: 'Shows what was set when the role was created.',
  fields: { role_name: ROLE_NAME },
  operations: { read: { summary: 'Show whether secret IDs stay on this cluster.', access: 'token' } },
});

export const approleSecretId = declare({
  path: 'role/{role_name}/secret-id',
  synopsis: 'Generates a secret ID, and lists their accessors.',
  description: `The secret ID is shown once: the server stores only its HMAC. Use response wrapping to deliver it to
a machine without exposing it.`,
  fields: { role_name: ROLE_NAME, ...SECRET_ID_OPTIONS, ...LIST_PAGE },
  operations: {
    update: { summary: 'Generate a secret ID.', access: 'token' },
    list: { summary: 'List the accessors of the secret IDs.', access: 'token' },
  },
});

export const approleCustomSecretId = declare({
  path: 'role/{role_name}/custom-secret-id',
  synopsis: 'Registers a custom secret ID.',
  description: 'For secret IDs that are generated elsewhere. They must be hard to guess.',
  fields: { role_name: ROLE_NAME, secret_id: SECRET_ID, ...SECRET_ID_OPTIONS },
  operations: { update: { summary: 'Register a custom secret ID.', access: 'token' } },
});

export const approleSecretIdLookup = declare({
  path: 'role/{role_name}/secret-id/lookup',
  synopsis: 'Shows a secret ID.',
  description: 'Shows the properties of a secret ID.',
  fields: { role_name: ROLE_NAME, secret_id: SECRET_ID },
  operations: { update: { summary: 'Show a secret ID.', access: 'token', onPerformanceSecondary: 'serve' } },
});

export const approleSecretIdDestroy = declare({
  path: 'role/{role_name}/secret-id/destroy',
  synopsis: 'Destroys a secret ID.',
  description: 'Destroys a secret ID. Tokens issued with it stay valid.',
  fields: { role_name: ROLE_NAME, secret_id: SECRET_ID },
  operations: {
    update: { summary: 'Destroy a secret ID.', access: 'token', status: 204 },
    delete: { summary: 'Destroy a secret ID.', access: 'token', status: 204 },
  },
});

export const approleSecretIdAccessorLookup = declare({
  path: 'role/{role_name}/secret-id-accessor/lookup',
  synopsis: 'Looks up a secret ID by its accessor.',
  description: 'Shows the properties of a secret ID by its accessor, never the secret ID itself.',
  fields: { role_name: ROLE_NAME, secret_id_accessor: SECRET_ID_ACCESSOR },
  operations: {
    update: {
      summary: 'Look up a secret ID by its accessor.',
      access: 'token',
      onPerformanceSecondary: 'serve',
    },
  },
});

export const approleSecretIdAccessorDestroy = declare({
  path: 'role/{role_name}/secret-id-accessor/destroy',
  synopsis: 'Destroys a secret ID by its accessor.',
  description: 'Destroys a secret ID by its accessor. Tokens issued with it stay valid.',
  fields: { role_name: ROLE_NAME, secret_id_accessor: SECRET_ID_ACCESSOR },
  operations: {
    update: { summary: 'Destroy a secret ID by its accessor.', access: 'token', status: 204 },
    delete: { summary: 'Destroy a secret ID by its accessor.', access: 'token', status: 204 },
  },
});

export const approleTidySecretId = declare({
  path: 'tidy/secret-id',
  synopsis: 'Removes expired secret IDs.',
  description: `Expired secret IDs are refused immediately, and the server removes them automatically. This starts
the removal now.`,
  operations: {
    update: { summary: 'Remove expired secret IDs.', access: 'token', onPerformanceSecondary: 'local' },
  },
});

export const approleLogin = declare({
  path: 'login',
  synopsis: 'Logs in with an AppRole.',
  description: 'Returns a token if the role ID and secret ID are valid.',
  fields: {
    role_id: { type: 'string', pasted: true, description: 'Required. The ID of the role.' },
    secret_id: {
      ...SECRET_ID,
      description: 'Required unless the role turns bind_secret_id off. The secret ID.',
    },
  },
  operations: { update: { summary: 'Log in with a role.', access: 'login' } },
});
