/** The database engine responds as OpenBao's does, except for a list of differences, each with its reason. */
import { test } from 'node:test';
import { startPostgresql } from '../../databases/servers.ts';
import { BLAME, compareResponses } from './beside.ts';

const PLAINER = 'the sentence names the cause, or what to do';
const SCHEDULES = 'OpenBao has no rotation_schedule';

test('connections, roles and credentials get the same responses as in OpenBao', async (t) => {
  const database = await startPostgresql(t);
  const root = await database.addUser('engine');
  await database.addUser('app');
  const config = (more: object) => JSON.stringify({ ...database.config, ...root, ...more });
  // Both servers are asked at once, so their statements must not touch the same row.
  const creation_statements = `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'; SELECT 1, 2;\n`;
  const role = JSON.stringify({
    db_name: 'pg',
    creation_statements,
    revocation_statements: ['DROP ROLE "{{name}}"', ''],
    default_ttl: '1h',
    max_ttl: 7200,
  });
  await compareResponses(t, [
    'POST sys/mounts/database {"type":"database"}',
    'LIST database/config',
    'GET database/config/pg',
    'POST database/config/pg {}',
    ['POST database/config/pg {"plugin_name":"none"}', PLAINER],
    'POST database/config/pg {"plugin_name":"postgresql-database-plugin"}',
    `POST database/config/pg ${config({ password_authentication: 'md5' })}`,
    `POST database/config/pg ${config({ max_open_connections: '5', max_connection_lifetime: '0s', note: 1 })}`,
    'GET database/config/pg',
    'POST database/config/pg {"allowed_roles":"App*, fixed","root_rotation_statements":"SELECT 1, 2"}',
    'GET database/config/pg',
    [
      `POST database/config/plain ${config({ connection_url: String(database.config['connection_url']).replace(/\{.*\}/, 'a:b'), verify_connection: false })}`,
      'OpenBao calls parameters ignored that it uses',
    ],
    'GET database/config/plain',
    'LIST database/config',
    'POST database/reset/pg',
    ['POST database/reset/none', BLAME],
    ['POST database/rotate-root/none', BLAME],
    'LIST database/roles',
    'GET database/roles/App',
    'POST database/roles/App {}',
    'POST database/roles/App {"db_name":"pg","credential_type":"x"}',
    'POST database/roles/App {"db_name":"pg","credential_type":"client_certificate","credential_config":{"key_type":"ec"}}',
    `POST database/roles/App ${role}`,
    'GET database/roles/App',
    'GET database/creds/none',
    'lease=lease_id GET database/creds/App',
    'PUT sys/leases/renew {"lease_id":"$lease","increment":600}',
    'PUT sys/leases/renew {"lease_id":"$lease"}',
    'PUT sys/leases/revoke {"lease_id":"$lease"}',
    'PUT sys/leases/renew {"lease_id":"$lease"}',
    'POST database/roles/App {"default_ttl":"3h"}',
    'GET database/creds/App',
    'PUT sys/leases/revoke-prefix/database/creds/App',
    'LIST sys/leases/lookup/database/creds/App',
    'POST database/roles/App2 {"db_name":"pg","credential_type":"rsa_private_key"}',
    'GET database/roles/App2',
    'GET database/creds/App2',
    'POST database/roles/other {"db_name":"pg","credential_config":{"password_policy":"p"}}',
    'GET database/roles/other',
    ['GET database/creds/other', BLAME],
    'LIST database/roles?after=App&limit=1',
    'POST database/static-roles/App {}',
    'POST database/static-roles/fixed {}',
    'POST database/static-roles/fixed {"db_name":"pg"}',
    ['POST database/static-roles/fixed {"db_name":"pg","username":"app"}', SCHEDULES],
    'POST database/static-roles/fixed {"db_name":"pg","username":"app","rotation_period":1}',
    'POST database/static-roles/fixed {"db_name":"pg","username":"app","rotation_period":"1h","rotation_statements":"SELECT 1 -- {{password}}"}',
    'POST database/static-roles/fixed {"username":"another"}',
    'GET database/static-roles/fixed',
    'GET database/static-creds/fixed',
    'GET database/static-creds/none',
    'POST database/rotate-role/fixed',
    'POST database/rotate-role/none',
    'LIST database/static-roles',
    'DELETE database/static-roles/fixed',
    'DELETE database/roles/App',
    'DELETE database/config/pg',
    'DELETE database/config/pg',
  ]);
});
