import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { toBase64, toHex, utf8 } from '../../base/bytes.ts';
import { autoSealedSite, SealedSite } from '../../testing/seal-node.ts';
import { SEALED_ROOT_KEY, WRAPPED_ROOT_KEY } from '../barrier/barrier.ts';
import { SEAL_CALL_MS_MAX } from './seal-calls.ts';
import { METERED_WRAP_MS, SEAL_CHECK_MS, SEAL_RETRY_MS } from './seal-checks.ts';
import { sealsOf, TestKeyService } from './testing/key-service.ts';

const BACKEND_STATUS = 'sys/seal-backend-status';

describe('init under an auto seal', () => {
  test('returns recovery keys, and the node is unsealed when it answers', async () => {
    const site = new SealedSite();
    await site.start(new TestKeyService(site.env, 'awskms').wrapper());
    const fields = ['type', 'sealed', 'recovery_seal', 'recovery_seal_type', 't', 'n'];
    assert.deepEqual(await site.status(...fields), ['awskms', true, true, undefined, 0, 0]);
    const { json } = await site.write('sys/init', {
      recovery_shares: 5,
      recovery_threshold: 3,
      secret_shares: 0,
    });
    assert.deepEqual(Object.keys(json), [
      'keys',
      'keys_base64',
      'recovery_keys',
      'recovery_keys_base64',
      'root_token',
      'recovery_strict',
    ]);
    assert.deepEqual([json['keys'], (json['recovery_keys'] as string[]).length], [[], 5]);
    assert.deepEqual(await site.status(...fields), ['awskms', false, true, 'shamir', 3, 5]);
  });

  test('refuses unseal shares, missing numbers and a seal that does not work, and stores nothing', async () => {
    const site = new SealedSite();
    const kms = new TestKeyService(site.env);
    await site.start(kms.wrapper());
    const refusal = async (body: object) => (await site.write('sys/init', { ...body })).errors;
    assert.equal(
      await refusal({ secret_shares: 1, secret_threshold: 1 }),
      'parameters secret_shares,secret_threshold not applicable to seal type transit',
    );
    assert.equal(await refusal({}), 'recovery configuration must specify a positive number of shares');
    assert.equal(
      await refusal({ recovery_shares: 1 }),
      'invalid recovery configuration: threshold must be at least one',
    );
    kms.encryptsOnly = true;
    assert.match(
      await refusal({ recovery_shares: 1, recovery_threshold: 1 }),
      /seal "transit": permission denied/,
    );
    assert.deepEqual(await site.status('initialized'), [false]);
  });

  test('stores the root key only in encrypted form, and does not replicate the wrapped copy', async () => {
    const { site } = await autoSealedSite();
    const { barrier } = site.core;
    const stored = await barrier.ledger.begin().get(WRAPPED_ROOT_KEY);
    assert.ok(stored && !toHex(stored).includes(toHex(utf8(toBase64(barrier.rootKey())))));
    const replicated = await barrier.ledger.scan('', 1 << 20);
    assert.ok(replicated.length > 0 && replicated.every(({ key }) => key !== WRAPPED_ROOT_KEY));
  });
});

describe('a start', () => {
  test('unseals by itself', async () => {
    const { site, kms } = await autoSealedSite();
    await site.start(kms.wrapper());
    assert.ok(await site.serves());
  });

  test('waits while the key service is away, says why once, and unseals when it is back', async () => {
    const { site, kms } = await autoSealedSite();
    kms.state = 'unreachable';
    await site.start(kms.wrapper());
    await site.pass(4 * SEAL_RETRY_MS);
    for (const path of ['sys/seal-status', 'sys/health']) {
      const [sealed, state, reason] = await site.read(path, 'sealed', 'seal_state', 'seal_reason');
      assert.deepEqual([sealed, state], [true, 'waiting']);
      assert.match(String(reason), /seal "transit": connection refused/);
    }
    assert.equal(site.logged('this node stays sealed'), 1);
    kms.state = 'working';
    await site.pass(SEAL_RETRY_MS);
    assert.ok(await site.serves());
    assert.deepEqual(await site.status('seal_reason'), [undefined]);
  });

  test('with a hanging key service reports its status, takes recovery keys and shuts down', async () => {
    const { site, kms } = await autoSealedSite();
    kms.state = 'hanging';
    await site.start(kms.wrapper());
    assert.deepEqual(await site.status('sealed'), [true]);
    await site.pass(SEAL_CALL_MS_MAX + SEAL_RETRY_MS);
    assert.match(String(await site.status('seal_reason')), /no answer within 20 s/);
    assert.equal((await site.unseal({ recover: true })).json['sealed'], false);
    await site.close();
    await site.pass(0);
    const calls = kms.calls;
    await site.pass(SEAL_CALL_MS_MAX + SEAL_CHECK_MS);
    assert.equal(kms.calls, calls);
  });
});

