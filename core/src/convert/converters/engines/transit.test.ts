import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { test } from 'node:test';
import { engineSource } from '../../../testing/convert/engine.ts';

const version = (number: number) => ({
  key: btoa(String(number).repeat(32)),
  hmac_key: btoa(`${number}h`.repeat(16)),
});

test('a type number means what it means in its product, and an unknown setting stops the restore', async (t) => {
  const { source, put, convert } = engineSource(t, 'transit');
  put('policy/ten', { type: 10, key_size: 32, keys: { 1: version(1) } });
  put('policy/eleven', { type: 11, key_size: 32, keys: { 1: version(1) } });
  put('policy/prefixed', { version_template: 'x{{version}}:', keys: { 1: version(1) } });
  assert.match(
    (await convert()).blockers.toSorted().join('\n'),
    /^transit\/keys\/prefixed: .*version_template.*\ntransit\/keys\/ten: .*key type \(10\).*$/,
  );
  source.product = 'openbao';
  const { site } = await convert({}, 'transit/keys/prefixed');
  const expected = `vault:v1:${createHmac('sha256', atob(version(1).key))
    .update('a')
    .digest('base64')}`;
  for (const name of ['ten', 'eleven'])
    assert.equal((await site.write(`transit/hmac/${name}`, { input: btoa('a') })).at('data.hmac'), expected);
});

test('versions keep their numbers when the snapshot has only half of a trim', async (t) => {
  const { put, convert } = engineSource(t, 'transit');
  put('policy/a', {
    exportable: true,
    latest_version: 4,
    min_decryption_version: 4,
    keys: { 4: version(4) },
  });
  put('archive/a', { keys: [2, 3, 4].map(version) });
  const { site } = await convert();
  await site.write('transit/keys/a/config', { min_decryption_version: 2, min_encryption_version: 4 });
  assert.deepEqual((await site.read('transit/export/encryption-key/a')).at('data.keys'), {
    2: version(2).key,
    3: version(3).key,
    4: version(4).key,
  });
});

test('a key from before versions and HMACs gets both', async (t) => {
  const { put, convert } = engineSource(t, 'transit');
  put('policy/a', { exportable: true, key: version(1).key });
  const { site } = await convert();
  assert.deepEqual((await site.read('transit/export/encryption-key/a')).at('data.keys'), {
    1: version(1).key,
  });
  await site.write('transit/hmac/a', { input: btoa('a') });
});

test('a key with more versions than Holdfast creates serves them all, and rotates after a trim', async (t) => {
  const { put, convert } = engineSource(t, 'transit');
  const latest = 4200;
  put('policy/a', { deletion_allowed: true, latest_version: latest, keys: { [latest]: version(2) } });
  put('archive/a', { keys: [{}, ...Array(latest - 1).fill(version(1)), version(2)] });
  const { site, call, notes } = await convert();
  assert.match(notes.join(), /keys\/a: .*does not rotate/);
  for (const key_version of [1, latest]) {
    const ciphertext = (await site.write('transit/encrypt/a', { plaintext: 'YQ==', key_version })).at(
      'data.ciphertext',
    );
    assert.equal((await site.write('transit/decrypt/a', { ciphertext })).at('data.plaintext'), 'YQ==');
  }
  assert.match((await call('update', 'transit/keys/a/rotate')).text('errors'), /trim it/);
  assert.match((await call('delete', 'transit/keys/a')).text('errors'), /trim/);
  await site.write('transit/keys/a/config', {
    min_decryption_version: latest,
    min_encryption_version: latest,
  });
  await site.write('transit/keys/a/trim', { min_available_version: 4000 });
  assert.equal((await site.write('transit/keys/a/rotate')).at('data.latest_version'), latest + 1);
});
