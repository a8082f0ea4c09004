/**
 * static-role/{name}. A static role rotates the password of an existing directory account. A new password is stored as `pending`
 * until the directory has confirmed it, and the background job finishes an interrupted rotation.
 */

import { ldapStaticRole } from '@holdfast/api/endpoints/ldap';
import { displayTime } from '../../../../base/as-migrated.ts';
import { base62 } from '../../../../base/ids.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { type Context, route } from '../../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../../model/logical/external-call.ts';
import { NO_CONTENT, type Response } from '../../../../model/logical/request.ts';
import { AT_ONCE, setPlan } from '../../../accounts/agenda.ts';
import { getPassword, putPassword, unrotated } from '../../../accounts/password.ts';
import { changedSchedule, isScheduled } from '../../../accounts/schedule.ts';
import { rotationWarnings } from '../../../accounts/warnings.ts';
import { policyOf } from '../../../directory/passwords.ts';
import { FOLLOW_UP_MS, rotate } from '../../../directory/rotation.ts';
import { refuseWith } from '../../../directory/session.ts';
import { needRoot } from '../config.ts';
import { checkAccountName } from '../managed.ts';
import { checkNewName, existsBelow, listBelow, nameIn } from '../names.ts';
import {
  accountOf,
  getStaticRole,
  STATIC_ROLES,
  type StaticRole,
  shownRole,
  storeStaticRole,
} from './role.ts';

type Call = Context<typeof ldapStaticRole>;

const DN_LENGTH_MAX = 2048;

async function scheduleOf(call: Call, old?: StaticRole): Promise<StaticRole['schedule']> {
  const schedule = await changedSchedule(call, call.fields, old?.schedule);
  if (isScheduled(schedule)) return schedule;
  throw badRequest(
    call.fields.rotation_period === undefined
      ? 'rotation_period is required to create static accounts'
      : 'rotation_period must be 5 seconds or more',
  );
}

/** Updates an existing role. Returns undefined for a new one. */
async function updateExisting(call: Call): Promise<Response | undefined> {
  const { view, fields } = call;
  const old = await getStaticRole(view, nameIn(call));
  checkNewName(call, old);
  if (old === undefined) return undefined;
  if ((fields.username ?? old.username) !== old.username)
    throw badRequest('cannot update static account username');
  if ((fields.dn || old.dn) !== old.dn)
    throw badRequest('cannot update static account distinguished name (dn)');
  if ((fields.skip_import_rotation ?? old.skipsImportRotation) !== old.skipsImportRotation)
    throw badRequest('skip_import_rotation has no effect on updates');
  await storeStaticRole(call, old.name, { ...old, schedule: await scheduleOf(call, old) });
  const { owner } = accountOf(old);
  const stored = await getPassword(view, owner);
  // Clients send the first password with every change, long after a rotation has replaced it.
  if (fields.password && stored?.isRotated === false)
    putPassword(view, owner, { ...stored, current: fields.password }, fields.password !== stored.current);
  await setPlan(view, owner, AT_ONCE);
  return NO_CONTENT;
}

async function newRole(call: Call): Promise<StaticRole> {
  const { username, dn = '', skip_import_rotation: skips } = call.fields;
  if (username === undefined) throw badRequest('username is a required field to manage a static account');
  if (username === '') throw badRequest('username must not be empty');
  checkAccountName('username', username);
  if (dn.length > DN_LENGTH_MAX) throw badRequest(`dn is longer than ${DN_LENGTH_MAX} characters`);
  const schedule = await scheduleOf(call);
  const { connection } = await needRoot(call.view);
  await policyOf(call.tx, connection);
  return {
    name: nameIn(call),
    username,
    dn,
    schedule,
    skipsImportRotation: skips ?? connection.skipsImportRotation,
  };
}

/** Stores the role before the password changes. If the outcome of the change is unknown, the role stays and the job continues. */
async function create(
  { role, current }: { role: StaticRole; current: string },
  external: ExternalContext,
): Promise<true> {
  const { env } = external;
  const account = accountOf(role);
  await external.write(async (view) => {
    if ((await getStaticRole(view, role.name)) !== undefined)
      throw badRequest('another request created this role concurrently; try again');
    await storeStaticRole({ view, env }, role.name, role);
    const password = unrotated(external, current, base62(env.entropy, 20));
    putPassword(view, account.owner, password);
    await setPlan(view, account.owner, { time: password.time + FOLLOW_UP_MS });
  });
  if (role.skipsImportRotation) return true;
  return rotate(external, account).catch(async (error: unknown) => {
    await external.write(async (view) => {
      const password = await getPassword(view, account.owner);
      if (password?.pending === undefined && !password?.isRotated)
        await storeStaticRole({ view, env }, role.name, undefined);
    });
    return refuseWith('failed to set the password')(error);
  });
}

async function read(call: Call): Promise<Response> {
  const role = await getStaticRole(call.view, nameIn(call));
  if (role === undefined) return {};
  const { owner } = accountOf(role);
  const password = await getPassword(call.view, owner);
  return {
    data: {
      ...shownRole(role),
      ...(password?.isRotated && { last_vault_rotation: displayTime(password, 'time') }),
    },
    warnings: await rotationWarnings(call.view, owner),
  };
}

export const staticRoleRoute = route(
  ldapStaticRole,
  {
    read,
    update: withExternalCall({
      tryLocal: updateExisting,
      prepare: async (call: Call) => ({ role: await newRole(call), current: call.fields.password ?? '' }),
      call: create,
      handle: async () => NO_CONTENT,
    }),
    async delete(call) {
      await storeStaticRole(call, nameIn(call), undefined);
      return NO_CONTENT;
    },
    list: listBelow(STATIC_ROLES),
  },
  existsBelow(STATIC_ROLES),
);
