import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { scratchFolder } from '../../../../../tools/scratch-folder.ts';
import { systemEnv } from '../../../testing/system-env.ts';
import { dataFolder } from '../directory.ts';
import { etcdFlags } from '../etcd-flags.ts';
import { EtcdRunner, endLeftover } from '../etcd-process.ts';
import { createSocketFolder } from '../sockets.ts';

test('when its pipe closes, as at the death of the server, the guard kills the child', async (t) => {
  const folder = scratchFolder(t, 'holdfast-etcd-process-');
  const sockets = await createSocketFolder(folder);
  const runner = new EtcdRunner(systemEnv(), folder, sockets);
  const { exited } = runner.start('/bin/sleep', ['60']);
  await runner.close();
  assert.equal((await exited).how, 'signal SIGKILL');
  assert.equal(existsSync(sockets), false);
});

test('a leftover etcd is killed, unless its server runs or its process ID was reused', async (t) => {
  const [folder, other] = [
    scratchFolder(t, 'holdfast-etcd-process-'),
    scratchFolder(t, 'holdfast-etcd-process-'),
  ];
  const child = spawn('/bin/sh', ['-c', 'echo; read line', `--data-dir=${dataFolder(folder)}`]);
  t.after(() => child.kill());
  const exited = once(child, 'exit');
  await once(child.stdout, 'data');
  writeFileSync(join(other, 'etcd.pid'), `${child.pid} 0\n`);
  await endLeftover(other);
  writeFileSync(join(folder, 'etcd.pid'), `${child.pid} ${process.pid}\n`);
  await assert.rejects(endLeftover(folder), /is in use by another server/);
  writeFileSync(join(folder, 'etcd.pid'), `${child.pid} 0\n`);
  await endLeftover(folder);
  assert.deepEqual(await exited, [null, 'SIGKILL']);
});

test('performance_multiplier scales the timeouts', () => {
  const launch = { mode: 'found', data: 'data', peerUrl: 'unix://a:1', others: [] } as const;
  const timeouts = (multiplier?: number) =>
    etcdFlags('3.6.0', launch, multiplier)
      .flatMap((flag) => /^--(?:heartbeat|election).*=(\d+)/.exec(flag)?.[1] ?? [])
      .map(Number);
  assert.equal(timeouts().length, 2);
  assert.deepEqual(
    timeouts(5),
    timeouts().map((ms) => ms * 5),
  );
});
