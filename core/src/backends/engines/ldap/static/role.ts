/** A static role as it is stored, and its rotation by the job. */

import { ldapStaticRole } from '@holdfast/api/endpoints/ldap';
import type { Context } from '../../../../model/logical/context.ts';
import type { ExternalContext } from '../../../../model/logical/external-call.ts';
import { computed, type Entry, rowsOf, SAME, shownFields } from '../../../../model/logical/field-table.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { getFrozenJson, putJson } from '../../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import { setPlan } from '../../../accounts/agenda.ts';
import { deletePassword } from '../../../accounts/password.ts';
import { nextRotation, type Schedule, seconds } from '../../../accounts/schedule.ts';
import type { Duty } from '../../../accounts/upkeep.ts';
import { type Account, type DueTime, maintainPassword } from '../../../directory/rotation.ts';
import { manage } from '../managed.ts';

const field = rowsOf(ldapStaticRole.fields);

export const STATIC_ROLE_FIELDS = {
  username: field('username', { vault: SAME }),
  /** '' when the account is searched by its username. */
  dn: field('dn', { vault: SAME }),
  schedule: computed<Schedule>(),
  skipsImportRotation: computed<boolean>(),
};

export type StaticRole = Entry<typeof STATIC_ROLE_FIELDS> & { readonly name: string };

export const STATIC_ROLES = 'static-role/';

export function getStaticRole(view: ReadTx, name: string): Promise<StaticRole | undefined> {
  return getFrozenJson(view, STATIC_ROLES + name);
}

/** Stores a role; undefined deletes it with its password. Refusal 400 when another role or a library set has the account. */
export async function storeStaticRole(
  storage: Pick<Context, 'view' | 'env'>,
  name: string,
  role: StaticRole | undefined,
): Promise<void> {
  const { view } = storage;
  const namesOf = (one?: StaticRole) => [one?.username || [], one?.dn || []].flat();
  await manage(storage, STATIC_ROLES + name, namesOf(await getStaticRole(view, name)), namesOf(role));
  if (role !== undefined) return putJson(view, STATIC_ROLES + name, role);
  view.delete(STATIC_ROLES + name);
  deletePassword(view, `static/${name}`);
  await setPlan(view, `static/${name}`, undefined);
}

export function accountOf({ name, username, dn }: StaticRole): Account {
  return { owner: `static/${name}`, name: username, dn };
}

/** Returns the function that computes a role's next rotation time. The first rotation is due at once, unless the role skips it. */
export function dueTimeOf(at: Pick<ExternalContext, 'env' | 'instance'>, role: StaticRole): DueTime {
  return async ({ isRotated, time }) =>
    isRotated || role.skipsImportRotation ? nextRotation(at, role.schedule, time) : time;
}

export function shownRole(role: StaticRole): Json {
  const { periodMs, cron, windowMs } = role.schedule;
  const scheduled = cron !== '' && { rotation_schedule: cron, rotation_window: seconds(windowMs) };
  return { ...shownFields(STATIC_ROLE_FIELDS, role), rotation_period: seconds(periodMs), ...scheduled };
}

/** The background task that reconciles a static role's password, and rotates it on schedule. */
export const staticDuty: Duty = {
  prefix: STATIC_ROLES,
  async run(external, name) {
    const role = await external.read((view) => getStaticRole(view, name));
    return role && maintainPassword(external, accountOf(role), dueTimeOf(external, role));
  },
};
