/** Nothing interrupts a plugin between its change in an external system and its write; otherwise the mount is reported (R59). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Check } from '@holdfast/api/failover';
import { utf8 } from '../base/bytes.ts';
import { CALLS_DRAIN_MS_MAX } from '../base/limits.ts';
import { MEMORY_SHA256, MemoryPlugins } from '../base/testing/plugins.ts';
import type { Json } from '../model/logical/request.ts';
import { INTERRUPTION_MS } from '../model/mounts/interruptions.ts';
import { readRole } from '../replication/dr/role-store.ts';
import type { SafetySettings } from '../replication/dr/safety/settings.ts';
import { NoFreeSpace } from '../storage/engine/engine.ts';
import { AclServer, CONNECTION } from '../testing/backends/database.ts';
import { Regions } from '../testing/regions.ts';
import { DR, OPERATION_TOKEN, PERFORMANCE, type Site, Sites } from '../testing/sites.ts';

/** `p/` has a plugin whose calls take `outside.ms` between the change and the write. */
async function pair(safety: Partial<SafetySettings> = {}) {
  const sites = new Sites();
  sites.config = { requestMsMax: 90_000 };
  const { timers } = sites.env;
  const disk = { isFull: false };
  const { checkWrite } = sites;
  sites.checkWrite = (key, value) => {
    if (disk.isFull) throw new NoFreeSpace('the disk is full');
    checkWrite(key, value);
  };
  const outside = { password: '', ms: 4000, startMs: 0, calls: [] as string[], onTimer: async () => {} };
  const [ofA, ofB] = [new MemoryPlugins(), new MemoryPlugins()];
  let ownWork: Promise<unknown> = Promise.resolve();
  for (const plugins of [ofA, ofB])
    plugins.install('p', {
      type: 'secret',
      paths: { sealWrapStorage: ['password'] },
      setup: ({ storage }) => ({
        cleanup: () => ownWork.then(() => undefined),
        async initialize() {
          outside.calls.push('initialize');
          // With a write-ahead entry, as HashiCorp's plugins have.
          const rotate = async () => {
            await storage.put('password-ahead', utf8('next'), true);
            outside.password += 'x';
            await timers.sleep(outside.ms);
            await storage.put('password', utf8(outside.password), true);
          };
          outside.onTimer = async () => {
            ownWork = Promise.allSettled([rotate()]);
            await sites.env.clock.advance(100);
          };
          if (outside.startMs > 0) await timers.sleep(outside.startMs);
          return undefined;
        },
        async handle({ operation, path, data }) {
          outside.calls.push(operation);
          if (path === 'echo') return { response: { data } };
          if (path === 'slow-creds') await timers.sleep(outside.ms);
          if (path.endsWith('creds')) return { response: { secret: { internal: { user: 'u' } } } };
          if (operation === 'read')
            return {
              response: { data: { password: new TextDecoder().decode(await storage.get('password')) } },
            };
          if (operation === 'update') outside.password += 'x';
          const { password } = outside;
          await timers.sleep(outside.ms);
          if (operation === 'update') await storage.put('password', utf8(password), true);
          return {};
        },
      }),
    });
  sites.pluginsOf = (name) => (name === 'a' ? ofA : ofB);
  const { a, b, clock } = await Sites.pair(safety, sites);
  await sites.settle(a.send('delete', 'sys/mounts/accounts'));
  await sites.settle(a.write('sys/plugins/catalog/secret/p', { command: 'p', sha256: MEMORY_SHA256 }));
  await sites.settle(a.write('sys/mounts/p', { type: 'p' }));
  const rotate = async () => {
    const answer = a.send('update', 'p/rotate');
    await clock.advance(100);
    return { answer };
  };
  const knows = async (site: Site) =>
    (await sites.settle(site.read('p/password'))).at('data.password') === outside.password;
  const count = (operation: string) => outside.calls.filter((each) => each === operation).length;
  return { sites, a, b, clock, outside, disk, ofA, ofB, rotate, knows, count };
}

