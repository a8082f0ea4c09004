/**
 * static-cred/{name} and rotate-role/{name}: read and rotate the password of a static role. A read first waits for a rotation
 * that is overdue, or for a check of a password that may differ from the directory's.
 */

import { ldapRotateRole, ldapStaticCred } from '@holdfast/api/endpoints/ldap';
import { displayTime } from '../../../../base/as-migrated.ts';
import { assert } from '../../../../base/assert.ts';
import { DirectoryFailure } from '../../../../base/directories.ts';
import { badRequest, Refusal } from '../../../../base/refusal.ts';
import { secondsLeft, ZERO_TIME } from '../../../../base/time.ts';
import { type Context, route } from '../../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../../model/logical/external-call.ts';
import { NO_CONTENT, type Response } from '../../../../model/logical/request.ts';
import { reasonOf } from '../../../accounts/failure.ts';
import { getPassword } from '../../../accounts/password.ts';
import { rotationWarning, warningsOfPassword } from '../../../accounts/warnings.ts';
import { maintainPassword, rotate } from '../../../directory/rotation.ts';
import { refuseWith } from '../../../directory/session.ts';
import { nameIn } from '../names.ts';
import { accountOf, dueTimeOf, getStaticRole, type StaticRole, shownRole } from './role.ts';

type Call = Context<typeof ldapStaticCred | typeof ldapRotateRole>;

async function roleOf(call: Call, unknown = 'unknown role'): Promise<StaticRole> {
  const role = await getStaticRole(call.view, nameIn(call));
  if (role === undefined) throw badRequest(`${unknown}: ${nameIn(call)}`);
  return role;
}

async function credentialOf(call: Call) {
  const role = await roleOf(call);
  const { owner } = accountOf(role);
  const password = await getPassword(call.view, owner);
  assert(password !== undefined, 'a role is stored with its password');
  const now = call.env.clock.now();
  const leftMs = ((await dueTimeOf(call, role)(password)) ?? now) - now;
  const data = {
    ...shownRole(role),
    password: password.current,
    last_password: password.previous ?? '',
    last_vault_rotation: password.isRotated ? displayTime(password, 'time') : ZERO_TIME,
    ttl: Math.max(0, secondsLeft(leftMs)),
  };
  return { data, owner, password, leftMs };
}

async function tryLocal(call: Call): Promise<Response | undefined> {
  const { data, owner, password, leftMs } = await credentialOf(call);
  const warnings = await warningsOfPassword(call, owner, password, leftMs);
  return warnings && { data, warnings };
}

/** Reconciles the password, or rotates an overdue one, before a read. Returns a failure as a warning. */
async function catchUp(role: StaticRole, external: ExternalContext): Promise<readonly string[]> {
  return maintainPassword(external, accountOf(role), dueTimeOf(external, role)).then(
    () => [],
    (error: unknown) => {
      if (!(error instanceof DirectoryFailure || error instanceof Refusal)) throw error;
      return [rotationWarning(reasonOf(error))];
    },
  );
}

export const staticCredRoutes = [
  route(ldapStaticCred, {
    read: withExternalCall({
      tryLocal,
      prepare: (call: Call) => roleOf(call),
      call: catchUp,
      handle: async (call, warnings) => ({ data: (await credentialOf(call)).data, warnings }),
    }),
  }),
  route(ldapRotateRole, {
    update: withExternalCall({
      prepare: async (call: Call) => accountOf(await roleOf(call, "role doesn't exist")),
      call: (account, external) =>
        rotate(external, account).catch(
          refuseWith('unable to finish rotating credentials; it is safe to try again'),
        ),
      handle: async () => NO_CONTENT,
    }),
  }),
];
