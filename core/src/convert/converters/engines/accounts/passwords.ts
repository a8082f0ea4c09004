/**
 * Converts the passwords of static roles and root users from Vault or OpenBao (the source). The database and LDAP engines store
 * them alike. After the failover of a warm standby, the engine checks each password before it relies on it, because the source
 * may have rotated it after the snapshot. An intent is the source's write-ahead entry for an unfinished rotation.
 */

import type { Task } from '../../../../backends/accounts/agenda.ts';
import { getPassword, type Password, putPassword } from '../../../../backends/accounts/password.ts';
import { cronDate, type Schedule } from '../../../../backends/accounts/schedule.ts';
import { SOURCE_EPOCH } from '../../../../backends/accounts/seed.ts';
import { withTimeTexts } from '../../../../base/as-migrated.ts';
import { EMPTY } from '../../../../base/bytes.ts';
import { base62 } from '../../../../base/ids.ts';
import type { Item } from '../../../contract/converter.ts';
import type { Stored } from '../../../source/stored.ts';
import { storedAt } from '../entries.ts';
import { INTENTS, intentOf } from './intents.ts';

/** Reads the schedule and password from a role's `static_account`. The next rotation is no earlier than the source had planned. */
export async function rotationOf(
  item: Item,
  account: Stored,
): Promise<{ readonly schedule: Schedule; readonly password: Password }> {
  // `schedule` is `rotation_schedule` after parsing.
  const cron = account.ignore('schedule').text('rotation_schedule');
  const periodMs = account.ms('rotation_period');
  const last = account.time('last_vault_rotation') ?? 0;
  const next = account.time('next_vault_rotation') ?? 0;
  const current = account.text('password');
  // Dates may have passed before the schedule was set, or outside of their window.
  const skipsDates = cron !== '' && (await cronDate(item.env, cron, last)) < next;
  return {
    schedule: {
      periodMs,
      cron,
      windowMs: account.ms('rotation_window'),
      since: skipsDates ? Math.min(item.takenAt(), next - 1) : 0,
    },
    password: withTimeTexts(
      {
        current,
        salt: base62(item.env.entropy, 20),
        time: cron === '' ? Math.max(last, next - periodMs) : last,
        isRotated: last > 0 && current !== '',
        epoch: SOURCE_EPOCH,
      },
      { time: account.text('last_vault_rotation') },
    ),
  };
}

/**
 * Converts a `wal/` entry for a static role. `ownerOf` returns the key under which a role's password is stored, or undefined for
 * a role that is not stored.
 */
export async function convertStaticIntent(
  item: Item,
  data: Stored,
  ownerOf: (role: string) => Promise<Task | undefined>,
  pendingIn: (intent: Stored) => string = (intent) => intent.text('new_password'),
): Promise<void> {
  const name = data.text('role_name');
  const owner = await ownerOf(name);
  const role = await storedAt(item, `static-role/${name}`);
  if (role === undefined)
    item.note(
      '',
      `the creation of the static role ${name} was not finished, and may have changed the password of its user`,
    );
  const last = role?.object('static_account').time('last_vault_rotation') ?? 0;
  if (owner !== undefined && (data.time('last_vault_rotation') ?? 0) >= last)
    await keepPending(item, owner, pendingIn);
}

/**
 * Stores an intent's password as pending, since the external system may have it. Of several intents the newest counts, as in
 * Vault.
 */
export async function keepPending(
  item: Item,
  owner: Task,
  pendingIn: (intent: Stored) => string,
): Promise<void> {
  const { data, time } = intentOf(item.value);
  const password = await getPassword(item.view, owner);
  const pending = pendingIn(data);
  if (password === undefined || pending === '' || pending === password.current) return;
  for (const id of password.pending === undefined ? [] : await item.source.list(INTENTS)) {
    const other = intentOf((await item.source.get(INTENTS + id)) ?? EMPTY);
    if (pendingIn(other.data) === password.pending && other.time > time) return;
  }
  putPassword(item.view, owner, { ...password, pending });
}