async function verb(site: Site, name: string) {
  await site.vault.core.replication.storeOperationToken(OPERATION_TOKEN);
  return site.write(`${DR}/${name}`, {}, OPERATION_TOKEN);
}

async function findings(site: Site): Promise<string> {
  const checks = (await site.read(`${DR}/readiness`)).at('data.checks') as Check[];
  return checks
    .flatMap(({ name, state, reason }) =>
      name === 'plugins' && state !== 'go' && !reason.includes('unknown') ? [reason] : [],
    )
    .join();
}

/** The statuses that another client gets while the clock is stopped. */
async function seenAt(site: Site) {
  return {
    write: (await site.send('update', 'kv/data/meanwhile', { data: { a: 'b' } })).status,
    read: (await site.send('read', 'kv/data/meanwhile')).status,
    health: (await site.send('read', 'sys/health')).status,
  };
}

for (const stop of ['step-down', 'seal'])
  test(`a ${stop} lets a call finish, and names no mount`, async () => {
    const { sites, a, rotate, knows } = await pair();
    const { answer } = await rotate();
    await sites.settle(a.write(`sys/${stop}`));
    assert.equal((await answer).status, 204);
    if (stop === 'seal') await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
    assert.deepEqual([await knows(a), await findings(a)], [true, '']);
  });

test('a switchover serves clients while it waits for a call, and loses nothing', async () => {
  const { sites, a, b, clock, outside, rotate, knows } = await pair();
  outside.ms = 25_000;
  await rotate();
  const switchover = verb(b, 'switchover');
  await clock.advance(15_000);
  await a.write('kv/data/meanwhile', { data: { a: 'b' } });
  assert.equal((await sites.settle(switchover)).at('data.missing.summary'), 'Nothing is missing.');
  assert.deepEqual([await knows(b), await findings(b)], [true, '']);
});

test('a call beyond the limit is aborted, and the report and readiness name its mount for a day', async () => {
  const { sites, b, clock, outside, rotate, knows } = await pair();
  outside.ms = CALLS_DRAIN_MS_MAX + 20_000;
  await rotate();
  const report = await sites.settle(verb(b, 'switchover'));
  assert.match(report.text('data.missing.summary'), /^No WAL entry is missing\. .* interrupted .*: p\/\.$/);
  assert.equal(await knows(b), false);
  assert.match(await findings(b), /interrupted .*: p\/\.$/);
  clock.setNow(clock.now() + INTERRUPTION_MS);
  assert.equal(await findings(b), '');
});

test('a crash of the plugin in a call names its mount, and so do a crash of the node and a failover', async () => {
  const crashed = await pair();
  await crashed.rotate();
  for (const running of crashed.ofA.running) running.crash();
  await crashed.clock.advance(100);
  assert.match(await findings(crashed.a), /: p\/\./);

  const { sites, a, knows } = await pair();
  await knows(a);
  await sites.settle(a.restart());
  await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  assert.match(await findings(a), /: p\/\./);

  const lost = await pair();
  await lost.sites.part(lost.a, lost.b);
  const report = await lost.sites.settle(verb(lost.b, 'failover'));
  assert.match(report.text('data.next'), /interrupted .*: p\/\./);
});

for (const next of ['a while', 'a clean stop'])
  test(`a crash before a start on a full disk names its mount after ${next}`, async () => {
    const { sites, a, clock, disk, knows } = await pair();
    await knows(a);
    await sites.settle(a.restart());
    disk.isFull = true;
    await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
    assert.equal(await knows(a), true);
    disk.isFull = false;
    if (next === 'a while') await clock.advance(6000);
    else await sites.settle(a.write('sys/step-down'));
    assert.match(await findings(a), /: p\/\./);
  });

