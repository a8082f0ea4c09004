import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { DR, OPERATION_TOKEN, type Site, sites } from './testing/sites.ts';

const DAY_MS = 86_400_000;

const put = (site: Site, value: string) => site.call('POST', 'secret/who', { value });
const restore = (site: Site, order: object) => site.call('POST', `${DR}/backup/restore`, order);

async function valueAt(site: Site, time: string): Promise<string> {
  await restore(site, { name: 'main', time });
  return (await site.call('GET', 'secret/who')).value;
}

/** A pair with one backup of the value `both`, whose secondary then becomes a writer too. Each cluster backs up its own value. */
async function parted(t: TestContext, command: 'disable' | 'promote', settings = {}) {
  const world = sites(t);
  const { a, b, inSync } = await world.pair();
  await a.configure(settings);
  await put(a, 'both');
  await a.task('run');
  const common = world.pass();
  await a.task('run');
  await inSync();
  world.network.cut('a.test:8201', 'b.test:8201');
  world.pass();
  await b.call('POST', `${DR}/secondary/${command}`, { force: true }, OPERATION_TOKEN);
  world.pass();
  const written = async (site: Site, value: string) => {
    const before = world.files();
    await put(site, value);
    await site.task('run');
    return world.files().filter((name) => !before.includes(name));
  };
  const ofA = await written(a, 'a');
  const ofB = await written(b, 'b');
  return { world, a, b, common, ofA, ofB };
}

for (const command of ['disable', 'promote'] as const) {
  test(`after ${command}, each cluster restores its own writes and the common past`, async (t) => {
    const { world, a, b, common } = await parted(t, command);
    const time = world.pass();
    await b.task('run');
    await a.task('run');
    assert.deepEqual([await valueAt(a, time), await valueAt(b, time)], ['a', 'b']);
    assert.deepEqual([await valueAt(a, common), await valueAt(b, common)], ['both', 'both']);
  });

  test(`after ${command}, retention leaves the other cluster all that it needs`, async (t) => {
    for (const pruning of ['a', 'b'] as const) {
      const { world, ofA, ofB, ...pair } = await parted(t, command, { retain: 1 });
      const [other, files] = pruning === 'a' ? (['b', ofB] as const) : (['a', ofA] as const);
      const time = world.pass();
      const fulls: string[] = [];
      for (const _ of [1, 2, 3]) {
        await put(pair[pruning], 'later');
        world.pass();
        await pair[pruning].task('run', { full: true });
        const { files } = await pair[pruning].call('POST', `${DR}/backup/files`, { name: 'main' });
        const { last_full } = await pair[pruning].row();
        fulls.push(files.find(({ kind, time }: AnyJson) => kind === 'full' && time === last_full).name);
      }
      assert.notDeepEqual(files, []);
      assert.deepEqual(
        files.filter((name) => !world.files().includes(name)),
        [],
      );
      assert.deepEqual(
        fulls.filter((name) => world.files().includes(name)),
        fulls.slice(-1),
      );
      assert.partialDeepStrictEqual(await pair[other].row(), { last_error: '', gaps: [] });
      assert.equal(await valueAt(pair[other], time), other);
    }
  });
}

test('a secondary that leaves never restores a write that it lacks, even one from before it left', async (t) => {
  const world = sites(t);
  const { a, b, inSync } = await world.pair();
  await a.configure();
  await put(a, 'both');
  await a.task('run');
  await inSync();
  await a.call('POST', `${DR}/primary/disable`);
  await put(a, 'a');
  const time = world.pass();
  await a.task('run');
  world.pass();
  await b.call('POST', `${DR}/secondary/disable`, {}, OPERATION_TOKEN);
  await b.task('run');
  assert.equal(await valueAt(b, time), 'both');
});

test('a new server has the operator choose between clusters that have parted, and restores either', async (t) => {
  const { world, a, b } = await parted(t, 'disable');
  await Promise.all([a.vault.close(), b.vault.close()]);
  const order = { path_prefix: world.folder, force: true };
  const values = [];
  for (const at of [0, 1]) {
    const fresh = await world.start(`new-${at}`);
    await assert.rejects(restore(fresh, order), /400 choose the lineage to restore; .*until.*until/);
    const { windows } = await fresh.call('POST', `${DR}/backup/files`, { path_prefix: world.folder });
    await restore(fresh, { ...order, lineage: windows.at(-at).lineage });
    await fresh.call('POST', 'sys/unseal', Object.assign(fresh.keys, a.keys));
    values.push((await fresh.call('GET', 'secret/who')).value);
    await fresh.vault.close();
  }
  assert.deepEqual(values.sort(), ['a', 'b']);
});

test('after a split brain, a new server takes the promoted cluster and says so, unless the other outlived it', async (t) => {
  const { world, a, b } = await parted(t, 'promote');
  const fresh = await world.start('new');
  const order = { path_prefix: world.folder, force: true };
  world.pass();
  await a.task('run');
  await assert.rejects(restore(fresh, order), /400 choose the lineage/);
  world.pass();
  await put(b, 'newest of b');
  await b.task('run');
  await Promise.all([a.vault.close(), b.vault.close()]);
  const restored = await restore(fresh, order);
  await fresh.call('POST', 'sys/unseal', Object.assign(fresh.keys, b.keys));
  assert.equal((await fresh.call('GET', 'secret/who')).value, 'newest of b');
  assert.match(restored.warnings[0], /clusters that both served.*give its lineage: \w{8}\.\w{8} /);
});

test("a promoted secondary deletes its lost primary's files when they expire", async (t) => {
  const world = sites(t);
  const { a, b, inSync } = await world.pair();
  await a.configure({ retain: 1 });
  await a.task('run');
  await inSync();
  world.network.cut('a.test:8201', 'b.test:8201');
  await put(a, 'lost');
  await a.task('run');
  await a.vault.close();
  const former = world.files();
  world.pass();
  await b.call('POST', `${DR}/secondary/promote`, { force: true }, OPERATION_TOKEN);
  await b.task('run');
  assert.equal(world.files('.snap').length, 1);
  world.pass(DAY_MS);
  await b.task('run', { full: true });
  assert.deepEqual(
    former.filter((name) => world.files().includes(name)),
    [],
  );
});

test('files that 0.5.0 wrote after a failover, whose names have no branch, restore on a new server', async (t) => {
  const world = sites(t);
  const { a, b, inSync } = await world.pair();
  await a.configure();
  await a.task('run');
  await inSync();
  await a.vault.close();
  world.pass();
  await b.call('POST', `${DR}/secondary/promote`, { force: true }, OPERATION_TOKEN);
  await put(b, 'b');
  await b.task('run');
  await b.vault.close();
  for (const name of world.files('.inc'))
    renameSync(join(world.folder, name), join(world.folder, name.replace(/(\.\w{8}){2}\.\w+-/, '-')));
  const fresh = await world.start('new');
  await restore(fresh, { path_prefix: world.folder, force: true });
  await fresh.call('POST', 'sys/unseal', Object.assign(fresh.keys, b.keys));
  assert.equal((await fresh.call('GET', 'secret/who')).value, 'b');
});
