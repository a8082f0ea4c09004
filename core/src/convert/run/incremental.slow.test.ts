import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Bytes, EMPTY, text, toHex, utf8 } from '../../base/bytes.ts';
import { Fault } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import { seededEntropy, testEnv } from '../../base/testing/env.ts';
import { SALT_KEY } from '../../model/tokens/keys.ts';
import { createBarrier } from '../../storage/barrier/aes-gcm-barrier.ts';
import type { StorageEngine } from '../../storage/engine/engine.ts';
import { memoryEngine } from '../../storage/engine/memory.ts';
import { wrapped } from '../../storage/ledger/testing/world.ts';
import { filled, ROOT_KEY } from '../../testing/convert/converted.ts';
import { TestSource } from '../../testing/convert/source.ts';
import { configOf } from '../../testing/stage.ts';
import type { Converter, Item } from '../contract/converter.ts';
import { converterOf } from '../converters/converters.ts';
import { Unconvertible } from '../source/storage.ts';
import type { ConversionDeps, Difference } from './conversion.ts';
import { openConversion } from './open.ts';

const SEEDS = 8;
const ROUNDS = 30;
const { signal } = createScope();

/** An entry is a list of these steps. What it writes depends on all that it has seen. */
const STEPS: Readonly<Record<string, (item: Item, n: number, seen: Bytes) => unknown>> = {
  own: ({ view, name }, n, seen) => view.put(`${name}/${n}`, seen),
  put: ({ tx }, n, seen) => tx.put(`shared/test/${n}`, seen),
  delete: ({ tx }, n) => tx.delete(`shared/test/${n}`),
  get: ({ tx }, n) => tx.parsed(`shared/test/${n}`, toHex),
  list: ({ tx }) => tx.list('shared/test/'),
  scan: ({ tx }, n) => tx.scan('shared/test/', n + 1),
  link: ({ links }, _, seen) => links.put('link', seen),
  follow: ({ links }) => links.get('link'),
  source: ({ source }, n) => source.get(`side/${n}`),
  sources: ({ source }) => source.list('side/'),
  mount: (item, n) => item.mountOf(`m${n}/x`)?.entry.uuid,
  mounts: (item) => item.namespaceOf('root')?.mounts.map(({ entry }) => entry.path),
  alias: (item) => item.mountOfAlias(item.mount.accessor)?.local,
  time: (item, n) => item.hasPassed(n),
  random: ({ env }) => env.entropy.bytes(40),
  note: (item, n) => item.note(item.name, `note ${n}`),
};

function world() {
  const env = testEnv();
  const converted: string[] = [];
  const convert = async (item: Item) => {
    converted.push(item.name);
    let seen = EMPTY;
    for (const [name, n] of [...JSON.parse(text(item.value)), ['own', 'last']]) {
      const step = STEPS[name];
      if (step === undefined) throw new Unconvertible('no such step');
      seen = env.crypto.sha256(utf8(`${seen} ${await step(item, n, seen)}`));
    }
  };
  const scripted: Converter = {
    sections: () => [
      { entries: 'b/', path: (name) => `b/${name}`, convert },
      { entries: 'a/', path: (name) => `a/${name}`, convert },
      { entries: 'side/', skipped: 'read by others' },
    ],
  };
  const open = (deps: Partial<ConversionDeps> = {}) =>
    openConversion(
      { env, config: configOf('a'), scratch: memoryEngine(), isIncremental: true, ...deps },
      (entry) => (entry.type === 'kv' ? scripted : converterOf(entry)),
    );
  const source = new TestSource();
  const input = () => ({ source, signal, takenAt: 0, exclude: [], changed: source.takeChanged() });
  return { env, source, converted, open, input };
}

async function applied(pages: AsyncIterable<readonly Difference[]>, to = new Map<string, string>()) {
  for await (const page of pages) {
    for (const { key, value } of page) {
      if (value === undefined) to.delete(key);
      else to.set(key, toHex(value));
    }
  }
  return to;
}

function failing(engine: StorageEngine, use: () => Promise<void>): StorageEngine {
  return wrapped(engine, {
    get: (key) => use().then(() => engine.get(key)),
    range: (range) => use().then(() => engine.range(range)),
    commit: (writes, fence) => use().then(() => engine.commit(writes, fence)),
  });
}

