/** auth/token: creating, looking up, renewing and revoking tokens. */
import { declareIn, type Field } from '../endpoint.ts';
import { OLD_TOKEN_FIELDS } from './old-token-fields.ts';
import { LIST_PAGE } from './paging.ts';
import { FORWARDED_WRITE } from './placements.ts';

const declare = declareIn('token');

const TOKEN_IN_BODY = {
  type: 'string',
  pasted: true,
  description: 'Required, except that a lookup defaults to the calling token. The token.',
  sensitive: true,
} as const satisfies Field;

const ACCESSOR = {
  type: 'string',
  pasted: true,
  description: 'Required. Accessor of the token.',
} as const satisfies Field;

const INCREMENT = {
  type: 'duration',
  default: 0,
  description: 'Requested TTL from now. 0 uses the original TTL.',
} as const satisfies Field;

const CREATE_FIELDS = {
  id: {
    type: 'string',
    description: 'Custom token value. Requires sudo; must not contain a dot.',
    sensitive: true,
  },
  policies: {
    type: 'list',
    compared: 'policy',
    description:
      "Policies of the token. Without sudo, a subset of the caller's. The default is all of the caller's.",
  },
  meta: {
    type: 'kvpairs',
    description: 'Key-value metadata that is shown with the token and in audit logs.',
  },
  no_parent: { type: 'bool', default: false, description: 'Creates an orphan. Requires sudo.' },
  no_default_policy: { type: 'bool', default: false, description: 'Does not attach the "default" policy.' },
  renewable: {
    type: 'bool',
    default: true,
    description: 'Whether the token can be renewed beyond its initial TTL.',
  },
  ttl: { type: 'duration', description: "Initial TTL. The mount's default when absent or 0." },
  lease: { type: 'duration', description: 'Old name of ttl.', sameAs: 'ttl', deprecated: true },
  type: { type: 'string', description: 'Type of the token: "service" or "batch".' },
  explicit_max_ttl: { type: 'duration', description: 'Explicit maximum TTL, including renewals.' },
  period: {
    type: 'duration',
    description: 'Makes the token periodic: each renewal sets this TTL, with no maximum. Requires sudo.',
  },
  display_name: { type: 'string', description: 'Display name of the token, prefixed with "token-".' },
  num_uses: { type: 'int', default: 0, description: 'Use limit of the token; 0 is unlimited.' },
  entity_alias: {
    type: 'string',
    description: 'Alias of the entity the token belongs to. Only with a role that allows it.',
  },
} as const satisfies Readonly<Record<string, Field>>;

const CREATE_DESCRIPTION = `Creates a token. It is a child of the calling token and is revoked with it, unless it is an orphan.

Without sudo it can only have policies that the calling token has. Use-limited tokens and batch tokens cannot create
tokens.`;

export const tokenCreate = declare({
  path: 'create',
  logsIn: true,
  synopsis: 'Creates a token.',
  description: CREATE_DESCRIPTION,
  fields: CREATE_FIELDS,
  operations: { update: { summary: 'Create a child token of the calling one.', access: 'token' } },
});

export const tokenCreateOrphan = declare({
  path: 'create-orphan',
  logsIn: true,
  synopsis: 'Creates an orphan token.',
  description: 'Creates a token that is not revoked with the calling one. Otherwise the same as create.',
  fields: CREATE_FIELDS,
  operations: { update: { summary: 'Create an orphan token.', access: 'token' } },
});

export const tokenCreateWithRole = declare({
  path: 'create/{role_name}',
  logsIn: true,
  synopsis: 'Creates a token with a role.',
  description: `Creates a token whose policies, parent, type and TTLs are constrained by a role. The role's policy
rules replace the rule that a child can only have its parent's policies.`,
  fields: {
    ...CREATE_FIELDS,
    role_name: { type: 'string', in: 'path', description: 'Name of the role.' },
  },
  operations: { update: { summary: 'Create a token with a role.', access: 'token' } },
});