describe('a node that an operator sealed', () => {
  test('stays sealed until a quorum of recovery keys unseals it through the key service', async () => {
    const { site, kms } = await autoSealedSite();
    await site.write('sys/seal');
    await site.pass(2 * SEAL_CHECK_MS);
    assert.deepEqual(await site.status('sealed', 'seal_state'), [true, 'sealed-by-operator']);
    kms.state = 'denied';
    assert.match((await site.unseal()).errors, /the token has expired/);
    kms.state = 'working';
    await site.pass(SEAL_RETRY_MS);
    assert.equal((await site.unseal()).json['sealed'], false);
    assert.deepEqual(await site.status('unsealed_with_recovery_keys'), [undefined]);
  });

  test('is not unsealed by wrong recovery keys, but by a restart', async () => {
    const { site, kms } = await autoSealedSite();
    await site.write('sys/seal');
    const { errors } = await site.submit('sys/unseal', {}, ['11'.repeat(33), '22'.repeat(33)]);
    assert.match(errors, /failed to verify recovery key/);
    await site.start(kms.wrapper());
    assert.ok(await site.serves());
  });
});

test('a node that sealed itself unseals at the next retry', async () => {
  const { site } = await autoSealedSite();
  await site.core.seal.seal();
  await site.pass(SEAL_RETRY_MS - 1000);
  assert.deepEqual(await site.status('sealed'), [true]);
  await site.pass(1000);
  assert.ok(await site.serves());
});

describe('a lost key service', () => {
  test('makes a plain unseal name the command, and count nothing', async () => {
    const { site, kms } = await autoSealedSite();
    kms.state = 'key-unusable';
    await site.start(kms.wrapper());
    const { status, errors } = await site.unseal();
    assert.equal(status, 503);
    assert.match(errors, /the key is disabled; .*operator unseal -recover.*sys\/unseal with recover=true/);
    assert.deepEqual(await site.status('sealed', 'progress'), [true, 0]);
  });

  test('is replaced by recovery keys, and the status says so until the service is back', async () => {
    const { site, kms } = await autoSealedSite();
    kms.state = 'unreachable';
    await site.start(kms.wrapper());
    assert.equal((await site.unseal({ recover: true })).json['unsealed_with_recovery_keys'], true);
    await site.pass(SEAL_CHECK_MS);
    assert.ok(await site.serves());
    assert.deepEqual(await site.read('sys/health', 'unsealed_with_recovery_keys'), [true]);
    assert.equal(site.env.metrics.value('vault.seal.recovered'), 1);
    kms.state = 'working';
    await site.pass(SEAL_RETRY_MS);
    assert.deepEqual(await site.status('unsealed_with_recovery_keys'), [undefined]);
    assert.equal(site.env.metrics.value('vault.seal.recovered'), 0);
  });

  test('needs the consent of every key holder to the recovery', async () => {
    const { site, kms } = await autoSealedSite();
    await site.write('sys/seal');
    await site.write('sys/unseal', { key: site.keys[0] });
    kms.state = 'unreachable';
    const { json } = await site.write('sys/unseal', { key: site.keys[1], recover: true });
    assert.deepEqual([json['sealed'], json['progress']], [true, 1]);
    assert.equal((await site.write('sys/unseal', { key: '11'.repeat(33) })).status, 400);
    assert.deepEqual(await site.status('progress'), [1], 'a stranger discards nothing');
  });

  for (const type of ['transit', 'awskms']) {
    test(`is followed by a new ${type} seal after one recovery`, async () => {
      const { site } = await autoSealedSite();
      const next = new TestKeyService(site.env, type);
      await site.start(next.wrapper());
      assert.deepEqual(await site.status('sealed'), [true]);
      await site.unseal({ recover: true });
      await site.pass(0);
      await site.start(next.wrapper());
      assert.ok(await site.serves());
    });
  }

  test('is followed by a Shamir seal only on request', async () => {
    const { site } = await autoSealedSite();
    await site.start();
    await site.unseal({ recover: true });
    await site.pass(SEAL_CHECK_MS);
    assert.ok(await site.serves());
    await site.start();
    assert.equal((await site.unseal()).status, 400);
    await site.unseal({ recover: true, migrate: true });
    await site.start();
    assert.equal((await site.unseal()).json['sealed'], false);
  });

  test('or a damaged wrapped root key is repaired by a recovery', async () => {
    const { site, kms } = await autoSealedSite();
    await site.core.barrier.transact(async (tx) => tx.put(WRAPPED_ROOT_KEY, utf8('{"vers')));
    await site.start(kms.wrapper());
    assert.match(String(await site.status('seal_reason')), /the wrapped root key is damaged/);
    await site.unseal({ recover: true });
    await site.pass(0);
    await site.start(kms.wrapper());
    assert.ok(await site.serves());
  });
});

