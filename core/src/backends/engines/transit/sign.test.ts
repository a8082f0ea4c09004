import assert from 'node:assert/strict';
import { createHash, createPublicKey, verify } from 'node:crypto';
import { test } from 'node:test';
import { base64, type Data, listed, transitWorld } from '../../../testing/backends/transit.ts';

const input = base64('message');

test('a signature verifies with the options that it was made with, and no others', async () => {
  const { write } = await transitWorld();
  const forms: [string, object, object][] = [
    ['ecdsa-p256', {}, { hash_algorithm: 'sha2-512' }],
    ['ecdsa-p384', { marshaling_algorithm: 'jws' }, { marshaling_algorithm: 'jws', hash_algorithm: 'sha1' }],
    ['ed25519', {}, { input: base64('other') }],
    ['rsa-2048', {}, { signature_algorithm: 'pkcs1v15' }],
    ['rsa-2048', { salt_length: 'hash' }, { salt_length: '5' }],
    ['rsa-2048', { signature_algorithm: 'pkcs1v15' }, {}],
  ];
  for (const [type, options, others] of forms) {
    await write(`keys/${type}`, { type });
    const { signature, key_version: version } = await write(`sign/${type}`, { input, ...options });
    assert.equal(version, 1);
    const check = async (how: object) =>
      (await write(`verify/${type}`, { input, signature, ...how }))['valid'];
    assert.equal(await check(options), true, type);
    assert.equal(await check(others), false, type);
  }
});

test('everybody with the public key can verify a signature', async () => {
  const { read, write } = await transitWorld();
  await write('keys/k', { type: 'ecdsa-p256' });
  const { signature } = await write('sign/k/sha2-384', { input });
  const versions = (await read('keys/k'))['keys'] as Record<string, Data>;
  const publicKey = createPublicKey(String(versions['1']?.['public_key']));
  const bytes = Buffer.from(String(signature).slice('vault:v1:'.length), 'base64');
  assert.equal(verify('sha384', Buffer.from('message'), publicKey, bytes), true);
});

test('a hash that the caller made is signed like the message', async () => {
  const { write } = await transitWorld();
  const hash = createHash('sha256').update('message').digest('base64');
  for (const type of ['ecdsa-p256', 'rsa-2048']) {
    await write(`keys/${type}`, { type });
    const { signature } = await write(`sign/${type}`, { input: hash, prehashed: true });
    assert.deepEqual(await write(`verify/${type}`, { input, signature }), { valid: true });
  }
});

test('a derived key signs for a context, and shows its public key there', async () => {
  const { read, write, refusal } = await transitWorld();
  await write('keys/k', { type: 'ed25519', derived: true });
  const context = base64('a');
  const signed = await write('sign/k', { input, context });
  const versions = (await read('keys/k', { context }))['keys'] as Record<string, Data>;
  assert.equal(signed['public_key'], versions['1']?.['public_key']);
  const check = { input, signature: signed['signature'] };
  assert.deepEqual(await write('verify/k', { ...check, context }), { valid: true });
  assert.deepEqual(await write('verify/k', { ...check, context: base64('b') }), { valid: false });
  const [status, error] = await refusal('sign/k', { input });
  assert.equal(status, 500);
  assert.match(String(error), /error deriving key: missing 'context'/);
});

