/** What commands expect on the reader's machine: configurations, storage, the data of a Vault server, and ssh. */

import assert from 'node:assert/strict';
import { toBase64, utf8 } from '@holdfast/core/base/bytes';
import { messagesIn } from '@holdfast/core/storage/archive/message';
import { openLedger } from '@holdfast/core/storage/ledger/open';
import { loadMigration } from '@holdfast/server/migrate/config';
import { packSnapshot } from '@holdfast/server/snapshot/pack';
import { openStorage } from '@holdfast/server/storage/open-storage';
import { mount, prepareWith, primary, rootToken } from './clusters.ts';
import type { World } from './world.ts';

export const SSH_PUBLIC_KEY = `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${'B'.repeat(43)}`;

export async function configuration(world: World): Promise<void> {
  await world.once(migration);
  const text = `storage "file" { path = "${world.pathOf('old')}" }
listener "tcp" {
  address     = "127.0.0.1:0"
  tls_disable = true
}
disable_clustering = true`;
  for (const name of ['config', 'holdfast']) world.writeFile(`etc/holdfast/${name}.hcl`, text);
}

export async function migration(world: World): Promise<void> {
  const stanzas = `storage_source "file" { path = "${world.pathOf('old')}" }
storage_destination "raft" { path = "${world.pathOf('new')}" }`;
  world.writeFile('migrate.hcl', stanzas);
  const { source } = loadMigration(world.pathOf('migrate.hcl'), {});
  assert.ok(source.kind === 'embedded');
  const engine = await openStorage(source, { log: world.env.log });
  const ledger = await openLedger(engine, await engine.acquire(), world.env);
  const tx = ledger.begin();
  tx.put('shared/entry', utf8('value'));
  await ledger.commit(tx);
  await ledger.close();
  await engine.close();
}

/** This `ssh` connects to nothing. */
export async function ssh(world: World): Promise<void> {
  world.writeFile('bin/ssh', '#!/bin/sh\n');
  world.writeFile('.ssh/id_ed25519.pub', SSH_PUBLIC_KEY);
  for (const path of ['ssh', 'hosts'])
    await mount(path, 'ssh', {
      'config/ca': { key_type: 'ed25519' },
      'roles/admins': { key_type: 'ca', allow_user_certificates: true, allowed_users: '*' },
      'roles/servers': { key_type: 'otp', default_user: 'alice', cidr_list: '10.0.0.0/8' },
    })(world);
}

export async function vaultSnapshot(world: World): Promise<void> {
  const packed = await packSnapshot(await world.once(vaultData), undefined, 'bolt-snapshot');
  world.writeFile(
    'vault.snap',
    Buffer.concat(await Array.fromAsync(packed.bytes, (piece) => Buffer.from(piece))),
  );
  await packed.discard();
}

export async function vaultStorage(world: World): Promise<void> {
  for await (const { name, value } of messagesIn((await world.once(vaultData)).state))
    world.writeFile(
      `var/lib/vault/${name.replace(/[^/]+$/, '_$&')}`,
      JSON.stringify({ Value: toBase64(value) }),
    );
}

/** Also finishes a restore that the page has begun. */
export async function restoredFromVault(world: World): Promise<void> {
  const site = await world.once(primary);
  const isSealed = async () => (await site.read('sys/seal-status')).sealed;
  await world.once(vaultSnapshot);
  if (!(await isSealed())) await prepareWith(world, site, 'operator raft snapshot restore -force vault.snap');
  for (const key of site.keys) if (await isSealed()) await site.write('sys/unseal', { key });
  await world.until(async () => !(await isSealed()));
  site.token = await rootToken(site);
}

/** From now on the operator holds the key shares of that server. */
async function vaultData(world: World) {
  const { source } = world;
  source.data.mount('nomad/', 'kv');
  // A request makes the source store its mounts.
  const tls = { ca: undefined, cert: undefined, key: undefined, serverName: undefined, skipVerify: false };
  await source.stream({ tls, method: 'GET', url: 'https://one.test:8200/v1/sys/health' });
  (await world.once(primary)).keys = source.vault.shares.map(toBase64);
  return source.vault.archive();
}
