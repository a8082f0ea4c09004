import assert from 'node:assert/strict';
import * as crypto from 'node:crypto';
import { describe, test } from 'node:test';
import { toBase64, utf8 } from '@holdfast/core/base/bytes';
import type { HashAlgorithm, Keys, KeyType, SignatureScheme } from '@holdfast/core/base/keys';
import { Refusal } from '@holdfast/core/base/refusal';
import { onThread } from './key-threads.ts';
import { directKeys, threadKeys } from './keys.ts';
import { threadsOf } from './node-crypto.ts';

const direct = directKeys();
const HASHES: readonly HashAlgorithm[] = [
  'sha1',
  'sha2-224',
  'sha2-256',
  'sha2-384',
  'sha2-512',
  'sha3-224',
  'sha3-256',
  'sha3-384',
  'sha3-512',
];
const ASKER = { queueKey: 'test' };
const MESSAGE = utf8('message');

function hashed(hash: HashAlgorithm, message = MESSAGE): Uint8Array {
  return new Uint8Array(crypto.createHash(hash.replace('sha2-', 'sha')).update(message).digest());
}

async function pair(keys: Keys, type: KeyType): Promise<{ privateKey: Uint8Array; publicKey: Uint8Array }> {
  const key = keys.read(await keys.generate(type, ASKER));
  assert.ok(key?.privateKey);
  return { privateKey: key.privateKey, publicKey: key.publicKey };
}