test('a plugin that started on a full disk is named after a later crash', async () => {
  const { sites, a, clock, disk, knows } = await pair();
  await knows(a);
  await sites.settle(a.write('sys/seal'));
  disk.isFull = true;
  await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  assert.equal(await knows(a), true);
  disk.isFull = false;
  await clock.advance(6000);
  assert.equal(await findings(a), '');
  await sites.settle(a.restart());
  await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  assert.match(await findings(a), /: p\/\./);
});

test('in synchronous mode a call that has begun stores its write, and periodic work waits for the secondary', async () => {
  const { sites, a, b, clock, rotate, knows, count } = await pair({
    durability: 1,
    durabilityTimeoutMs: 1000,
  });
  const { answer } = await rotate();
  await sites.settle(b.vault.core.seal.seal());
  assert.equal((await sites.settle(answer)).status, 504);
  await clock.advance(130_000);
  assert.equal(count('rollback'), 0);
  await sites.settle(b.write('sys/unseal', { key: a.keys.unseal }));
  await clock.advance(20_000);
  assert.deepEqual([await knows(a), count('rollback'), await findings(a)], [true, 1, '']);
});

test("work on a plugin's own timer is admitted by its first write, and a stop waits for it in the cleanup", async () => {
  const { sites, a, b, clock, outside, knows } = await pair({ durability: 1, durabilityTimeoutMs: 1000 });
  await knows(a);
  await outside.onTimer();
  await sites.settle(a.write('sys/step-down'));
  assert.deepEqual([await knows(a), outside.password, await findings(a)], [true, 'x', '']);

  await outside.onTimer();
  await sites.settle(b.vault.core.seal.seal());
  await clock.advance(60_000);
  await outside.onTimer();
  await clock.advance(20_000);
  await sites.settle(b.write('sys/unseal', { key: a.keys.unseal }));
  await clock.advance(20_000);
  assert.deepEqual([await knows(a), outside.password], [true, 'xx']);
});

test('a second stop waits as the first does, and so does the demotion of a performance primary', async () => {
  const { sites, a, clock, rotate, knows } = await pair();
  await rotate();
  const sealing = a.write('sys/seal');
  await clock.advance(100);
  await sites.settle(Promise.all([sealing, a.vault.core.drain(() => a.vault.core.seal.seal())]));
  await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  assert.deepEqual([await knows(a), await findings(a)], [true, '']);

  await sites.settle(a.write(`${PERFORMANCE}/primary/enable`));
  const { answer } = await rotate();
  await sites.settle(a.write(`${PERFORMANCE}/primary/demote`));
  assert.equal((await answer).status, 204);
});

test('clients are served while a step-down waits for a call that began during it', async () => {
  const { sites, a, clock, outside, rotate, knows } = await pair();
  await rotate();
  const stepDown = a.write('sys/step-down');
  await clock.advance(3000);
  outside.ms = 20_000;
  await rotate();
  await clock.advance(5000);
  await a.write('kv/data/meanwhile', { data: { a: 'b' } });
  await sites.settle(stepDown);
  assert.deepEqual([await knows(a), await findings(a)], [true, '']);
});

for (const command of [`${PERFORMANCE}/primary/enable`, `${DR}/primary/demote`, `${DR}/primary/disable`])
  test(`clients are served while ${command} waits for a call`, async () => {
    const { sites, a, clock, outside, rotate } = await pair();
    outside.ms = 25_000;
    const { answer } = await rotate();
    const change = a.write(command);
    await clock.advance(15_000);
    assert.deepEqual(await seenAt(a), { write: 200, read: 200, health: 200 });
    await sites.settle(change);
    assert.equal((await answer).status, 204);
  });

