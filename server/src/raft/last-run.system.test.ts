import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { systemEnv } from '../testing/system-env.ts';
import { LAST_RUN_FILE, LastRun } from './last-run.ts';

test('only the same cluster at the former address makes a single node a copy', async (t) => {
  const root = scratchFolder(t, 'holdfast-last-run-');
  let [status, requests] = ['{"cluster_id":"one"}', 0];
  const server = createServer((_, response) => {
    requests += 1;
    response.end(status);
  }).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const [original, copy] = [join(root, 'original'), join(root, 'copy')];
  const start = (folder: string, at = `${address}/`) => LastRun.read(folder, at, systemEnv().log);
  const evidence = async (folder: string, at?: string) => (await start(folder, at)).findOriginal();
  mkdirSync(original);
  await (await start(original, address)).record('one');
  cpSync(original, copy, { recursive: true });

  assert.deepEqual([await evidence(original, address), requests], [undefined, 0], 'a restart asks nobody');
  assert.equal(await evidence(copy), `the original node is running at ${address}`);
  for (status of [
    '{"cluster_id":"other"}',
    '{"cluster_id":"one","isolated_copy":true}',
    '{"sealed":true}',
    'null',
    '<html>',
  ])
    assert.equal(await evidence(copy), undefined, status);

  status = '{"cluster_id":"one"}';
  await (await start(copy)).record(undefined);
  assert.equal(await evidence(copy), undefined, 'a member shares its cluster ID with its peers');
  writeFileSync(join(copy, LAST_RUN_FILE), '{"apiAddress":');
  assert.equal(await evidence(copy), undefined);
});