describe('signatures', () => {
  test('what is signed as a message verifies as its hash and the other way round, by every scheme', async () => {
    const schemes: { readonly [type in KeyType]?: (hash: HashAlgorithm) => readonly SignatureScheme[] } = {
      'rsa-2048': (hash) => [
        { kind: 'rsa-pkcs1v15', hash },
        { kind: 'rsa-pss', hash, saltLength: 'auto' },
        { kind: 'rsa-pss', hash, saltLength: 'hash' },
        { kind: 'rsa-pss', hash, saltLength: 0 },
        { kind: 'rsa-pss', hash, saltLength: 7 },
      ],
    };
    const ecdsa = (hash: HashAlgorithm): readonly SignatureScheme[] => [
      { kind: 'ecdsa', hash, form: 'asn1' },
      { kind: 'ecdsa', hash, form: 'jws' },
    ];
    const all = { ...schemes, 'ecdsa-p256': ecdsa, 'ecdsa-p384': ecdsa, 'ecdsa-p521': ecdsa };
    for (const [type, of] of Object.entries(all)) {
      const { privateKey, publicKey } = await pair(direct, type as KeyType);
      for (const hash of HASHES) {
        for (const scheme of of(hash)) {
          const name = JSON.stringify({ type, ...scheme });
          const prehashed = { ...scheme, prehashed: true } as SignatureScheme;
          const ofMessage = await direct.sign(privateKey, scheme, MESSAGE);
          const ofHash = await direct.sign(privateKey, prehashed, hashed(hash));
          for (const signature of [ofMessage, ofHash]) {
            assert.equal(await direct.verify(publicKey, scheme, MESSAGE, signature), true, name);
            assert.equal(await direct.verify(publicKey, prehashed, hashed(hash), signature), true, name);
            assert.equal(await direct.verify(publicKey, scheme, utf8('other'), signature), false, name);
            const other = hashed(hash, utf8('other'));
            assert.equal(await direct.verify(publicKey, prehashed, other, signature), false, name);
            const changed = signature.slice();
            changed[changed.length - 1] = (changed.at(-1) ?? 0) ^ 1;
            assert.equal(await direct.verify(publicKey, scheme, MESSAGE, changed), false, name);
            assert.equal(await direct.verify(publicKey, prehashed, hashed(hash), changed), false, name);
          }
        }
      }
    }
  });

  test('the signature of a hash does not hold for its negative', async () => {
    const { privateKey, publicKey } = await pair(direct, 'ecdsa-p256');
    const scheme = { kind: 'ecdsa', hash: 'sha2-256', form: 'jws', prehashed: true } as const;
    const order = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;
    const digest = hashed('sha2-256');
    const negative = order - (BigInt(`0x${Buffer.from(digest).toString('hex')}`) % order);
    const signature = await direct.sign(privateKey, scheme, digest);
    const other = Buffer.from(negative.toString(16).padStart(64, '0'), 'hex');
    assert.equal(await direct.verify(publicKey, scheme, other, signature), false);
  });

  test('a digest of zeros is refused, and a number outside of the order is no signature', async () => {
    const { privateKey, publicKey } = await pair(direct, 'ecdsa-p256');
    const scheme = { kind: 'ecdsa', hash: 'sha2-256', form: 'jws', prehashed: true } as const;
    await assert.rejects(direct.sign(privateKey, scheme, new Uint8Array(32)), Refusal);
    for (const signature of [
      new Uint8Array(64),
      new Uint8Array(64).fill(255),
      new Uint8Array(63),
      utf8(''),
    ]) {
      assert.equal(await direct.verify(publicKey, scheme, hashed('sha2-256'), signature), false);
    }
  });

  test('Ed25519 signs whole messages, an empty one too', async () => {
    const { privateKey, publicKey } = await pair(direct, 'ed25519');
    for (const message of [MESSAGE, utf8('')]) {
      const signature = await direct.sign(privateKey, { kind: 'ed25519' }, message);
      assert.equal(signature.length, 64);
      assert.equal(await direct.verify(publicKey, { kind: 'ed25519' }, message, signature), true);
      assert.equal(await direct.verify(publicKey, { kind: 'ed25519' }, utf8('x'), signature), false);
    }
  });

  test('RSA signs raw bytes without a hash identifier, as long as they fit', async () => {
    const { privateKey, publicKey } = await pair(direct, 'rsa-2048');
    const scheme = { kind: 'rsa-pkcs1v15', hash: 'none', prehashed: true } as const;
    const signature = await direct.sign(privateKey, scheme, MESSAGE);
    assert.equal(await direct.verify(publicKey, scheme, MESSAGE, signature), true);
    await assert.rejects(direct.sign(privateKey, scheme, new Uint8Array(246)), Refusal);
    const hash = { kind: 'rsa-pkcs1v15', hash: 'sha2-256', prehashed: true } as const;
    await assert.rejects(direct.sign(privateKey, hash, MESSAGE), Refusal);
    const salt = { kind: 'rsa-pss', hash: 'sha2-256', saltLength: 300 } as const;
    await assert.rejects(direct.sign(privateKey, salt, MESSAGE), Refusal);
    await assert.rejects(direct.sign(privateKey, { ...salt, prehashed: true }, hashed('sha2-256')), Refusal);
  });

  test('an RSA key without its CRT exponents is completed', async () => {
    const { privateKey } = await pair(direct, 'rsa-2048');
    const { dp: _dp, dq: _dq, ...rest } = direct.toJwk(privateKey);
    assert.deepEqual(direct.readJwk(rest)?.privateKey, privateKey);
    for (const p of ['', 'AQ']) assert.equal(direct.readJwk({ ...rest, p }), undefined);
  });

  test('a key thread signs and verifies hashes', async () => {
    const threads = threadKeys();
    const { privateKey, publicKey } = await pair(direct, 'rsa-2048');
    const whole = { kind: 'rsa-pss', hash: 'sha2-256', saltLength: 20 } as const;
    const scheme = { ...whole, prehashed: true };
    const signature = await threads.sign(privateKey, scheme, hashed('sha2-256'));
    assert.equal(await direct.verify(publicKey, whole, MESSAGE, signature), true);
    for (const [saltLength, isValid] of [
      [20, true],
      ['auto', true],
      [21, false],
      ['hash', false],
    ] as const)
      assert.equal(
        await threads.verify(publicKey, { ...scheme, saltLength }, hashed('sha2-256'), signature),
        isValid,
      );
  });

  test('a key of another kind verifies nothing', async () => {
    const { publicKey } = await pair(direct, 'ecdsa-p256');
    for (const scheme of [{ kind: 'rsa-pkcs1v15', hash: 'sha2-256' }, { kind: 'ed25519' }] as const) {
      assert.equal(await direct.verify(publicKey, scheme, MESSAGE, new Uint8Array(64)), false);
    }
    assert.equal(
      await direct.verify(utf8('no key'), { kind: 'ed25519' }, MESSAGE, new Uint8Array(64)),
      false,
    );
  });
});

test('RSA-OAEP gives back what was encrypted under the same hash and label only', async () => {
  const { privateKey, publicKey } = await pair(direct, 'rsa-2048');
  const options = { hash: 'sha2-256', label: utf8('label') } as const;
  const ciphertext = await direct.encrypt(publicKey, options, MESSAGE);
  assert.deepEqual(await direct.decrypt(privateKey, options, ciphertext), MESSAGE);
  assert.equal(await direct.decrypt(privateKey, { hash: 'sha2-256' }, ciphertext), undefined);
  assert.equal(await direct.decrypt(privateKey, { ...options, hash: 'sha1' }, ciphertext), undefined);
  assert.equal(await direct.decrypt(privateKey, options, utf8('short')), undefined);
  await assert.rejects(direct.encrypt(publicKey, options, new Uint8Array(191)), Refusal);
});

