import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Bytes, EMPTY, fromHex, toHex, utf8 } from '../../base/bytes.ts';
import { createScope } from '../../base/scope.ts';
import type { Json } from '../../model/logical/request.ts';
import { SealedSite } from '../../testing/seal-node.ts';
import { KEYRING_KEY, SEAL_CONFIG_KEY, SEALED_ROOT_KEY, UNENCRYPTED_KEYS } from '../barrier/barrier.ts';
import { openEnvelope, USE_ENTRY } from '../barrier/envelope.ts';
import { putJson } from '../barrier/json-entry.ts';
import { handlesOf, openKeyring } from '../barrier/keyring.ts';
import { adoptShares } from './adopted-shares.ts';
import { migrateToShamir } from './rewrap.ts';
import { RootKeyOpener } from './root-key-opener.ts';
import { REKEY_WRAP_MS_MAX } from './root-rotation.ts';
import { SEAL_CHECK_MS } from './seal-checks.ts';
import { readSealConfig } from './seal-config.ts';
import { readSealEntries } from './seal-entries.ts';
import { SealMemory } from './seal-memory.ts';
import { bridged, publicKeyOf, quorumOf, sealRootKey } from './sealed-root-key.ts';
import { putShareEntries, sealingKeyOf } from './sealed-shares.ts';
import { split } from './shamir/split.ts';
import { sealsOf, TestKeyService } from './testing/key-service.ts';

const ROTATE = 'sys/rotate/root';
const THREE = { secret_shares: 3, secret_threshold: 2 };
const SEALS = ['shamir', 'auto', 'strict', 'several'] as const;

async function setUp(seal: (typeof SEALS)[number]) {
  const site = new SealedSite();
  const [kms, second] = [new TestKeyService(site.env), new TestKeyService(site.env, 'awskms')];
  const wrappers = seal === 'shamir' ? [] : [kms.wrapper()];
  await site.begin(wrappers[0], seal === 'strict' ? { recovery_strict: true } : {});
  if (seal === 'several') {
    wrappers.push(second.wrapper({ priority: 2 }));
    site.seals = sealsOf(...wrappers);
    await site.pass(SEAL_CHECK_MS);
  }
  const base = seal === 'shamir' ? 'sys/rekey' : 'sys/rekey-recovery-key';
  const restart = async () => {
    await site.start(...wrappers);
    if (seal === 'shamir') await site.unseal();
    assert.ok(await site.serves());
  };
  return {
    site,
    kms,
    second,
    base,
    restart,
    generation: async () => (await site.read('sys/key-status', 'root_key_generation'))[0],
    async rekey(more: Json = {}) {
      const { nonce } = (await site.write(`${base}/init`, { ...THREE, ...more })).json;
      const answer = await site.submit(`${base}/update`, { nonce });
      return { ...answer, keys: answer.json['keys'] as string[] };
    },
    /** Restarts with the shares alone, with the second seal alone, and as configured. */
    async opensEveryWay() {
      for (const state of seal === 'shamir' ? [] : (['denied', 'working'] as const)) {
        [kms.state, second.state] = ['denied', state];
        await site.start(...wrappers);
        if (state === 'denied') await site.unseal({ recover: true });
        assert.equal(await site.serves(), state === 'denied' ? seal !== 'strict' : seal === 'several');
      }
      kms.state = 'working';
      await restart();
    },
  };
}

async function storedBy({ core }: SealedSite): Promise<ReadonlyMap<string, Bytes>> {
  const stored = new Map<string, Bytes>();
  for (const folder of ['local/', 'own/', 'shared/']) {
    for (const key of await core.barrier.read((tx) => tx.scan(folder, 1000)))
      stored.set(key, (await core.barrier.ledger.begin().get(key)) ?? EMPTY);
  }
  return stored;
}

async function setSealingKey({ core }: SealedSite, sealingKey: string | undefined): Promise<void> {
  const config = await readSealConfig(core.barrier.ledger);
  await core.barrier.transact(async (tx) => putJson(tx, SEAL_CONFIG_KEY, { ...config, sealingKey }));
}

