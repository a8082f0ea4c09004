/**
 * Exports the passwords and rotation schedules of static roles and root users to Vault or OpenBao (the target). The target
 * rotates each password when Holdfast would have. An intent is the target's write-ahead entry for an unfinished rotation. Each
 * password records the epoch in which it was set. After a failover or restore, the external system may have a newer one.
 */

import { getPassword, type Password } from '../../../../backends/accounts/password.ts';
import { cronDate, type Schedule } from '../../../../backends/accounts/schedule.ts';
import { SOURCE_EPOCH } from '../../../../backends/accounts/seed.ts';
import { EPOCH_KEY } from '../../../../backends/accounts/upkeep.ts';
import { displayTime } from '../../../../base/as-migrated.ts';
import { uuid } from '../../../../base/ids.ts';
import { isFarFuture } from '../../../../base/steady-clock.ts';
import { ZERO_TIME } from '../../../../base/time.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { getJson } from '../../../../storage/barrier/json-entry.ts';
import type { ExportItem } from '../../../contract/exporter.ts';
import { durationOf, fieldsOf, goTimeOf, omitted } from '../../../contract/fields.ts';
import { Unconvertible } from '../../../source/storage.ts';
import { hasTimeZone, parsedSchedule } from './cron-export.ts';
import { INTENTS } from './intents.ts';

export type StaticRotation = {
  /** The fields of the target's `static_account`. */
  readonly fields: Json;
  /** The password that the target has to set first, through an intent. */
  readonly pending: string | undefined;
  /** The fields of a read that may differ from Holdfast's, which the verification of the export skips. */
  readonly except: readonly string[];
};

type Rotating = {
  readonly path: string;
  readonly schedule: Schedule;
  readonly password: Password;
  /** Whether the engine of the target takes a `rotation_schedule`. */
  readonly hasCron: boolean;
  /** Its first rotation is still to be done. */
  readonly isDue?: boolean;
  /** Why the target must not or cannot rotate it, and what to do. */
  readonly obstacle?: string | undefined;
};

/** The period that stands for "never", since the target's static roles need one. */
export const NEVER_MS: number = 100 * 365 * 24 * 3_600_000;
export const UNFINISHED =
  'a rotation is unfinished, and the target could lose the credential that works: let the rotation finish, and export again';

/** A time longer than an export and its verification take. A credential that rotates sooner is not verified. */
export const SOON_MS = 3_600_000;
const CREDENTIAL_FIELDS = ['password', 'last_password', 'rsa_private_key', 'last_vault_rotation'];
/** Enough for a schedule with several weekdays. */
const DATES_COMPARED = 8;
const SCHEDULE_FIELDS = ['rotation_period', 'rotation_schedule', 'rotation_window', 'last_vault_rotation'];

/** How far an intent is backdated. The target ignores a younger one, whose request it assumes to be still running. */
const AGE_MS = 600_000;

/** Returns a stored password, and reports at `path` if the external system may have a different one. */
export async function passwordOf(
  item: ExportItem,
  owner: Parameters<typeof getPassword>[1],
  path: string,
): Promise<Password> {
  const password: (Password & { readonly isNew?: true }) | undefined = await getPassword(item.view, owner);
  if (password === undefined) throw new Unconvertible('it was deleted during the export');
  const read = { omitted: 'the exporter of its owner reads it' };
  fieldsOf(password, {
    ...{ current: read, pending: read, abandoned: read, previous: read },
    ...{ time: read, isRotated: read, epoch: read, asMigrated: read },
    salt: { omitted: 'the passwords of the target are random' },
    isNew: { omitted: 'for events' },
  });
  const isUnchecked = password.isRotated && !(await isCurrent(item, password.epoch));
  if (password.abandoned !== undefined || (isUnchecked && password.pending === undefined))
    item.report(
      'loss',
      'its password is exported, but a failed rotation or a former primary may have changed it, and only Holdfast can recover the new one: rotate it, and export again',
      path,
    );
  return password;
}

/** Whether no failover or restore has followed `epoch`. */
export async function isCurrent(item: ExportItem, epoch: string): Promise<boolean> {
  const planned = await item.once(EPOCH_KEY, () => getJson<string>(item.view, EPOCH_KEY));
  return epoch === SOURCE_EPOCH || epoch === (planned ?? epoch);
}

