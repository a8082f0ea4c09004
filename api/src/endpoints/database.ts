/** The database secrets engine: connections, dynamic credentials and static roles. */
import { declareIn, type Field } from '../endpoint.ts';
import { LIST_PAGE } from './paging.ts';

const declare = declareIn('database');

type Fields = Readonly<Record<string, Field>>;

export const DATABASE_PLUGINS = [
  'postgresql-database-plugin',
  'mysql-database-plugin',
  'mysql-aurora-database-plugin',
  'mysql-rds-database-plugin',
  'mysql-legacy-database-plugin',
  'redis-database-plugin',
  'valkey-database-plugin',
] as const;

const CONNECTION = {
  name: { type: 'string', in: 'path', identifier: true, description: 'Name of the connection.' },
} as const;
const ROLE = {
  name: { type: 'string', in: 'path', identifier: true, description: 'Name of the role.' },
} as const;

function statements(description: string) {
  return { type: 'list', whole: true, description } as const;
}

export const SCHEDULE = {
  rotation_period: { type: 'duration', description: 'Time between two rotations, at least 5 seconds.' },
  rotation_schedule: {
    type: 'string',
    description: 'Cron schedule in UTC, such as "0 3 * * SAT", instead of a period.',
  },
  rotation_window: {
    type: 'duration',
    description:
      'How late a scheduled rotation may be: at least 5 seconds, or 1 hour in a static database role. A missed one waits for the next date.',
  },
} as const satisfies Fields;

/** A read shows these as `connection_details`, without the sensitive ones. */
export const CONNECTION_DETAILS = {
  connection_url: {
    type: 'string',
    pasted: true,
    description:
      'Required for a new connection, unless Redis is given by host and port. Address of the database, with {{username}} and {{password}} instead of the login.',
  },
  host: { type: 'string', name: true, description: 'Redis: name or address of the server.' },
  port: { type: 'int', description: 'Redis: port of the server, usually 6379.' },
  username: { type: 'string', description: 'The root user, which creates and drops the others.' },
  password: {
    type: 'string',
    sensitive: true,
    description: 'Password of the root user. It is never returned.',
  },
  username_template: { type: 'string', description: 'Go template for the names of new users.' },
  password_authentication: {
    type: 'string',
    choices: ['password', 'scram-sha-256'],
    description: 'PostgreSQL: with "scram-sha-256" statements carry a hash instead of the password.',
  },
  self_managed: {
    type: 'bool',
    description: 'Static users change their own passwords, and there is no root user.',
  },
  tls: { type: 'bool', description: 'Connect with TLS, also where the URL does not ask for it.' },
  insecure_tls: { type: 'bool', description: 'Redis: accept any certificate.' },
  ca_cert: { type: 'string', public: true, description: 'Redis: CA certificates (PEM) of the server.' },
  tls_ca: { type: 'string', public: true, description: 'CA certificates (PEM) of the server.' },
  tls_certificate: { type: 'string', public: true, description: 'PostgreSQL: client certificate (PEM).' },
  private_key: {
    type: 'string',
    sensitive: true,
    description: 'PostgreSQL: key (PEM) of the client certificate.',
  },
  tls_certificate_key: {
    type: 'string',
    sensitive: true,
    description: 'MySQL: client certificate and its key (PEM).',
  },
  tls_server_name: { type: 'string', description: 'The name that the certificate of the server must have.' },
  tls_skip_verify: { type: 'bool', description: 'MySQL: accept any certificate.' },
  max_open_connections: { type: 'int', description: 'Has no effect: statements share one session.' },
  max_idle_connections: { type: 'int', description: 'A negative number ends the session after each use.' },
  max_connection_lifetime: { type: 'duration', description: 'Maximum lifetime of a session.' },
  disable_escaping: {
    type: 'bool',
    description: 'Has no effect: the username and password are never escaped.',
  },
  auth_type: { type: 'string', description: 'Logins of cloud platforms are not supported.' },
  service_account_json: { type: 'string', sensitive: true, description: 'Has no effect.' },
} as const satisfies Fields;