describe('forms', () => {
  test('a key of every kind survives DER, PEM and JWK', async () => {
    for (const type of ['rsa-2048', 'ecdsa-p256', 'ecdsa-p384', 'ecdsa-p521', 'ed25519', 'x25519'] as const) {
      const key = direct.read(await direct.generate(type, ASKER));
      assert.ok(key?.privateKey, type);
      assert.equal(key.kind, type === 'rsa-2048' ? 'rsa' : type);
      const open = { ...key, privateKey: undefined };
      assert.deepEqual(direct.read(key.publicKey), open);
      assert.deepEqual(direct.read(direct.toPem(key.privateKey, 'pkcs8')), key);
      assert.deepEqual(direct.read(direct.toPem(key.privateKey, 'spki')), open);
      assert.deepEqual(direct.read(direct.toPem(key.publicKey, 'spki')), open);
      assert.deepEqual(direct.readJwk(direct.toJwk(key.privateKey)), key);
      assert.deepEqual(direct.readJwk({ ...direct.toJwk(key.publicKey) }), open);
      assert.equal(direct.toJwk(key.publicKey).d, undefined);
      if (type === 'rsa-2048') {
        assert.deepEqual(direct.read(direct.toPem(key.privateKey, 'pkcs1')), key);
        assert.deepEqual(direct.read(direct.toPem(key.publicKey, 'pkcs1')), open);
      }
      if (type === 'ecdsa-p256') assert.deepEqual(direct.read(direct.toPem(key.privateKey, 'sec1')), key);
    }
  });

  test('PEM text is read as users paste it', async () => {
    const key = direct.read(await direct.generate('ecdsa-p256', ASKER));
    assert.ok(key);
    const pem = direct.toPem(key.publicKey, 'spki');
    const pasted = [
      pem.replaceAll('\n', '\r\n'),
      pem.replaceAll('\n', '\\n'),
      pem.replaceAll('\n', ' '),
      `\n  ${pem.replaceAll('\n', '\n    ')}`,
      pem.trim(),
      `Bag Attributes\n${pem}`,
    ];
    for (const text of pasted)
      assert.deepEqual(direct.read(text), key.privateKey && { ...key, privateKey: undefined });
  });

  test('text that is not a key is read as undefined', () => {
    for (const text of ['', 'key', '-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----']) {
      assert.equal(direct.read(text), undefined);
      assert.equal(direct.read(utf8(text)), undefined);
    }
    assert.equal(direct.readJwk({}), undefined);
    assert.equal(direct.readJwk({ kty: 'oct' }), undefined);
    assert.equal(direct.readJwk({ kty: 'EC', crv: 'P-256', x: 'AA', y: 'AA' }), undefined);
  });
});

