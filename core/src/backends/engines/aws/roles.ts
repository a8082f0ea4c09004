/** roles/{name}: dynamic roles. */

import { awsRole, awsRoles } from '@holdfast/api/endpoints/aws';
import { badRequest, errorList, notFound } from '../../../base/refusal.ts';
import { type Context, deleting, route } from '../../../model/logical/context.ts';
import { checkDuration } from '../../../model/logical/duration.ts';
import { shownFields } from '../../../model/logical/field-table.ts';
import { namesIn } from '../../../model/logical/page.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { seconds } from '../../accounts/schedule.ts';
import { checkName, checkSize } from './entry.ts';
import { prepareSearch } from './lost-users.ts';
import { compactPolicy } from './policies.ts';
import { getRole, mfaError, putRole, ROLE_FIELDS, ROLES, type Role, validationErrors } from './role.ts';

type Call = Context<typeof awsRole>;

const NOT_WITH_LEGACY = [
  'credential_type',
  'role_arns',
  'policy_arns',
  'policy_document',
  'default_sts_ttl',
  'max_sts_ttl',
  'user_path',
  'permissions_boundary_arn',
] as const;

const LEGACY_WARNING =
  'Detected use of legacy role or policy parameter. Please upgrade to use the new parameters.';
const QUOTED_LENGTH_MAX = 200;

async function update(call: Call): Promise<Response> {
  const { view, fields, env, defaultLeaseTtlMs, maxLeaseTtlMs } = call;
  const { name, credential_type, policy: _policy, arn: _arn, ...settings } = fields;
  const old = await getRole(view, name);
  checkName(call, name, old);
  checkSize(fields);
  checkDuration('default_sts_ttl', fields.default_sts_ttl ?? 0);
  checkDuration('max_sts_ttl', fields.max_sts_ttl ?? 0);
  const legacy = legacyRole(fields);
  const { hasOnePath: _ended, ...role }: Role = {
    types: [],
    ...(legacy ?? old),
    ...Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined)),
    ...(credential_type !== undefined && { types: [credential_type] }),
    ...(fields.policy_document && {
      policy_document:
        compactPolicy(fields.policy_document) ??
        refuse('cannot parse policy document', fields.policy_document),
    }),
  };
  const problems = validationErrors(role);
  if (problems.length > 0)
    throw badRequest(`error(s) validating supplied role data: ${JSON.stringify(errorList(problems))}`);
  putRole(view, name, role);
  if (role.types.includes('iam_user'))
    await prepareSearch(view, env, { defaultTtlMs: defaultLeaseTtlMs, maxTtlMs: maxLeaseTtlMs });
  return warnedWith200(
    [legacy && LEGACY_WARNING, mfaError(role, role.types[0])].filter((text) => text !== undefined),
  );
}

/** Builds a role from the deprecated `policy` and `arn`, which replace the whole role. Returns undefined without them. */
function legacyRole(fields: Call['fields']): Role | undefined {
  const given = fields.policy || fields.arn;
  if (!given) return undefined;
  if (fields.policy && fields.arn) throw badRequest('only one of policy or arn should be provided');
  const mixed = NOT_WITH_LEGACY.find((name) => fields[name] !== undefined);
  if (mixed !== undefined) {
    const what = mixed === 'credential_type' ? 'an explicit credential_type' : mixed;
    throw badRequest(`cannot supply deprecated role or policy parameters with ${what}`);
  }
  const kind = /^arn:[^:]*:[^:]*:[^:]*:[^:]*:(policy|role)\//.exec(given)?.[1];
  if (kind === 'policy') return { types: ['iam_user'], policy_arns: [given] };
  if (kind === 'role') return { types: ['assumed_role'], role_arns: [given] };
  const policy_document = compactPolicy(given) ?? refuse('unable to parse supplied data', given);
  return { types: ['iam_user', 'federation_token'], policy_document };
}

function refuse(reason: string, given: string): never {
  throw badRequest(`${reason}: ${JSON.stringify(given.slice(0, QUOTED_LENGTH_MAX))}`);
}

async function read({ view, fields }: Call): Promise<Response> {
  const role = await getRole(view, fields.name);
  if (role === undefined) throw notFound();
  return { data: { credential_type: role.types.join(','), ...shownFields(ROLE_FIELDS, role, seconds) } };
}

export const roleRoutes = [
  route(awsRoles, { list: namesIn(ROLES) }),
  route(awsRole, {
    read,
    update,
    delete: deleting(({ fields }) => ROLES + fields.name),
  }),
];
