import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readPodFiles } from './pod-files.ts';

test('a pod has a CA and a token, and a server elsewhere has none', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-pod-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  assert.deepEqual(await readPodFiles(folder), { caPem: undefined, token: undefined });
  writeFileSync(join(folder, 'ca.crt'), 'an authority');
  writeFileSync(join(folder, 'token'), 'one');
  assert.deepEqual(await readPodFiles(folder), { caPem: 'an authority', token: 'one' });
  writeFileSync(join(folder, 'token'), 'two');
  assert.equal((await readPodFiles(folder)).token, 'two');
});
