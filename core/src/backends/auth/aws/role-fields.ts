/** Applies a write's fields to a role. A role never has a constraint that its logins would not check. */
import type { Fields } from '@holdfast/api';
import type { awsAuthRole } from '@holdfast/api/endpoints/aws-auth';
import { isAwsRegion } from '../../../base/aws.ts';
import { uuid } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';
import { goDuration } from '../../../base/time.ts';
import type { Context } from '../../../model/logical/context.ts';
import { withGiven } from '../../../model/logical/field-table.ts';
import { tokenSettingsAfter } from '../old-token-fields.ts';
import { type AuthType, INSTANCE_BOUNDS, ROLE_FIELDS, type Role } from './role.ts';

export type RoleFields = Omit<Fields<typeof awsAuthRole>, 'role'>;

export const INFERRED_TYPE = 'ec2_instance';

/** EC2's limit. */
const TAG_KEY_LENGTH_MAX = 127;

/** Returns `before` updated with the given fields, keeping its unique IDs. Throws Refusal 400 with Vault's message. */
export function roleAfter(
  before: Role | undefined,
  given: RoleFields,
  { env, maxLeaseTtlMs }: Pick<Context, 'env' | 'maxLeaseTtlMs'>,
): Role {
  const authType = authTypeOf(before, given.auth_type);
  if (before?.resolvesIds && given.resolve_aws_unique_ids === false)
    throw badRequest('changing resolve_aws_unique_ids from true to false is not allowed');
  const role: Role = {
    ...withGiven(ROLE_FIELDS, before, { fields: given }),
    id: before?.id ?? uuid(env.entropy),
    authType,
    boundPrincipalIds: before?.boundPrincipalIds ?? [],
    inferredRegion: inferredRegionOf(authType, before?.inferredRegion ?? '', given),
    hmacKey: before?.hmacKey ?? uuid(env.entropy),
    ...tokenSettingsAfter(before, given),
  };
  checkBounds(role);
  checkEc2Settings(role);
  if (role.token.periodMs > maxLeaseTtlMs) {
    const [period, max] = [role.token.periodMs, maxLeaseTtlMs].map(goDuration);
    throw badRequest(`period of "${period}" is greater than the backend's maximum lease TTL of "${max}"`);
  }
  return role;
}

function authTypeOf(before: Role | undefined, given: string | undefined): AuthType {
  const type = given || (before?.authType ?? 'iam');
  if (type !== 'iam' && type !== 'ec2') throw badRequest(`unrecognized auth_type: ${type}`);
  if (before !== undefined && type !== before.authType)
    throw badRequest('changing auth_type on a role is not allowed');
  return type;
}

function inferredRegionOf(authType: AuthType, before: string, given: RoleFields): string {
  const type = given.inferred_entity_type ?? (before === '' ? '' : INFERRED_TYPE);
  const region = given.inferred_aws_region ?? before;
  if (type === '') {
    if (region !== '') throw badRequest('specified inferred_aws_region but not inferred_entity_type');
    return '';
  }
  if (authType !== 'iam') throw badRequest("specified inferred_entity_type but didn't allow iam auth_type");
  if (type !== INFERRED_TYPE) throw badRequest(`specified invalid inferred_entity_type: ${type}`);
  if (region === '') throw badRequest('specified inferred_entity_type but not inferred_aws_region');
  if (!isAwsRegion(region)) throw badRequest('inferred_aws_region must be the name of a region');
  return region;
}

function checkBounds(role: Role): void {
  const bounds = INSTANCE_BOUNDS.filter((name) => role[name].length > 0);
  if (role.authType === 'ec2') {
    if (role.boundPrincipalArns.length > 0)
      throw badRequest('specified bound_iam_principal_arn but not specifying iam auth_type');
  } else if (bounds.includes('bound_region')) {
    throw badRequest('specified bound_region but not specifying ec2 auth_type');
  } else if (bounds.length > 0 && role.inferredRegion === '') {
    throw badRequest(`specified ${bounds[0]} but not specifying ec2 auth_type or inferring ${INFERRED_TYPE}`);
  }
  if (bounds.length === 0 && role.boundPrincipalArns.length === 0)
    throw badRequest('at least one bound parameter should be specified on the role');
}

function checkEc2Settings({ authType, tagKey, allowMigration, isSingleLogin }: Role): void {
  if (authType !== 'ec2') {
    if (isSingleLogin) throw badRequest('specified disallow_reauthentication when not using ec2 auth type');
    if (allowMigration) throw badRequest('specified allow_instance_migration when not using ec2 auth type');
    if (tagKey !== '') throw badRequest('tried to enable role_tag when not using ec2 auth method');
  }
  if (allowMigration && isSingleLogin)
    throw badRequest('cannot specify both disallow_reauthentication=true and allow_instance_migration=true');
  if (tagKey.length > TAG_KEY_LENGTH_MAX)
    throw badRequest(`length of role tag exceeds the EC2 key limit of ${TAG_KEY_LENGTH_MAX} characters`);
}
