/**
 * The operator endpoints of a connection: reset, reload, rotate-root and status. "Root" is the user with which the engine logs
 * in. A self-managed connection has none. The status also reports the search for users whose leases a failover lost.
 */

import {
  databaseReload,
  databaseReset,
  databaseRotateRoot,
  databaseStatus,
} from '@holdfast/api/endpoints/database';
import { DatabaseFailure } from '../../../base/databases.ts';
import { badRequest, notFound } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import { NO_CONTENT, type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { isWritable } from '../../../model/mounts/layout.ts';
import { AT_ONCE, agendaOf, getPlan, setPlan } from '../../accounts/agenda.ts';
import { reporting } from '../../accounts/events.ts';
import { getSearchStats } from '../../accounts/lost-users.ts';
import { getPassword } from '../../accounts/password.ts';
import { nextRotation } from '../../accounts/schedule.ts';
import { asRoot, rootAccount } from './account.ts';
import { CONNECTIONS, type Connection, getConnection, needConnection } from './connection.ts';
import { databaseEvent } from './events.ts';
import { rotate } from './rotation.ts';
import { refuseWith, unlessRefused } from './session.ts';
import { sharedRootWarnings } from './shared-users.ts';

async function reconnect(connection: Connection, external: ExternalContext): Promise<void> {
  await external.instance.plugins.release(connection.name);
  if (connection.details.self_managed) return;
  await asRoot(external, connection, async () => undefined, { isFresh: true }).catch((error: unknown) => {
    if (connection.verifies || !(error instanceof DatabaseFailure))
      refuseWith(`error verifying connection "${connection.name}"`)(error);
  });
}

async function reload(connection: Connection, external: ExternalContext): Promise<void> {
  const { plugin, name } = connection;
  const failed = databaseEvent('reload-connection-fail', plugin, { name });
  await reconnect(connection, external).catch(reporting(external, failed));
  external.instance.notify(databaseEvent('reload-connection', plugin, { name }));
}

async function connectionsOfPlugin({
  view,
  fields,
}: Context<typeof databaseReload>): Promise<readonly Connection[]> {
  const all: Connection[] = [];
  for (const name of await view.list(CONNECTIONS)) all.push(await needConnection(view, name));
  return all.filter(({ plugin }) => plugin === fields.plugin_name);
}

async function rootToRotate({ view, fields }: Context<typeof databaseRotateRoot>) {
  const root = rootAccount(await needConnection(view, fields.name));
  const login = { username: root.name, password: (await getPassword(view, root.owner))?.current };
  for (const [name, value] of Object.entries(login)) {
    if (!value) throw badRequest(`unable to rotate root credentials: no ${name} in configuration`);
  }
  return root;
}

/**
 * The result of a connection check. A field is null if there is no root user to check with, or an external plugin cannot be
 * queried.
 */
type Check = {
  readonly connected: boolean | null;
  readonly lists_users: boolean | null;
  readonly error: string;
};

async function check(connection: Connection | undefined, external: ExternalContext): Promise<Check> {
  if (connection === undefined) throw notFound();
  const { self_managed, username } = connection.details;
  if (self_managed) return { connected: null, lists_users: null, error: '' };
  try {
    const users = await asRoot(external, connection, (all) => all.list(username).catch(unlessRefused), {
      isFresh: true,
      isAside: true,
    });
    return { connected: true, lists_users: connection.external ? null : users !== undefined, error: '' };
  } catch (error) {
    if (!(error instanceof DatabaseFailure)) throw error;
    return { connected: false, lists_users: null, error: error.message };
  }
}

async function status(
  { tx, view, env, instance, fields: { name } }: Context<typeof databaseStatus>,
  checked: Check,
): Promise<Response> {
  const { schedule, isScheduleDisabled } = await needConnection(view, name);
  const password = await getPassword(view, `root/${name}`);
  const next =
    password?.current && !isScheduleDisabled
      ? await nextRotation({ env, instance }, schedule, password.time)
      : undefined;
  const findings = await getSearchStats(view, name);
  return {
    data: {
      ...checked,
      last_root_rotation: password?.isRotated ? rfc3339(password.time) : null,
      next_root_rotation: next === undefined ? null : rfc3339(next),
      root_rotation_error: (await getPlan(view, `root/${name}`))?.error ?? '',
      last_search: findings === undefined ? null : rfc3339(findings.time),
      search_error:
        (await getPlan(agendaOf(view, await isWritable(tx, instance)), `search/${name}`))?.error ?? '',
      recovered_users: findings?.count ?? 0,
    },
  };
}

export const operationRoutes = [
  route(databaseReset, {
    update: withExternalCall({
      prepare: ({ view, fields }) => needConnection(view, fields.name),
      async call(connection, external) {
        await reconnect(connection, external);
        external.instance.notify({ ...databaseEvent('reset', connection.name), modified: false });
      },
      handle: async () => NO_CONTENT,
    }),
  }),
  route(databaseReload, {
    update: withExternalCall({
      prepare: connectionsOfPlugin,
      async call(connections, external) {
        // A process that they share ends only with the last of them.
        await Promise.all(connections.map(({ name }) => external.instance.plugins.release(name)));
        for (const connection of connections) await reload(connection, external);
        const plugin = connections[0]?.plugin;
        if (plugin) external.instance.notify(databaseEvent('reload', plugin, { plugin_name: plugin }));
        return connections.map(({ name }) => name);
      },
      handle: async ({ fields }, connections) => ({
        data: { connections, count: connections.length },
        warnings:
          connections.length > 0
            ? []
            : [`no connections were found with plugin_name "${fields.plugin_name}"`],
      }),
    }),
  }),
  route(databaseRotateRoot, {
    update: withExternalCall({
      prepare: rootToRotate,
      call: (root, external) =>
        rotate(external, root).catch(async (error: unknown) => {
          // A plugin may have changed the password without any login ever being refused, so the job checks.
          if (root.connection.external) await external.write((view) => setPlan(view, root.owner, AT_ONCE));
          return refuseWith('failed to update user')(error);
        }),
      async handle({ view, fields }) {
        await setPlan(view, `root/${fields.name}`, AT_ONCE);
        const warnings = await sharedRootWarnings(view, await needConnection(view, fields.name));
        return warnedWith200(warnings);
      },
    }),
  }),
  route(databaseStatus, {
    read: withExternalCall({
      prepare: ({ view, fields }) => getConnection(view, fields.name),
      call: check,
      isReadOnly: true,
      handle: status,
    }),
  }),
];
