import assert from 'node:assert/strict';
import { test } from 'node:test';
import { base64, type Data, listed, transitWorld } from '../../../testing/backends/transit.ts';

const CIPHERS = ['aes128-gcm96', 'aes256-gcm96', 'chacha20-poly1305', 'xchacha20-poly1305', 'rsa-2048'];

test('every cipher gives back what it encrypted, an empty text too', async () => {
  const { write } = await transitWorld();
  for (const type of CIPHERS) {
    await write(`keys/${type}`, { type });
    for (const plaintext of ['', base64('x'), base64('y'.repeat(100))]) {
      const { ciphertext, key_version: version } = await write(`encrypt/${type}`, { plaintext });
      assert.match(String(ciphertext), /^vault:v1:/);
      assert.equal(version, 1);
      assert.deepEqual(await write(`decrypt/${type}`, { ciphertext }), { plaintext });
      assert.deepEqual(await write(`decrypt/${type}`, { ciphertext: ` ${ciphertext}\n` }), { plaintext });
    }
  }
});

test('a string with spaces is not base64, so it is refused instead of changed', async () => {
  const { write, refusal } = await transitWorld();
  await write('keys/k');
  const card = '4111 1111 1111 1111';
  for (const [path, body, expected] of [
    ['encrypt/k', { plaintext: card }, 400],
    ['hmac/k', { input: card }, 400],
    ['encrypt/k', { plaintext: 'AAAA', associated_data: card }, 500],
  ] as const) {
    const [status, error] = await refusal(path, body);
    assert.equal(status, expected, path);
    assert.match(String(error), /illegal base64 data at input byte 4/);
  }
});

test('the same plaintext never gives the same ciphertext, unless the key is convergent', async () => {
  const { write, refusal } = await transitWorld();
  const encrypt = async (name: string, context: string, text = 'x') =>
    (await write(`encrypt/${name}`, { plaintext: base64(text), context: base64(context) }))['ciphertext'];
  await write('keys/random', { derived: true });
  assert.notEqual(await encrypt('random', 'a'), await encrypt('random', 'a'));
  await write('keys/equal', { derived: true, convergent_encryption: true });
  assert.equal(await encrypt('equal', 'a'), await encrypt('equal', 'a'));
  assert.notEqual(await encrypt('equal', 'a'), await encrypt('equal', 'b'));
  assert.notEqual(await encrypt('equal', 'a'), await encrypt('equal', 'a', 'y'));
  const [status, error] = await refusal('encrypt/equal', { plaintext: '' });
  assert.equal(status, 400);
  assert.match(String(error), /^missing 'context' for key derivation/);
  const ciphertext = await encrypt('equal', 'a');
  const wrong = { ciphertext, context: base64('b') };
  assert.deepEqual(await refusal('decrypt/equal', wrong), [400, 'cipher: message authentication failed']);
});

test('a convergent key of the first scheme takes its nonces from the caller', async () => {
  const { read, write, refusal } = await transitWorld();
  await write('keys/k', {
    derived: true,
    convergent_encryption: true,
    exportable: true,
    allow_plaintext_backup: true,
  });
  const { backup } = await read('backup/k');
  const old = JSON.parse(Buffer.from(String(backup), 'base64').toString());
  old.policy.convergent_version = 1;
  old.policy.keys[1].convergent_version = 0;
  await write('restore/old', { backup: base64(JSON.stringify(old)) });
  const context = base64('c');
  const nonce = base64('123456789012');
  const plaintext = base64('x');
  const { ciphertext } = await write('encrypt/old', { plaintext, context, nonce });
  // Ciphertext and tag only.
  assert.equal(Buffer.from(String(ciphertext).slice('vault:v1:'.length), 'base64').length, 17);
  assert.deepEqual(await write('decrypt/old', { ciphertext, context, nonce }), { plaintext });
  assert.deepEqual(await refusal('decrypt/old', { ciphertext, context }), [
    400,
    'invalid convergent nonce supplied',
  ]);
  assert.equal((await refusal('encrypt/old', { plaintext, context }))[0], 400);
  assert.deepEqual(await refusal('encrypt/k', { plaintext, context, nonce }), [
    400,
    'provided nonce not allowed for this key',
  ]);
});

