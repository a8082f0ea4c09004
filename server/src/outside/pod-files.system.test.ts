import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { readPodFiles } from './pod-files.ts';

test('a pod has a CA and a token, and a server elsewhere has none', async (t) => {
  const folder = scratchFolder(t, 'holdfast-pod-');
  assert.deepEqual(await readPodFiles(folder), { caPem: undefined, token: undefined });
  writeFileSync(join(folder, 'ca.crt'), 'an authority');
  writeFileSync(join(folder, 'token'), 'one');
  assert.deepEqual(await readPodFiles(folder), { caPem: 'an authority', token: 'one' });
  writeFileSync(join(folder, 'token'), 'two');
  assert.equal((await readPodFiles(folder)).token, 'two');
});
