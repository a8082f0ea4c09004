import assert from 'node:assert/strict';
import { constants, privateDecrypt } from 'node:crypto';
import { test } from 'node:test';
import { base64, type Data, listed, transitWorld } from '../../../testing/backends/transit.ts';

const plaintext = base64('card 4711');
const LEGACY = { padding_scheme: 'pkcs1v15' };

async function rsaWorld() {
  const world = await transitWorld();
  await world.write('keys/r', { type: 'rsa-2048', exportable: true });
  const key = String(((await world.read('export/encryption-key/r/1'))['keys'] as Data)['1']);

  /** The scheme and the plaintext, as another holder of the private key finds them. */
  function opened({ ciphertext }: Data): readonly [string, string] {
    const bytes = Buffer.from(String(ciphertext).slice('vault:v1:'.length), 'base64');
    const block = privateDecrypt({ key, padding: constants.RSA_NO_PADDING }, bytes);
    try {
      return ['oaep', privateDecrypt({ key, oaepHash: 'sha256' }, bytes).toString('base64')];
    } catch {
      assert.deepEqual([...block.subarray(0, 2)], [0, 2]);
      return ['pkcs1v15', block.subarray(block.indexOf(0, 2) + 1).toString('base64')];
    }
  }

  async function batch(
    path: string,
    batch_input: readonly Data[],
    more: Data = {},
  ): Promise<readonly Data[]> {
    const { data } = await world.ask('update', `transit/${path}`, { body: { batch_input, ...more } });
    return (data as Data)['batch_results'] as readonly Data[];
  }

  return { ...world, opened, batch };
}

test('an RSA key encrypts, decrypts and wraps data keys with the padding of the request', async () => {
  const { write, opened } = await rsaWorld();
  for (const [asked, scheme] of [
    [{}, 'oaep'],
    [{ padding_scheme: '' }, 'oaep'],
    [{ padding_scheme: 'oaep' }, 'oaep'],
    [LEGACY, 'pkcs1v15'],
  ] as const) {
    const { ciphertext } = await write('encrypt/r', { plaintext, ...asked });
    assert.deepEqual(opened({ ciphertext }), [scheme, plaintext]);
    assert.deepEqual(await write('decrypt/r', { ciphertext, ...asked }), { plaintext });
    const made = await write('datakey/plaintext/r', asked);
    assert.deepEqual(opened(made), [scheme, made['plaintext']]);
  }
});

test('rewrap goes from each padding to each, and to OAEP unless told', async () => {
  const { write, opened, batch } = await rsaWorld();
  for (const from of ['oaep', 'pkcs1v15']) {
    const { ciphertext } = await write('encrypt/r', { plaintext, padding_scheme: from });
    for (const to of ['', 'oaep', 'pkcs1v15']) {
      const body = { ciphertext, decrypt_padding_scheme: from, encrypt_padding_scheme: to };
      for (const again of [await write('rewrap/r', body), ...(await batch('rewrap/r', [body]))]) {
        assert.deepEqual(opened(again), [to || 'oaep', plaintext]);
      }
    }
  }
});

test('each item of a batch has its own padding, and the field beside the batch has no effect', async () => {
  const { opened, batch } = await rsaWorld();
  const sealed = await batch('encrypt/r', [{ plaintext, ...LEGACY }, { plaintext }], LEGACY);
  assert.deepEqual(sealed.map(opened), [
    ['pkcs1v15', plaintext],
    ['oaep', plaintext],
  ]);
  const [first, second] = sealed.map(({ ciphertext }) => ({ ciphertext }));
  assert.deepEqual(await batch('decrypt/r', [{ ...first, ...LEGACY }, { ...second }], LEGACY), [
    { plaintext, reference: '' },
    { plaintext, reference: '' },
  ]);
});

test('pkcs1v15 takes texts from 0 bytes up to 11 less than the key has', async () => {
  const { write, refusal } = await rsaWorld();
  for (const text of ['', base64('x'.repeat(245))]) {
    const { ciphertext } = await write('encrypt/r', { plaintext: text, ...LEGACY });
    assert.deepEqual(await write('decrypt/r', { ciphertext, ...LEGACY }), { plaintext: text });
  }
  assert.deepEqual(await refusal('encrypt/r', { plaintext: base64('x'.repeat(246)), ...LEGACY }), [
    500,
    listed('failed to RSA encrypt the plaintext: crypto/rsa: message too long for RSA key size'),
  ]);
});

test('bad pkcs1v15 padding gives the same made-up plaintext each time; the other scheme is refused', async () => {
  const { write, refusal } = await rsaWorld();
  const damaged = { ciphertext: `vault:v1:${base64('x'.repeat(256))}`, ...LEGACY };
  assert.deepEqual(await write('decrypt/r', damaged), await write('decrypt/r', damaged));

  const failed = [500, listed('failed to RSA decrypt the ciphertext: crypto/rsa: decryption error')];
  const tooLong = `vault:v1:${base64('x'.repeat(257))}`;
  assert.deepEqual(await refusal('decrypt/r', { ciphertext: tooLong, ...LEGACY }), failed);
  const { ciphertext } = await write('encrypt/r', { plaintext, ...LEGACY });
  assert.deepEqual(await refusal('decrypt/r', { ciphertext }), failed);
  const oaep = await write('encrypt/r', { plaintext });
  assert.deepEqual(await refusal('decrypt/r', { ciphertext: oaep['ciphertext'], ...LEGACY }), failed);
});

test('an unknown padding is refused, and so is any padding for a key that is not RSA', async () => {
  const { write, refusal, batch } = await rsaWorld();
  await write('keys/a');
  for (const [key, scheme, why] of [
    ['r', 'OAEP', 'unknown padding scheme: OAEP'],
    ['a', 'oaep', 'unsupported key type aes256-gcm96 for padding scheme'],
  ] as const) {
    const { ciphertext } = await write(`encrypt/${key}`, { plaintext });
    for (const [path, name, body] of [
      ['encrypt', 'padding_scheme', { plaintext }],
      ['decrypt', 'padding_scheme', { ciphertext }],
      ['rewrap', 'decrypt_padding_scheme', { ciphertext }],
      ['rewrap', 'encrypt_padding_scheme', { ciphertext }],
    ] as const) {
      const bad = { ...body, [name]: scheme };
      assert.deepEqual(await refusal(`${path}/${key}`, bad), [400, `'[0].${name}' invalid: ${why}`]);
      assert.deepEqual(
        (await batch(`${path}/${key}`, [body, bad])).map(({ error }) => error),
        [undefined, `'[1].${name}' invalid: ${why}`],
      );
    }
    assert.deepEqual(await refusal(`datakey/wrapped/${key}`, { padding_scheme: scheme }), [
      400,
      `padding_scheme argument invalid: ${why}`,
    ]);
  }
});

test('a refused padding leaves no new key behind', async () => {
  const { refusal, store } = await transitWorld();
  const before = store.dump();
  for (const body of [{ plaintext, ...LEGACY }, { batch_input: [{ plaintext, ...LEGACY }] }]) {
    assert.equal((await refusal('encrypt/new', body))[0], 400);
    assert.deepEqual(store.dump(), before);
  }
});
