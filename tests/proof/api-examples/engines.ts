/** The examples of mounts, secrets engines, leases and response wrapping. */
import { PostgresqlServer } from '../../../server/src/storage/testing/postgresql-server.ts';
import type { Site } from '../../../tools/cluster/builder.ts';
import type { Show } from './recorder.ts';

export async function kv(show: Show, site: Site): Promise<void> {
  await show('Enable KV version 2 at `secret/`.', 'POST sys/mounts/secret', {
    type: 'kv',
    options: { version: '2' },
  });
  await show('List the secrets engines.', 'GET sys/mounts', null, {
    elide: { 'cubbyhole/': 0, 'identity/': 0, 'sys/': 0 },
  });
  const path = 'secret/data/shop/database';
  const first = { options: { cas: 0 }, data: { user: 'shop', password: 'example-1' } };
  await show(
    'Create a secret. Omit `options` to write whether or not the secret exists.',
    `POST ${path}`,
    first,
  );
  await show('Read the latest version. The values are in `data.data`.', `GET ${path}`);
  await show('Change one field, and keep the others.', `PATCH ${path}`, { data: { password: 'example-2' } });
  await show('A write fails if `cas` is not the current version.', `POST ${path}`, first, { status: 400 });
  await show('List a folder.', 'LIST secret/metadata/shop/');
  await show('Read the version history of a secret.', 'GET secret/metadata/shop/database');
  await show('Soft-delete the latest version.', `DELETE ${path}`);
  await show('Undelete version 2.', 'POST secret/undelete/shop/database', { versions: [2] });
  await show('Erase version 1.', 'POST secret/destroy/shop/database', { versions: [1] });

  await site.must('POST', 'sys/mounts/kv', { type: 'kv' });
  await show('Write a secret. The whole body is its value.', 'POST kv/shop/database', first.data);
  await show('Read a secret.', 'GET kv/shop/database');
  await show('List a folder.', 'LIST kv/shop/');
  await show('Delete a secret.', 'DELETE kv/shop/database');
  await show('Disable the engine at `kv/`, which deletes all its data.', 'DELETE sys/mounts/kv');
}

export async function wrapping(show: Show): Promise<void> {
  const { wrap_info } = await show(
    'Wrap a value for an hour.',
    'POST sys/wrapping/wrap',
    { password: 'example-1' },
    { flags: '-H "X-Vault-Wrap-TTL: 1h"' },
  );
  await show(
    'Check where a wrapping token comes from, without using it up.',
    'POST sys/wrapping/lookup',
    { token: '$WRAPPING_TOKEN' },
    { token: null, set: { WRAPPING_TOKEN: wrap_info.token } },
  );
  await show(
    'Unwrap a value. The wrapping token authenticates the request, and works once.',
    'POST sys/wrapping/unwrap',
    null,
    { token: 'WRAPPING_TOKEN' },
  );
}

export async function transit(show: Show, site: Site): Promise<void> {
  await site.must('POST', 'sys/mounts/transit', { type: 'transit' });
  await show('Create an encryption key.', 'POST transit/keys/orders', { type: 'aes256-gcm96' });
  const input = btoa('hello');
  const { data } = await show('Encrypt the text `hello`, encoded in base64.', 'POST transit/encrypt/orders', {
    plaintext: input,
  });
  const encrypted = { ciphertext: '$CIPHERTEXT' };
  await show(
    'Decrypt a `ciphertext`. The plaintext is returned in base64.',
    'POST transit/decrypt/orders',
    encrypted,
    { set: { CIPHERTEXT: data.ciphertext } },
  );
  await show('Add a key version.', 'POST transit/keys/orders/rotate');
  await show(
    'Encrypt an older ciphertext with the latest key version.',
    'POST transit/rewrap/orders',
    encrypted,
  );
  await site.must('POST', 'transit/keys/releases', { type: 'ed25519' });
  const signed = await show('Sign with a key of the type `ed25519`.', 'POST transit/sign/releases', {
    input,
  });
  await show(
    'Verify a signature. Check `data.valid`, because a mismatch also has status 200.',
    'POST transit/verify/releases',
    { input, signature: '$SIGNATURE' },
    { set: { SIGNATURE: signed.data.signature } },
  );
}

export async function pki(show: Show, site: Site): Promise<void> {
  await site.must('POST', 'sys/mounts/pki', { type: 'pki' });
  await show('Let the mount `pki/` issue certificates for up to ten years.', 'POST sys/mounts/pki/tune', {
    max_lease_ttl: '87600h',
  });
  await show('Set the URLs that certificates carry.', 'POST pki/config/urls', {
    issuing_certificates: ['https://vault.example.com:8200/v1/pki/ca'],
    crl_distribution_points: ['https://vault.example.com:8200/v1/pki/crl'],
  });
  await show('Generate a root CA whose private key stays in Holdfast.', 'POST pki/root/generate/internal', {
    common_name: 'Example Root CA',
    key_type: 'ec',
    ttl: '43800h',
  });
  await show('Create a role for the subdomains of `example.com`.', 'POST pki/roles/web', {
    allowed_domains: ['example.com'],
    allow_subdomains: true,
    key_type: 'ec',
    max_ttl: '72h',
  });
  const { data } = await show(
    'Issue a certificate. Save the private key, because Holdfast does not keep it.',
    'POST pki/issue/web',
    { common_name: 'shop.example.com', ttl: '24h' },
  );
  await show(
    'Revoke a certificate.',
    'POST pki/revoke',
    { serial_number: '$SERIAL_NUMBER' },
    { set: { SERIAL_NUMBER: data.serial_number } },
  );
}

export async function database(show: Show, site: Site): Promise<void> {
  await using server = await PostgresqlServer.start();
  await server.sql("CREATE ROLE holdfast LOGIN SUPERUSER PASSWORD 'example'");
  await site.must('POST', 'sys/mounts/database', { type: 'database' });
  await show(
    'Connect to PostgreSQL. `DB_ADDRESS` is its host and port.',
    'POST database/config/shop',
    {
      plugin_name: 'postgresql-database-plugin',
      connection_url: 'postgresql://{{username}}:{{password}}@$DB_ADDRESS/postgres',
      username: 'holdfast',
      password: '$DB_PASSWORD',
      allowed_roles: ['readonly'],
    },
    { set: { DB_ADDRESS: `127.0.0.1:${server.port}`, DB_PASSWORD: 'example' } },
  );
  await show('Create a role for read-only users.', 'POST database/roles/readonly', {
    db_name: 'shop',
    creation_statements: [
      `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}';`,
      'GRANT pg_read_all_data TO "{{name}}";',
    ],
    default_ttl: '1h',
    max_ttl: '24h',
  });
  const { lease_id } = await show(
    'Create a database user, which exists until its lease ends.',
    'GET database/creds/readonly',
  );
  const lease = { lease_id: '$LEASE_ID' };
  await show('Look up the `lease_id` of a secret.', 'POST sys/leases/lookup', lease, {
    set: { LEASE_ID: lease_id },
  });
  await show('Renew a lease for two hours from now.', 'POST sys/leases/renew', { ...lease, increment: '2h' });
  await show('Revoke a lease, and wait until its secret is deleted.', 'POST sys/leases/revoke', {
    ...lease,
    sync: true,
  });
  await show('Revoke all leases of a role.', 'POST sys/leases/revoke-prefix/database/creds/readonly');
}
