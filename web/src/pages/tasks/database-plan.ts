/**
 * The guided task that connects a database and generates its first dynamic credentials. `propose` fills in the form's defaults,
 * `check` validates them, and the plan lists the API writes. A step's `existing` says how to detect that its item exists, and
 * what replacing it would do.
 */
import { databaseConnection, databaseCreds, databaseRole } from '@holdfast/api/endpoints/database';
import { type ApiResponse, call } from '../../api/call.ts';
import { hasStatus } from '../../api/server-error.ts';
import { databaseRoute, leasesRoute, segmentInUrl } from '../../route-paths.ts';
import { allowedRolesOf, withRole } from '../database/allowed-roles.ts';
import { familyOf } from '../database/families.ts';
import { type Address, checkHost, databaseType, isLoopback, TLS_CHOICES } from './database-connection.ts';
import { checkMount, checkName, durationLabel, usualPath } from './input.ts';
import { inMount, mounting, type Plan, presenceOf } from './plan.ts';
import type { Start } from './task-page.tsx';
import type { TaskSetup } from './use-task.ts';

export type DatabaseValues = Address &
  Readonly<
    Record<
      'plugin' | 'username' | 'password' | 'access' | 'mount' | 'name' | 'role' | 'ttl' | 'statements',
      string
    >
  >;

const MAX_TTL = '24h';
const PORT_MAX = 65_535;
const REQUIRED = 'This field is required.';

/** None of these characters ends a quoted identifier or a part of a URL. */
const DATABASE_NAME = /^[\p{L}\p{N}_$. -]+$/u;

export function databaseTask({ mounts, wanted }: Start): TaskSetup<DatabaseValues, ApiResponse> {
  return {
    propose: (typed) => {
      const type = databaseType(typed.plugin);
      const { host = '', access = 'readonly' } = typed;
      const database = type.database === undefined ? '' : (typed.database ?? type.database);
      const name = typed.name ?? (database.match(/\w+/g)?.join('-') || type.value.replace(/-.*/, ''));
      return {
        plugin: type.value,
        host,
        port: type.port,
        username: '',
        password: '',
        tls: isLoopback(host) ? 'off' : 'verify',
        ca: '',
        access,
        mount: wanted ?? usualPath(mounts.secret, 'database'),
        name,
        role: `${name}-${access}`,
        ttl: '1h',
        statements: familyOf(type.value).creation(database, access === 'readwrite'),
        ...typed,
        database,
      };
    },
    check: ({ plugin, host, port, database, username, password, mount, name, role, statements }) => ({
      host: checkHost(host),
      port: /^[1-9]\d*$/.test(port) && Number(port) <= PORT_MAX ? undefined : 'Enter a port from 1 to 65535.',
      database:
        databaseType(plugin).database === undefined || DATABASE_NAME.test(database)
          ? undefined
          : 'Enter the name of the database, without quotes.',
      username: username === '' ? REQUIRED : undefined,
      password: password === '' ? REQUIRED : undefined,
      mount: checkMount(mounts.secret, mount, 'database'),
      name: checkName(name),
      role: checkName(role),
      statements: statements === '' ? REQUIRED : undefined,
    }),
    plan: planOf,
  };
}

function planOf(values: DatabaseValues): Plan<ApiResponse> {
  const { plugin, host, port, username, password, mount: path, name, role, ttl, statements } = values;
  const mount = `${path}/`;
  const type = databaseType(plugin);
  const tls = TLS_CHOICES.find(({ value }) => value === values.tls)?.label;
  const readConnection = () => call(databaseConnection, 'read', { name }, { mount });
  return [
    mounting('secret', path, { type: 'database' }, { title: 'Database engine', to: databaseRoute(mount) }),
    {
      path: `${mount}config/${name}`,
      title: 'Connection',
      detail: `${type.label}${host && ` at ${host}, port ${port}`}. ${tls}. Saved only if the login works.`,
      to: `${databaseRoute(mount)}/show/${segmentInUrl(name)}`,
      existing: {
        find: inMount('secret', path, () => presenceOf(readConnection())),
        replacing: 'its roles use the new address and login, and a rotated root password is lost.',
      },
      run: async () => {
        const allowed = await readConnection().then(
          ({ data }) => allowedRolesOf(data),
          (error: unknown) => {
            // Only a 404 means that no roles are allowed yet. After a 403, the write would drop the connection's other allowed
            // roles.
            if (hasStatus(error, 404)) return [];
            throw error;
          },
        );
        const login = { plugin_name: plugin, username, password, ...type.fields(values) };
        return call(
          databaseConnection,
          'update',
          { name, ...login, allowed_roles: withRole(allowed, role) },
          { mount },
        );
      },
    },
    {
      path: `${mount}roles/${role}`,
      title: 'Role',
      detail: `Creates users that expire after ${durationLabel(ttl)}, or ${durationLabel(MAX_TTL)} with renewals.`,
      to: `${databaseRoute(mount, 'roles')}/show/${segmentInUrl(role)}`,
      existing: {
        find: inMount('secret', path, () =>
          presenceOf(call(databaseRole, 'read', { name: role }, { mount })),
        ),
        replacing: 'the role gets this connection, these creation statements and these TTLs.',
      },
      run: () =>
        call(
          databaseRole,
          'update',
          {
            name: role,
            db_name: name,
            credential_type: 'password',
            creation_statements: statements,
            default_ttl: ttl,
            max_ttl: MAX_TTL,
          },
          { mount },
        ),
    },
    {
      path: `${mount}creds/${role}`,
      title: 'First credentials',
      detail: 'Creates one user in the database.',
      to: leasesRoute(`${mount}creds/${role}/`),
      run: () => call(databaseCreds, 'read', { name: role }, { mount }),
    },
  ];
}
