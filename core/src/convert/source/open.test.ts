import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encode } from '../../../../server/src/libraries/protobuf.ts';
import { type Bytes, concat, EMPTY, text, utf8 } from '../../base/bytes.ts';
import { badRequest } from '../../base/refusal.ts';
import { testEnv } from '../../base/testing/env.ts';
import type { ArchiveFile } from '../../storage/archive/archive.ts';
import { compareKeys } from '../../storage/engine/key-order.ts';
import { TestKeyService } from '../../storage/seal/testing/key-service.ts';
import { openSource } from './open.ts';
import type { OpenSource } from './open-source.ts';
import { receiveSnapshot } from './snapshot.ts';
import { Unconvertible } from './storage.ts';
import { memoryFile, TestVault } from './testing/vault.ts';

const env = testEnv();
const ROOT_KEY = 'core/hsm/barrier-unseal-keys';

const receive = (file: ArchiveFile) => receiveSnapshot({ env, edge: { scratchFile: memoryFile } }, file);
const snapshotOf = async (vault: TestVault) => receive(await vault.file());
const read = async (source: OpenSource, key: string) => text((await source.get(key)) ?? assert.fail(key));

test('entries of all terms and both versions are read, listed and scanned across blocks', async () => {
  const vault = new TestVault(env);
  const keys = [
    'a/\u{1f600}',
    'a/\uffff',
    'a/b',
    'a/b-',
    'a/b0',
    ...Array.from({ length: 300 }, (_, n) => `a/b/${n}`),
  ];
  for (const [n, key] of keys.entries()) {
    vault.put(key, key.repeat(n === 99 ? 9000 : n), n % 2 ? 1 : 2);
    if (n % 100 === 0) vault.rotate();
  }
  const source = await vault.open();
  for (const [n, key] of keys.entries())
    assert.equal(await read(source, key), key.repeat(n === 99 ? 9000 : n));
  for (const key of ['0', 'a/b/', 'z', 'core/keyring']) assert.equal(await source.get(key), undefined);
  assert.deepEqual(await source.list(''), ['a/', 'sys/']);
  assert.deepEqual(await source.list('a/'), ['b', 'b-', 'b/', 'b0', '\uffff', '\u{1f600}']);
  keys.sort(compareKeys);
  assert.deepEqual(
    Array.from(source.scan('a/', keys[150]), ({ key }) => key),
    keys.slice(150),
  );
  assert.deepEqual([...source.termKeys().keys()], [1, 2, 3, 4, 5]);
  source.close();
  await assert.rejects(source.get('a/b'), /was closed/);
});

test('an entry that was moved, truncated or relabeled as version 1 does not decrypt', async () => {
  const vault = new TestVault(env).put('a', 'secret');
  const stored = vault.raw.get('a') ?? EMPTY;
  vault.raw.set('b', stored).set('c', stored.subarray(0, 9)).set('d', stored.with(4, 1)).set('e', EMPTY);
  const source = await vault.open();
  for (const key of 'bcde') await assert.rejects(source.get(key), Unconvertible);
});

test('the changes between two snapshots are the added, written and removed keys', async () => {
  const vault = new TestVault(env);
  for (const key of 'abcyz') vault.put(key, key);
  const before = await vault.open();
  vault.rotate();
  vault.rekey();
  for (const key of 'az') vault.delete(key);
  const after = await vault.put('c', 'C').put('d', 'd').open();
  assert.deepEqual(await Array.fromAsync(after.changesSince(before)), [...'acdz']);
  assert.deepEqual(await Array.fromAsync(before.changesSince(after)), [...'acdz']);
});

test('a file that fails its check at the end, or is out of order, leaves no scratch file', async () => {
  const vault = new TestVault(env);
  const file = await vault.file();
  let discarded = 0;
  const scratchFile = async () => ({ ...(await memoryFile()), discard: async () => void discarded++ });
  const deps = { env, edge: { scratchFile } };
  const cut: ArchiveFile = {
    ...file,
    read: (take) => file.read(take).then(() => Promise.reject(badRequest('cut'))),
  };
  await assert.rejects(receiveSnapshot(deps, cut), /cut/);
  await assert.rejects(
    receiveSnapshot(deps, await vault.file(Object.entries({ b: '', a: '' }))),
    /key order/,
  );
  assert.equal(discarded, 2);
});

test('a wrong key, a rekey, another cluster and modified checksums are told apart', async () => {
  const vault = new TestVault(env);
  const first = await snapshotOf(vault);
  const kept = { unsealKey: vault.unsealKey, clusterId: first.clusterId };
  for (const length of [0, 32, 33])
    await assert.rejects(openSource(env, first, { unsealKey: new Uint8Array(length) }), {
      reason: 'wrong-key',
    });
  await assert.rejects(openSource(env, { ...first, sums: utf8('other') }, kept), /was modified/);
  await assert.rejects(openSource(env, { ...first, sealedSums: EMPTY }, kept), /SHA256SUMS.sealed/);
  vault.rotate();
  await openSource(env, await snapshotOf(vault), kept);
  vault.rekey({ shares: 5, threshold: 4 });
  await assert.rejects(openSource(env, await snapshotOf(vault), kept), {
    reason: 'rekeyed',
    message: /4 of the 5/,
  });
  await assert.rejects(openSource(env, await snapshotOf(new TestVault(env)), kept), {
    reason: 'other-cluster',
  });
});

