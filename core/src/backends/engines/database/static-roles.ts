/**
 * static-roles/{name}. A static role rotates the password of an existing database user. Each password is derived from the
 * previous one and a salt, so that a promoted cluster can compute the rotations that it missed. On a self-managed connection each
 * user changes its own password. A password's `epoch` is the last one in which it was known to match the database's.
 */

import { databaseStaticRole, databaseStaticRoles } from '@holdfast/api/endpoints/database';
import { displayTime } from '../../../base/as-migrated.ts';
import { failedAs } from '../../../base/databases.ts';
import { base62 } from '../../../base/ids.ts';
import { badRequest, notFound } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import { shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { announceAddress } from '../../../model/logical/new-address.ts';
import { namesIn } from '../../../model/logical/page.ts';
import { NO_CONTENT, type Response, warned } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { AT_ONCE, setPlan } from '../../accounts/agenda.ts';
import { exclusively } from '../../accounts/locks.ts';
import {
  deletePassword,
  getPassword,
  passwordPolicy,
  putPassword,
  unrotated,
} from '../../accounts/password.ts';
import { changedSchedule, isScheduled, STATIC_WINDOW_MS_MIN } from '../../accounts/schedule.ts';
import { rotationWarnings } from '../../accounts/warnings.ts';
import { destinationsOf } from './address-change.ts';
import { type Connection, connectionFor, getConnection } from './connection.ts';
import { changedCredential, shownCredential } from './credential.ts';
import { checkPlaceholders, PLACEHOLDERS, setsPassword, unpacked } from './dialects/statements.ts';
import { checkEntry } from './entry.ts';
import {
  accountOf,
  checkStaticCredential,
  getRole,
  getStaticRole,
  passwordPolicyOf,
  refuseDuplicateName,
  STATIC_ROLE_FIELDS,
  STATIC_ROLES,
  type StaticRole,
} from './role.ts';
import { rotate } from './rotation.ts';
import { refuseWith } from './session.ts';
import { refuseSharedUser, refuseUserOfOtherMount } from './shared-users.ts';
import { shownSchedule } from './static-creds.ts';

type Call = Context<typeof databaseStaticRole>;

/** The delay after which the job checks a role whose creation was interrupted. */
const FOLLOW_UP_MS = 5000;
const SETS_NO_PASSWORD =
  'rotation_statements have no {{password}}, so the database would never get the password that this role hands out';

async function updatedRole(call: Call, old: StaticRole | undefined): Promise<StaticRole> {
  const { view, fields, env, instance } = call;
  const { name, db_name: connection = old?.connection ?? '' } = fields;
  const username = fields.username || old?.username;
  refuseDuplicateName(await getRole(view, name));
  if (connection === '') throw badRequest('database name is a required field');
  if (username === undefined) throw badRequest('username is a required field to create a static account');
  if (old !== undefined && username !== old.username)
    throw badRequest('cannot update static account username');
  const found = await getConnection(view, connection);
  const role: StaticRole = {
    name,
    ...withGiven(
      STATIC_ROLE_FIELDS,
      old ?? { skipsImportRotation: found?.skipsImportRotation ?? false },
      call,
    ),
    username,
    credential: changedCredential(env, fields, old?.credential),
    schedule: await changedSchedule({ env, instance }, fields, old?.schedule, STATIC_WINDOW_MS_MIN),
  };
  if (!isScheduled(role.schedule)) {
    throw badRequest(
      'one of rotation_schedule or rotation_period must be provided to create a static account',
    );
  }
  checkStaticCredential(role, found);
  checkEntry(call, role, old);
  if (found?.external) return role;
  checkPlaceholders('rotation_statements', fields.rotation_statements, PLACEHOLDERS.rotation);
  const statements = unpacked(fields.rotation_statements ?? []);
  if (statements.length > 0 && !setsPassword(statements) && !call.isConversion)
    throw badRequest(SETS_NO_PASSWORD);
  return role;
}

function givenPassword({ fields }: Call): string {
  return fields.password || fields.self_managed_password || '';
}

/** Returns the role's connection. Throws Refusal 400 if the role could not rotate its password there, starting from `password`. */
async function usableConnection({ tx, view }: Call, role: StaticRole, password: string): Promise<Connection> {
  const connection = await connectionFor(view, role);
  if (connection.details.self_managed && password === '')
    throw badRequest('a static role of a self-managed connection needs the password of its user');
  await passwordPolicy(tx, passwordPolicyOf(role, connection));
  return connection;
}

/** Updates an existing role. Returns undefined for a new one. */
async function updateExisting(call: Call): Promise<Response | undefined> {
  const { view, fields } = call;
  const old = await getStaticRole(view, fields.name);
  if (old === undefined) return undefined;
  const role = await updatedRole(call, old);
  const task = `static/${role.name}` as const;
  const stored = await getPassword(view, task);
  const given = givenPassword(call);
  const connection = await usableConnection(call, role, given || (stored?.current ?? ''));
  if (role.connection !== old.connection) {
    await refuseSharedUser(view, role, connection);
    await refuseUserOfOtherMount(call, role, connection);
  }
  // Terraform sends the first password with every change, long after a rotation has replaced it.
  if (stored !== undefined && given !== '' && (fields.password || !stored.isRotated)) {
    // With its old salt, a password that is given again would lead to passwords that readers have already seen.
    const salt = stored.salt === '' || given === stored.current ? stored.salt : base62(call.env.entropy, 20);
    // An empty epoch makes the background job set the password in the database unless it already logs in. An import must not do
    // that, and a self-managed role cannot.
    const isImport = fields.skip_import_rotation && !stored.isRotated && !connection.details.self_managed;
    putPassword(
      view,
      task,
      { ...stored, salt, current: given, isRotated: false, epoch: isImport ? stored.epoch : '' },
      given !== stored.current,
    );
  } else if (stored !== undefined && role.connection !== old.connection) {
    putPassword(view, task, { ...stored, epoch: '' });
  }
  putJson(view, STATIC_ROLES + role.name, role);
  await setPlan(view, task, AT_ONCE);
  const former = await getConnection(view, old.connection);
  const isKept = ((await getPassword(view, task))?.current ?? '') !== given;
  return warned(
    announceAddress(call, {
      secrets: [isKept && { name: 'the stored password of this role', field: 'password' }],
      before: former ? destinationsOf(former) : [],
      after: destinationsOf(connection),
    }),
  );
}

async function prepareCreate(call: Call) {
  const { env } = call;
  const role = await updatedRole(call, undefined);
  const current = givenPassword(call);
  const connection = await usableConnection(call, role, current);
  await refuseUserOfOtherMount(call, role, connection);
  // Without a salt, a self-managed role that a failover lost finds its password when it is created again.
  const salt = connection.details.self_managed ? '' : base62(env.entropy, 20);
  return { role, password: unrotated(call, current, salt), account: accountOf(role, connection) };
}

/** Stores the role before the password changes. If the outcome of the change is unknown, the role stays and the job continues. */
async function create(
  { role, password, account }: Awaited<ReturnType<typeof prepareCreate>>,
  external: ExternalContext,
): Promise<true> {
  const { name } = role;
  // The check for a shared user reads all roles, so it runs under a lock instead: in the writing transaction it would conflict
  // with every other creation.
  await exclusively(external, `user/${role.username}`, async () => {
    await external.read((view) => refuseSharedUser(view, role, account.connection));
    await external.write(async (view) => {
      refuseDuplicateName((await getStaticRole(view, name)) ?? (await getRole(view, name)));
      putJson(view, STATIC_ROLES + name, role);
      putPassword(view, `static/${name}`, password);
      await setPlan(view, `static/${name}`, { time: password.time + FOLLOW_UP_MS });
    });
  });
  if (role.skipsImportRotation) return true;
  await rotate(external, account).catch(async (error: unknown) => {
    if (!failedAs(error, 'lost') && !external.signal.aborted)
      await external.write((view) => remove(view, name));
    refuseWith('error setting credentials')(error);
  });
  return true;
}

async function read({ view, fields }: Call): Promise<Response> {
  const role = await getStaticRole(view, fields.name);
  if (role === undefined) throw notFound();
  const connection = await getConnection(view, role.connection);
  const password = await getPassword(
    view,
    connection === undefined ? `static/${role.name}` : accountOf(role, connection).owner,
  );
  return {
    data: {
      ...shownCredential(role.credential),
      ...shownFields(STATIC_ROLE_FIELDS, role),
      ...(password?.isRotated && { last_vault_rotation: displayTime(password, 'time') }),
      ...shownSchedule(role),
    },
    warnings: await rotationWarnings(view, `static/${role.name}`),
  };
}

async function remove(view: Tx, name: string): Promise<Response> {
  view.delete(STATIC_ROLES + name);
  deletePassword(view, `static/${name}`);
  await setPlan(view, `static/${name}`, undefined);
  return NO_CONTENT;
}

export const staticRoleRoutes = [
  route(databaseStaticRoles, { list: namesIn(STATIC_ROLES) }),
  route(
    databaseStaticRole,
    {
      read,
      update: withExternalCall({
        tryLocal: updateExisting,
        prepare: prepareCreate,
        call: create,
        handle: async () => NO_CONTENT,
      }),
      delete: ({ view, fields }) => remove(view, fields.name),
    },
    async ({ view, fields }) => (await getStaticRole(view, fields.name)) !== undefined,
  ),
];
