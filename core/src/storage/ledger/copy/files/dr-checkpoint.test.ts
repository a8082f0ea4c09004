import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Bytes } from '../../../../base/bytes.ts';
import { createScope } from '../../../../base/scope.ts';
import { testEnv } from '../../../../base/testing/env.ts';
import { VolumeDisk } from '../../../engine/testing/memory-volume.ts';
import type { FileSize } from '../../../engine/volume.ts';
import { openFolderEngine } from '../../folder/testing/store.ts';
import { Divergence, type Ledger } from '../../ledger.ts';
import { openLedger } from '../../open.ts';
import { contents, write } from '../../testing/world.ts';
import type { Checkpoint, FileCopies } from '../by-files.ts';

async function open(disk = new VolumeDisk()) {
  const env = testEnv('import');
  const engine = await openFolderEngine(disk, env);
  const ledger = await openLedger(engine, await engine.acquire(), env);
  const copies = ledger.fileCopies();
  assert.ok(copies);
  return { disk, ledger, copies, clock: env.clock };
}

/** A checkpoint with the bytes of its files, and what its ledger held then. */
async function exported() {
  const { ledger, copies, clock } = await open();
  await write(ledger, Object.fromEntries(Array.from({ length: 900 }, (_, i) => [`shared/k${i}`, `${i}`])));
  await write(ledger, {
    'shared/core/features/performance-replication': 'in use',
    'local/core/features/local-quotas': 'in use',
  });
  const files = await copies.export();
  const expected = await contents(ledger);
  await write(ledger, { 'shared/k1': 'later', 'shared/k2': undefined });
  const compacted = ledger.compact();
  assert.equal(await Promise.race([compacted, clock.advance(1000)]), undefined, 'the links keep old files');
  const bytes = new Map<string, Bytes>();
  for (const file of files.files) {
    if (file.bytes > 0) bytes.set(file.name, (await files.next(file.bytes)).slice());
  }
  await files.release();
  await clock.advance(1000);
  assert.equal(await compacted, true);
  return { checkpoint: files, bytes, expected };
}

function imported(copies: FileCopies, checkpoint: Checkpoint, bytes: Map<string, Bytes>): Promise<Ledger> {
  const pieces = bytes.values();
  const next = async () => pieces.next().value ?? assert.fail('no piece is left');
  return copies.import({ ...checkpoint, next }, { progress: () => undefined, signal: createScope().signal });
}

test('a checkpoint has the state at its head, whatever is written later, and survives a power cut once adopted', async () => {
  const { checkpoint, bytes, expected } = await exported();
  const { disk, ledger, copies } = await open();
  await ledger.adopt(await imported(copies, checkpoint, bytes));
  const { ledger: restarted } = await open(disk.crashed(() => 0));
  assert.deepEqual(restarted.head(), checkpoint.head);
  assert.deepEqual(await contents(restarted), expected);
  assert.deepEqual(restarted.features(), ['local-quotas', 'performance-replication']);
  assert.deepEqual((await restarted.verify()).corrupted, []);
});

test('a list of files with a foreign name or a wrong size is refused, and nothing is written', async () => {
  const { checkpoint } = await exported();
  const { disk, copies } = await open();
  const { files } = checkpoint;
  const names = [
    '../x',
    '/x',
    'data/../state',
    'data/..',
    'data/',
    'data/a/b',
    'data/a\\b',
    'data/a\n',
    'own/CURRENT',
  ];
  const isDirectory = ({ name }: FileSize) => name.startsWith('directory-shared');
  const lists = [
    ...[...names, 'wal-00000001', 'state', 'index', 'pages-shared'].map((name) => [
      ...files,
      { name, bytes: 1 },
    ]),
    files.filter(({ name }) => name !== 'pages-local'),
    files.map((file) => (isDirectory(file) ? { ...file, bytes: file.bytes + 1 } : file)),
    files.map((file) => (isDirectory(file) ? { name: 'directory-shared-6', bytes: 908_207_860 } : file)),
  ];
  const before = [...disk.files.keys(), ...disk.folders];
  for (const list of lists)
    await assert.rejects(
      imported(copies, { ...checkpoint, files: list }, new Map()),
      /list of files is invalid/,
    );
  assert.deepEqual([...disk.files.keys(), ...disk.folders], before);
});

test('an index that does not lead to the head is refused, and its generation is deleted', async () => {
  const { checkpoint, bytes } = await exported();
  const { disk, copies } = await open();
  const [name = '', directory = new Uint8Array()] =
    [...bytes].find(([each]) => each.startsWith('directory-shared')) ?? [];
  const flipped = (at: number) =>
    new Map(bytes).set(name, directory.with(at, (directory.at(at) ?? 0) ^ 0x40));
  // The hash of the last page, and the offset of the first.
  for (const at of [-1, 6])
    await assert.rejects(imported(copies, checkpoint, flipped(at)), /index is damaged/);
  const head = { ...checkpoint.head, sharedRoot: 'a'.repeat(64) };
  await assert.rejects(imported(copies, { ...checkpoint, head }, bytes), Divergence);
  const paths = [...disk.files.keys(), ...disk.tables.keys(), ...disk.folders];
  assert.deepEqual(
    paths.filter((path) => /^generations\/[^1]/.test(path)),
    [],
  );
});