test('any seal of the right type opens a snapshot, also a disabled one, and recovery keys do not', async () => {
  const service = new TestKeyService(env);
  const vault = new TestVault(env, { wrapper: service.wrapper() });
  const snapshot = await snapshotOf(vault);
  assert.deepEqual(snapshot.seal, { type: 'transit', shares: 3, threshold: 2 });
  const wrappers = [new TestKeyService(env).wrapper(), service.wrapper({ disabled: true })];
  assert.deepEqual(
    [...((await openSource(env, snapshot, { wrappers })).recoveryKey ?? [])],
    [...vault.unsealKey],
  );
  await assert.rejects(openSource(env, snapshot, { unsealKey: vault.unsealKey }), { reason: 'no-seal' });
  const neighbor = await snapshotOf(new TestVault(env, { wrapper: service.wrapper() }));
  await assert.rejects(openSource(env, neighbor, { wrappers, clusterId: snapshot.clusterId }), {
    reason: 'other-cluster',
  });
  service.state = 'denied';
  await assert.rejects(openSource(env, snapshot, { wrappers }), {
    reason: 'seal-failed',
    message: /token has expired/,
  });
});

test('a snapshot from between the writes of a seal migration is refused', async () => {
  const auto = () => new TestVault(env, { wrapper: new TestKeyService(env).wrapper() });
  const shamir = () => new TestVault(env);
  for (const [from, to, key] of [
    [shamir, auto, ROOT_KEY],
    [shamir, auto, 'core/keyring'],
    [auto, shamir, ROOT_KEY],
    [auto, shamir, 'core/recovery-config'],
    [auto, auto, 'core/recovery-key'],
  ] as const) {
    const vault = from();
    vault.raw.set(key, (await snapshotOf(to())).spool.get(key));
    await assert.rejects(vault.open(), /during a seal migration/, key);
  }
});

test('the marks of Vault Enterprise are refused by name', async () => {
  const blob = utf8('\n\x03abc');
  const twoSeals = encode({ blobs: [2, 'bytes', 'repeated'] } as const, { blobs: [blob, blob] });
  const marks: Record<string, Bytes> = {
    'core/keyring': concat(blob, utf8('s')),
    'logical/1/policy/key': concat(blob, utf8('s')),
    'index/pages/1': EMPTY,
    'core/autoloaded-license': EMPTY,
    [ROOT_KEY]: concat(utf8('multiwrapvalue:1\0\0\0\x0e'), twoSeals),
  };
  for (const [key, value] of Object.entries(marks)) {
    const vault = new TestVault(env);
    vault.raw.set(key, value);
    await assert.rejects(snapshotOf(vault), new RegExp(`Enterprise.*"${key}".*operator import`));
  }
  const community = new TestVault(env);
  community.raw.set('core/cluster/local/name', utf8('paris')).set('a', utf8('\0\0\0\x01\x02s'));
  await community.open();
});

test('a sealed namespace and its children open with its own key, and then count as changed', async () => {
  const [vault, team, inner] = [new TestVault(env), new TestVault(env), new TestVault(env, { shares: 1 })];
  team.put('namespaces/t/core/namespaces/c', { path: 'team/child/' }).put('namespaces/c/x', 'child');
  await team.addSealedNamespace(
    'i',
    { path: 'team/inner/' },
    inner.put('namespaces/i/x', 'inner'),
    'namespaces/t/',
  );
  await vault.addSealedNamespace('t', { path: 'team/' }, team);
  const source = await vault.open();
  assert.deepEqual(source.closedNamespaces(), [
    { path: 'team/', prefix: 'namespaces/t/', shares: 3, threshold: 2 },
  ]);
  await assert.rejects(source.get('namespaces/t/absent'), /team\/ has its own seal/);
  await assert.rejects(source.list('namespaces/t/'), Unconvertible);
  assert.deepEqual(
    [inner, team].map(({ unsealKey }) => source.openNamespace(unsealKey)),
    [false, true],
  );
  assert.equal(await read(source, 'namespaces/c/x'), 'child');
  assert.equal(source.closedNamespaces()[0]?.path, 'team/inner/');
  const namespaceKeys = [inner.unsealKey, team.unsealKey];
  const next = await openSource(env, await snapshotOf(vault), { unsealKey: vault.unsealKey, namespaceKeys });
  assert.equal(await read(next, 'namespaces/i/x'), 'inner');
  assert.deepEqual(await Array.fromAsync(next.changesSince(source)), ['namespaces/i/x']);
});

test('the keyring shows only its settings, and changes only with them', async () => {
  const vault = new TestVault(env);
  const without = await vault.open();
  vault.rotationConfig = { Interval: 5 };
  const source = await vault.open();
  assert.deepEqual(await source.list('core/'), ['keyring']);
  assert.equal(await read(source, 'core/keyring'), '{"RotationConfig":{"Interval":5}}');
  assert.deepEqual(await Array.fromAsync(source.changesSince(without)), ['core/keyring']);
  vault.rotate();
  assert.deepEqual(await Array.fromAsync((await vault.open()).changesSince(source)), []);
});