for (const seal of SEALS) {
  describe(`the root key under the seal "${seal}"`, () => {
    test('is rotated repeatedly, and the same shares and seals open the data', async () => {
      const { site, generation, opensEveryWay } = await setUp(seal);
      const answers = await Promise.all([site.write(ROTATE), site.write(ROTATE)]);
      assert.deepEqual(
        answers.map(({ status }) => status),
        [204, 204],
      );
      await site.pass(SEAL_CHECK_MS);
      assert.equal(site.logged('unhealthy'), 0);
      await opensEveryWay();
      assert.equal((await site.write(ROTATE)).status, 204);
      assert.deepEqual([await generation(), await site.read('sys/key-status', 'term')], [4, [4]]);
    });

    test('with the old shares and an old disk, opens nothing that is stored by a rekey or after it', async () => {
      const { site, rekey, opensEveryWay } = await setUp(seal);
      const { env, core } = site;
      const [before, rootKey] = [await storedBy(site), core.barrier.rootKey()];
      const shares = site.keys.slice(0, 2).map((key) => fromHex(key) ?? EMPTY);
      const keyring = openKeyring(before.get(KEYRING_KEY) ?? EMPTY, rootKey, env.crypto) ?? assert.fail();
      const { handles, own, id } = handlesOf(keyring, env.crypto);
      const opens = ([key, value]: [string, Bytes]) => {
        if (key === KEYRING_KEY) return openKeyring(value, rootKey, env.crypto) !== undefined;
        if (key === SEALED_ROOT_KEY) return quorumOf(env, value, shares) !== undefined;
        return [...handles.values(), ...own.map(({ handle }) => handle)].some((handle) =>
          openEnvelope(handle, { use: USE_ENTRY, barrierId: id, name: utf8(key) }, value),
        );
      };
      assert.ok([...before].every((entry) => opens(entry) || UNENCRYPTED_KEYS.has(entry[0])));

      const { keys, json } = await rekey();
      assert.equal(json['warnings'], undefined);
      site.keys = keys;
      await core.barrier.transact(async (tx) => {
        for (const key of ['shared/later', 'local/later', 'own/later']) tx.put(key, utf8('secret'));
      });
      const written = [...(await storedBy(site))].filter(
        ([key, value]) => toHex(value) !== toHex(before.get(key) ?? EMPTY),
      );
      assert.ok([KEYRING_KEY, SEALED_ROOT_KEY, 'own/later'].every((key) => new Map(written).has(key)));
      assert.deepEqual(written.filter(opens), []);
      await opensEveryWay();
    });

    for (const failure of [true, 'after-write'] as const) {
      const isStored = failure === 'after-write';
      test(`survives a crash ${isStored ? 'after' : 'before'} the commit of a rotation or a rekey`, async () => {
        const { site, base, rekey, generation, opensEveryWay } = await setUp(seal);
        const crashing = async (request: () => ReturnType<SealedSite['write']>) => {
          site.diskFails = failure;
          assert.ok((await request()).status >= 500);
          await site.close();
          site.diskFails = false;
        };
        await crashing(() => site.write(ROTATE));
        await opensEveryWay();
        const { keys, json } = await rekey({ require_verification: true });
        await crashing(() => site.submit(`${base}/verify`, { nonce: json['verification_nonce'] }, keys));
        if (isStored) site.keys = keys;
        await opensEveryWay();
        assert.equal(await generation(), isStored ? 3 : 1);
      });
    }

    test('may be rotated while new shares wait for their verification', async () => {
      const { site, kms, base, rekey, generation, opensEveryWay } = await setUp(seal);
      const { keys, json } = await rekey({ require_verification: true });
      assert.equal(await generation(), 1);
      await site.write(ROTATE);
      kms.state = 'denied';
      await site.submit(`${base}/verify`, { nonce: json['verification_nonce'] }, keys);
      site.keys = keys;
      await opensEveryWay();
      assert.equal(await generation(), seal === 'shamir' ? 3 : 2);
    });

    if (seal === 'shamir') return;

    test('stays when a seal cannot decrypt, or the node stops while it waits for one', async () => {
      const { site, kms, generation, opensEveryWay } = await setUp(seal);
      kms.encryptsOnly = true;
      assert.match((await site.write(ROTATE)).errors, /failed to wrap the root key: seal "transit"/);
      kms.encryptsOnly = false;
      kms.state = 'hanging';
      const waiting = site.write(ROTATE);
      await site.pass(0);
      assert.ok(await site.serves());
      await opensEveryWay();
      assert.deepEqual([(await waiting).status, await generation()], [503, 1]);
    });
  });
}

test('a rekey does not wait long for a key service: it replaces the shares and warns', async () => {
  const { site, kms, rekey, generation, opensEveryWay } = await setUp('auto');
  kms.state = 'hanging';
  const [{ keys, json }] = await Promise.all([rekey(), site.pass(REKEY_WRAP_MS_MAX + 1000)]);
  assert.match(String(json['warnings']), /root key was not replaced.*rotate-root.*did not respond/);
  assert.equal(await generation(), 1);
  site.keys = keys;
  await opensEveryWay();
});

test('a rekey that is cancelled while it waits for a key service changes nothing', async () => {
  const { site, kms, base, rekey, opensEveryWay } = await setUp('auto');
  kms.state = 'hanging';
  const waiting = rekey();
  await site.pass(1000);
  await site.send('delete', `${base}/init`);
  await site.pass(REKEY_WRAP_MS_MAX);
  assert.equal((await waiting).errors, 'no recovery rekey in progress');
  await opensEveryWay();
});

