/** auth/<mount>/role and auth/<mount>/role/{role}. */
import { awsAuthRole, awsAuthRoles } from '@holdfast/api/endpoints/aws-auth';
import { sameJson } from '../../../base/json.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { seconds } from '../../../base/time.ts';
import { type Context, deleting, type Route, route, routes } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import { shownFields } from '../../../model/logical/field-table.ts';
import { lowerCaseNamesIn } from '../../../model/logical/page.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { shownTokenSettings } from '../old-token-fields.ts';
import { accountIn, describePrincipal, withAwsErrorContext } from './account.ts';
import { isWildcard, parseArn } from './arn.ts';
import { getRole, putRole, ROLE_FIELDS, ROLES, type Role } from './role.ts';
import { INFERRED_TYPE, roleAfter } from './role-fields.ts';

type Call = Context<typeof awsAuthRole>;
/** Principal ARNs, and the unique IDs that IAM returned for them. */
type Resolved = { readonly arns: readonly string[]; readonly ids: readonly string[] };

export const roleRoutes: readonly Route[] = [
  ...routes(awsAuthRoles, () => ({ list: lowerCaseNamesIn(ROLES) })),
  route(
    awsAuthRole,
    {
      read,
      update: withExternalCall({
        prepare: async (call: Call) => (await planOf(call)).unresolved ?? [],
        call: resolve,
        handle: store,
        tryLocal: async (call) =>
          (await planOf(call)).unresolved?.length ? undefined : store(call, { arns: [], ids: [] }),
      }),
      delete: deleting(({ fields }) => ROLES + fields.role.toLowerCase()),
    },
    async ({ view, fields }) => (await getRole(view, fields.role)) !== undefined,
  ),
];

async function read({ view, fields }: Call): Promise<Response> {
  const role = await getRole(view, fields.role);
  if (role === undefined) return {};
  return {
    data: {
      role_id: role.id,
      auth_type: role.authType,
      ...shownFields(ROLE_FIELDS, role),
      bound_iam_principal_id: role.boundPrincipalIds,
      inferred_entity_type: role.inferredRegion && INFERRED_TYPE,
      ...(role.bound_ec2_instance_id.length === 0 && { bound_ec2_instance_id: null }),
      ...shownTokenSettings(role),
    },
  };
}

/**
 * Returns the role after the write, and the ARNs whose unique IDs must be looked up. `unresolved` is undefined when the role
 * keeps its IDs: only a write of the ARNs binds it to principals that were deleted and recreated.
 */
async function planOf(call: Call): Promise<{ role: Role; unresolved: readonly string[] | undefined }> {
  const { view, fields } = call;
  const before = await getRole(view, fields.role);
  const role = roleAfter(before, fields, call);
  const keepsIds = !role.resolvesIds || (before?.resolvesIds && fields.bound_iam_principal_arn === undefined);
  return {
    role,
    unresolved: keepsIds ? undefined : role.boundPrincipalArns.filter((arn) => !isWildcard(arn)),
  };
}

async function resolve(arns: readonly string[], external: ExternalContext): Promise<Resolved> {
  const ids: string[] = [];
  for (const text of arns) {
    const failed = `unable to resolve ARN "${text}" to internal ID`;
    const arn = parseArn(text);
    if (typeof arn === 'string') throw badRequest(`${failed}: ${arn}`);
    if (arn.type === 'assumed-role') throw badRequest(`${failed}: use the ARN of the role, not of a session`);
    const account = await external.read((view) => accountIn(view, arn.accountId));
    ids.push((await withAwsErrorContext(failed, describePrincipal(external, account, arn))).id);
  }
  return { arns, ids };
}

async function store(call: Call, { arns, ids }: Resolved): Promise<Response> {
  const { role, unresolved } = await planOf(call);
  if (unresolved !== undefined && !sameJson(unresolved, arns))
    throw new Refusal(503, 'the role was changed during this request; try again');
  putRole(call.view, call.fields.role, unresolved ? { ...role, boundPrincipalIds: ids } : role);
  const warnings = warningsOf(role, call.maxLeaseTtlMs);
  return warnedWith200(warnings);
}

function warningsOf(role: Role, maxLeaseTtlMs: number): readonly string[] {
  const patterns = [
    ...role.boundPrincipalArns,
    ...role.bound_iam_role_arn,
    ...role.bound_iam_instance_profile_arn,
  ];
  const warnings = patterns
    .filter((pattern) => pattern.slice(0, -1).includes('*'))
    .map((pattern) => `"${pattern}" matches nothing: only a "*" at the end is a wildcard`);
  if (role.token.maxTtlMs > maxLeaseTtlMs) {
    warnings.push(
      `Given max ttl of ${seconds(role.token.maxTtlMs)} seconds greater than current mount/system default of ${seconds(maxLeaseTtlMs)} seconds; max ttl will be capped at login time`,
    );
  }
  return warnings;
}
