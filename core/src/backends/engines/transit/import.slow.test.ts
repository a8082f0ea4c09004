import assert from 'node:assert/strict';
import {
  constants,
  createCipheriv,
  createHmac,
  generateKeyPairSync,
  hkdfSync,
  publicEncrypt,
  randomBytes,
} from 'node:crypto';
import { test } from 'node:test';
import { mountPrefix } from '../../../model/mounts/mount.ts';
import { findMount } from '../../../model/mounts/table.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { base64, listed, transitWorld } from '../../../testing/backends/transit.ts';
import { getKey, putKey } from './key.ts';

/** Wraps `key` as the documentation of Vault tells its users to. */
function wrapped(wrappingKey: unknown, key: Uint8Array, hash = 'sha256'): string {
  const aesKey = randomBytes(32);
  const cipher = createCipheriv('id-aes256-wrap-pad', aesKey, Buffer.from('a65959a6', 'hex'));
  const encrypted = publicEncrypt(
    { key: String(wrappingKey), padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: hash },
    aesKey,
  );
  return Buffer.concat([encrypted, cipher.update(key), cipher.final()]).toString('base64');
}

test('keys of every kind are imported, and only rotated when that is allowed', async () => {
  const { read, write, refusal } = await transitWorld();
  const { public_key: wrappingKey } = await read('wrapping_key');
  assert.equal((await read('wrapping_key'))['public_key'], wrappingKey);
  const pkcs8 = { type: 'pkcs8', format: 'der' } as const;
  const keys: [string, Uint8Array][] = [
    ['aes128-gcm96', randomBytes(16)],
    ['chacha20-poly1305', randomBytes(32)],
    ['hmac', randomBytes(40)],
    ['ed25519', generateKeyPairSync('ed25519').privateKey.export(pkcs8)],
    ['ecdsa-p384', generateKeyPairSync('ec', { namedCurve: 'P-384' }).privateKey.export(pkcs8)],
    ['rsa-2048', generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export(pkcs8)],
  ];
  for (const [type, key] of keys) {
    await write(`keys/${type}/import`, { type, ciphertext: wrapped(wrappingKey, key), exportable: true });
    const part = type === 'hmac' ? 'hmac-key' : key.length > 40 ? 'signing-key' : 'encryption-key';
    const { keys: shown } = await read(`export/${part}/${type}`, key.length > 40 ? { format: 'der' } : {});
    assert.equal((shown as Record<string, string>)['1'], Buffer.from(key).toString('base64'), type);
    const why = `imported key ${type} does not allow rotation within Vault`;
    assert.deepEqual(await refusal(`keys/${type}/rotate`), [500, listed(why)]);
  }
  const sha1 = { hash_function: 'sha1', ciphertext: wrapped(wrappingKey, randomBytes(32), 'sha1') };
  await write('keys/free/import', { ...sha1, allow_rotation: true });
  assert.equal((await read('keys/free'))['imported_key_allow_rotation'], true);
  assert.equal((await write('keys/free/rotate'))['imported_key'], false);
});

test('a public key alone verifies, until its private half follows', async () => {
  const { read, write, refusal } = await transitWorld();
  const { public_key: wrappingKey } = await read('wrapping_key');
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const public_key = publicKey.export({ type: 'spki', format: 'pem' });
  await write('keys/k/import', { type: 'ecdsa-p256', public_key });
  const input = base64('x');
  assert.deepEqual(await refusal('sign/k', { input }), [
    500,
    listed('requested version for signing does not contain a private part'),
  ]);
  const other = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;
  const der = (key: typeof privateKey) => key.export({ type: 'pkcs8', format: 'der' });
  assert.deepEqual(
    await refusal('keys/k/import_version', { version: 1, ciphertext: wrapped(wrappingKey, der(other)) }),
    [500, listed('cannot import key, key pair does not match')],
  );
  await write('keys/k/import_version', { ciphertext: wrapped(wrappingKey, der(privateKey)) });
  assert.equal((await read('keys/k'))['latest_version'], 1);
  const { signature } = await write('sign/k', { input });
  assert.deepEqual(await write('verify/k', { input, signature }), { valid: true });
  await write('keys/k/import_version', { ciphertext: wrapped(wrappingKey, der(other)) });
  assert.equal((await read('keys/k'))['latest_version'], 2);
});

