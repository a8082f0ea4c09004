import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TRANSIT_KEY_TYPES } from '@holdfast/api/endpoints/transit-keys';
import { runJobs } from '../../../requests/kernel/testing/mounts.ts';
import { type Data, listed, transitWorld } from '../../../testing/backends/transit.ts';
import { transitBackend } from './backend.ts';
import { KEY_TYPES } from './key-type.ts';

test('forms offer exactly the supported key types', () => {
  assert.deepEqual([...TRANSIT_KEY_TYPES].sort(), Object.keys(KEY_TYPES).sort());
});

test('a key is shown as Vault shows it', async () => {
  const { env, read, write } = await transitWorld();
  const common = {
    allow_plaintext_backup: false,
    auto_rotate_period: 0,
    deletion_allowed: false,
    derived: false,
    exportable: false,
    imported_key: false,
    latest_version: 1,
    min_available_version: 0,
    min_decryption_version: 1,
    min_encryption_version: 0,
  };
  const plain = {
    ...common,
    name: 'a',
    type: 'aes256-gcm96',
    supports_decryption: true,
    supports_derivation: true,
    supports_encryption: true,
    supports_signing: false,
    keys: { 1: Math.floor(env.clock.now() / 1000) },
  };
  assert.deepEqual(await write('keys/a'), plain);
  // Creating it again changes nothing, whatever is asked.
  assert.deepEqual(await write('keys/a', { type: 'ed25519', exportable: true }), plain);
  assert.deepEqual(await read('keys/a'), plain);
  const { keys, ...pair } = await write('keys/e', { type: 'ecdsa-p256' });
  assert.deepEqual(pair, {
    ...common,
    name: 'e',
    type: 'ecdsa-p256',
    supports_decryption: false,
    supports_derivation: false,
    supports_encryption: false,
    supports_signing: true,
  });
  const version = (keys as Record<string, Data>)['1'];
  assert.deepEqual(Object.keys(version ?? {}).sort(), [
    'certificate_chain',
    'creation_time',
    'hybrid_public_key',
    'name',
    'public_key',
  ]);
  assert.match(
    String(version?.['public_key']),
    /^-----BEGIN PUBLIC KEY-----\n.+\n-----END PUBLIC KEY-----\n$/s,
  );
});

test('impossible keys are refused in Vault’s words', async () => {
  const { refusal } = await transitWorld();
  const cases: [object, number, string][] = [
    [{ type: 'nope' }, 400, 'unknown key type nope'],
    [{ key_size: 32 }, 400, 'key_size is not valid for algorithm aes256-gcm96'],
    [{ type: 'hmac', key_size: 3 }, 400, 'invalid key_size 3'],
    [{ type: 'hmac' }, 500, listed('invalid key size for HMAC key, must be between 32 and 512 bytes')],
    [{ convergent_encryption: true }, 400, 'convergent encryption requires derivation to be enabled'],
    [{ auto_rotate_period: '5m' }, 400, 'auto rotate period must be 0 to disable or at least an hour'],
    [
      { type: 'rsa-2048', derived: true },
      500,
      listed('key derivation and convergent encryption not supported for keys of type rsa-2048'),
    ],
    [
      { type: 'ed25519', derived: true, convergent_encryption: true },
      500,
      listed('convergent encryption not supported for keys of type ed25519'),
    ],
  ];
  for (const [body, status, error] of cases) {
    assert.deepEqual(await refusal('keys/k', { ...body }), [status, error]);
  }
  for (const name of ['a b', '-a', 'a.', 'é', 'x'.repeat(20).concat('/')]) {
    assert.notEqual((await refusal(`keys/${name}`))[0], 200, name);
  }
});

test('a key is deleted when that is allowed, and one of the same name starts fresh', async () => {
  const { ask, store, read, write, refusal } = await transitWorld();
  const empty = store.dump();
  await write('keys/k');
  await write('keys/k/rotate');
  const remove = () => ask('delete', 'transit/keys/k');
  assert.deepEqual((await remove()).errors, [
    'error deleting policy k: deletion is not allowed for this key',
  ]);
  await write('keys/k/config', { deletion_allowed: true });
  assert.equal((await remove()).status, 204);
  assert.deepEqual(store.dump(), empty);
  assert.deepEqual((await remove()).errors, ['error deleting policy k: could not delete key; not found']);
  assert.equal((await write('keys/k'))['latest_version'], 1);
  assert.deepEqual((await ask('list', 'transit/keys')).data, { keys: ['k'] });
  assert.deepEqual(await refusal('keys/none/config'), [400, 'no existing key named none could be found']);
  assert.equal((await read('keys/k'))['deletion_allowed'], false);
});