test('associated data belongs to the ciphertext', async () => {
  const { write, refusal } = await transitWorld();
  await write('keys/k');
  const associated_data = base64('header');
  const { ciphertext } = await write('encrypt/k', { plaintext: base64('x'), associated_data });
  assert.deepEqual(await write('decrypt/k', { ciphertext, associated_data }), { plaintext: base64('x') });
  for (const other of ['', base64('head')]) {
    const [status] = await refusal('decrypt/k', { ciphertext, associated_data: other });
    assert.equal(status, 400);
  }
});

test('every changed character of a ciphertext is noticed', async () => {
  const { write, refusal } = await transitWorld();
  await write('keys/k');
  const ciphertext = String((await write('encrypt/k', { plaintext: base64('x') }))['ciphertext']);
  for (let at = 0; at < ciphertext.length; at++) {
    const changed = ciphertext.slice(0, at) + (ciphertext[at] === 'A' ? 'B' : 'A') + ciphertext.slice(at + 1);
    // The last digit before the padding has bits that mean nothing.
    if (Buffer.from(changed.slice(9), 'base64').equals(Buffer.from(ciphertext.slice(9), 'base64')) && at > 8)
      continue;
    assert.equal((await refusal('decrypt/k', { ciphertext: changed }))[0], 400, changed);
  }
});

test('the versions that may be used are a setting of the key', async () => {
  const { write, refusal } = await transitWorld();
  await write('keys/k');
  const plaintext = base64('x');
  const { ciphertext } = await write('encrypt/k', { plaintext });
  await write('keys/k/rotate');
  assert.equal((await write('encrypt/k', { plaintext }))['key_version'], 2);
  assert.equal((await write('encrypt/k', { plaintext, key_version: 1 }))['key_version'], 1);
  const rewrapped = await write('rewrap/k', { ciphertext });
  assert.match(String(rewrapped['ciphertext']), /^vault:v2:/);
  await write('keys/k/config', { min_decryption_version: 2, min_encryption_version: 2 });
  assert.deepEqual(await write('decrypt/k', { ciphertext: rewrapped['ciphertext'] }), { plaintext });
  const cases: [string, object, string][] = [
    ['decrypt/k', { ciphertext }, 'ciphertext or signature version is disallowed by policy (too old)'],
    [
      'encrypt/k',
      { plaintext, key_version: 1 },
      'requested version for encryption is less than the minimum encryption key version',
    ],
    [
      'encrypt/k',
      { plaintext, key_version: 3 },
      'requested version for encryption is higher than the latest key version',
    ],
  ];
  for (const [path, body, error] of cases) assert.deepEqual(await refusal(path, { ...body }), [400, error]);
});

test('in a batch every item succeeds or fails by itself, and the caller chooses the status', async () => {
  const { ask, write } = await transitWorld();
  await write('keys/k');
  const batch_input = [{ plaintext: base64('a'), reference: 'first' }, { plaintext: '!' }];
  const encrypt = (more: object) => ask('update', 'transit/encrypt/k', { body: { batch_input, ...more } });
  const { status, data } = await encrypt({});
  assert.equal(status, 400);
  const [first, second] = (data as { batch_results: Data[] }).batch_results;
  assert.equal(first?.['reference'], 'first');
  assert.deepEqual(second, { error: 'illegal base64 data at input byte 0', reference: '' });
  assert.equal((await encrypt({ partial_failure_response_code: 207 })).status, 207);
  assert.match(
    (await encrypt({ partial_failure_response_code: 1000 })).warnings?.[0] ?? '',
    /reverting to 400/,
  );
  const only = [{ plaintext: '!' }];
  assert.equal((await encrypt({ batch_input: only, partial_failure_response_code: 207 })).status, 400);
  const { batch_results: decrypted } = await write('decrypt/k', {
    batch_input: [{ ciphertext: first?.['ciphertext'] }],
  });
  assert.deepEqual(decrypted, [{ plaintext: base64('a'), reference: '' }]);
});

