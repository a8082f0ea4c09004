/**
 * Token renewal for the AWS auth method. A token is renewed only while its role still admits the IAM principal, or the running
 * EC2 instance, that logged in.
 */

import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { getAccessEntry, putAccessEntry } from './access-list.ts';
import { accountIn } from './account.ts';
import { admittedInstance, type Ec2Login, entryExpiry, maxTtlOf } from './ec2-login.ts';
import type { IamLogin } from './iam-login.ts';
import { checkPrincipal, isAdmittedLocally } from './principal-bounds.ts';
import { getRole, type Role } from './role.ts';

const FAILED = 'failed to renew entry';

/** Returns the check against AWS that must pass before a renewal, or undefined if no call to AWS is needed. */
export const awsRenewalCheck: NonNullable<Backend['renewalCheck']> = async (view, token, { instance }) => {
  const { login, role } = await loginOf(view, token);
  if (login.type === 'iam' && isAdmittedLocally(role, login.principal)) return undefined;
  const account = await accountIn(view, (login.type === 'iam' ? login.principal : login.document).accountId);
  return async (ofTokens) => {
    const external = { ...ofTokens, instance };
    try {
      if (login.type === 'iam')
        await checkPrincipal(external, account, login.principal, login.roleName, role);
      else await admittedInstance(external, account, login, role);
    } catch (failure) {
      throw failure instanceof Refusal && failure.status === 400
        ? badRequest(`${FAILED}: ${failure.message}`)
        : failure;
    }
  };
};

/** Returns the TTLs of a renewal. For an EC2 login it also extends the instance's access list entry. */
export const awsRenewal: NonNullable<Backend['renewedTimes']> = async (view, token, { env }) => {
  const { login, role } = await loginOf(view, token);
  const { ttlMs, maxTtlMs, periodMs } = role.token;
  if (login.type === 'iam') return { ttlMs, maxTtlMs, periodMs };
  const { instanceId } = login.document;
  const entry = await getAccessEntry(view, instanceId);
  if (entry === undefined)
    throw badRequest(
      `${FAILED}: failed to verify the access list identity entry for instance ID: "${instanceId}"`,
    );
  const now = env.clock.now();
  const expirationTime = Math.max(entry.expirationTime, entryExpiry(role, login, now));
  putAccessEntry(view, instanceId, { ...entry, lastUpdatedTime: now, expirationTime });
  return { ttlMs, maxTtlMs: maxTtlOf(role, login), periodMs };
};

/** Returns the login of a token, and its role. Refusal 400 if that is deleted. */
export async function loginOf(
  view: ReadTx,
  token: TokenEntry,
): Promise<{ login: IamLogin | Ec2Login; role: Role }> {
  // This backend's login stored it.
  const login = token.internal as IamLogin | Ec2Login | undefined;
  const role = login && (await getRole(view, login.roleName));
  if (login === undefined || role?.authType !== login.type)
    throw badRequest(`${FAILED}: role entry not found`);
  return { login, role };
}
