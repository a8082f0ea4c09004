/** Whether a role admits an IAM principal. Logins and renewals use the same check. */
import { badRequest, Fault } from '../../../base/refusal.ts';
import { pooledCache } from '../../../model/logical/instance.ts';
import type { FetchContext } from '../jose/fetch.ts';
import { type Account, describePrincipal, runningInstance, withAwsErrorContext } from './account.ts';
import { accountPrefix, canonicalArn, isWildcard, matchesArn } from './arn.ts';
import type { Principal } from './caller-identity.ts';
import { checkInstance } from './instance-bounds.ts';
import type { Role } from './role.ts';

/** Caches full ARNs by unique ID. The ARN of an IAM role never changes while its unique ID exists. */
const roleArnsOf = pooledCache<string>(10_000);

/** Whether the role admits the principal without a call to AWS. */
export function isAdmittedLocally(role: Role, principal: Principal): boolean {
  return role.inferredRegion === '' && matchesWithoutLookup(role, principal);
}

/** Throws Refusal 400 unless the role admits the principal. */
export async function checkPrincipal(
  external: FetchContext,
  account: Account,
  principal: Principal,
  name: string,
  role: Role,
): Promise<void> {
  // A role that binds no principal ARN and infers an EC2 instance admits any principal. Its constraints are on the instance.
  const admitsAll = role.boundPrincipalArns.length === 0 && role.inferredRegion !== '';
  if (
    !admitsAll &&
    !matchesWithoutLookup(role, principal) &&
    !(await matchesAfterLookup(external, account, principal, role))
  )
    throw badRequest(`IAM Principal "${principal.arn}" does not belong to the role "${name}"`);
  const { inferredRegion: region } = role;
  if (region === '') return;
  const { session } = principal;
  const failed = `failed to verify ${session || principal.arn} as a valid EC2 instance in region ${region}`;
  if (!session.startsWith('i-')) throw badRequest(`${failed}: the session name is not an instance ID`);
  const instance = await withAwsErrorContext(failed, runningInstance(external, account, region, session));
  await withAwsErrorContext(
    'error validating instance',
    checkInstance(external, account, instance, name, role),
  );
}

/** Whether the principal's ARN includes its IAM path. STS returns a user's ARN with the path, and a role's without. */
function hasPath({ type, isCanonical }: Principal): boolean {
  return type === 'user' && !isCanonical;
}

/** Returns the part of the principal's full ARN that is known without an IAM lookup. */
function knownPrefix(principal: Principal): string {
  if (hasPath(principal)) return principal.arn;
  return `${accountPrefix(principal)}${principal.type === 'user' ? 'user' : 'role'}/`;
}

/** Whether the role's bound ARNs or unique IDs match the principal, as far as that can be decided without an IAM lookup. */
function matchesWithoutLookup(
  { boundPrincipalArns: arns, boundPrincipalIds, resolvesIds }: Role,
  principal: Principal,
): boolean {
  const isExact = resolvesIds
    ? boundPrincipalIds.includes(principal.uniqueId)
    : arns.includes(canonicalArn(principal)) || (principal.type === 'user' && arns.includes(principal.arn));
  const ofAccount = arns.filter((arn) => isWildcard(arn) && arn.startsWith(accountPrefix(principal)));
  return isExact || matchesArn(ofAccount, knownPrefix(principal));
}

/**
 * Matches after an IAM lookup, which is needed for wildcards in the path or name of a role, and for those that leave the account
 * open. The lookup succeeds only in an account that the mount has credentials for, so "*" does not admit all of AWS.
 */
async function matchesAfterLookup(
  external: FetchContext,
  account: Account,
  principal: Principal,
  role: Role,
): Promise<boolean> {
  const known = knownPrefix(principal);
  const candidates = role.boundPrincipalArns
    .filter(isWildcard)
    .filter((arn) => matchesArn([arn], known) || (!hasPath(principal) && arn.startsWith(known)));
  if (candidates.length === 0) return false;
  const isOfAccount = candidates.every((arn) => arn.startsWith(known));
  const arns = roleArnsOf(external.instance);
  const key = `${known}${principal.uniqueId}`;
  const arn =
    (isOfAccount ? arns.get(key) : undefined) ??
    (await withAwsErrorContext(
      `error looking up full ARN of "${principal.arn}"`,
      fullArn(external, account, principal),
    ));
  arns.set(key, arn, 1);
  return matchesArn(candidates, arn);
}

async function fullArn(external: FetchContext, account: Account, principal: Principal): Promise<string> {
  const { id, arn } = await describePrincipal(external, account, principal);
  if (id !== principal.uniqueId) throw new Fault('the principal was deleted, and another one has its name');
  return arn;
}