test('a large batch comes back in order', async () => {
  const { write } = await transitWorld();
  await write('keys/k', { derived: true });
  const context = base64('c');
  const texts = Array.from({ length: 1000 }, (_, i) => base64(`text ${i}`));
  const { batch_results: encrypted } = await write('encrypt/k', {
    batch_input: texts.map((plaintext) => ({ plaintext, context })),
  });
  const { batch_results: decrypted } = await write('decrypt/k', {
    batch_input: (encrypted as Data[]).map(({ ciphertext }) => ({ ciphertext, context })),
  });
  assert.deepEqual(
    (decrypted as Data[]).map(({ plaintext }) => plaintext),
    texts,
  );
});

test('a batch of another shape is refused, and says where', async () => {
  const { write, refusal } = await transitWorld();
  await write('keys/k');
  const cases: [unknown, number, RegExp][] = [
    [[], 400, /^missing batch input to process$/],
    ['x', 500, /must be an array or slice, got string/],
    [[1], 500, /\[0\] expected a map, got 'json.Number'/],
    [[{}], 500, /'\[0\].plaintext' missing plaintext to encrypt/],
    [[{ plaintext: 1 }], 500, /'\[0\].plaintext' expected type 'string'/],
    [
      [{ plaintext: '' }, { plaintext: '', key_version: 'x' }],
      500,
      /'\[1\].key_version' expected type 'int'/,
    ],
    [[{ plaintext: '', context: 'YQ==' }, { plaintext: '' }], 400, /^context should be set either/],
  ];
  for (const [batch_input, status, text] of cases) {
    const [found, error] = await refusal('encrypt/k', { batch_input });
    assert.equal(found, status);
    assert.match(String(error), text);
  }
});

test('encrypting creates an unknown key as the policy, the mount and the input allow', async () => {
  const { ask, asksFor, read, write, refusal } = await transitWorld();
  assert.equal(await asksFor('transit/encrypt/new'), 'create');
  assert.deepEqual(await refusal('encrypt/new', { plaintext: '!' }), [
    400,
    'illegal base64 data at input byte 0',
  ]);
  assert.equal((await ask('read', 'transit/keys/new')).data, undefined);
  await write('encrypt/new', { plaintext: '', type: 'chacha20-poly1305' });
  assert.equal(await asksFor('transit/encrypt/new'), 'update');
  assert.equal((await read('keys/new'))['type'], 'chacha20-poly1305');
  await write('encrypt/equal', { plaintext: '', context: 'YQ==', convergent_encryption: true });
  assert.equal((await read('keys/equal'))['convergent_encryption'], true);
  const cases: [object, string][] = [
    [{ type: 'ecdsa-p256' }, 'key type ecdsa-p256 not supported for this operation'],
    [{ type: 'ed25519' }, 'unknown key type ed25519'],
    [
      { convergent_encryption: true },
      'convergent encryption requires derivation to be enabled, so context is required',
    ],
  ];
  for (const [more, error] of cases) {
    assert.deepEqual(await refusal('encrypt/other', { plaintext: '', ...more }), [400, error]);
  }
  await write('config/keys', { disable_upsert: true });
  assert.deepEqual(await refusal('encrypt/other', { plaintext: '' }), [400, 'encryption key not found']);
});

test('requests that create the same key at the same time all encrypt with the one that is kept', async () => {
  const { read, write } = await transitWorld();
  for (const type of ['aes256-gcm96', 'rsa-2048']) {
    const plaintext = base64(type);
    const made = await Promise.all(
      Array.from({ length: 4 }, () => write(`encrypt/${type}`, { plaintext, type })),
    );
    assert.equal((await read(`keys/${type}`))['latest_version'], 1);
    for (const { ciphertext } of made) {
      assert.deepEqual(await write(`decrypt/${type}`, { ciphertext }), { plaintext });
    }
  }
});

