import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Fault } from '../../base/refusal.ts';
import { testDevice } from '../../model/audit/testing/device.ts';
import { Regions } from '../../testing/regions.ts';

/** Devices are opened by the primary first, and then by the secondary. */
async function audited() {
  const joined = await Regions.joined((a) => a.write('kv/data/a', { data: { n: 1 } }));
  const opened: string[][] = [];
  const disk = { isMounted: true };
  joined.regions.openAuditDevice = async () => {
    if (opened.length > 0 && !disk.isMounted) throw new Fault('no such folder');
    const paths: string[] = [];
    opened.push(paths);
    const write = async (line: string) => void paths.push(JSON.parse(line).request.path);
    return testDevice(write);
  };
  return { ...joined, opened, disk };
}

const DEVICE = { type: 'file', options: { file_path: '/var/log/audit.log' } };

test('a performance secondary follows replicated audit devices, quotas, CORS rules and UI headers', async () => {
  const { regions, a, b, opened } = await audited();
  await a.write('sys/audit/file', DEVICE);
  await a.write('sys/quotas/rate-limit/kv', { path: 'kv/', rate: 1, interval: '1h' });
  await a.write('sys/config/cors', { allowed_origins: ['https://app.test'] });
  await a.write('sys/config/ui/headers/x-region', { values: ['any'] });
  await regions.inStep(a, b);
  const statuses = [(await b.read('kv/data/a')).status, (await b.read('kv/data/a')).status];
  assert.deepEqual(statuses, [200, 429]);
  assert.deepEqual(opened[1], ['kv/data/a', 'kv/data/a']);
  assert.deepEqual(b.vault.cors?.()?.allowedOrigins, ['https://app.test']);
  assert.equal(b.vault.uiHeaders?.()?.['x-region'], 'any');

  await a.send('delete', 'sys/audit/file');
  await regions.inStep(a, b);
  assert.equal((await b.read('sys/mounts')).status, 200);
  assert.equal(opened[1]?.length, 2);
});

test('a replicated audit device that cannot be opened fails requests, and replication continues', async () => {
  const { regions, a, b, clock, opened, disk } = await audited();
  disk.isMounted = false;
  await a.write('sys/audit/file', DEVICE);
  await a.write('kv/data/a', { data: { n: 2 } });
  await regions.inStep(a, b);
  const refused = await b.read('kv/data/a');
  assert.deepEqual(
    [refused.status, refused.text('errors')],
    [500, 'internal error: no audit device logged the request'],
  );
  assert.ok(regions.env.log.lines.some(({ fields }) => fields?.['error'] === 'no such folder'));

  disk.isMounted = true;
  await clock.advance(1000);
  assert.equal((await b.read('kv/data/a')).at('data.data.n'), 2);
  assert.equal(opened[1]?.length, 2);
});
