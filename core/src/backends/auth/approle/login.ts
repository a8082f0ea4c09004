/**
 * auth/<mount>/login.
 *
 * Reads three entries of the mount: the role ID index, the role and the secret ID. The login and the decrement of the secret ID's
 * use count are one WAL entry, so uses are counted exactly and a refused login consumes none. On a performance secondary the
 * decrement is a shared write, so the primary serves such a login, unless the role has local secret IDs.
 */

import { approleLogin } from '@holdfast/api/endpoints/approle';
import { inRanges, shortRange } from '../../../base/cidr.ts';
import { badRequest } from '../../../base/refusal.ts';
import { stepMeter } from '../../../base/step-meter.ts';
import { type Context, type RoleCall, route, withRole, withSubject } from '../../../model/logical/context.ts';
import { isWritable } from '../../../model/mounts/layout.ts';
import { SharedWrite } from '../../../storage/barrier/set-keys.ts';
import { WrongCredentials } from '../lockout/wrong-credentials.ts';
import type { Client } from '../token-parameters.ts';
import { checkWithin } from './options.ts';
import { type Role, roleOfId } from './role.ts';
import {
  type FoundSecretId,
  findSecretId,
  loginDigestOf,
  secretIdsOf,
  spendSecretId,
  subjectOfSecretIds,
} from './secret-id.ts';

type Call = Context<typeof approleLogin>;

const login = route(approleLogin, {
  update: async (call) => {
    const { view, fields, env, request } = call;
    const { role_id: roleId = '' } = fields;
    if (roleId === '') throw badRequest('missing role_id');
    const role = await roleOfId(view, env, roleId);
    if (role === undefined) throw badRequest('invalid role or secret ID');
    const found = role.bindSecretId ? await spend(call, role) : undefined;
    const secretId = found?.secretId;
    checkAddress(request, role.secretIdBoundCidrs, 'role');

    const { token } = role;
    // `role_name` comes last, so that a secret ID's metadata cannot override it.
    const metadata = { ...secretId?.metadata, role_name: role.name };
    const ownRanges = (secretId?.tokenBoundCidrs ?? []).map(shortRange);
    return {
      grant: {
        ...token,
        boundCidrs: ownRanges.length > 0 ? ownRanges : token.boundCidrs,
        displayName: '',
        metadata,
        renewable: true,
        alias: { name: role.roleId, metadata },
        internal: { secretId: loginDigestOf(found?.hash ?? '') },
      },
    };
  },
});

async function roleOf({ view, env, fields }: RoleCall<typeof approleLogin>): Promise<string> {
  return (await roleOfId(view, env, fields.role_id ?? ''))?.name ?? '';
}

/** The login route. It also reports the role for quotas, and the request's subject: whether it concerns local or shared data. */
export const loginRoute = withSubject(withRole(login, roleOf), async ({ view, env, fields }: Call) =>
  subjectOfSecretIds(await roleOfId(view, env, fields.role_id ?? '')),
);

/** Returns the request's secret ID, and consumes one use. */
async function spend(call: Call, role: Role): Promise<FoundSecretId> {
  const { fields, env, request } = call;
  const { secret_id: text = '' } = fields;
  if (text === '') throw badRequest('missing secret_id');
  const ids = secretIdsOf(call, role);
  const found = await findSecretId(ids, env, role, text);
  if (found === undefined) throw new WrongCredentials('invalid role or secret ID', true);
  const { cidrList } = found.secretId;
  // The role's CIDR ranges may have been narrowed since the secret ID was issued.
  checkWithin(cidrList, role.secretIdBoundCidrs, stepMeter(request.charge));
  checkAddress(request, cidrList, 'secret ID');
  // A performance secondary cannot decrement a shared use count, so `SharedWrite` forwards the login to the primary. Doing so
  // here lets a first login consume the use and create the entity in one round trip.
  if (found.secretId.numUses > 0 && !role.localSecretIds && !(await isWritable(call.tx, call.mount)))
    throw new SharedWrite();
  spendSecretId(ids, env, role, found);
  return found;
}

function checkAddress(
  { remoteAddress: address, charge }: Client,
  ranges: readonly string[],
  whose: 'role' | 'secret ID',
): void {
  if (ranges.length === 0 || inRanges(address, ranges, stepMeter(charge))) return;
  throw badRequest(`source address "${address}" unauthorized by CIDR restrictions on the ${whose}`);
}