test('a key moves to another mount without being seen', async () => {
  const here = await transitWorld();
  const there = await transitWorld();
  const { public_key } = await there.read('wrapping_key');
  await here.write('keys/wrapping/import', { type: 'rsa-4096', public_key });
  await here.write('keys/k', { exportable: true });
  const { ciphertext } = await here.write('encrypt/k', { plaintext: base64('x') });
  const { keys } = await here.read('byok-export/wrapping/k/latest');
  await there.write('keys/k/import', { ciphertext: (keys as Record<string, string>)['1'] });
  assert.deepEqual(await there.write('decrypt/k', { ciphertext }), { plaintext: base64('x') });
});

test('input that is not a key for this mount is refused, and stores nothing', async () => {
  const { ask, read, write, refusal } = await transitWorld();
  const { public_key: wrappingKey } = await read('wrapping_key');
  await write('keys/made');
  const short = wrapped(wrappingKey, randomBytes(31));
  const cases: [string, object, number, string][] = [
    ['keys/k/import', {}, 500, listed('provided type does not support public_key import')],
    ['keys/k/import', { ciphertext: '!' }, 500, listed('illegal base64 data at input byte 0')],
    ['keys/k/import', { ciphertext: 'AAAA' }, 500, listed('provided ciphertext is too short')],
    ['keys/k/import', { ciphertext: base64('x'.repeat(600)) }, 500, listed('crypto/rsa: decryption error')],
    ['keys/k/import', { ciphertext: short, hash_function: 'md5' }, 400, 'unknown hash function: md5'],
    [
      'keys/k/import',
      { ciphertext: short },
      500,
      listed('error importing key: invalid key size 31 bytes for key type aes256-gcm96'),
    ],
    [
      'keys/k/import',
      { type: 'ecdsa-p256', public_key: wrappingKey },
      500,
      listed('error importing key: invalid key type: expected ecdsa-p256, got rsa-4096'),
    ],
    [
      'keys/made/import_version',
      { ciphertext: short },
      500,
      listed('the import_version endpoint can only be used with an imported key'),
    ],
  ];
  for (const [path, body, status, error] of cases) {
    assert.deepEqual(await refusal(path, { ...body }), [status, error]);
  }
  assert.deepEqual((await ask('list', 'transit/keys')).data, { keys: ['made'] });
});

test('an imported key derives as in Vault; one that an earlier version imported, as it did then', async () => {
  const { read, write, store } = await transitWorld();
  const { public_key: wrappingKey } = await read('wrapping_key');
  const secret = Buffer.alloc(32, 7);
  await write('keys/k/import', { derived: true, ciphertext: wrapped(wrappingKey, secret) });
  const opens = async (key: Uint8Array) => {
    const cipher = createCipheriv('aes-256-gcm', key, Buffer.alloc(12));
    const sealed = Buffer.concat([
      Buffer.alloc(12),
      cipher.update('data'),
      cipher.final(),
      cipher.getAuthTag(),
    ]);
    const ciphertext = `vault:v1:${sealed.toString('base64')}`;
    const { plaintext } = await write('decrypt/k', { ciphertext, context: base64('context') });
    return plaintext === base64('data');
  };
  // The counter mode of NIST SP 800-108 with HMAC-SHA-256: block 0, the context, and 256 as the length.
  const block = Buffer.concat([Buffer.alloc(4), Buffer.from('context'), Buffer.from([0, 0, 1, 0])]);
  assert.ok(await opens(createHmac('sha256', secret).update(block).digest()));
  await store.transact(async (tx) => {
    const mount = (await findMount(tx, 'transit/'))?.mount;
    assert.ok(mount);
    const view = viewOf(tx, mountPrefix(mount));
    const key = await getKey(view, 'k');
    assert.ok(key);
    putKey(view, { ...key, kdf: 'hkdf' });
  });
  assert.ok(await opens(new Uint8Array(hkdfSync('sha256', secret, '', 'context', 32))));
});
