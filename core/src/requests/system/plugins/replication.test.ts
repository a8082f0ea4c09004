import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CATALOG, pluginSite, register, registered } from '../../../testing/plugin-catalog.ts';
import { DR, PERFORMANCE, type Site } from '../../../testing/sites.ts';

const X = `${CATALOG}/secret/x`;
const PIN = 'sys/plugins/pins/secret/x';

/** The primary does `before`, is cut off, and does `lost`. Returns its successor after a put-back. */
async function putBack(before: (a: Site) => Promise<unknown>, lost: typeof before) {
  const { world, site: a } = await pluginSite();
  const { site: b } = await pluginSite('b', world);
  await before(a);
  await a.write(`${DR}/primary/enable`);
  await world.enable(a, b);
  await world.part(a, b);
  await world.settle(lost(a));
  await world.settle(b.operate('promote'));
  await world.rejoin(b, a);
  const set = `${DR}/put-back/${(await b.read(`${DR}/put-back`)).text('data.sets.0.id')}`;
  await world.settle(b.write(set, { all: true }));
  assert.deepEqual(
    (await b.read(set)).rows('data.writes', 'state', 'path').filter((row) => /^ready|^conflict/.test(row)),
    [],
  );
  return b;
}

test('a lost upgrade of a plugin is put back', async () => {
  const b = await putBack(
    async (a) => {
      await register(a, '1');
      await a.write('sys/mounts/m', { type: 'x' });
      await a.write(PIN, { version: '1' });
    },
    async (a) => {
      await register(a, '2');
      await a.write(PIN, { version: '2' });
      await a.write('sys/mounts/m/tune', { plugin_version: '2' });
      await a.send('delete', X, { version: '1' });
    },
  );
  assert.equal((await b.read('m/a')).at('data.version'), 'v2.0.0');
  assert.equal((await b.read('sys/mounts/m/tune')).at('data.plugin_version'), 'v2.0.0');
  assert.deepEqual(await registered(b), ['secret x v2.0.0 running']);
});

test('only a root token recovers a catalog entry', async () => {
  const { world, site } = await pluginSite();
  await register(site, '');
  const past = await world.snapshot(site);
  await world.remove(site, X);
  assert.deepEqual(await past.changes(), [`${X}/unversioned deleted`]);
  const token = await world.token(site, { 'sys/plugins/*': 'read list recover sudo', [X]: 'deny' });
  await assert.rejects(past.as(token).recover(`${X}/unversioned`), /403/);
  await past.recover(`${X}/unversioned`);
  assert.deepEqual(await registered(site), ['secret x  idle']);
});

test("parameter constraints judge a recovered mount by its plugin's name", async () => {
  const { world, site } = await pluginSite();
  await register(site, '');
  await site.write('sys/mounts/m', { type: 'x' });
  const past = await world.snapshot(site);
  await world.remove(site, 'sys/mounts/m');
  const where = async (rule: string) =>
    past.as(
      await world.token(site, { 'sys/mounts/*': `recover sudo;${rule}_parameters = { type = ["x"] }` }),
    );
  await assert.rejects((await where('denied')).recover('m/'), /forbids enabling/);
  await (await where('allowed')).recover('m/');
});

test('a performance secondary forwards changes, and a global reload restarts both clusters once', async () => {
  const { world, site: a, plugins: ofA } = await pluginSite();
  const { site: b, plugins: ofB } = await pluginSite('b', world);
  await world.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await world.join(a, b);
  await world.settle(register(b, '1'));
  await world.settle(b.write(PIN, { version: '1' }));
  await world.settle(b.write('sys/mounts/m', { type: 'x' }));
  await world.settle(b.write('sys/mounts/own', { type: 'x', local: true }));
  for (const site of [a, b]) await world.settle(site.read('m/a'));
  const starts = async (scope: string) => {
    // The trial starts of a new catalog entry come first.
    await world.env.clock.advance(3000);
    for (const { started } of [ofA, ofB]) started.length = 0;
    await world.settle(b.write('sys/plugins/reload/secret/x', { scope }));
    await world.env.clock.advance(7000);
    return [ofA.started.length, ofB.started.length];
  };
  assert.deepEqual(await starts(''), [0, 1]);
  assert.deepEqual(await starts('global'), [1, 1]);
});

test('a token with parameter constraints recovers the tuning of a built-in or external mount', async () => {
  const { world, site } = await pluginSite();
  await register(site, '1');
  const token = await world.token(site, {
    'sys/mounts/*': 'read recover;allowed_parameters = { description = ["old"] }',
  });
  for (const type of ['kv', 'x']) {
    const tune = `sys/mounts/${type}/tune`;
    await site.write(`sys/mounts/${type}`, { type, description: 'old' });
    const past = await world.snapshot(site);
    await site.write(tune, { description: 'new' });
    await past.as(token).recover(tune, '', { overwrite: true });
    assert.equal((await site.read(tune)).at('data.description'), 'old');
  }
});
