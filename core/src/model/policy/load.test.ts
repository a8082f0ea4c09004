import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Charge, Charges } from '../../base/charge.ts';
import { Memory } from '../../base/memory.ts';
import { UNPACED } from '../../base/pace.ts';
import { isRefusal } from '../../base/testing/refusal.ts';
import { mapStore } from '../../storage/engine/testing/map-store.ts';
import { parseInTurn } from './compiled-policy.ts';
import { DEFAULT_POLICY } from './default-policies.ts';
import { loadAcl } from './load.ts';
import { createDefaultPolicies, deletePolicy, getPolicy, listPolicies, putPolicy } from './policies.ts';
import { readPolicy } from './policy.ts';

const memory = new Memory();
const read = (path: string) => ({ operation: 'read' as const, path, body: {}, wrapTtlMs: undefined });

function world() {
  const store = mapStore();
  return {
    store,
    put: (name: string, text: string) => store.transact((tx) => putPolicy(tx, name, text)),
    remove: (name: string) => store.transact((tx) => deletePolicy(tx, name)),
  };
}

test('a changed policy holds from its commit on, a deleted one no more', async () => {
  const { store, put, remove } = world();
  const allowed = async () =>
    (await store.read((tx) => loadAcl(tx, memory, ['p', 'missing'], undefined))).decide(read('a')).allowed;
  assert.equal(await allowed(), false);
  await put('p', 'path "a" { capabilities = ["read"] }');
  assert.equal(await allowed(), true);
  await put('p', 'path "a" { capabilities = ["deny"] }');
  assert.equal(await allowed(), false);
  await put('p', 'path "a" { capabilities = ["read"] }');
  assert.equal(await allowed(), true);
  await remove('P');
  assert.equal(await allowed(), false);
});

test('all names are listed, however many there are', async () => {
  const store = mapStore();
  const names = Array.from({ length: 2001 }, (_, i) => `p${String(i).padStart(4, '0')}`);
  await store.transact(async (tx) => {
    for (const name of names) await putPolicy(tx, name, 'path "a" {}');
  });
  assert.deepEqual(await store.read((tx) => listPolicies(tx)), [...names, 'root']);
});

test('a templated set is compiled for each identity', async () => {
  const { store, put } = world();
  await put('p', 'path "{{identity.entity.name}}" { capabilities = ["read"] }');
  const identity = (name: string) => ({ entity: { id: name, name, metadata: {}, aliases: [] }, groups: [] });
  const may = async (name: string, path: string) =>
    (await store.read((tx) => loadAcl(tx, memory, ['p'], identity(name)))).decide(read(path)).allowed;
  assert.deepEqual(
    [await may('a', 'a'), await may('a', 'b'), await may('b', 'a'), await may('b', 'b')],
    [true, false, false, true],
  );
});

test('CVE-2025-5999: root counts only alone; beside other names it grants nothing', async () => {
  const store = mapStore();
  const load = (names: string[]) => store.read((tx) => loadAcl(tx, memory, names, undefined));
  assert.equal((await load(['root'])).root, true);
  assert.equal((await load(['root', 'default'])).root, false);
  assert.equal((await load([])).root, false);
  assert.equal((await load(['root', 'default'])).decide(read('a')).allowed, false);
});

test('names are folded to lower case, and built-in policies are guarded', async () => {
  const { store, put, remove } = world();
  await store.transact(createDefaultPolicies);
  const rules = 'path "a" { capabilities = ["read"] }';
  await put('My/Policy', rules);
  assert.deepEqual(await store.read((tx) => getPolicy(tx, 'MY/policy')), { name: 'my/policy', text: rules });
  assert.deepEqual(await store.read((tx) => listPolicies(tx)), ['default', 'my/policy', 'root']);
  assert.deepEqual(await store.read((tx) => getPolicy(tx, 'root')), { name: 'root', text: '' });
  for (const name of ['root', 'ROOT', ' root ']) {
    await assert.rejects(put(name, rules), isRefusal(400, 'cannot update "root" policy'));
    await assert.rejects(remove(name), isRefusal(400, 'cannot delete "root" policy'));
  }
  await assert.rejects(
    put('response-wrapping', rules),
    isRefusal(400, 'cannot update "response-wrapping" policy'),
  );
  await assert.rejects(remove('default'), isRefusal(400, 'cannot delete default policy'));
  await assert.rejects(put('p', 'path "a" {'), /failed to parse policy/);
  assert.equal(await store.read((tx) => getPolicy(tx, 'p')), undefined);
});

test("the operator's own default policy survives createDefaultPolicies", async () => {
  const { store, put } = world();
  await store.transact(createDefaultPolicies);
  assert.equal((await store.read((tx) => getPolicy(tx, 'default')))?.text, DEFAULT_POLICY);
  await put('default', 'path "a" {}');
  await store.transact(createDefaultPolicies);
  assert.equal((await store.read((tx) => getPolicy(tx, 'default')))?.text, 'path "a" {}');
});

