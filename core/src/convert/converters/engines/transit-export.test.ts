import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { getKey, getVersions, putVersion } from '../../../backends/engines/transit/key.ts';
import { mountView } from '../../../model/mounts/split-view.ts';
import { mountAt } from '../../../model/mounts/table.ts';
import { emptyCluster, exported, roundTrip } from '../../../testing/convert/exported.ts';

const INPUT = { plaintext: btoa('order'), input: btoa('order'), context: btoa('tenant') };
const VERSION = { key: btoa('k'.repeat(32)), hmac_key: btoa('h'.repeat(32)) };

async function withTransit(t: TestContext) {
  const cluster = await emptyCluster(t);
  await cluster.site.write('sys/mounts/transit', { type: 'transit' });
  const write = (path: string, body = {}) => cluster.site.write(`transit/${path}`, body);
  const restore = (name: string, policy: object) =>
    write(`restore/${name}`, {
      backup: btoa(JSON.stringify({ policy: { keys: { 1: VERSION }, ...policy } })),
    });
  return { cluster, site: cluster.site, write, restore };
}

for (const product of ['vault', 'openbao'] as const) {
  test(`keys return from ${product} with their settings and archived versions`, async (t) => {
    const { cluster, site, write } = await withTransit(t);
    await write('keys/hmac', { type: 'hmac', key_size: 48 });
    await write('keys/signer', { type: 'ecdsa-p384', exportable: true, auto_rotate_period: '48h' });
    await write('keys/cipher', { derived: true, convergent_encryption: true });
    await write('keys/cipher/rotate');
    const ciphertext = (await write('encrypt/cipher', INPUT)).at('data.ciphertext');
    const signature = (await write('sign/signer', INPUT)).at('data.signature');
    await write('keys/cipher/rotate');
    await write('keys/cipher/config', { min_decryption_version: 3, min_encryption_version: 3 });
    await write('keys/cipher/trim', { min_available_version: 2 });
    await write('config/keys', { disable_upsert: true });
    await write('cache-config', { size: 50 });
    const { back, losses } = await roundTrip(t, cluster, { product });
    assert.deepEqual(losses, []);
    for (const path of ['keys/hmac', 'keys/signer', 'keys/cipher', 'config/keys', 'cache-config'])
      assert.deepEqual(
        (await back.site.read(`transit/${path}`)).at('data'),
        (await site.read(`transit/${path}`)).at('data'),
      );
    await back.site.write('transit/keys/cipher/config', { min_decryption_version: 2 });
    const opened = await back.site.write('transit/decrypt/cipher', { ...INPUT, ciphertext });
    assert.equal(opened.at('data.plaintext'), INPUT.plaintext);
    assert.equal(
      (await back.site.write('transit/verify/signer', { ...INPUT, signature })).at('data.valid'),
      true,
    );
  });
}

test('each product is told what it cannot serve', async (t) => {
  const { site, write, restore } = await withTransit(t);
  await write('keys/extended', { type: 'xchacha20-poly1305' });
  await write('keys/deleted');
  await site.send('delete', 'transit/keys/deleted/soft-delete');
  await restore('fixed', { derived: true, Imported: true });
  await restore('rotating', { derived: true, Imported: true, AllowImportedKeyRotation: true });
  await restore('early', { derived: true, kdf: 1, convergent_encryption: true, convergent_version: 2 });
  const vault = await exported(site);
  assert.deepEqual(vault.losses.map((line) => /^transit\/keys\/(\w+): not exported/.exec(line)?.[1]).sort(), [
    'deleted',
    'extended',
    'fixed',
  ]);
  assert.match(vault.notes.join(), /keys\/rotating: it arrives as not imported/);
  const { losses } = await exported(site, { product: 'openbao' });
  assert.match(losses.join('\n'), /^transit\/keys\/early: OpenBao refuses .*$/);
});

test('a recovered key is a loss while its version is in use', async (t) => {
  const { site, write } = await withTransit(t);
  await write('keys/app');
  await write('keys/app/rotate');
  await site.vault.core.store.transact(async (tx) => {
    const view = await mountView(tx, (await mountAt(tx, 'mounts', 'transit/')) ?? assert.fail(), undefined);
    const version = (await getVersions(view, 'app', [1])).get(1) ?? assert.fail();
    const settings = (await getKey(view, 'app')) ?? assert.fail();
    putVersion(view, 'app', 1, { ...version, recovered: [{ settings, version }] });
  });
  assert.match((await exported(site)).losses.join(), /keys\/app: its recovered keys are not exported/);
  await write('keys/app/config', { min_decryption_version: 2 });
  const { losses, notes } = await exported(site);
  assert.deepEqual(losses, []);
  assert.match(notes.join(), /recovered keys/);
});