test('a seal refuses clients at once, while a call finishes and its lease is stored', async () => {
  const { sites, a, clock, outside, rotate, knows } = await pair();
  outside.ms = 25_000;
  const { answer } = await rotate();
  const issued = a.send('read', 'p/slow-creds');
  await clock.advance(100);
  const sealing = a.write('sys/seal');
  await clock.advance(100);
  assert.deepEqual(await seenAt(a), { write: 503, read: 503, health: 503 });
  assert.deepEqual((await a.send('read', 'kv/data/meanwhile')).at('errors'), ['Vault is sealed']);
  assert.equal((await a.read('sys/seal-status')).at('sealed'), true);
  assert.equal((await a.send('update', 'sys/unseal', { key: a.keys.unseal })).status, 503);
  await sites.settle(sealing);
  await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  await a.write('sys/leases/lookup', { lease_id: (await issued).text('lease_id') });
  assert.deepEqual([(await answer).status, await knows(a), await findings(a)], [204, true, '']);
});

for (const when of ['before', 'during'])
  test(`a demotion refuses clients when it has lost a secondary ${when} its wait`, async () => {
    const { sites, a, b, clock, outside, rotate } = await pair();
    outside.ms = 28_000;
    if (when === 'before') await sites.part(a, b);
    const { answer } = await rotate();
    const demotion = a.write(`${DR}/primary/demote`);
    await clock.advance(100);
    if (when === 'during') await sites.part(a, b).then(() => clock.advance(1000));
    assert.deepEqual(await seenAt(a), { write: 400, read: 400, health: 472 });
    await sites.settle(demotion);
    assert.equal((await answer).status, 204);
  });

test('a primary that is fenced while a command waits takes no write, and the command sees the fence', async () => {
  const fenceDuring = async (command: string, body = {}) => {
    const { sites, a, b, clock, outside, rotate } = await pair();
    outside.ms = 25_000;
    await rotate();
    const change = a.send('update', `${DR}/primary/${command}`, body);
    await clock.advance(100);
    await b.vault.core.replication.storeOperationToken(OPERATION_TOKEN);
    await sites.settle(b.write(`${DR}/secondary/promote`, { dr_operation_token: OPERATION_TOKEN }));
    const answer = await sites.settle(change);
    const { status } = answer;
    assert.equal((await seenAt(a)).write >= 400, !('force' in body));
    assert.match(await findings(b), /: p\/\./);
    return { status, answer, row: await a.vault.core.barrier.read(readRole) };
  };
  const { row } = await fenceDuring('demote');
  assert.equal(row.mode === 'secondary' && row.formerPrimary?.wasFenced, true);
  const disabled = await fenceDuring('disable');
  assert.deepEqual([disabled.status, disabled.row.mode], [400, 'primary']);
  const forced = await fenceDuring('disable', { force: true });
  assert.match(JSON.stringify(forced.answer), /Two clusters take writes now/);
});

test('a cluster whose DR replication is being enabled does not join a performance replication set meanwhile', async () => {
  const regions = new Regions();
  const plugins = new MemoryPlugins();
  const handle = () => regions.env.timers.sleep(25_000).then(() => ({}));
  plugins.install('p', { type: 'secret', setup: () => ({ handle }) });
  regions.pluginsOf = () => plugins;
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  const token = await regions.activationToken(a, 'b');
  await regions.settle(b.write('sys/plugins/catalog/secret/p', { command: 'p', sha256: MEMORY_SHA256 }));
  await regions.settle(b.write('sys/mounts/p', { type: 'p' }));
  const answers = [];
  for (const send of [
    () => b.send('read', 'p/slow'),
    () => b.send('update', `${DR}/primary/enable`),
    () => b.send('update', `${PERFORMANCE}/secondary/enable`, { token }),
  ]) {
    answers.push(send());
    await regions.env.clock.advance(100);
  }
  const [, enabled, joined] = await regions.settle(Promise.all(answers));
  assert.deepEqual([enabled?.status, joined?.status], [200, 400]);
  assert.match(JSON.stringify(joined), /disable DR replication, join/);
});