export const tokenLookup = declare({
  path: 'lookup',
  synopsis: 'Looks up a token.',
  description: `Shows a token's properties: policies, times, accessor, metadata. The calling token when none is given.`,
  fields: { token: TOKEN_IN_BODY },
  operations: {
    read: { summary: 'Show the calling token.', access: 'token' },
    update: { summary: 'Show a token.', access: 'token', onStandbyNode: 'serve' },
  },
});

export const tokenLookupSelf = declare({
  path: 'lookup-self',
  synopsis: 'Looks up the calling token.',
  description: `Shows the properties of the calling token.`,
  fields: { token: { ...TOKEN_IN_BODY, description: 'Not used: it is always the calling token.' } },
  operations: {
    read: { summary: 'Show the calling token.', access: 'token' },
    update: { summary: 'Show the calling token.', access: 'token', onStandbyNode: 'serve' },
  },
});

export const tokenLookupAccessor = declare({
  path: 'lookup-accessor',
  synopsis: 'Looks up a token by its accessor.',
  description:
    'Shows the properties of a token whose accessor is known. The token itself is not in the response.',
  fields: { accessor: ACCESSOR },
  operations: {
    update: { summary: 'Show the token with an accessor.', access: 'token', onStandbyNode: 'serve' },
  },
});

export const tokenRenew = declare({
  path: 'renew',
  renews: true,
  synopsis: 'Renews a token.',
  description: `Extends the TTL of a token, up to its maximum. A periodic token has no maximum unless one was set
explicitly.`,
  fields: { token: TOKEN_IN_BODY, increment: INCREMENT },
  operations: { update: { summary: 'Renew a token.', access: 'token' } },
});

export const tokenRenewSelf = declare({
  path: 'renew-self',
  renews: true,
  synopsis: 'Renews the calling token.',
  description: 'Extends the TTL of the calling token.',
  fields: {
    token: { ...TOKEN_IN_BODY, description: 'Not used: it is always the calling token.' },
    increment: INCREMENT,
  },
  operations: { update: { summary: 'Renew the calling token.', access: 'token' } },
});

export const tokenRenewAccessor = declare({
  path: 'renew-accessor',
  renews: true,
  synopsis: 'Renews the token with an accessor.',
  description: 'Extends the TTL of a token by its accessor. The token itself is not in the response.',
  fields: { accessor: ACCESSOR, increment: INCREMENT },
  operations: { update: { summary: 'Renew the token with an accessor.', access: 'token' } },
});

export const tokenRevoke = declare({
  path: 'revoke',
  revokes: 'token',
  synopsis: 'Revokes a token and all its children.',
  description: 'Revokes a token immediately, with all its descendants and their leases and cubbyholes.',
  fields: { token: TOKEN_IN_BODY },
  operations: { update: { summary: 'Revoke a token and its children.', access: 'token', status: 204 } },
});

export const tokenRevokeSelf = declare({
  path: 'revoke-self',
  revokes: 'token',
  synopsis: 'Revokes the calling token and all its children.',
  description: 'Revokes the calling token immediately, with all its descendants.',
  operations: {
    update: { summary: 'Revoke the calling token and its children.', access: 'token', status: 204 },
  },
});

export const tokenRevokeAccessor = declare({
  path: 'revoke-accessor',
  revokes: 'token',
  synopsis: 'Revokes the token with an accessor and all its children.',
  description: 'Revokes a token by its accessor, with all its descendants.',
  fields: { accessor: ACCESSOR },
  operations: { update: { summary: 'Revoke the token with an accessor.', access: 'token', status: 204 } },
});

export const tokenRevokeOrphan = declare({
  path: 'revoke-orphan',
  revokes: 'token',
  synopsis: 'Revokes a token and orphans its children.',
  description: 'Revokes a token and its leases. Its children become orphans. Requires sudo.',
  fields: { token: TOKEN_IN_BODY },
  operations: { update: { summary: 'Revoke a token but not its children.', access: 'token', status: 204 } },
});

