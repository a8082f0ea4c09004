/** The workloads of `fleet` on secrets engines other than KV. */
import type { KeyObject } from 'node:crypto';
import { PostgresqlServer } from '../../server/src/storage/testing/postgresql-server.ts';
import { addCa, CERTIFICATE_REQUEST } from '../rig/certificates.ts';
import type { Clients } from '../rig/clients.ts';
import type { Stage } from './stage.ts';

/** Returns a workload that repeats one transit operation with a key of the given type. */
export function transit(operation: string, type: string, body: unknown) {
  return async (stage: Stage): Promise<Clients> => {
    await stage.transit();
    await stage.post(`transit/keys/${type}`, { type });
    return stage.repeating(`transit/${operation}/${type}`, body);
  };
}

export async function pkiIssue(stage: Stage): Promise<Clients> {
  await addCa(await stage.cluster.active(), 'ec', { key_type: 'ec' });
  return stage.repeating('ec/issue/stored', CERTIFICATE_REQUEST);
}

export async function pkiSign(stage: Stage): Promise<Clients> {
  await addCa(await stage.cluster.active(), 'rsa', { key_type: 'rsa' });
  const { csr } = (await stage.client.json('POST', 'rsa/intermediate/generate/exported', CERTIFICATE_REQUEST))
    .data;
  return stage.repeating('rsa/sign/stored', { csr });
}

export async function sshSign(stage: Stage): Promise<Clients> {
  await stage.post('sys/mounts/ssh', { type: 'ssh' });
  await stage.post('ssh/config/ca', { generate_signing_key: true, key_type: 'ssh-ed25519' });
  await stage.post('ssh/roles/user', { key_type: 'ca', allow_user_certificates: true, allowed_users: '*' });
  const key = openSshKey(stage.provider.keys.publicKey);
  return stage.repeating('ssh/sign/user', { public_key: key, valid_principals: 'deploy' });
}

export async function databaseCredentials(stage: Stage): Promise<Clients> {
  const database = stage.run.cleanup.use(await PostgresqlServer.start());
  const { username, host, pathname } = new URL(database.url());
  // Deriving a SCRAM verifier for each new role would cost the database more than the request costs a server.
  await database.sql(
    `ALTER ROLE ${username} CREATEROLE; ALTER ROLE ${username} SET password_encryption = md5`,
  );
  await stage.post('sys/mounts/database', { type: 'database' });
  await stage.post('database/config/main', {
    plugin_name: 'postgresql-database-plugin',
    connection_url: `postgresql://{{username}}:{{password}}@${host}${pathname}?sslmode=disable`,
    username,
    password: database.password,
    allowed_roles: 'app',
  });
  await stage.post('database/roles/app', {
    db_name: 'main',
    default_ttl: '5h',
    creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}';`,
  });
  return stage.repeating('database/creds/app');
}

/** RFC 4253, section 6.6. The modulus has its highest bit set, so it needs a leading zero. */
function openSshKey(rsa: KeyObject): string {
  const { e = '', n = '' } = rsa.export({ format: 'jwk' });
  const fields = [
    Buffer.from('ssh-rsa'),
    Buffer.from(e, 'base64url'),
    Buffer.of(0, ...Buffer.from(n, 'base64url')),
  ];
  const framed = fields.flatMap((field) => [Buffer.of(0, 0, field.length >> 8, field.length & 255), field]);
  return `ssh-rsa ${Buffer.concat(framed).toString('base64')}`;
}