export const databaseConnections = declare({
  path: 'config',
  synopsis: 'Lists the connections.',
  description: 'Lists the names of the connections to databases.',
  fields: LIST_PAGE,
  operations: { list: { summary: 'List the connections.', access: 'token' } },
});

export const databaseConnection = declare({
  path: 'config/{name}',
  synopsis: 'A connection to a database.',
  description: `Holds the address of a database, the engine's credentials, and the roles that may use it. A write
changes only the given fields. The users of a deleted connection are still dropped when their leases expire. An external
plugin gets all other fields too.`,
  freeForm: true,
  fields: {
    ...CONNECTION,
    plugin_name: {
      type: 'string',
      name: true,
      choices: DATABASE_PLUGINS,
      description: 'Required for a new connection. A built-in plugin, or a registered database plugin.',
    },
    plugin_version: {
      type: 'string',
      description: 'Version of a registered plugin. One that ends in +builtin selects the built-in plugin.',
    },
    ...CONNECTION_DETAILS,
    allowed_roles: {
      type: 'list',
      description: 'Only these roles get credentials; none when empty. "*" is a wildcard.',
    },
    verify_connection: {
      type: 'bool',
      default: true,
      description: 'Tests the connection first, and stores nothing if that fails.',
    },
    password_policy: {
      type: 'string',
      name: true,
      description: 'Name of the password policy for new passwords. Without one they are random.',
    },
    root_rotation_statements: statements('Statements that change the password of the root user.'),
    ...SCHEDULE,
    disable_automated_rotation: { type: 'bool', description: 'Suspends the period or schedule.' },
    skip_static_role_import_rotation: {
      type: 'bool',
      description: 'New static roles keep their password until their first rotation.',
    },
  },
  operations: {
    read: { summary: 'Show a connection.', access: 'token' },
    update: { summary: 'Create or change a connection.', access: 'token', status: 204 },
    delete: { summary: 'Delete a connection.', access: 'token', status: 204 },
  },
});

export const databaseStatus = declare({
  path: 'status/{name}',
  synopsis: 'Checks a connection.',
  description: `Logs in to the database. Reports the state of root password rotation, and of the search for users
whose leases were lost in a failover.`,
  fields: CONNECTION,
  operations: { read: { summary: 'Check a connection.', access: 'token', onPerformanceSecondary: 'local' } },
});

export const databaseReset = declare({
  path: 'reset/{name}',
  synopsis: 'Reconnects.',
  description: 'Closes the database session and logs in again.',
  fields: CONNECTION,
  operations: {
    update: { summary: 'Reset a connection.', access: 'token', onPerformanceSecondary: 'local', status: 204 },
  },
});

export const databaseReload = declare({
  path: 'reload/{plugin_name}',
  synopsis: 'Resets the connections of a plugin.',
  description: 'Resets every connection of this mount that uses the plugin.',
  fields: { plugin_name: { type: 'string', in: 'path', description: 'Name of the plugin.' } },
  operations: {
    update: {
      summary: 'Reset the connections of a plugin.',
      access: 'token',
      onPerformanceSecondary: 'local',
    },
  },
});

export const databaseRotateRoot = declare({
  path: 'rotate-root/{name}',
  synopsis: 'Rotates the root password.',
  description: 'Gives the root user of a connection a new password, which only the engine knows.',
  fields: CONNECTION,
  operations: { update: { summary: 'Rotate the root password.', access: 'token', status: 204 } },
});

const DB_NAME = {
  type: 'string',
  name: true,
  description: 'Required for a new role. Name of the connection.',
} as const;

export const databaseRoles = declare({
  path: 'roles',
  synopsis: 'Lists the dynamic roles.',
  description: 'Lists the names of the roles that create users.',
  fields: LIST_PAGE,
  operations: { list: { summary: 'List the dynamic roles.', access: 'token' } },
});

