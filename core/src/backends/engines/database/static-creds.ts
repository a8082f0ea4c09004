/**
 * static-creds/{name} and rotate-role/{name}: read and rotate the password of a static role. A read first waits for a rotation
 * that is overdue, or for a check of a password that may differ from the database's.
 */

import { databaseRotateRole, databaseStaticCreds } from '@holdfast/api/endpoints/database';
import { displayTime } from '../../../base/as-migrated.ts';
import { assert } from '../../../base/assert.ts';
import { DatabaseFailure } from '../../../base/databases.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { secondsLeft, ZERO_TIME } from '../../../base/time.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import { type Json, NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { AT_ONCE, setPlan } from '../../accounts/agenda.ts';
import { reasonOf } from '../../accounts/failure.ts';
import { getPassword } from '../../accounts/password.ts';
import { nextRotation, seconds } from '../../accounts/schedule.ts';
import { rotationWarning, warningsOfPassword } from '../../accounts/warnings.ts';
import { connectionFor } from './connection.ts';
import { accountOf, getStaticRole, type StaticRole } from './role.ts';
import { maintainPassword, rotate } from './rotation.ts';
import { isPrivateKey } from './rsa-key.ts';
import { refuseWith } from './session.ts';

type Call = Context<typeof databaseStaticCreds | typeof databaseRotateRole>;
type Found = Awaited<ReturnType<typeof find>>;

export function shownSchedule({ schedule: { periodMs, cron, windowMs } }: StaticRole): Json {
  if (cron === '') return { rotation_period: seconds(periodMs) };
  return { rotation_schedule: cron, ...(windowMs > 0 && { rotation_window: seconds(windowMs) }) };
}

async function find({ view, fields, env, instance }: Call, unknown = `unknown role: ${fields.name}`) {
  const role = await getStaticRole(view, fields.name);
  if (role === undefined) throw badRequest(unknown);
  const account = accountOf(role, await connectionFor(view, role));
  const password = await getPassword(view, account.owner);
  assert(password !== undefined, 'a role and a connection are stored with their passwords');
  const now = env.clock.now();
  return {
    role,
    account,
    password,
    leftMs: ((await nextRotation({ env, instance }, role.schedule, password.time)) ?? now) - now,
  };
}

function shown({ role, password, leftMs }: Found, warnings: readonly string[]): Response {
  return {
    data: {
      last_vault_rotation: password.isRotated ? displayTime(password, 'time') : ZERO_TIME,
      [isPrivateKey(password.current) ? 'rsa_private_key' : 'password']: password.current,
      ...shownSchedule(role),
      ttl: Math.max(0, secondsLeft(leftMs)),
      username: role.username,
    },
    warnings,
  };
}

async function tryLocal(call: Call): Promise<Response | undefined> {
  const found = await find(call);
  const warnings = await warningsOfPassword(call, `static/${found.role.name}`, found.password, found.leftMs);
  return warnings && shown(found, warnings);
}

/** Reconciles the password, or rotates an overdue one, before a read. Returns a failure as a warning. */
async function catchUp({ role, account }: Found, external: ExternalContext): Promise<readonly string[]> {
  try {
    await maintainPassword(external, account, role.schedule);
    return [];
  } catch (error) {
    if (error instanceof DatabaseFailure || error instanceof Refusal)
      return [rotationWarning(reasonOf(error))];
    throw error;
  }
}

async function rotateNow({ role, account }: Found, external: ExternalContext): Promise<void> {
  try {
    await rotate(external, account).catch(
      refuseWith('unable to finish rotating credentials; it is safe to try again'),
    );
  } finally {
    await external.write((view) => setPlan(view, `static/${role.name}`, AT_ONCE));
  }
}

export const staticCredsRoutes = [
  route(databaseStaticCreds, {
    read: withExternalCall({
      tryLocal,
      prepare: (call: Call) => find(call),
      call: catchUp,
      handle: async (call, warnings) => shown(await find(call), warnings),
    }),
  }),
  route(databaseRotateRole, {
    update: withExternalCall({
      prepare: (call: Call) => find(call, 'no static role found for role name'),
      call: rotateNow,
      handle: async () => NO_CONTENT,
    }),
  }),
];