test('a fenced performance primary begins no call and stores no shared write, and serves reads while it waits', async () => {
  const regions = new Regions();
  const plugins = new MemoryPlugins();
  let calls = 0;
  const handle = async () => {
    calls += 1;
    await regions.env.timers.sleep(25_000);
    return {};
  };
  plugins.install('p', { type: 'secret', setup: () => ({ handle }) });
  regions.pluginsOf = () => plugins;
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  await a.write('sys/mounts/kv', { type: 'kv-v2' });
  await seenAt(a);
  await regions.settle(a.write('sys/plugins/catalog/secret/p', { command: 'p', sha256: MEMORY_SHA256 }));
  await regions.settle(a.write('sys/mounts/p', { type: 'p' }));
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await regions.join(a, b);
  const running = a.send('read', 'p/slow');
  await regions.env.clock.advance(100);
  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`));
  await regions.env.clock.advance(5000);
  const before = calls;
  assert.deepEqual([(await a.send('read', 'p/slow')).status, calls], [503, before]);
  assert.equal((await a.send('read', 'kv/data/meanwhile')).status, 200);
  assert.ok((await regions.settle(a.send('update', 'kv/data/late', { data: {} }))).status >= 400);
  assert.ok((await regions.settle(running)).status < 500);
});

test('a crash of the plugin in its initialization names its mount', async () => {
  const { sites, a, clock, outside, ofA, knows } = await pair();
  await knows(a);
  outside.startMs = 10_000;
  await sites.settle(a.write('sys/step-down'));
  await clock.advance(6000);
  for (const running of ofA.running) running.crash();
  await clock.advance(100);
  assert.match(await findings(a), /: p\/\./);
});

test('a slow initialization, revocation or periodic call is sent once', async () => {
  const { sites, a, clock, outside, count } = await pair();
  const lease = { lease_id: (await sites.settle(a.read('p/creds'))).text('lease_id'), sync: true };
  outside.ms = 40_000;
  await sites.settle(a.write('sys/leases/revoke', lease));
  assert.equal(count('revoke'), 1);

  outside.ms = 100_000;
  await clock.advance(115_000);
  assert.equal(count('rollback'), 1);
  await clock.advance(60_000);

  Object.assign(outside, { startMs: 100_000, calls: [] });
  void a.send('update', 'sys/mounts/slow', { type: 'p' });
  await clock.advance(110_000);
  assert.equal((await a.send('read', 'slow/echo')).status, 200);
  assert.equal(count('initialize'), 1);
});

test('a step-down also waits for a built-in engine, whose client gets its credential', async () => {
  const [sites, server] = [new Sites(), new AclServer()];
  sites.outside = { ...sites.outside, databases: server };
  const a = await sites.add('a');
  await a.write('sys/mounts/database', { type: 'database' });
  await a.write('database/config/cache', CONNECTION);
  await a.write('database/roles/reader', { db_name: 'cache' });
  server.afterChange = () => sites.env.timers.sleep(10_000);
  const issued = a.send('read', 'database/creds/reader');
  await sites.env.clock.advance(100);
  await sites.settle(a.write('sys/step-down'));
  assert.ok(server.letsIn((await issued).at('data') as Json));
  await a.write('sys/leases/lookup', { lease_id: (await issued).text('lease_id') });
});

test('as in Vault, a plugin gets no body with a DELETE', async () => {
  const { sites, a } = await pair();
  const answer = await sites.settle(a.send('delete', 'p/echo', { given: 'in the body' }));
  assert.doesNotMatch(JSON.stringify(answer.json), /given/);
});

test('a DR secondary reports a plugin that has the right checksum and does not start, until it does', async () => {
  const { b, clock, ofB } = await pair();
  const { program } = ofB.files.get('p') ?? assert.fail();
  ofB.files.delete('p');
  await clock.advance(3000);
  ofB.install('p', { type: 'database', open: () => assert.fail() });
  await clock.advance(3000);
  assert.match(await findings(b), /the secret plugin p does not start/);
  ofB.install('p', program);
  const { checks } = await b.vault.core.replication.examineNode({ active: true, nodes: [] });
  assert.equal(checks.find(({ name }) => name === 'plugins')?.state, 'go');
  assert.deepEqual([await findings(b), ofB.used, ofB.running.size], ['', [], 0]);
});