describe('strict recovery keys', () => {
  test('authorize an unseal, but decrypt nothing', async () => {
    const { site, kms } = await autoSealedSite({ recovery_strict: true });
    const verifier = await site.core.barrier.ledger.begin().get(SEALED_ROOT_KEY);
    assert.deepEqual([verifier?.[0], verifier?.length], [2, 1 + 12 + 16], 'a version, a nonce and a tag');
    await site.write('sys/seal');
    assert.equal((await site.unseal()).json['recovery_strict'], true);
    assert.ok(await site.serves());
    kms.state = 'key-unusable';
    await site.start(kms.wrapper());
    assert.match((await site.unseal({ recover: true })).errors, /strict and cannot decrypt/);
    assert.doesNotMatch(String(await site.status('seal_reason')), /-recover/);
  });

  test('cannot be enabled later, but a stanza that requests them forbids a recovery on this node', async () => {
    const { site, kms } = await autoSealedSite();
    site.seals = { ...site.seals, strictRecovery: true };
    await site.pass(SEAL_RETRY_MS);
    assert.equal(site.logged('were not created strict'), 1);
    await site.write('sys/seal');
    kms.state = 'unreachable';
    assert.match((await site.unseal({ recover: true })).errors, /the seal stanza sets recovery_strict/);
  });

  test('are also chosen by the stanza, and refused under a Shamir seal', async () => {
    const site = new SealedSite();
    await site.start();
    const { errors } = await site.write('sys/init', {
      secret_shares: 1,
      secret_threshold: 1,
      recovery_strict: true,
    });
    assert.equal(errors, 'parameters recovery_strict not applicable to seal type shamir');
    site.seals = { ...sealsOf(new TestKeyService(site.env).wrapper()), strictRecovery: true };
    await site.write('sys/init', { recovery_shares: 1, recovery_threshold: 1 });
    assert.deepEqual(await site.status('recovery_strict'), [true]);
  });
});

describe('the regular check', () => {
  test('makes one call to a metered service, and still follows a rotation and finds a failure', async () => {
    const site = new SealedSite();
    const kms = new TestKeyService(site.env);
    await site.begin(kms.wrapper({ isMetered: true }));
    await site.pass(SEAL_CHECK_MS);
    kms.calls = 0;
    await site.pass(4 * SEAL_CHECK_MS);
    assert.equal(kms.calls, 4);
    kms.rotate();
    await site.pass(METERED_WRAP_MS);
    kms.trim();
    await site.pass(SEAL_CHECK_MS);
    assert.deepEqual(await site.read(BACKEND_STATUS, 'healthy', 'fully_wrapped'), [true, true]);
    kms.state = 'denied';
    await site.pass(SEAL_CHECK_MS);
    assert.deepEqual(await site.read(BACKEND_STATUS, 'healthy'), [false]);
  });

  test('reports an expired token before a restart needs it, and a reloaded one ends that', async () => {
    const { site, kms } = await autoSealedSite();
    const backend = { name: 'transit', type: 'transit', configured: true, disabled: false, healthy: true };
    assert.deepEqual((await site.send('read', BACKEND_STATUS)).json, {
      healthy: true,
      backends: [backend],
      fully_wrapped: true,
    });
    kms.state = 'denied';
    await site.pass(SEAL_CHECK_MS);
    const [healthy, since, backends] = await site.read(
      BACKEND_STATUS,
      'healthy',
      'unhealthy_since',
      'backends',
    );
    assert.deepEqual(
      [healthy, backends],
      [false, [{ ...backend, healthy: false, unhealthy_since: since, error: 'the token has expired' }]],
    );
    await site.pass(SEAL_RETRY_MS);
    const metric = site.env.metrics.value;
    assert.deepEqual(
      ['healthy', 'can_unseal', 'unreachable.time'].map((name) => metric(`vault.seal.${name}`)),
      [0, 0, SEAL_RETRY_MS],
    );
    assert.equal(metric('vault.seal.decrypt.error'), 2);
    assert.ok(await site.serves());

    kms.state = 'working';
    site.seals = sealsOf(kms.wrapper());
    await site.core.seal.checkNow();
    assert.deepEqual(await site.read(BACKEND_STATUS, 'healthy'), [true]);
  });

  test('adopts a rotated service key, so that the old version can be deleted', async () => {
    const { site, kms } = await autoSealedSite();
    const { index } = site.core.barrier.ledger.head();
    kms.rotate();
    await site.pass(3 * SEAL_CHECK_MS);
    assert.deepEqual(
      [site.logged('rewrapped the root key'), site.core.barrier.ledger.head().index],
      [1, index],
    );
    kms.trim();
    await site.start(kms.wrapper());
    assert.ok(await site.serves());
  });

  test('adopts another key that a reload names', async () => {
    const { site } = await autoSealedSite();
    const other = new TestKeyService(site.env);
    site.seals = sealsOf(other.wrapper());
    await site.pass(SEAL_RETRY_MS);
    await site.start(other.wrapper());
    assert.ok(await site.serves());
  });

  test('keeps the stored copy when the new key encrypts but does not decrypt', async () => {
    const { site, kms } = await autoSealedSite();
    const other = new TestKeyService(site.env);
    other.encryptsOnly = true;
    site.seals = sealsOf(other.wrapper());
    await site.pass(SEAL_CHECK_MS);
    assert.deepEqual(await site.read(BACKEND_STATUS, 'healthy', 'fully_wrapped'), [false, false]);
    assert.equal(site.env.metrics.value('vault.seal.can_unseal'), 0);
    await site.start(kms.wrapper());
    assert.ok(await site.serves());
  });
});
