/** The per-option endpoints below auth/<mount>/role/{role_name}: read, set, and reset to the default. */
import {
  approleBindSecretId,
  approleBoundCidrList,
  approleLocalSecretIds,
  approlePeriod,
  approlePolicies,
  approleRoleId,
  approleSecretIdBoundCidrs,
  approleSecretIdNumUses,
  approleSecretIdTtl,
  approleTokenBoundCidrs,
  approleTokenMaxTtl,
  approleTokenNumUses,
  approleTokenTtl,
} from '@holdfast/api/endpoints/approle';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { type Json, NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { sanitizePolicies } from '../../../model/tokens/policies.ts';
import { unsupportedPath } from '../role-name.ts';
import { checkPeriod, type GivenOptions, shownOptions, withOptions } from './options.ts';
import { getRole, putRole, type Role } from './role.ts';

type Call = Omit<Context, 'fields'> & { readonly fields: GivenOptions & { readonly role_name: string } };

type Option = {
  readonly shown: (role: Role) => Json;
  readonly warnings?: readonly string[];
  /** Returns the options that a write sets. Throws Refusal 400 if the request omits the option. */
  readonly set: (call: Call) => GivenOptions;
  readonly cleared: GivenOptions;
};

function handlersOf({ shown, warnings, set, cleared }: Option) {
  return {
    async read({ view, fields }: Call): Promise<Response> {
      const role = await getRole(view, fields.role_name);
      return role === undefined ? {} : { data: shown(role), ...(warnings && { warnings }) };
    },
    async update(call: Call): Promise<Response> {
      const { view, fields, env, maxLeaseTtlMs } = call;
      const role = await getRole(view, fields.role_name);
      if (role === undefined) throw unsupportedPath();
      await putRole(view, env, { ...role, ...withOptions(role, set(call), maxLeaseTtlMs) }, role);
      return NO_CONTENT;
    },
    async delete({ view, fields, env, maxLeaseTtlMs }: Call): Promise<Response> {
      const role = await getRole(view, fields.role_name);
      if (role === undefined) return NO_CONTENT;
      await putRole(view, env, { ...role, ...withOptions(role, cleared, maxLeaseTtlMs) }, role);
      return NO_CONTENT;
    },
  };
}

/** Selects the fields `names` from a role's options. */
function pickFields(...names: readonly string[]): Option['shown'] {
  return (role) =>
    Object.fromEntries(Object.entries(shownOptions(role)).filter(([name]) => names.includes(name)));
}

type Single =
  | 'bind_secret_id'
  | 'secret_id_num_uses'
  | 'secret_id_ttl'
  | 'token_num_uses'
  | 'token_ttl'
  | 'token_max_ttl';

/** Defines an option with a single field, which a write must include. */
function single(name: Single, cleared: boolean | number) {
  return handlersOf({
    shown: pickFields(name),
    set: ({ fields }) => {
      if (fields[name] === undefined) throw badRequest(`missing ${name}`);
      return { [name]: fields[name] };
    },
    cleared: { [name]: cleared },
  });
}

/** Defines a CIDR list option. As in Vault, a write may omit it, which changes nothing, but may not empty it. */
function loginRanges(name: 'secret_id_bound_cidrs' | 'bound_cidr_list', warnings?: readonly string[]) {
  return handlersOf({
    shown: ({ secretIdBoundCidrs: ranges }) => ({ [name]: ranges.length === 0 ? null : ranges }),
    ...(warnings && { warnings }),
    set: ({ fields }) => {
      const ranges = fields[name];
      if (ranges?.length === 0) throw badRequest('missing bound_cidr_list');
      return { secret_id_bound_cidrs: ranges };
    },
    cleared: { secret_id_bound_cidrs: [] },
  });
}

export const roleOptionRoutes: readonly Route[] = [
  route(approleBindSecretId, single('bind_secret_id', true)),
  route(approleSecretIdNumUses, single('secret_id_num_uses', 0)),
  route(approleSecretIdTtl, single('secret_id_ttl', 0)),
  route(approleTokenNumUses, single('token_num_uses', 0)),
  route(approleTokenTtl, single('token_ttl', 0)),
  route(approleTokenMaxTtl, single('token_max_ttl', 0)),
  route(approleSecretIdBoundCidrs, loginRanges('secret_id_bound_cidrs')),
  route(
    approleBoundCidrList,
    loginRanges('bound_cidr_list', [
      'The "bound_cidr_list" field is deprecated and will be removed. Please use "secret_id_bound_cidrs" instead.',
    ]),
  ),
  route(
    approleTokenBoundCidrs,
    handlersOf({
      shown: ({ token: { boundCidrs } }) => ({
        token_bound_cidrs: boundCidrs.length === 0 ? null : boundCidrs,
      }),
      set: ({ fields }) => ({ token_bound_cidrs: fields.token_bound_cidrs }),
      cleared: { token_bound_cidrs: [] },
    }),
  ),
  route(
    approlePolicies,
    handlersOf({
      shown: pickFields('token_policies', 'policies'),
      set: ({ fields: { token_policies: given, policies } }) => {
        if (given === undefined && policies === undefined) throw badRequest('missing token_policies');
        return { token_policies: given && sanitizePolicies(given, false), policies };
      },
      cleared: { token_policies: [] },
    }),
  ),
  route(
    approlePeriod,
    handlersOf({
      shown: pickFields('token_period', 'period'),
      set: ({ fields: { token_period: given, period }, maxLeaseTtlMs }) => {
        const requested = given ?? period;
        if (requested === undefined) throw badRequest('missing period');
        checkPeriod(requested, maxLeaseTtlMs);
        return { token_period: given, period };
      },
      cleared: { token_period: 0 },
    }),
  ),
  route(approleLocalSecretIds, {
    read: async ({ view, fields }) => {
      const role = await getRole(view, fields.role_name);
      return role === undefined ? {} : { data: { local_secret_ids: role.localSecretIds } };
    },
  }),
  route(approleRoleId, {
    read: async ({ view, fields }) => {
      const role = await getRole(view, fields.role_name);
      return role === undefined ? {} : { data: { role_id: role.roleId } };
    },
    update: async ({ view, fields, env }) => {
      const role = await getRole(view, fields.role_name);
      if (role === undefined) throw unsupportedPath();
      const { role_id: roleId = '' } = fields;
      if (roleId === '') throw badRequest('missing role_id');
      await putRole(view, env, { ...role, roleId }, role);
      return NO_CONTENT;
    },
  }),
];
