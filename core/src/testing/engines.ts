/** Every secrets engine on a site, for tests of performance replication. */
import { CONNECTION } from './backends/database.ts';
import { EC, serialsOn, WEB } from './backends/pki.ts';
import type { Site } from './sites.ts';

/** `pki/` with a root and the role `web`. */
export async function mountPki(site: Site): Promise<void> {
  await site.write('sys/mounts/pki', { type: 'pki', config: { max_lease_ttl: '87600h' } });
  await site.write('pki/root/generate/internal', { ...EC, common_name: 'Root CA', ttl: '8760h' });
  await site.write('pki/roles/web', WEB);
}

/** `database/` with the connection `cache` to an AclServer, and the role `reader`. */
export async function mountDatabase(site: Site): Promise<void> {
  await site.write('sys/mounts/database', { type: 'database' });
  await site.write('database/config/cache', CONNECTION);
  await site.write('database/roles/reader', { db_name: 'cache', default_ttl: 1000 });
}

/** `ssh/` with the roles `otp` and `ca`. */
export async function mountSsh(site: Site): Promise<void> {
  await site.write('sys/mounts/ssh', { type: 'ssh' });
  await site.write('ssh/config/ca', { key_type: 'ed25519' });
  await site.write('ssh/roles/otp', { key_type: 'otp', default_user: 'ann', cidr_list: '10.0.0.0/8' });
  await site.write('ssh/roles/ca', {
    key_type: 'ca',
    default_user: 'ann',
    allowed_users: 'ann',
    allow_user_certificates: true,
  });
}

export async function issue(site: Site, ttl = '24h'): Promise<string> {
  return (await site.write('pki/issue/web', { common_name: 'a.example.com', ttl })).text(
    'data.serial_number',
  );
}

export async function revoked(site: Site, ttl?: string): Promise<string> {
  const serial_number = await issue(site, ttl);
  await site.write('pki/revoke', { serial_number });
  return serial_number;
}

/** Sorted. */
export async function onCrl(site: Site, list = 'crl'): Promise<readonly string[]> {
  return serialsOn((await site.read(`pki/issuer/default/${list}`)).text('data.crl')).toSorted();
}

export async function listed(site: Site, path: string): Promise<readonly string[]> {
  return ((await site.send('list', `${path}/`)).at('data.keys') ?? []) as readonly string[];
}

/** The keys of all secrets engines in one class of storage, each below its mount. */
export async function engineKeys(site: Site, keyClass: 'shared' | 'local'): Promise<readonly string[]> {
  const keys = await site.vault.core.store.read((tx) => tx.scan(`${keyClass}/logical/`, 100_000));
  return keys.map((key) => key.split('/').slice(3).join('/'));
}