export const databaseRole = declare({
  path: 'roles/{name}',
  synopsis: 'A role that creates a user for each request.',
  description: `Statements can use {{name}}, {{password}} and {{expiration}}. For Redis the creation statement is a
JSON list of ACL rules. A write changes only the given fields.`,
  fields: {
    ...ROLE,
    db_name: DB_NAME,
    creation_statements: statements(
      'Statements that create a user, with {{name}}, {{password}} and {{expiration}}.',
    ),
    default_ttl: {
      type: 'duration',
      description:
        "A user is dropped after this time unless its lease is renewed. Empty or 0 uses the mount's default.",
    },
    max_ttl: {
      type: 'duration',
      description: "Renewals end at this age. Empty or 0 uses the mount's maximum.",
    },
    revocation_statements: statements('Statements that drop a user, instead of the built-in ones.'),
    renew_statements: statements('PostgreSQL: statements that set a new {{expiration}}.'),
    rollback_statements: statements('Statements that clean up after a failed creation.'),
    credential_type: {
      type: 'string',
      choices: ['password', 'client_certificate', 'rsa_private_key'],
      description: 'How users log in.',
    },
    credential_config: {
      type: 'kvpairs',
      description:
        'For passwords: password_policy. For certificates: ca_cert, ca_private_key, common_name_template, key_type, key_bits, signature_bits. For RSA keys, which need an external plugin: key_bits.',
    },
  },
  operations: {
    read: { summary: 'Show a dynamic role.', access: 'token' },
    update: { summary: 'Create or change a dynamic role.', access: 'token', status: 204 },
    delete: { summary: 'Delete a dynamic role.', access: 'token', status: 204 },
  },
});

export const databaseCreds = declare({
  path: 'creds/{name}',
  synopsis: 'Creates a user.',
  description: 'Creates a user of the database. The engine drops it when its lease expires.',
  fields: ROLE,
  operations: { read: { summary: 'Create a user.', access: 'token', onPerformanceSecondary: 'local' } },
});

export const databaseStaticRoles = declare({
  path: 'static-roles',
  synopsis: 'Lists the static roles.',
  description: 'Lists the names of the roles that rotate the password of one user.',
  fields: LIST_PAGE,
  operations: { list: { summary: 'List the static roles.', access: 'token' } },
});

export const databaseStaticRole = declare({
  path: 'static-roles/{name}',
  synopsis: 'A role that rotates the password of an existing user.',
  description:
    'A new role rotates the password immediately. The user of a deleted role keeps its last password.',
  fields: {
    ...ROLE,
    db_name: DB_NAME,
    username: { type: 'string', description: 'Required for a new role. The user in the database.' },
    ...SCHEDULE,
    rotation_period: {
      ...SCHEDULE.rotation_period,
      description:
        'Required for a new role, unless rotation_schedule is given. Time between two rotations, at least 5 seconds.',
    },
    rotation_statements: statements(
      'Statements that set {{password}} for {{name}}, instead of the built-in ones.',
    ),
    skip_import_rotation: {
      type: 'bool',
      description: 'Keep the current password until the first rotation.',
    },
    password: { type: 'string', sensitive: true, description: 'The current password of the user.' },
    self_managed_password: {
      type: 'string',
      sensitive: true,
      deprecated: true,
      description: 'The same as password.',
      sameAs: 'password',
    },
    credential_type: {
      type: 'string',
      choices: ['password', 'rsa_private_key'],
      description: 'How the user logs in.',
    },
    credential_config: {
      type: 'kvpairs',
      description: 'For passwords: password_policy. For RSA keys, which need an external plugin: key_bits.',
    },
  },
  operations: {
    read: { summary: 'Show a static role.', access: 'token' },
    update: { summary: 'Create or change a static role.', access: 'token', status: 204 },
    delete: { summary: 'Delete a static role.', access: 'token', status: 204 },
  },
});

export const databaseStaticCreds = declare({
  path: 'static-creds/{name}',
  synopsis: 'The password of a static role.',
  description: 'Shows the current password, and the seconds until its rotation.',
  fields: ROLE,
  operations: { read: { summary: 'Show the password of a static role.', access: 'token' } },
});

export const databaseRotateRole = declare({
  path: 'rotate-role/{name}',
  synopsis: 'Rotates the password of a static role.',
  description: 'Rotates the password now. The rotation period restarts.',
  fields: ROLE,
  operations: { update: { summary: 'Rotate the password of a static role.', access: 'token', status: 204 } },
});
