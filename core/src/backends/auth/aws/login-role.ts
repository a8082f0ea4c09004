/** Loads and rechecks the role that a login names. */

import { sameJson } from '../../../base/json.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { Client } from '../token-parameters.ts';
import { checkBoundCidrs } from '../token-parameters.ts';
import { type Account, accountIn } from './account.ts';
import { type AuthType, getRole, type Role } from './role.ts';

/** Returns the role. Throws Refusal 400 unless it exists and accepts this type of login, and 403 for an address that it excludes. */
export async function roleForLogin(
  view: ReadTx,
  type: AuthType,
  name: string,
  client: Client,
): Promise<Role> {
  const role = await getRole(view, name);
  if (role === undefined) throw badRequest(`entry for role ${type === 'ec2' ? `"${name}"` : name} not found`);
  checkBoundCidrs(role.token, client);
  if (role.authType !== type) throw badRequest(`auth method ${type} not allowed for role ${name}`);
  return role;
}

/** Throws Refusal 503 if the settings that a login was checked against differ from the current ones. */
export function checkUnchanged(checked: unknown, now: unknown): void {
  if (!sameJson(checked, now))
    throw new Refusal(503, 'role or configuration were changed during the login; try again');
}

/** Like `checkUnchanged`, for the stored role and account. A rotation of the access key is not a change. */
export async function checkCurrent(view: ReadTx, name: string, role: Role, account: Account): Promise<void> {
  const { config, stsRole } = await accountIn(view, account.id);
  checkUnchanged([role, account.config, account.stsRole], [await getRole(view, name), config, stsRole]);
}
