import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { SealedSite } from '../../testing/seal-node.ts';
import type { KeyWrapper } from './key-wrapper.ts';
import { SEAL_CHECK_MS, SEAL_RETRY_MS } from './seal-checks.ts';
import { sealsOf, TestKeyService } from './testing/key-service.ts';

/** The types of the old and the new seal. */
const DIRECTIONS = [
  ['shamir', 'transit'],
  ['transit', 'shamir'],
  ['transit', 'awskms'],
  ['transit', 'transit'],
] as const;

async function setUp(from: string, to: string, init = {}) {
  const site = new SealedSite();
  const [old, next] = [from, to].map((type) =>
    type === 'shamir' ? undefined : new TestKeyService(site.env, type),
  );
  await site.begin(old?.wrapper(), init);
  const only = (kms: TestKeyService | undefined): KeyWrapper[] => (kms ? [kms.wrapper()] : []);
  const both = () => [...(old ? [old.wrapper({ disabled: true })] : []), ...only(next)];
  /** Whether a restart with only this seal serves the data. */
  const opensWith = async (kms: TestKeyService | undefined) => {
    await site.start(...only(kms));
    if (kms === undefined) await site.unseal();
    return site.serves();
  };
  return { site, old, next, both, opensWith };
}

for (const [from, to] of DIRECTIONS) {
  describe(`a migration from ${from} to ${to}`, () => {
    test('waits for a quorum with the migrate option, and keeps the shares', async () => {
      const { site, old, next, both, opensWith } = await setUp(from, to);
      await site.start(...both());
      await site.pass(SEAL_RETRY_MS);
      const fields = ['type', 'sealed', 'migration', 'recovery_seal'];
      assert.deepEqual(await site.status(...fields), [to, true, true, to !== 'shamir']);
      const { status, errors } = await site.unseal();
      assert.deepEqual([status, errors], [500, 'migrate option not provided and seal migration is pending']);

      const { json } = await site.unseal({ migrate: true });
      assert.deepEqual(
        fields.map((field) => json[field]),
        [to, false, false, to !== 'shamir'],
      );
      assert.equal(json['migration_done_at_epoch'], Math.floor(site.env.clock.now() / 1000));
      assert.equal(site.env.metrics.value('vault.seal.can_unseal'), 1, 'no alert lingers');
      await site.start(...both());
      assert.deepEqual(await site.status('migration'), [false], 'the disabled stanza may stay');
      assert.equal(await opensWith(old), false);
      assert.ok(await opensWith(next));
    });

    test('leaves the old seal in force when its commit fails, and can be repeated', async () => {
      const { site, old, next, both, opensWith } = await setUp(from, to);
      await site.start(...both());
      site.diskFails = true;
      await site.unseal({ migrate: true });
      await site.close();
      site.diskFails = false;
      assert.ok(await opensWith(old));
      await site.start(...both());
      await site.unseal({ migrate: true });
      assert.ok(await opensWith(next));
    });

    if (from === 'shamir') return;

    test('needs no old key service', async () => {
      const { site, old, next, both, opensWith } = await setUp(from, to);
      assert.ok(old);
      old.state = 'unreachable';
      await site.start(...both());
      await site.unseal({ migrate: true });
      assert.ok(await opensWith(next));
    });

    test('with strict recovery keys needs the old key service', async () => {
      const { site, old, next, both, opensWith } = await setUp(from, to, { recovery_strict: true });
      assert.ok(old);
      old.state = 'unreachable';
      await site.start(...both());
      assert.match(
        (await site.unseal({ migrate: true })).errors,
        /seal "transit-disabled": connection refused/,
      );
      old.state = 'working';
      await site.unseal({ migrate: true });
      assert.ok(await opensWith(next));
      assert.deepEqual(await site.status('recovery_strict'), [next && true]);
    });
  });
}

test('a migration to a seal that cannot decrypt is refused, and changes nothing', async () => {
  const { site, old, next, both, opensWith } = await setUp('shamir', 'awskms');
  assert.ok(next);
  next.encryptsOnly = true;
  await site.start(...both());
  assert.match((await site.unseal({ migrate: true })).errors, /cannot migrate to a seal that does not work/);
  assert.ok(await opensWith(old));
});

test('a stanza that is removed or replaced keeps the node sealed, and the refusal names the way out', async () => {
  const { site, next } = await setUp('transit', 'awskms');
  for (const [wrappers, name] of [
    [[], 'Shamir'],
    [next ? [next.wrapper()] : [], '"awskms"'],
  ] as const) {
    await site.start(...wrappers);
    const expected = new RegExp(
      `cannot seal migrate from "transit" to ${name}, no disabled seal.*another node has migrated.*restart this node.*-migrate.*-recover`,
    );
    assert.match((await site.unseal({ migrate: true })).errors, expected);
    assert.match((await site.unseal()).errors, expected);
    assert.match(String(await site.status('seal_reason')), expected);
  }
  assert.equal(site.logged('this node stays sealed'), 2);
});

test('a migration between two keys of one service waits for a quorum, although the new seal could decrypt', async () => {
  const { site, old, next, opensWith } = await setUp('transit', 'transit');
  assert.ok(old && next);
  const [earlier, configured] = [old.wrapper(), next.wrapper()];
  const unwrap: KeyWrapper['unwrap'] = (wrapped, signal, scope) =>
    configured.unwrap(wrapped, signal).catch((error: unknown) => {
      if (scope === 'configured-key') throw error;
      return earlier.unwrap(wrapped, signal);
    });
  await site.start(old.wrapper({ disabled: true }), { ...configured, unwrap });
  assert.deepEqual(await site.status('sealed', 'migration'), [true, true]);
  await site.unseal({ migrate: true });
  assert.ok(await opensWith(next));
});

test('a reload never migrates', async () => {
  const { site, old, both, opensWith } = await setUp('transit', 'awskms');
  site.seals = sealsOf(...both());
  await site.pass(SEAL_CHECK_MS);
  assert.deepEqual(await site.status('sealed', 'migration'), [false, true]);
  assert.match((await site.write('sys/sealwrap/rewrap')).errors, /migration is pending/);
  assert.ok(await opensWith(old));
});
