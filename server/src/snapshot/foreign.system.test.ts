import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { EMPTY, text, toBase64 } from '@holdfast/core/base/bytes';
import { openSource } from '@holdfast/core/convert/source/open';
import { receiveSnapshot } from '@holdfast/core/convert/source/snapshot';
import { TestVault } from '@holdfast/core/convert/source/testing/vault';
import { messagesIn } from '@holdfast/core/storage/archive/message';
import { systemEnv } from '../testing/system-env.ts';
import { packFileStorage } from './file-storage.ts';
import { archiveFile } from './open.ts';
import { scratchFile } from './scratch-file.ts';
import { TAR_END, tarHeader, tarPadding } from './tar.ts';

const META = '{"ID":"bolt-snapshot","Index":9,"Term":3}';
const sum = (content: string) => createHash('sha256').update(content).digest('hex');
const SUMS = member('SHA256SUMS', `${sum('state')}  state.bin\n${sum(META)}  meta.json\n`);
const SEALED = member('SHA256SUMS.sealed', 'sealed');

function member(name: string, content: string, size = content.length): Buffer {
  return Buffer.concat([tarHeader(name, size, 60), Buffer.from(content), tarPadding(content.length)]);
}

function fileOf(...members: readonly Buffer[]) {
  return archiveFile(
    Readable.from([gzipSync(Buffer.concat([member('meta.json', META), ...members, TAR_END]))]),
  );
}

function write(path: string, content: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
}

test('a snapshot of Vault is recognized before it is read, with the size from a PAX header', async () => {
  // Name and type change places, which keeps the checksum.
  const pax = member('x', '9 size=5\n').fill('0', 0, 1).fill('x', 156, 157);
  const file = fileOf(pax, member('state.bin', 'state', 0), SUMS, SEALED);
  assert.deepEqual(await file.foreign?.(), {
    kind: 'raft',
    bytes: 5,
    index: 9,
    term: 3,
    takenAt: 60_000,
    voters: [],
  });
  assert.equal(String((await file.read(buffer)).taken), 'state');
});

test('a snapshot without sealed checksums, or with a member twice, is refused', async () => {
  const state = member('state.bin', 'state');
  await assert.rejects(fileOf(state, SUMS).read(buffer), /SHA256SUMS.sealed is missing/);
  await assert.rejects(
    fileOf(member('state.bin', 'other'), state, SUMS, SEALED).read(buffer),
    /not a snapshot/,
  );
  await assert.rejects(fileOf(state, member('meta.json', META), SUMS, SEALED).read(buffer), /not a snapshot/);
});

test('file storage is packed in key order, and keys that lost a slash in it decrypt', async (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-files-'));
  const env = systemEnv();
  const vault = new TestVault(env);
  const keys = ['a/_x/c', 'a/b', 'a/b-', 'a/b/c', 'a/config/', 'a/d//e', 'a/grün'];
  for (const key of keys) vault.put(key, key);
  for await (const { name, value } of messagesIn((await vault.archive()).state))
    write(join(folder.path, dirname(name), `_${basename(name)}`), JSON.stringify({ Value: toBase64(value) }));
  write(join(folder.path, 'vault.log'), 'no entry');
  const edge = { scratchFile: (bytes: number) => scratchFile(undefined, bytes) };
  const snapshot = await receiveSnapshot(
    { env, edge },
    archiveFile((await packFileStorage(folder.path)).bytes),
  );
  t.after(snapshot.discard);
  const source = await openSource(env, snapshot, { unsealKey: vault.unsealKey });
  assert.deepEqual(
    Array.from(source.scan('a/'), ({ value }) => text(value())),
    keys,
  );
  for (const key of keys) assert.equal(text((await source.get(key)) ?? EMPTY), key);
});

test('other directories and damaged files are refused with the cause', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-files-'));
  const causes = {
    notes: /has no core\/_keyring/,
    'db/CURRENT': /storage of Holdfast/,
    'core/_keyring': /core\/_keyring is truncated/,
    'vault.db': /Raft storage of Vault/,
  };
  for (const [name, cause] of Object.entries(causes)) {
    write(join(folder.path, name), '{"Value":"AA');
    await assert.rejects(packFileStorage(folder.path), cause);
  }
  write(join(folder.path, 'linked/core/_keyring'), '{"Value":""}');
  symlinkSync('absent', join(folder.path, 'linked/logical'));
  await assert.rejects(packFileStorage(join(folder.path, 'linked')), /cannot read the storage.*logical/);
});

test('a snapshot that does not fit on the disk is refused before it is written', async () => {
  await assert.rejects(scratchFile(undefined, 2 ** 60), { status: 507 });
});
