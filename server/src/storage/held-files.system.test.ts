import assert from 'node:assert/strict';
import { mkdtemp, readdir, readlink, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import { until } from '../../../tools/cluster/node.ts';
import { HeldFiles } from './held-files.ts';

async function openIn(folder: string): Promise<string> {
  const descriptors = await readdir('/proc/self/fd');
  const paths = await Promise.all(descriptors.map((one) => readlink(`/proc/self/fd/${one}`).catch(() => '')));
  return paths
    .filter((path) => path.startsWith(`${folder}/`))
    .map((path) => basename(path))
    .sort()
    .join();
}

test('tables and logs stay open until they are deleted, and the lock is never touched', async (t) => {
  const folder = await realpath(await mkdtemp(join(tmpdir(), 'holdfast-held-')));
  t.after(() => rm(folder, { recursive: true }));
  const untilOpen = (files: string) =>
    until(`exactly "${files}" is open`, async () => (await openIn(folder)) === files);
  // Closing any descriptor of LOCK would end the lock of this process.
  for (const file of ['000005.ldb', '000006.log', 'LOCK']) await writeFile(join(folder, file), '');
  const held = new HeldFiles(folder);
  held.hold();
  await untilOpen('000005.ldb,000006.log');
  await rm(join(folder, '000005.ldb'));
  await untilOpen('000006.log');
  await held.release();
  assert.equal(await openIn(folder), '');
});
