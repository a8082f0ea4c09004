import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../../../tools/cluster/node.ts';
import { DR, type Site, sites } from '../testing/sites.ts';

const YEAR_MS = 365 * 86_400_000;

const put = (site: Site, value: string) => site.call('POST', 'secret/app', { value });

async function restored(site: Site, order = {}): Promise<string> {
  await site.call('POST', `${DR}/backup/restore`, { name: 'main', ...order });
  return (await site.call('GET', 'secret/app')).value;
}

for (const increment_interval of [0, '1m']) {
  test(`a backup from the future holds up no other, and is not the newest (increment_interval ${increment_interval})`, async (t) => {
    const world = sites(t);
    const a = await world.start('a');
    world.pass(YEAR_MS);
    await put(a, 'old');
    await a.configure({ increment_interval, retain: 1 });
    await a.task('run');
    await put(a, 'new');
    world.setBack(a, YEAR_MS);
    const hasYear = (year: number) =>
      world.files(increment_interval ? '.inc' : '.snap').some((name) => name.includes(`-${year}0301T`));
    await until(
      'a backup with the right time is the only one of its kind',
      async () => hasYear(2026) && !hasYear(2027),
    );
    assert.equal(await restored(a), 'new');
  });
}

test('a WAL entry from the future does not end a restore to a later time', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure({ interval: '20000h', increment_interval: '10000h' });
  await a.task('run');
  await put(a, 'before');
  const before = world.pass();
  world.pass(YEAR_MS);
  await put(a, 'during');
  world.setBack(a, YEAR_MS);
  await put(a, 'after');
  const after = world.pass();
  await put(a, 'last');
  await a.task('run');
  assert.deepEqual(
    [await restored(a, { time: after }), await restored(a, { time: before })],
    ['after', 'before'],
  );
});

test('the latest state includes incremental backups of a clock that was behind', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure();
  await a.task('run');
  world.setBack(a, 60_000);
  await put(a, 'new');
  await a.task('run');
  world.pass(60_000);
  assert.equal(await restored(a), 'new');
});