test('encrypting with an existing key writes nothing', async () => {
  const { store, write } = await transitWorld();
  await write('keys/k');
  const before = store.dump();
  const { ciphertext } = await write('encrypt/k', { plaintext: base64('x') });
  await write('decrypt/k', { ciphertext });
  assert.deepEqual(store.dump(), before);
});

test('a data key is shown or not, as the path says', async () => {
  const { write, refusal } = await transitWorld();
  await write('keys/k');
  for (const bits of [128, 256, 512]) {
    const { plaintext, ciphertext } = await write('datakey/plaintext/k', { bits });
    assert.equal(Buffer.from(String(plaintext), 'base64').length * 8, bits);
    assert.deepEqual(await write('decrypt/k', { ciphertext }), { plaintext });
  }
  assert.deepEqual(Object.keys(await write('datakey/wrapped/k')), ['ciphertext', 'key_version']);
  assert.deepEqual(await refusal('datakey/wrapped/k', { bits: 5 }), [400, 'invalid bit length']);
  assert.deepEqual(await refusal('datakey/x/k'), [400, "Invalid path, must be 'plaintext' or 'wrapped'"]);
});

test('keys that sign do not encrypt, and a text that is too long for RSA is refused', async () => {
  const { write, refusal } = await transitWorld();
  await write('keys/ed', { type: 'ed25519' });
  await write('keys/r', { type: 'rsa-2048' });
  const error = 'message encryption not supported for key type ed25519';
  assert.deepEqual(await refusal('encrypt/ed', { plaintext: '' }), [400, error]);
  const long = { plaintext: base64('x'.repeat(191)) };
  const why = 'failed to RSA encrypt the plaintext: crypto/rsa: message too long for RSA key size';
  assert.deepEqual(await refusal('encrypt/r', long), [500, listed(why)]);
});

test('null in a batch is refused as a plaintext, and stands for a missing context', async () => {
  const { write, refusal } = await transitWorld();
  await write('encrypt/k', { batch_input: [{ plaintext: '', context: null }] });
  const [status, error = ''] = await refusal('encrypt/k', { batch_input: [{ plaintext: null }] });
  assert.equal(status, 500);
  assert.match(error, /'\[0\].plaintext' expected type 'string', got unconvertible type '<nil>'/);
});

test('a single plaintext of null is the empty one', async () => {
  const { write } = await transitWorld();
  const { ciphertext } = await write('encrypt/k', { plaintext: null });
  assert.deepEqual(await write('decrypt/k', { ciphertext }), { plaintext: '' });
});

test('a context above 1 KiB derives the same key as in Vault', async () => {
  const { write } = await transitWorld();
  const keys = { 1: { key: base64('k'.repeat(32)), convergent_version: 3 } };
  const policy = { keys, derived: true, kdf: 1, convergent_encryption: true, convergent_version: -1 };
  await write('restore/k', { backup: base64(JSON.stringify({ policy })) });
  const plaintext = base64('order 4711');
  // From Vault 2.0.1.
  for (const [length, ciphertext] of [
    [1024, 'vault:v1:VLk+ZTZF1Z2tdo1BjJWFrkPRcQCuqe3nSS9m9PNCMugm8g+d5pY='],
    [1025, 'vault:v1:ManeNhCV/MtVica8C26RTy8lPTIlfjxqr+g3wc6doMnFomOsyuQ='],
    [40_000, 'vault:v1:bL4jpn8OGPf3YqEuhlABPctNlT6oCA2dvEsVPLlPTdPaGBB1usg='],
  ] as const) {
    const context = base64('c'.repeat(length));
    assert.equal((await write('encrypt/k', { plaintext, context }))['ciphertext'], ciphertext);
    assert.deepEqual(await write('decrypt/k', { ciphertext, context }), { plaintext });
  }
});