describe('threads', () => {
  test('only slow operations wait for a thread, and a source is parsed once for all of them', async () => {
    const sent: unknown[] = [];
    const keys = threadKeys((name, input, asker) => {
      sent.push(input[0]);
      return onThread(name, input as never, asker) as never;
    });
    const ecdsa = { kind: 'ecdsa', hash: 'sha2-256', form: 'jws' } as const;
    const pss = { kind: 'rsa-pss', hash: 'sha2-256', saltLength: 'auto' } as const;
    for (const [type, scheme, message, jobs, parsed] of [
      ['ed25519', { kind: 'ed25519' }, MESSAGE, 0, 0],
      ['ed25519', { kind: 'ed25519' }, new Uint8Array(100_000), 5, 2],
      ['ecdsa-p256', ecdsa, MESSAGE, 0, 0],
      ['ecdsa-p256', { ...ecdsa, prehashed: true }, hashed('sha2-256'), 0, 0],
      ['ecdsa-p384', ecdsa, MESSAGE, 5, 2],
      ['ecdsa-p384', { ...ecdsa, prehashed: true }, hashed('sha2-256'), 5, 2],
      ['rsa-2048', pss, MESSAGE, 2, 1],
    ] as const) {
      const { privateKey, publicKey } = await pair(direct, type);
      const stored = { privateKey: toBase64(privateKey), publicKey: toBase64(publicKey) };
      sent.length = 0;
      const good = await keys.sign(stored, scheme, message);
      const other = await keys.sign(stored, scheme, message.with(0, 1));
      const verdicts = [good, other, good.subarray(1)].map((one) =>
        keys.verify(stored, scheme, message, one),
      );
      assert.deepEqual(await Promise.all(verdicts), [true, false, false], type);
      assert.deepEqual([sent.length, new Set(sent).size], [jobs, parsed], type);
      assert.equal(await direct.verify(publicKey, scheme, message, good), true, type);
      if (type !== 'rsa-2048') continue;
      await assert.rejects(keys.sign(stored, { ...pss, saltLength: 300 }, message), { status: 400 });
      await assert.rejects(keys.sign(stored, ecdsa, message), /another kind/);
      const oaep = { hash: 'sha2-256' } as const;
      assert.deepEqual(await keys.decrypt(stored, oaep, await keys.encrypt(stored, oaep, message)), message);
    }
  });

  test('an RSA signature is invalid without its leading zero, on every thread', async () => {
    const { privateKey, publicKey } = await pair(direct, 'rsa-2048');
    const pss = { kind: 'rsa-pss', hash: 'sha2-256', saltLength: 'auto' } as const;
    let signature = await direct.sign(privateKey, pss, MESSAGE);
    while (signature[0] !== 0) signature = await direct.sign(privateKey, pss, MESSAGE);
    for (const keys of [direct, threadKeys()])
      for (const [scheme, message] of [
        [pss, MESSAGE],
        [{ ...pss, prehashed: true }, hashed('sha2-256')],
      ] as const) {
        assert.equal(await keys.verify(publicKey, scheme, message, signature), true);
        assert.equal(await keys.verify(publicKey, scheme, message, signature.subarray(1)), false);
      }
  });

  test('eight RSA-4096 keys are generated without blocking the main thread, and a signature overtakes them', async () => {
    const keys = threadKeys();
    // Two at once start both threads: a lucky key could be quicker than the start of the second.
    const [{ privateKey, publicKey }] = await Promise.all([
      pair(keys, 'ecdsa-p384'),
      keys.generate('ed25519', ASKER),
    ]);
    const events: string[] = [];
    let ticks = 0;
    const timer = setInterval(() => {
      ticks += 1;
    }, 1);
    const made = Array.from({ length: 8 }, async () => {
      const key = keys.read(await keys.generate('rsa-4096', ASKER));
      events.push('key');
      return key;
    });
    const scheme = { kind: 'ecdsa', hash: 'sha2-256', form: 'asn1' } as const;
    const signature = await keys.sign(privateKey, scheme, MESSAGE);
    events.push('signature');
    const found = await Promise.all(made);
    clearInterval(timer);
    assert.equal(await keys.verify(publicKey, scheme, MESSAGE, signature), true);
    assert.deepEqual(new Set(found.map((key) => key?.bits)), new Set([4096]));
    assert.equal(new Set(found.map((key) => Buffer.from(key?.publicKey ?? []).toString('hex'))).size, 8);
    assert.equal(events[0], 'signature');
    assert.ok(ticks > 8);
  });

  test('a full queue refuses at once, and completes everything that it accepted', async () => {
    const { keys } = threadsOf(['a/']).crypto;
    const asked = await Promise.allSettled(
      Array.from({ length: 3000 }, (_, n) => keys.generate('ed25519', { queueKey: `mount ${n % 30}` })),
    );
    const refused = asked.filter((result) => result.status === 'rejected');
    assert.ok(refused.length > 0 && refused.length < asked.length);
    for (const { reason } of refused) assert.equal(reason instanceof Refusal && reason.status, 503);
  });

  test('a mount that wants many RSA keys fills its share only, and the key of another mount overtakes them', async () => {
    const keys = threadKeys();
    const stop = new AbortController();
    const greedy = { queueKey: 'greedy', signal: stop.signal };
    const many = Promise.allSettled(Array.from({ length: 30 }, () => keys.generate('rsa-4096', greedy)));
    assert.ok(keys.read(await keys.generate('rsa-2048', { queueKey: 'modest' })));
    stop.abort();
    const statuses = (await many).map((result) =>
      result.status === 'fulfilled' ? 200 : result.reason instanceof Refusal && result.reason.status,
    );
    const count = (status: number) => statuses.filter((one) => one === status).length;
    // Ten wait, and up to three are running at once.
    assert.ok(count(429) >= 17 && count(429) <= 19, `${count(429)} refused`);
    assert.ok(count(503) > 0, 'the key of the other mount came last');
    assert.equal(count(200) + count(429) + count(503), 30);
    assert.ok(
      keys.read(await keys.generate('rsa-2048', { queueKey: 'greedy' })),
      'what was given up takes no room',
    );
  });

  test('a tenant whose mounts fill its share keeps no other tenant from its key', async () => {
    const keys = threadKeys();
    const stop = new AbortController();
    const greedy = Promise.allSettled(
      Array.from({ length: 60 }, (_, n) =>
        threadsOf(['a/', `mount ${n}`]).crypto.keys.generate('rsa-4096', {
          queueKey: '',
          signal: stop.signal,
        }),
      ),
    );
    assert.ok(keys.read(await keys.generate('rsa-2048', { queueKey: 'modest' })));
    stop.abort();
    const reasons = (await greedy).map((one) => (one.status === 'rejected' ? one.reason.message : ''));
    assert.ok(reasons.includes('too many operations with keys are waiting; try again'), 'the queue was full');
  });

  test('an error of a thread reaches the caller, and the thread goes on', async () => {
    const keys = threadKeys();
    await assert.rejects(keys.sign(utf8('no key'), { kind: 'ed25519' }, MESSAGE), Error);
    assert.ok(keys.read(await keys.generate('ed25519', ASKER)));
  });
});
