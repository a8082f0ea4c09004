import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { openDiskVolume } from './disk-volume.ts';
import { SpareFile } from './free-space.ts';

const SMALL = { create: true, isSmall: true };
const ROUNDS = 12;
const ROWS = 150;

function volumeFor(t: TestContext) {
  const folder = scratchFolder(t, 'holdfast-checkpoint-');
  return openDiskVolume(folder, new SpareFile(folder));
}

test('links that are taken during compactions open with exactly the writes before them', async (t) => {
  const volume = await volumeFor(t);
  const { location } = volume;
  const table = await volume.table('data', SMALL);
  // Long keys spread the manifest's records over its blocks.
  const keyOf = (row: number) => `${row}`.padEnd(3000, '-');
  const checkpoints = [];
  for (let round = 0; round < ROUNDS; round++) {
    const value = new Uint8Array(randomBytes(6000)).fill(round, 0, 1);
    for (let row = 0; row < ROWS; row++) await table.write([{ key: keyOf(row), value }]);
    checkpoints.push(await table.link(`links-${round}`));
  }
  await table.close();
  assert.ok(checkpoints.at(-1)?.some(({ name }) => name.endsWith('.ldb')));
  for (const [round, files] of checkpoints.entries()) {
    mkdirSync(join(location, `copy-${round}`));
    for (const { name, bytes } of files) {
      const content = readFileSync(join(location, `links-${round}`, name)).subarray(0, bytes);
      writeFileSync(join(location, `copy-${round}`, name), content);
    }
    const copy = await volume.table(`copy-${round}`, { ...SMALL, create: false });
    const rows = await copy.range({ from: '', limit: 2 * ROWS });
    await copy.close();
    assert.deepEqual(
      rows.map(({ value }) => value[0]),
      new Array(ROWS).fill(round),
    );
  }
});

test('a table whose CURRENT names a file outside its folder is not opened', async (t) => {
  const volume = await volumeFor(t);
  await (await volume.table('data', SMALL)).close();
  writeFileSync(join(volume.location, 'data/CURRENT'), '../own/MANIFEST-000002\n');
  await assert.rejects(volume.table('data', SMALL), /CURRENT is damaged/);
});