test('what cannot be signed or verified is refused in Vault’s words', async () => {
  const { write, refusal } = await transitWorld();
  await write('keys/a');
  await write('keys/e', { type: 'ecdsa-p256' });
  await write('keys/r', { type: 'rsa-2048' });
  const cases: [string, object, number, string][] = [
    ['sign/a', { input }, 400, 'key type aes256-gcm96 does not support signing'],
    ['sign/none', { input }, 400, 'signing key not found'],
    ['sign/e/md5', { input }, 400, 'invalid hash algorithm "md5"'],
    ['sign/e', { input, marshaling_algorithm: 'x' }, 400, 'invalid marshaling type "x"'],
    ['sign/e', { input: '!' }, 400, 'unable to decode input as base64: illegal base64 data at input byte 0'],
    [
      'sign/e',
      { input: Buffer.alloc(32).toString('base64'), prehashed: true },
      500,
      listed('ecdsa: anybody can sign a hash of zeros, so this key does not'),
    ],
    [
      'sign/e',
      { input, key_version: 2 },
      500,
      listed('requested version for signing is higher than the latest key version'),
    ],
    ['sign/r', { input, salt_length: 'x' }, 400, "salt length neither 'auto', 'hash', nor an int: x"],
    ['sign/r', { input, salt_length: 900 }, 500, listed('requested salt length 900 is invalid')],
    [
      'sign/r',
      { input, hash_algorithm: 'none' },
      400,
      'hash_algorithm=none requires both prehashed=true and signature_algorithm=pkcs1v15',
    ],
    ['verify/e', { input }, 400, "neither a 'signature' nor an 'hmac' were given to verify"],
    ['verify/e', { input, signature: 'x' }, 400, 'invalid signature: no prefix'],
    ['verify/e', { input, signature: 'vault:v1:AAAA' }, 400, 'supplied signature is invalid'],
    ['verify/e', { input, signature: 'vault:v2:AAAA' }, 400, 'invalid signature: version is too new'],
  ];
  for (const [path, body, status, error] of cases) {
    assert.deepEqual(await refusal(path, { ...body }), [status, error], path);
  }
});

test('HMACs come from keys of every type, and a batch has a result for each item', async () => {
  const { write, refusal } = await transitWorld();
  await write('keys/a');
  await write('keys/h', { type: 'hmac', key_size: 32 });
  for (const name of ['a', 'h']) {
    const { hmac } = await write(`hmac/${name}/sha3-512`, { input });
    assert.deepEqual(await write(`verify/${name}/sha3-512`, { input, hmac }), { valid: true });
    assert.deepEqual(await write(`verify/${name}`, { input, hmac }), { valid: false });
  }
  const { hmac } = await write('hmac/a', { input });
  assert.deepEqual(await write('hmac/a', { batch_input: [{ input, reference: 'r' }, {}] }), {
    batch_results: [
      { hmac, reference: 'r' },
      { error: 'missing input for HMAC', reference: '' },
    ],
  });
  assert.deepEqual(
    await write('verify/a', {
      batch_input: [
        { input, hmac },
        { input: '', hmac },
        { input, hmac: 'x' },
      ],
    }),
    {
      batch_results: [
        { valid: true, reference: '' },
        { reference: '' },
        { error: 'invalid HMAC to verify: no prefix', reference: '' },
      ],
    },
  );
  const mixed = [
    { input, hmac },
    { input, signature: 'x' },
  ];
  assert.deepEqual(await refusal('verify/a', { batch_input: mixed }), [
    400,
    "elements of batch_input must all provide 'signature' or all provide 'hmac'",
  ]);
  assert.deepEqual(await refusal('hmac/a/none', { input }), [400, 'algorithm cannot be none']);
});

test('a number in the reference of an item counts as text', async () => {
  const { write } = await transitWorld();
  await write('keys/k', { type: 'ed25519' });
  await write('keys/k/rotate');
  for (const path of ['sign/k', 'hmac/k']) {
    assert.deepEqual(
      await write(path, { batch_input: [{ input: 'YQ==', reference: 7 }] }),
      await write(path, { batch_input: [{ input: 'YQ==', reference: '7' }] }),
    );
  }
});

test('an ed25519 key refuses hash_algorithm=none by itself, as in Vault', async () => {
  const { write, refusal } = await transitWorld();
  await write('keys/k', { type: 'ed25519' });
  assert.deepEqual(await refusal('sign/k', { input: 'YQ==', hash_algorithm: 'none' }), [
    400,
    'hash_algorithm=none requires both prehashed=true and signature_algorithm=pkcs1v15',
  ]);
});
