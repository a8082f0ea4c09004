/** static-creds/{name} and rotate-role/{name}. */

import { databaseRotateRole, databaseStaticCreds } from '@holdfast/api/endpoints/database';
import { AT_ONCE, getPlan, setPlan } from '../../accounts/agenda.ts';
import { reasonOf } from '../../accounts/failure.ts';
import { getPassword } from '../../accounts/password.ts';
import { nextRotation, seconds } from '../../accounts/schedule.ts';
import type { ReadTx } from '../../barrier/store.ts';
import { assert } from '../../base/assert.ts';
import { DatabaseFailure } from '../../base/databases.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import { rfc3339, ZERO_TIME } from '../../base/time.ts';
import { type Context, route } from '../../logical/context.ts';
import { reaching, type World } from '../../logical/reach.ts';
import { type Json, NO_CONTENT, type Response } from '../../logical/request.ts';
import { isWritable } from '../../mounts/layout.ts';
import { connectionFor } from './connection.ts';
import { accountOf, getStaticRole, type StaticRole } from './role.ts';
import { attend, isInDoubt, rotate } from './rotation.ts';
import { refuseWith } from './session.ts';

type Call = Context<typeof databaseStaticCreds | typeof databaseRotateRole>;
type Found = Awaited<ReturnType<typeof find>>;

const ROTATING_ELSEWHERE =
  'A rotation of this password is due or in progress on the performance primary, so the database may already have a newer one.';

export function shownSchedule({ schedule: { periodMs, cron, windowMs } }: StaticRole): Json {
  if (cron === '') return { rotation_period: seconds(periodMs) };
  return { rotation_schedule: cron, ...(windowMs > 0 && { rotation_window: seconds(windowMs) }) };
}

export async function rotationWarnings(view: ReadTx, { name }: StaticRole): Promise<readonly string[]> {
  const error = (await getPlan(view, `static/${name}`))?.error;
  return error === undefined ? [] : [warning(error)];
}

function warning(reason: string): string {
  return `The engine could not rotate or check this password, and keeps retrying: ${reason}`;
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
      last_vault_rotation: password.isRotated ? rfc3339(password.time) : ZERO_TIME,
      password: password.current,
      ...shownSchedule(role),
      ttl: Math.max(0, Math.round(leftMs / 1000)),
      username: role.username,
    },
    warnings,
  };
}

/** A reader waits for a rotation that is due or in doubt, unless the database is known to fail or another cluster rotates. */
async function atOnce(call: Call): Promise<Response | undefined> {
  const found = await find(call);
  const warnings = await rotationWarnings(call.view, found.role);
  if (!(await isWritable(call.tx, call.mount))) {
    const isUncertain = found.leftMs <= 0 || found.password.pending !== undefined;
    return shown(found, isUncertain ? [...warnings, ROTATING_ELSEWHERE] : warnings);
  }
  const waits = warnings.length === 0 && (found.leftMs <= 0 || isInDoubt(call, found.password));
  return waits ? undefined : shown(found, warnings);
}

async function catchUp({ role, account }: Found, world: World): Promise<readonly string[]> {
  try {
    await attend(world, account, role.schedule);
    return [];
  } catch (error) {
    if (error instanceof DatabaseFailure || error instanceof Refusal) return [warning(reasonOf(error))];
    throw error;
  }
}

async function rotateNow({ role, account }: Found, world: World): Promise<void> {
  try {
    await rotate(world, account).catch(
      refuseWith('unable to finish rotating credentials; it is safe to try again'),
    );
  } finally {
    await world.write((view) => setPlan(view, `static/${role.name}`, AT_ONCE));
  }
}

export const staticCredsRoutes = [
  route(databaseStaticCreds, {
    read: reaching({
      atOnce,
      ask: (call: Call) => find(call),
      reach: catchUp,
      handle: async (call, warnings) => shown(await find(call), warnings),
    }),
  }),
  route(databaseRotateRole, {
    update: reaching({
      ask: (call: Call) => find(call, 'no static role found for role name'),
      reach: rotateNow,
      handle: async () => NO_CONTENT,
    }),
  }),
];