/** Returns the rotation fields of a static role for the target, and reports what the target cannot keep. */
export async function staticRotationOf(item: ExportItem, role: Rotating): Promise<StaticRotation> {
  const { path, schedule, password, obstacle } = role;
  fieldsOf(schedule, omitted('decided below', 'periodMs', 'cron', 'windowMs', 'since'));
  // Without an epoch, Holdfast has yet to set a password that an operator has given.
  const pending =
    password.pending ?? ((password.epoch === '' && !password.isRotated && password.current) || undefined);
  const time = isFarFuture(password.time, item.now)
    ? item.now - schedule.periodMs
    : password.time || item.now;
  const parsed = role.hasCron && obstacle === undefined ? parsedSchedule(schedule.cron) : undefined;
  const first = role.isDue ? item.now : await nextRotationOf(item, schedule, time);
  const next = obstacle === undefined ? first : item.now + NEVER_MS;
  const periodMs = obstacle === undefined ? schedule.periodMs || (await periodFor(item, schedule)) : NEVER_MS;
  const isReplaced = obstacle !== undefined || (schedule.cron !== '' && parsed === undefined);
  if (obstacle !== undefined)
    item.report('loss', `its password is exported, but will not be rotated: ${obstacle}`, path);
  else if (isReplaced)
    item.report(
      'loss',
      'the target does not support its rotation_schedule. It rotates on the next date, and then with the shortest interval of the schedule as its rotation_period',
      path,
    );
  else if (hasTimeZone(schedule.cron))
    item.report(
      'note',
      'after the next rotation, Vault ignores the time zone of rotation_schedule and uses UTC',
      path,
    );

  // OpenBao adds the period to the last rotation, and both products discard the intent of a role that was never rotated.
  const hasOwnDate = item.target.product === 'vault';
  const isTrue = password.isRotated && time === password.time && (hasOwnDate || next === time + periodMs);
  const isUndated = hasOwnDate && !password.isRotated && pending === undefined;
  const last = isTrue ? displayTime(password, 'time') : goTimeOf(hasOwnDate ? time : next - periodMs);
  const fields = {
    last_vault_rotation: isUndated ? ZERO_TIME : last,
    next_vault_rotation: goTimeOf(next),
    rotation_period: parsed ? 0 : durationOf(periodMs),
    ...(parsed && {
      rotation_schedule: schedule.cron,
      rotation_window: durationOf(schedule.windowMs),
      schedule: parsed,
    }),
  };
  // The target may rotate before the verification reads it.
  const changing = pending !== undefined || next < item.now + SOON_MS ? CREDENTIAL_FIELDS : [];
  const dated = isReplaced ? SCHEDULE_FIELDS : isTrue || isUndated ? [] : ['last_vault_rotation'];
  return { fields, pending, except: ['ttl', ...dated, ...changing] };
}

/** Writes an intent: a write-ahead entry (`wal/`) for an external operation that the target has to finish or roll back. */
export function putIntent(item: ExportItem, type: string, data: Json): void {
  const created_at = Math.floor((item.now - AGE_MS) / 1000);
  item.put(INTENTS + uuid(item.env.entropy), { type, data, created_at });
}

/** Like the engines' `nextRotation`, which needs a running mount. */
function nextRotationOf(
  { env, now }: ExportItem,
  { periodMs, cron, windowMs, since }: Schedule,
  last: number,
): number | Promise<number> {
  if (cron === '') return last + periodMs;
  return cronDate(env, cron, Math.max(last, Math.min(since, now), windowMs === 0 ? 0 : now - windowMs));
}

function periodFor(item: ExportItem, { cron }: Schedule): Promise<number> {
  return item.once(`period/${cron}`, async () => {
    let [date, shortest] = [await cronDate(item.env, cron, item.now), NEVER_MS];
    for (let count = 1; count < DATES_COMPARED; count++) {
      const next = await cronDate(item.env, cron, date);
      [date, shortest] = [next, Math.min(shortest, next - date)];
    }
    return shortest;
  });
}
