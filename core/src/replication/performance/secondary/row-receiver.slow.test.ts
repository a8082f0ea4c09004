import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isSetKey } from '../../../storage/barrier/set-keys.ts';
import { FILTER, mount, SECRET } from '../../../testing/performance/filters.ts';
import { addDrSecondary, reopen, statusOf } from '../../../testing/performance/steps.ts';
import { Regions } from '../../../testing/regions.ts';
import { PERFORMANCE } from '../../../testing/sites.ts';
import { CODEC, type Frame } from '../protocol/frames.ts';

const SECRETS = 12;

/** `a` has two mounts, of which `first` is copied first. `begin` starts the copy to `b`, at about one secret a second. */
async function joining() {
  const regions = new Regions();
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  for (const path of ['x', 'y']) await mount(a, path);
  const table = await a.read('sys/mounts');
  const [first, second] = table.text('data.x/.uuid') < table.text('data.y/.uuid') ? ['x', 'y'] : ['y', 'x'];
  for (const path of [first, second])
    for (let n = 0; n < SECRETS; n++) await a.write(`${path}/in-${path}-${n}`, { value: 'v'.repeat(2000) });
  const frames: Frame[] = [];
  regions.network.onFrame = (frame, dialler) =>
    void (dialler === b.address && frames.push(CODEC.decode(frame.slice())));
  const copied = (name: string) =>
    frames
      .flatMap((frame) => (frame.kind === 'entries-answer' ? frame.entries.map(({ key }) => key) : []))
      .filter((key) => key.includes(name));
  const begin = async () => {
    Object.assign(b.vault.core.config, { syncBytesPerSecond: 2000 });
    const token = await regions.activationToken(a, 'b');
    void b.send('update', `${PERFORMANCE}/secondary/enable`, { token });
    await regions.until('the first secret arrives', () => copied('/in-').length > 0);
  };
  return { regions, a, b, first, second, frames, copied, begin };
}

test('a copy by rows skips a filtered mount, resumes after its last entry, and leaves no differences', async () => {
  const { regions, a, b, first, second, frames, copied, begin } = await joining();
  await a.write(`${FILTER}/b`, { mode: 'deny', paths: first });
  await begin();
  regions.network.cut(a.address, b.address);
  await regions.env.clock.advance(2000);
  await regions.reunite(a, b);
  assert.deepEqual([copied(`/in-${first}`).length, copied(`/in-${second}`).length], [0, SECRETS]);
  assert.ok(copied('').every(isSetKey));
  assert.ok(frames.every(({ kind }) => kind !== 'fetch-request' && kind !== 'range-request'));
});

test('a filter, a key rotation and writes behind the cursor take effect during a copy by rows', async () => {
  const { regions, a, b, first, second, copied, begin } = await joining();
  await begin();
  await a.write('sys/rotate');
  await regions.settle(a.write(`${FILTER}/b`, { mode: 'deny', paths: second }));
  await a.send('delete', `${first}/in-${first}-0`);
  await a.write(`${first}/added`, { value: 'late' });
  await regions.inStep(a, b);
  assert.deepEqual([copied(`/in-${second}`).length, copied('/added').length], [0, 1]);
  assert.equal(await statusOf(b, 'filter_purge'), undefined);
  await reopen(regions, b, a.keys.unseal);
  await regions.inStep(a, b);
});

test("the filter of a future secondary is acknowledged during another one's initial sync", async () => {
  const { regions, a, b, first, copied, begin } = await joining();
  await begin();
  await regions.settle(a.write(`${FILTER}/next`, { mode: 'deny', paths: first }));
  assert.equal(await statusOf(b, 'mode'), 'bootstrapping');
  await regions.inStep(a, b);
  assert.equal(copied('/performance/filters/').length, 1);
});

test('a copy by rows starts again when a DR failover has lost writes that it holds', async () => {
  const { regions, a, b, first, copied, begin } = await joining();
  const c = await addDrSecondary(regions, a, 'c');
  await begin();
  regions.network.cut(a.address, c.address);
  await a.write(`${first}/${SECRET}`, { value: 'lost' });
  await regions.until('the write arrives', () => copied(SECRET).length > 0);
  regions.network.cut(a.address, b.address);
  await regions.settle(c.operate('promote'));
  await regions.inStep(c, b);
  assert.equal(copied(`/in-${first}-0`).length, 2);
});