test('the default policy grants a token itself and its cubbyhole, and nothing else of the system', async () => {
  const store = mapStore();
  await store.transact(createDefaultPolicies);
  const acl = await store.read((tx) => loadAcl(tx, memory, ['default'], undefined));
  const granted: readonly (readonly [string, readonly string[]])[] = [
    ['auth/token/lookup-self', ['read']],
    ['auth/token/renew-self', ['update']],
    ['auth/token/revoke-self', ['update']],
    ['sys/capabilities-self', ['update']],
    ['sys/internal/ui/resultant-acl', ['read']],
    ['sys/renew', ['update']],
    ['sys/leases/renew', ['update']],
    ['sys/leases/lookup', ['update']],
    ['cubbyhole/a', ['create', 'delete', 'list', 'read', 'update']],
    ['sys/wrapping/wrap', ['update']],
    ['sys/wrapping/lookup', ['update']],
    ['sys/wrapping/unwrap', ['update']],
    ['sys/tools/hash/sha2-256', ['update']],
    ['sys/control-group/request', ['update']],
  ];
  for (const [path, capabilities] of granted) assert.deepEqual(acl.capabilities(path), capabilities, path);
  for (const path of [
    'secret/a',
    'auth/token/create',
    'sys/mounts',
    'sys/policies/acl/default',
    'identity/entity/id/x',
  ]) {
    assert.deepEqual(acl.capabilities(path), ['deny'], path);
  }
});

test('parsing and compiling a policy of thousands of paths yields to other requests', async () => {
  const rules = Array.from({ length: 15_000 }, (_, n) => `path "team-${n}/*" { capabilities = ["read"] }`);
  const json = { path: Object.fromEntries(rules.map((_, n) => [`team-${n}/*`, { capabilities: ['read'] }])) };
  for (const text of [rules.join('\n'), JSON.stringify(json)]) {
    const store = mapStore();
    let turns = 0;
    const pace = async () => {
      turns += 1;
    };
    const since = (before: number) => turns - before;
    await store.transact((tx) => putPolicy(tx, 'p', text, { pace, memory }));
    assert.ok(turns >= 60, `read: ${turns}`);
    const load = () => store.read((tx) => loadAcl(tx, memory, ['p'], undefined, pace));
    const read = turns;
    const acl = await load();
    assert.ok(since(read) === 0, 'compiled by the write');
    memory.clear();
    await Promise.all([load(), load()]);
    assert.equal(since(read), read, 'compiled once for both');
    assert.deepEqual(acl.capabilities('team-14999/x'), ['read']);
  }
});

test('a templated denial outweighs the grant of another policy, in small sets and in large ones', async () => {
  const store = mapStore();
  await store.transact(async (tx) => {
    await putPolicy(tx, 'grant', 'path "ann" { capabilities = ["read"] }');
    await putPolicy(tx, 'own', 'path "{{identity.entity.name}}" { capabilities = ["deny"] }');
  });
  for (const more of [0, 20]) {
    const names = ['grant', 'own', ...Array.from({ length: more }, (_, i) => `p${i}`)];
    for (const name of ['bob', undefined, 'ann', undefined]) {
      const identity =
        name === undefined
          ? undefined
          : { entity: { id: name, name, metadata: {}, aliases: [] }, groups: [] };
      const acl = await store.read((tx) => loadAcl(tx, memory, names, identity));
      assert.equal(acl.decide(read('ann')).allowed, name !== 'ann', `${more} ${name}`);
      assert.deepEqual(acl.grantingPolicies(read('ann')), [{ name: 'grant' }]);
    }
  }
});

test('a closed policy that cannot be parsed refuses everything to its holders', async () => {
  const store = mapStore();
  await store.transact(async (tx) => {
    await putPolicy(tx, 'grant', 'path "a" { capabilities = ["read"] }');
    await putPolicy(tx, 'odd', 'path "b" {', {
      settings: { isClosed: true },
      useFeature: async () => undefined,
    });
  });
  const acl = await store.read((tx) => loadAcl(tx, memory, ['grant', 'odd'], undefined));
  assert.equal(acl.decide(read('a')).allowed, false);
});

test('long policies are parsed one at a time, and a short one does not wait for them', async () => {
  const begun: string[] = [];
  const first = Promise.withResolvers<void>();
  const parse = (name: string, length: number, work?: Promise<void>) =>
    parseInTurn(memory, undefined, ' '.repeat(length), async () => {
      begun.push(name);
      await work;
    });
  const long = [parse('first', 100_000, first.promise), parse('second', 100_000)];
  await parse('short', 1000);
  assert.deepEqual(begun, ['first', 'short']);
  first.resolve();
  await Promise.all(long);
  assert.deepEqual(begun, ['first', 'short', 'second']);
});

test('a request is charged for the policies that it compiles, and for its lookups only under huge ones', async () => {
  const { store, put } = world();
  const rules = Array.from({ length: 5000 }, (_, n) => `path "team-${n}/*" { capabilities = ["read"] }`);
  await put('p', rules.join('\n'));
  const charges = new Charges({ monotonic: () => 0 }, 2 ** 30);
  const charge = new Charge(charges, '127.0.0.1');
  charge.hold();
  const loaded = await store.read((tx) =>
    loadAcl(tx, new Memory(), ['p'], undefined, UNPACED, [], undefined, charge),
  );
  assert.ok(charges.memory.held() > 5000 * 50);
  const acl = loaded.chargedTo(charge);
  for (let n = 0; n < 5000; n++)
    assert.ok(acl.decide(read(`team-${n}/a`)).allowed && acl.reaches(`team-${n}/`));
  assert.equal(charges.steps().held(), 0);
  acl.resultant();
  assert.ok(charges.steps().held() > 5000);
});

test('the values of one long constraint are read in steps', () => {
  const values = `{ a = [${'1,'.repeat(20_000)}] }`;
  const stepsOf = (name: string) => [...readPolicy(`path "a" { ${name} = ${values} }`)].length;
  assert.ok(stepsOf('allowed_parameters') >= stepsOf('comment') + 10);
});
