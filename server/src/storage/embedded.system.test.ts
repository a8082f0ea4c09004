import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { becomeMemberStore, resetMemberStore } from '@holdfast/core/storage/ledger/folder/member-store';
import { readCurrent } from '@holdfast/core/storage/ledger/layout/generations';
import { openLedger } from '@holdfast/core/storage/ledger/open';
import { write } from '@holdfast/core/storage/ledger/testing/world';
import { ROOT } from '../../../tools/layers.ts';
import { nodeCrypto } from '../crypto/node-crypto.ts';
import { systemEnv } from '../testing/system-env.ts';
import { openEmbeddedStore, openStandaloneStore } from './embedded.ts';
import { openLevelEngine } from './level.ts';

const scratch = () => mkdtempDisposableSync(join(tmpdir(), 'holdfast-embedded-'));

/** The storage folder of a primary, as the release of format 2 left it. */
function releasedStore(folder: string): string {
  execFileSync('tar', ['xzf', join(ROOT, 'tests/acceptance/stored/format-2.tar.gz'), '-C', folder, 'a/db']);
  return join(folder, 'a');
}

async function start(path: string) {
  const env = { ...systemEnv(), crypto: nodeCrypto() };
  const engine = await openEmbeddedStore(path, { type: 'file', log: env.log });
  const ledger = await openLedger(engine, await engine.acquire(), env);
  return { engine, ledger, close: () => ledger.close().then(() => engine.close()) };
}

async function verifiedHead(path: string) {
  const { ledger, close } = await start(path);
  const [head, { corrupted, root }] = [ledger.head(), await ledger.verify()];
  await close();
  assert.deepEqual([corrupted, root], [[], head.root]);
  return head;
}

test('a conversion leaves only a small root, whose format earlier versions refuse', async () => {
  using folder = scratch();
  const path = releasedStore(folder.path);
  assert.ok((await verifiedHead(path)).index > 200);
  assert.deepEqual(readdirSync(path), ['db', 'generations']);
  const root = await openLevelEngine(join(path, 'db'), { type: 'file' });
  const rows = await root.range({ from: '', limit: 10 });
  assert.deepEqual(
    rows.map(({ key }) => key),
    ['3/current', 'current'],
  );
  await assert.rejects(readCurrent(root, nodeCrypto().sha256), /the data has format 3/);
  await root.close();
});

test('an interrupted swap of the root is finished, unless an earlier version has created a root since', async () => {
  using folder = scratch();
  const path = releasedStore(folder.path);
  const [root, old] = [join(path, 'db'), join(folder.path, 'old')];
  cpSync(root, old, { recursive: true });
  const head = await verifiedHead(path);
  renameSync(root, `${root}.next`);
  renameSync(old, `${root}.old`);
  await (await openLevelEngine(root, { type: 'file' })).close();
  await assert.rejects(start(path), /an earlier version created .*db while the conversion/);
  renameSync(root, join(folder.path, 'away'));
  assert.deepEqual(await verifiedHead(path), head);
  assert.deepEqual(readdirSync(path), ['db', 'generations']);
});

test('a table of own entries that has lost the end of its manifest is refused', async () => {
  using folder = scratch();
  const own = join(folder.path, 'generations/1/own');
  const { engine, ledger, close } = await start(folder.path);
  const manifest = join(own, readdirSync(own).find((name) => name.startsWith('MANIFEST')) ?? '');
  await write(ledger, { 'own/role': 'primary' });
  await engine.storeOf(1).checkpoint();
  const earlier = readFileSync(manifest);
  await write(ledger, { 'own/role': 'secondary' });
  await close();
  writeFileSync(manifest, earlier);
  await assert.rejects(start(folder.path), /generations\/1\/own has lost files/);
});

test('every file and folder of the store is accessible only to its user', async () => {
  using folder = scratch();
  const path = releasedStore(folder.path);
  await verifiedHead(path);
  const names = readdirSync(path, { recursive: true, encoding: 'utf8' });
  assert.ok(names.includes('generations/1/index'));
  assert.deepEqual(
    names.filter((name) => (statSync(join(path, name)).mode & 0o077) !== 0),
    [],
  );
});

test("a member's store is refused as a single node's until it is reset, which keeps a linked folder", async () => {
  using folder = scratch();
  using other = scratch();
  symlinkSync(other.path, join(folder.path, 'generations'));
  const env = { ...systemEnv(), crypto: nodeCrypto() };
  const options = { type: 'file', log: env.log };
  const { engine, ledger } = await start(folder.path);
  await write(ledger, { 'shared/a': '1' });
  await ledger.close();
  await becomeMemberStore(engine, await engine.acquire(), env);
  await engine.close();
  await assert.rejects(openStandaloneStore(folder.path, options), /belongs to a member of a Raft cluster/);
  const member = await openEmbeddedStore(folder.path, options);
  await resetMemberStore(member, await member.acquire());
  await member.close();
  assert.deepEqual(readdirSync(other.path), []);
  await (await openStandaloneStore(folder.path, options)).close();
  assert.equal((await verifiedHead(folder.path)).index, 0);
  assert.deepEqual(readdirSync(other.path), ['1']);
});
