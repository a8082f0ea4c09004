/** Whether an instance satisfies the constraints of a role. */
import { Fault } from '../../../base/refusal.ts';
import type { FetchContext } from '../jose/fetch.ts';
import { type Account, type Instance, rolesOfProfile } from './account.ts';
import { matchesArn } from './arn.ts';
import type { InstanceBounds } from './role.ts';

/** The constraints that need an exact match, each with the wording of Vault's error. */
const EXACT = [
  ['bound_account_id', 'accountId', 'account ID', 'does not belong to role'],
  ['bound_region', 'region', 'Region', 'does not satisfy the constraint on role'],
  ['bound_ec2_instance_id', 'id', 'instance ID', 'does not belong to the role'],
  ['bound_ami_id', 'imageId', 'AMI ID', 'does not belong to role'],
  ['bound_subnet_id', 'subnetId', 'subnet ID', 'does not satisfy the constraint on role'],
  ['bound_vpc_id', 'vpcId', 'VPC ID', 'does not satisfy the constraint on role'],
] as const;

/** Throws Fault with the first constraint that fails, or AwsFailure. */
export async function checkInstance(
  external: FetchContext,
  account: Account,
  instance: Instance,
  name: string,
  role: InstanceBounds,
): Promise<void> {
  for (const [bound, fact, what, complaint] of EXACT) {
    if (role[bound].length > 0 && !role[bound].includes(instance[fact]))
      throw new Fault(`${what} "${instance[fact]}" ${complaint} "${name}"`);
  }
  const { bound_iam_instance_profile_arn: profiles, bound_iam_role_arn: iamRoles } = role;
  if (profiles.length === 0 && iamRoles.length === 0) return;
  const { profileArn } = instance;
  const unsatisfied = `does not satisfy the constraint role "${name}"`;
  if (profileArn === '') throw new Fault('the instance has no IAM instance profile');
  if (profiles.length > 0 && !matchesArn(profiles, profileArn))
    throw new Fault(`IAM instance profile ARN "${profileArn}" ${unsatisfied}`);
  if (iamRoles.length === 0) return;
  const arns = await rolesOfProfile(external, account, profileArn);
  if (!arns.some((arn) => matchesArn(iamRoles, arn)))
    throw new Fault(`IAM role ARN "${arns.join()}" ${unsatisfied}`);
}