test('nothing is rotated during a role change, whose swap of the data would discard it', async () => {
  const { site, generation } = await setUp('auto');
  await assert.rejects(
    site.node.changeRole('restoring', () => site.core.seal.rotateRootKey()),
    /changing its role/,
  );
  assert.equal(await generation(), 1);
});

test('unseal keys of an earlier release allow a rotation once they have unsealed', async () => {
  const { site, restart } = await setUp('shamir');
  await setSealingKey(site, undefined);
  await restart();
  assert.equal((await site.write(ROTATE)).status, 204);
  await restart();
});

test('recovery keys of an earlier release are needed once, in a rekey', async () => {
  const { site, rekey, generation, opensEveryWay } = await setUp('auto');
  await setSealingKey(site, undefined);
  assert.match((await site.write(ROTATE)).errors, /needs a quorum of them/);
  site.keys = (await rekey()).keys;
  await opensEveryWay();
  await site.write(ROTATE);
  assert.equal(await generation(), 3);
});

test('a public key that was stored without the root key is not used', async () => {
  const { site } = await setUp('auto');
  const { crypto, entropy } = site.env;
  const config = (await readSealConfig(site.core.barrier.ledger)) ?? assert.fail();
  await setSealingKey(
    site,
    sealingKeyOf(crypto, config, publicKeyOf(crypto, entropy.bytes(32)), entropy.bytes(32)),
  );
  assert.equal((await site.write(ROTATE)).status, 400);
});

test('shares adopted from Vault open a rotated root key', async () => {
  const { site, opensEveryWay } = await setUp('auto');
  const key = site.env.entropy.bytes(32);
  const shares = split(site.env.entropy, key, 3, 2);
  site.keys = shares.map(toHex);
  for (const seen of [{ key }, { quorum: shares.slice(1) }]) {
    const { barrier } = site.core;
    const entries = adoptShares(site.env, { shares: 3, threshold: 2, ...seen }, barrier.rootKey());
    await barrier.transact(async (tx) => putShareEntries(tx, entries));
    assert.equal((await site.write(ROTATE)).status, 204);
    await opensEveryWay();
  }
});

test('a rotation is refused while a seal migration is pending, and works before and after it', async () => {
  const { site, kms, generation } = await setUp('strict');
  await site.write(ROTATE);
  site.seals = sealsOf(kms.wrapper({ disabled: true }));
  assert.match((await site.write(ROTATE)).errors, /seal migration is pending/);
  await site.start(kms.wrapper({ disabled: true }));
  await site.unseal({ migrate: true });
  await site.write(ROTATE);
  await site.start();
  await site.unseal();
  assert.equal(await generation(), 3);
});

test('a migration from strict recovery keys that a standby node approved before a rotation seals the new key', async () => {
  const { site, kms } = await setUp('strict');
  const deps = {
    env: site.env,
    barrier: site.core.barrier,
    memory: new SealMemory(),
    signal: createScope().signal,
  };
  const entries = async () => (await readSealEntries(deps.barrier.ledger)) ?? assert.fail();
  const standby = new RootKeyOpener(site.env, () => sealsOf(kms.wrapper({ disabled: true })), deps.memory);
  for (const key of site.keys.slice(1))
    await standby.submit(await entries(), fromHex(key) ?? EMPTY, { migrate: true }, deps.signal);
  assert.equal((await site.write(ROTATE)).status, 204);
  await migrateToShamir(deps, await entries(), deps.memory.approval ?? assert.fail());
  await site.start();
  await site.unseal();
  assert.ok(await site.serves());
});

test('batch tokens outlast a rotation unless it revokes them, which is permanent', async () => {
  const { site, restart } = await setUp('shamir');
  const create = async () =>
    Object((await site.write('auth/token/create', { type: 'batch', policies: ['kept'] })).json['auth'])
      .client_token;
  const works = async (token: string) => (await site.write('auth/token/lookup', { token })).status === 200;
  const first = await create();
  await site.write(ROTATE);
  const second = await create();
  assert.ok(await works(first));
  await site.write(ROTATE, { revoke_batch_tokens: true });
  const third = await create();
  assert.equal(await works(second), false);
  await site.write(ROTATE);
  await restart();
  assert.deepEqual(await Promise.all([first, second, third].map(works)), [false, false, true]);
});

test('restored shares reach the present root key over several bridges', () => {
  const { env } = new SealedSite();
  const key = (n: number) => new Uint8Array(32).fill(n);
  const stored = bridged(env, bridged(env, sealRootKey(env, key(0), key(1)), key(1), key(2)), key(2), key(3));
  assert.deepEqual(quorumOf(env, stored, [key(0)])?.rootKey, key(3));
  assert.equal(quorumOf(env, stored, [key(1)]), undefined);
  assert.equal(quorumOf(env, stored.subarray(0, 1), [key(0)]), undefined);
});