test('version settings must stay within the existing versions', async () => {
  const { write, refusal } = await transitWorld();
  await write('keys/k');
  await write('keys/k/rotate');
  const cases: [object, string][] = [
    [{ min_decryption_version: 3 }, 'cannot set min decryption version of 3, latest key version is 2'],
    [{ min_encryption_version: 3 }, 'cannot set min encryption version of 3, latest key version is 2'],
    [{ min_decryption_version: -1 }, 'min decryption version cannot be negative'],
    [
      { min_decryption_version: 2, min_encryption_version: 1 },
      'cannot set min encryption/decryption values; min encryption version of 1 must be greater than or equal to min decryption version of 2',
    ],
  ];
  for (const [body, error] of cases)
    assert.deepEqual(await refusal('keys/k/config', { ...body }), [400, error]);
  await write('keys/k/config', { exportable: true, allow_plaintext_backup: true });
  const kept = await write('keys/k/config', { exportable: false, allow_plaintext_backup: false });
  assert.deepEqual([kept['exportable'], kept['allow_plaintext_backup']], [true, true]);
});

test('trimming permanently deletes old versions', async () => {
  const { store, write, refusal } = await transitWorld();
  await write('keys/k');
  const { ciphertext } = await write('encrypt/k', { plaintext: '' });
  await write('keys/k/rotate');
  const trim = (version?: number) => refusal('keys/k/trim', { min_available_version: version });
  const unset = 'minimum available version cannot be set when minimum encryption version is not set';
  assert.deepEqual(await trim(2), [400, unset]);
  assert.deepEqual(await trim(), [400, 'missing min_available_version']);
  await write('keys/k/config', { min_decryption_version: 2, min_encryption_version: 2 });
  const rows = store.dump().length;
  await write('keys/k/trim', { min_available_version: 2 });
  assert.equal(store.dump().length, rows - 1);
  assert.deepEqual(await trim(1), [400, 'minimum available version cannot be decremented']);
  assert.deepEqual(await refusal('keys/k/config', { min_decryption_version: 1 }), [
    400,
    'min decryption version should not be less then min available version',
  ]);
  assert.equal((await refusal('decrypt/k', { ciphertext }))[0], 400);
});

test('a key is rotated when its latest version is too old, once', async () => {
  const { env, store, read, write } = await transitWorld();
  await write('keys/hourly', { auto_rotate_period: '1h' });
  await write('keys/never');
  await write('keys/signing', { type: 'ed25519', auto_rotate_period: '2h' });
  const versionsAfterRound = async () => {
    await runJobs(transitBackend, { env, store });
    return Promise.all(
      ['hourly', 'never', 'signing'].map(async (name) => (await read(`keys/${name}`))['latest_version']),
    );
  };
  assert.deepEqual(await versionsAfterRound(), [1, 1, 1]);
  env.clock.setNow(env.clock.now() + 3_600_000);
  assert.deepEqual(await versionsAfterRound(), [2, 1, 1]);
  assert.deepEqual(await versionsAfterRound(), [2, 1, 1]);
  env.clock.setNow(env.clock.now() + 3_600_000);
  assert.deepEqual(await versionsAfterRound(), [3, 1, 2]);
});

test('a secret part is shown only of keys that allow it, in the form that is asked for', async () => {
  const { ask, read, write } = await transitWorld();
  await write('keys/k');
  const refused = await ask('read', 'transit/export/encryption-key/k');
  assert.deepEqual([refused.status, refused.errors], [400, ['private key material is not exportable']]);
  await write('keys/k/config', { exportable: true });
  await write('keys/k/rotate');
  const all = (await read('export/encryption-key/k'))['keys'] as Record<string, string>;
  assert.deepEqual(Object.keys(all), ['1', '2']);
  assert.equal(Buffer.from(all['1'] ?? '', 'base64').length, 32);
  for (const version of ['2', 'v2', 'latest']) {
    assert.deepEqual((await read(`export/encryption-key/k/${version}`))['keys'], { 2: all['2'] });
  }
  const heads: [string, string, string, RegExp][] = [
    ['rsa-2048', 'signing-key', '', /^-----BEGIN RSA PRIVATE KEY-----/],
    ['rsa-2048', 'encryption-key', 'pem', /^-----BEGIN PRIVATE KEY-----/],
    ['ecdsa-p256', 'signing-key', '', /^-----BEGIN EC PRIVATE KEY-----.+-----END EC PRIVATE KEY-----$/s],
    ['ecdsa-p256', 'public-key', 'der', /^MFkw/],
    ['ed25519', 'signing-key', '', /^[A-Za-z0-9+/]{86}==$/],
    ['ed25519', 'public-key', '', /^[A-Za-z0-9+/]{43}=$/],
  ];
  for (const [type, part, format, form] of heads) {
    await write(`keys/${type}`, { type, exportable: true });
    const { keys } = await read(`export/${part}/${type}`, { format });
    assert.match((keys as Record<string, string>)['1'] ?? '', form, `${type} ${part} ${format}`);
  }
});

