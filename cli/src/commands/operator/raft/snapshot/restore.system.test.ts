import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { scratchFolder } from '../../../../../../tools/scratch-folder.ts';
import { run } from '../../../../run.ts';
import { fakeServer } from '../../../../testing/fake-server.ts';
import { pretendedHost } from '../../../../testing/pretended-host.ts';

test('a completed restore reports what became of the data, and a refused one only the reason', async (t) => {
  await using server = await fakeServer();
  const folder = scratchFolder(t, 'restore-');
  const file = join(folder, 'old.snap');
  writeFileSync(file, 'x');
  const restore = async (status: number, body: string, ...flags: string[]) => {
    server.answer(`POST /v1/sys/storage/raft/snapshot${flags.length > 0 ? '-force' : ''}`, { status, body });
    const host = pretendedHost({ env: { VAULT_ADDR: server.address } });
    const code = await run(host, 'holdfast', ['operator', 'raft', 'snapshot', 'restore', ...flags, file]);
    return { code, out: host.out(), err: host.err() };
  };
  const refused = await restore(400, '{"errors":["the snapshot is cut off"]}');
  assert.deepEqual([refused.code, refused.out], [2, '']);
  assert.match(refused.err, /^Error installing the snapshot: .*\* the snapshot is cut off\n$/s);
  const done = await restore(204, '');
  assert.deepEqual([done.code, done.out, done.err], [0, 'Success! Restored the snapshot.\n', '']);
  assert.match((await restore(204, '', '-force')).out, /^Success! Restored the snapshot\./);
  server.answer('GET /v1/sys/replication/dr/reports', { status: 200, body: '{"data":{"reports":[]}}' });
  assert.match((await restore(204, '')).err, /0\.5\.0.*revoked.*no\scopy/s);
});

test('a snapshot from a pipe reaches the server whole, also after a redirect', async () => {
  await using server = await fakeServer();
  await using folder = await mkdtempDisposable(join(tmpdir(), 'restore-'));
  const pipe = join(folder.path, 'pipe');
  execFileSync('mkfifo', [pipe]);
  const path = '/v1/sys/storage/raft/snapshot';
  const redirect = { status: 307, body: '', headers: { Location: server.address + path } };
  server.answer(`POST ${path}`, redirect, { status: 204, body: '' });
  const host = pretendedHost({ env: { VAULT_ADDR: server.address } });
  const [code] = await Promise.all([
    run(host, 'holdfast', ['operator', 'raft', 'snapshot', 'restore', pipe]),
    writeFile(pipe, 'bytes'),
  ]);
  const sent = server.takeAsked().filter(({ method }) => method === 'POST');
  assert.deepEqual([code, ...sent.map(({ body }) => body)], [0, 'bytes', 'bytes']);
});