export const tokenAccessors = declare({
  path: 'accessors',
  synopsis: 'Lists the accessors of all tokens.',
  description: `Lists the accessors of all service tokens. An accessor can look up and revoke its token, but cannot
be used in its place.`,
  fields: LIST_PAGE,
  operations: { list: { summary: 'List accessors.', access: 'sudo' } },
});

export const tokenRoles = declare({
  path: 'roles',
  synopsis: 'Lists the token roles.',
  description: 'Lists the names of the token roles.',
  fields: LIST_PAGE,
  operations: { list: { summary: 'List roles.', access: 'token' } },
});

export const tokenRole = declare({
  path: 'roles/{role_name}',
  synopsis: 'Manages a token role.',
  description: `A role defines the allowed policies, TTLs, orphan status and type of the tokens created with it.
Changing a role affects the renewals of existing tokens, not the tokens themselves.`,
  fields: {
    role_name: { type: 'string', in: 'path', description: 'Name of the role.' },
    allowed_policies: {
      type: 'list',
      compared: 'policy',
      description: 'Policies that a token may have; all of them if none is requested.',
    },
    allowed_policies_glob: {
      type: 'list',
      compared: 'policy',
      description: 'Also allows the policies that match a pattern, such as "team-*".',
    },
    disallowed_policies: {
      type: 'list',
      compared: 'policy',
      description: 'Policies a token may never carry.',
    },
    disallowed_policies_glob: {
      type: 'list',
      compared: 'policy',
      description: 'Also refuses the policies that match a pattern, such as "admin-*".',
    },
    allowed_entity_aliases: {
      type: 'list',
      description: 'Entity aliases that a token may be created for; "*" is a wildcard.',
    },
    orphan: {
      type: 'bool',
      default: false,
      description: 'Creates orphan tokens, which stay valid when the token that created them is revoked.',
    },
    renewable: {
      type: 'bool',
      default: true,
      description: 'Whether its tokens can be renewed beyond their initial TTL.',
    },
    path_suffix: {
      type: 'string',
      default: '',
      description: "Suffix of its tokens' path, so that revoke-prefix can select them.",
    },
    token_type: {
      type: 'string',
      choices: ['default-service', 'default-batch', 'service', 'batch'],
      description:
        '"service" and "batch" force the type; with "default-service" or "default-batch" a request may choose.',
    },
    token_period: {
      type: 'duration',
      description: 'Its tokens never expire as long as they are renewed within this time.',
    },
    token_explicit_max_ttl: {
      type: 'duration',
      description: 'Its tokens expire at this age, even periodic ones. Empty or 0 sets no limit.',
    },
    token_num_uses: { type: 'int', description: 'Use limit of its tokens; 0 is unlimited.' },
    token_no_default_policy: { type: 'bool', description: 'Does not attach the "default" policy.' },
    token_bound_cidrs: { type: 'list', description: 'CIDR blocks its tokens can be used from.' },
    period: OLD_TOKEN_FIELDS.period,
    explicit_max_ttl: {
      type: 'duration',
      description: 'Old name of token_explicit_max_ttl.',
      sameAs: 'token_explicit_max_ttl',
      deprecated: true,
    },
    bound_cidrs: OLD_TOKEN_FIELDS.bound_cidrs,
  },
  operations: {
    read: { summary: 'Show a role.', access: 'token' },
    update: { summary: 'Create or change a role.', access: 'token', ...FORWARDED_WRITE },
    delete: {
      summary: 'Delete a role. Its tokens stay valid but cannot be renewed.',
      access: 'token',
      ...FORWARDED_WRITE,
    },
  },
});

export const tokenTidy = declare({
  path: 'tidy',
  synopsis: 'Removes index entries that point to no token.',
  description: `Starts a background scan of the token indexes. Index entries are written and removed atomically with
their tokens, so it should find nothing; the server log shows what it removed.`,
  operations: { update: { summary: 'Start tidying.', access: 'token' } },
});