test('a soft-deleted key is used for nothing until it is restored, and loses nothing', async () => {
  const { ask, write, read, store, env } = await transitWorld();
  const options = { exportable: true, allow_plaintext_backup: true, auto_rotate_period: '1h' };
  await write('keys/a', options);
  const { ciphertext } = await write('encrypt/a', { plaintext: 'aGk=' });
  assert.equal((await ask('delete', 'transit/keys/a/soft-delete')).status, 200);
  assert.equal((await read('keys/a'))['soft_deleted'], true);
  for (const [operation, path, body] of [
    ['update', 'encrypt/a', { plaintext: 'aGk=' }],
    ['update', 'decrypt/a', { ciphertext }],
    ['update', 'rewrap/a', { ciphertext }],
    ['update', 'hmac/a', { input: 'aGk=' }],
    ['update', 'datakey/plaintext/a', {}],
    ['update', 'keys/a/rotate', {}],
    ['read', 'export/encryption-key/a', {}],
    ['read', 'backup/a', {}],
  ] as const) {
    const { status, errors } = await ask(operation, `transit/${path}`, { body });
    assert.deepEqual([status, errors], [400, ['refusing to use soft-deleted key']], path);
  }
  await env.clock.advance(2 * 3_600_000);
  await runJobs(transitBackend, { env, store });
  await write('keys/a/soft-delete-restore');
  assert.equal((await read('keys/a'))['latest_version'], 1);
  assert.equal((await write('decrypt/a', { ciphertext }))['plaintext'], 'aGk=');
  assert.equal('soft_deleted' in (await read('keys/a')), false);
  assert.equal((await ask('delete', 'transit/keys/none/soft-delete')).status, 204);
});

test('every operation refuses a version outside the limits of its key, and a key that is not for it', async () => {
  const { ask, write } = await transitWorld();
  const [input, plaintext] = ['aGk=', 'aGk='];
  await write('keys/aes', { exportable: true });
  await write('keys/ec', { type: 'ecdsa-p256', exportable: true });
  await write('keys/derived', { type: 'ed25519', derived: true });
  const { ciphertext } = await write('encrypt/aes', { plaintext });
  const { hmac } = await write('hmac/aes', { input });
  const { signature } = await write('sign/ec', { input });
  for (const name of ['aes', 'ec']) {
    for (const _ of [2, 3]) await write(`keys/${name}/rotate`);
    await write(`keys/${name}/config`, { min_decryption_version: 2, min_encryption_version: 3 });
  }
  await write('keys/trimmed');
  await write('keys/trimmed/rotate');
  await write('keys/trimmed/config', { min_decryption_version: 2, min_encryption_version: 2 });
  await write('keys/trimmed/trim', { min_available_version: 2 });
  const newer = (text: unknown) => String(text).replace(':v1:', ':v4:');
  // A row without a body is a read.
  for (const [path, why, body] of [
    ['verify/aes', /too old/, { input, hmac }],
    ['verify/ec', /too old/, { input, signature }],
    ['decrypt/aes', /too old/, { ciphertext }],
    ['rewrap/aes', /too old/, { ciphertext }],
    ['export/hmac-key/aes/1', /below minimum decryption version/],
    ['keys/ec/csr', /no such key version/, { version: 1 }],
    ['hmac/aes', /too old/, { input, key_version: 2 }],
    ['encrypt/aes', /less than the minimum/, { plaintext, key_version: 2 }],
    ['sign/ec', /less than the minimum/, { input, key_version: 2 }],
    ['verify/aes', /too new/, { input, hmac: newer(hmac) }],
    ['verify/ec', /too new/, { input, signature: newer(signature) }],
    ['decrypt/aes', /too new/, { ciphertext: newer(ciphertext) }],
    ['hmac/aes', /latest key version is 3/, { input, key_version: 4 }],
    ['keys/aes/trim', /greater than minimum decryption/, { min_available_version: 3 }],
    ['keys/aes/trim', /greater than minmum encryption/, { min_available_version: 4 }],
    ['keys/trimmed/config', /encryption version should not be less/, { min_encryption_version: 0 }],
    ['keys/trimmed/config', /decryption version should not be less/, { min_decryption_version: 1 }],
    ['decrypt/ec', /decryption not supported/, { ciphertext }],
    ['keys/aes/csr', /does not support signing/, {}],
    ['keys/derived/csr', /derivation enabled/, {}],
    ['export/encryption-key/ec', /encryption not supported/],
    ['export/signing-key/aes', /signing not supported/],
    ['export/certificate-chain/aes', /chain not supported/],
    ['byok-export/aes/trimmed', /not exportable/],
    ['byok-export/aes/ec', /must be a rsa key/],
  ] as const) {
    const { errors } = await ask(body ? 'update' : 'read', `transit/${path}`, { body: body ?? {} });
    assert.match(String(errors), why, path);
  }
});