for (let seed = 0; seed < SEEDS; seed++) {
  test(`incremental runs equal a run from scratch, also after runs that failed (seed ${seed})`, async () => {
    const entropy = seededEntropy(`incremental ${seed}`);
    const below = (count: number) => (entropy.bytes(1)[0] ?? 0) % count;
    const pick = <T>(all: readonly T[]) => all[below(all.length)] ?? assert.fail();
    const { source, open, input } = world();
    const mounts = [0, 1].map((n) => source.mount(`m${n}/`, 'kv'));
    const key = () => `${pick(['a', 'b', 'side'])}/${below(4)}`;
    const script = () => Array.from({ length: 4 }, () => [pick(Object.keys(STEPS)), below(3)]);
    const given = { exclude: [] as string[], takenAt: 0 };
    const edits = [
      ...Array(8).fill(() => pick(mounts).put(key(), script())),
      ...Array(4).fill(() => pick(mounts).delete(key())),
      () => Object.assign(given, { takenAt: below(4) }),
      () => Object.assign(given, { exclude: pick([[], [], ['m1'], [`m0/${key()}`]]) }),
      () => mounts[0]?.tune({ path: pick(['m0/', 'm2/']) }),
      () => {
        mounts.pop()?.unmount();
        mounts.push(source.mount('m1/', 'kv'));
      },
    ];
    for (let i = 0; i < 20; i++) edits[0]();

    let usesLeft = -1;
    const scratch = failing(memoryEngine(), async () => {
      if (usesLeft-- === 0) throw new Fault('the disk fails');
    });
    const continues = { lineageMac: () => new Uint8Array(32) };
    const conversion = await open({ scratch, continues });
    const ledger = new Map<string, string>();
    for (let round = 0; round < ROUNDS; round++) {
      for (let i = below(3); i >= 0; i--) pick(edits)();
      if (below(3) === 0) {
        const [mount, broken] = [pick(mounts), key()];
        mount.put(broken, [['put', 0], ['broken']]);
        usesLeft = below(60);
        await conversion
          .convert({ ...input(), ...given })
          .catch((error) => assert.ok(error instanceof Fault));
        usesLeft = -1;
        mount.put(broken, script());
      }
      const report = await conversion.convert({ ...input(), ...given });
      const fresh = await open({ continues, isIncremental: false });
      assert.deepEqual(report, await fresh.convert({ ...input(), ...given }));
      assert.deepEqual(
        await applied(conversion.differences(signal), ledger),
        await applied(fresh.differences(signal)),
      );
      if (round === 0 || below(4) > 0) await conversion.markApplied();
    }
    assert.ok([...ledger.keys()].every((name) => /^(?:shared|local)\//.test(name)));
  });
}

test('only the items whose input has changed are converted again', async () => {
  const { env, source, converted, open, input } = world();
  source.namespace('team/', 'abc123');
  source.put('sys/token/salt', 'salt');
  const mount = source.mount('m0/', 'kv');
  mount.put('a/plain', [['mount', 0], ['alias']]);
  mount.put('a/reader', [['source', 1]]);
  mount.put('a/expiring', [['time', 5]]);
  const conversion = await open();
  const cycle = async (takenAt: number) => {
    await env.clock.advance(1000);
    await conversion.convert({ ...input(), takenAt });
    const { size } = await applied(conversion.differences(signal));
    await conversion.markApplied();
    return [converted.splice(0), size];
  };
  await cycle(0);
  assert.deepEqual(await cycle(1), [[], 0]);
  source.mount('m1/', 'kv');
  assert.deepEqual(await cycle(2), [[], 1]);
  mount.put('side/1', 'x');
  assert.deepEqual(await cycle(3), [['reader'], 1]);
  assert.deepEqual(await cycle(5), [['expiring'], 1]);
});

test('a conversion that continues a ledger keeps generated values, and finds what differs', async () => {
  const { env, source, open, input } = world();
  const mount = source.mount('m0/', 'kv');
  for (const name of ['same', 'changed', 'deleted']) mount.put(`a/${name}`, [['random']]);
  const first = await open();
  await first.convert(input());
  const barrier = createBarrier(await filled(env, first), env);
  await barrier.unseal(ROOT_KEY);
  assert.ok(await barrier.read((tx) => tx.get(SALT_KEY)));
  await barrier.transact(async (tx) => {
    for (const key of ['shared/z/kept', 'shared/z/stray']) tx.put(key, EMPTY);
  });

  mount.put('a/added', []);
  mount.put('a/changed', []);
  mount.delete('a/deleted');
  const second = await open({ continues: barrier });
  await second.convert(input());
  const found: Difference[] = [];
  for await (const page of second.differencesFrom(barrier, (key) => key.endsWith('kept'), signal))
    found.push(...page);
  assert.deepEqual(
    found.map(({ key, value }) => `${value ? 'put' : 'delete'} ${key.split('/').slice(-2).join('/')}`),
    ['put added/last', 'put changed/last', 'delete deleted/last', 'delete z/stray'],
  );
});
