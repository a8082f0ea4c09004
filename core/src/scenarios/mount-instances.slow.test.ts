/** Mount instances in a complete server, seen through an engine that counts in memory and runs a job. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { declare } from '@holdfast/api';
import type { Signal } from '../base/env.ts';
import type { Slot } from '../base/memory.ts';
import { orAborted } from '../base/scope.ts';
import { untilIdle } from '../base/testing/env.ts';
import type { Backend } from '../model/logical/backend.ts';
import { route } from '../model/logical/context.ts';
import {
  type JobContext,
  type MountInstance,
  type PoolSlot,
  pooledCache,
} from '../model/logical/instance.ts';
import { keyTable } from '../model/logical/key-table.ts';
import { findMount } from '../model/mounts/table.ts';
import { loadAcl } from '../model/policy/load.ts';
import { stage } from '../testing/stage.ts';

const COUNTER: Slot<{ count: number }> = { create: () => ({ count: 0 }) };
const USERS: PoolSlot<Set<string>> = { create: () => new Set(), evict: (pool, uuid) => pool.delete(uuid) };
const INTERVAL_MS = 10_000;
/** Longer than the pause between two sweeps. */
const SWEEP_MS = 2000;

const next = declare({
  backend: 'counter',
  path: 'next',
  synopsis: 'Counts.',
  description: 'Counts the reads of this mount.',
  fields: {},
  operations: { read: { summary: 'Count.', access: 'token' } },
});

const forever = (signal: Signal) => orAborted(new Promise<void>(() => undefined), signal);

async function counterVault(step: (job: JobContext) => Promise<void> = async () => undefined) {
  const backend: Backend = {
    name: 'counter',
    kind: 'secret',
    version: 'v1.0.0+builtin',
    keys: keyTable([]),
    routes: [
      route(next, { read: async ({ instance }) => ({ data: { count: ++instance.memory(COUNTER).count } }) }),
    ],
    jobs: [{ name: 'counting', intervalMs: INTERVAL_MS, step }],
  };
  const staged = await stage({ backends: [backend] });
  const { core } = staged.vault;
  const { must } = staged;
  async function entryAt(path: string) {
    return (await core.store.read((tx) => findMount(tx, path)))?.mount ?? assert.fail(`no mount at ${path}`);
  }
  for (const path of ['a', 'b']) await must('update', `sys/mounts/${path}`, { type: 'counter' });
  return {
    ...staged,
    core,
    entryAt,
    instanceAt: async (path: string) => core.mounts.of(await entryAt(path)),
    count: async (path: string) => (await must('read', `${path}/next`)).data.count,
    async sealAndUnseal() {
      await must('update', 'sys/seal');
      await must('update', 'sys/unseal', { key: staged.known.key });
    },
  };
}

function hasEnded(instance: MountInstance): boolean {
  const kept = instance.memory(COUNTER);
  return instance.memory(COUNTER) !== kept;
}

test('each mount has its own memory, which survives a tune and a remount', async () => {
  const { vault, must, count } = await counterVault();
  assert.deepEqual([await count('a'), await count('a'), await count('b')], [1, 2, 1]);
  await must('update', 'sys/mounts/a/tune', { description: 'tuned' });
  await must('update', 'sys/remount', { from: 'a', to: 'moved' });
  await must('update', 'sys/mounts/a', { type: 'counter' });
  assert.deepEqual([await count('moved'), await count('a')], [3, 1]);
  await vault.close();
});

test('two servers in one process share neither mount memory nor policies, even over the same data', async () => {
  const [one, two] = [await counterVault(), await counterVault()];
  assert.equal((await one.entryAt('a')).uuid, (await two.entryAt('a')).uuid);
  assert.deepEqual([await one.count('a'), await one.count('a'), await two.count('a')], [1, 2, 1]);
  assert.notEqual((await one.instanceAt('a')).pool(USERS), (await two.instanceAt('a')).pool(USERS));
  const aclOf = ({ core }: typeof one) =>
    core.store.read((tx) => loadAcl(tx, core.memory, ['default'], undefined));
  const acl = await aclOf(two);
  assert.notEqual(await aclOf(one), acl);
  await one.vault.close();
  assert.equal(await aclOf(two), acl);
  assert.equal(await two.count('a'), 2);
  await two.vault.close();
});

test('disabling a mount drops its memory and its pool entries, and leaves those of other mounts', async () => {
  const { vault, must, count, instanceAt } = await counterVault();
  const [a, b] = [await instanceAt('a'), await instanceAt('b')];
  for (const instance of [a, b]) instance.pool(USERS).add(instance.uuid);
  await count('a');
  await count('b');
  await must('delete', 'sys/mounts/a');
  assert.equal(a.memory(COUNTER).count, 0);
  a.pool(USERS).add(a.uuid);
  assert.deepEqual([...b.pool(USERS)], [b.uuid]);
  assert.equal(await count('b'), 2);
  await vault.close();
});

test('a pooled cache has one limit for all mounts, and shows each only its own entries', async () => {
  const { vault, must, instanceAt } = await counterVault();
  const cacheOf = pooledCache<number>(2);
  const [a, b] = [cacheOf(await instanceAt('a')), cacheOf(await instanceAt('b'))];
  a.set('x', 1);
  assert.equal(b.get('x'), undefined);
  b.set('x', 2);
  b.set('y', 3);
  assert.equal(a.get('x'), undefined);
  a.set('x', 4);
  await must('delete', 'sys/mounts/a');
  b.set('z', 5);
  assert.deepEqual([b.get('y'), b.get('z')], [3, 5]);
  await vault.close();
});

for (const how of ['seal', 'step-down'] as const) {
  test(`a ${how} ends every instance: its memory, its tasks and its calls`, async () => {
    const signals: Signal[] = [];
    const { vault, env, core, count, instanceAt, sealAndUnseal } = await counterVault(async ({ spawn }) =>
      spawn(({ signal }) => {
        signals.push(signal);
        return forever(signal);
      }),
    );
    await env.clock.advance(INTERVAL_MS);
    const running = [...signals];
    const old = await instanceAt('a');
    old.pool(USERS).add(old.uuid);
    await count('a');
    const call = assert.rejects(
      old.runExternal(({ signal }) => forever(signal)),
      { status: 503 },
    );
    await (how === 'seal' ? sealAndUnseal() : core.stepDown());
    await call;
    assert.deepEqual(
      running.map(({ aborted }) => aborted),
      [true, true],
    );
    assert.ok(hasEnded(old));
    await assert.rejects(
      old.runExternal(async () => assert.fail('ran after the role')),
      { status: 503 },
    );
    assert.equal((await instanceAt('a')).pool(USERS).size, 0);
    assert.equal(await count('a'), 1);
    await vault.close();
  });
}

test('disabling a mount aborts its jobs, and those of other mounts keep running', async () => {
  const visits: string[] = [];
  const tasks = new Map<string, Signal>();
  const { vault, env, must } = await counterVault(async ({ mount, spawn }) => {
    visits.push(mount.path);
    spawn(({ signal }) => {
      tasks.set(mount.path, signal);
      return forever(signal);
    });
  });
  await env.clock.advance(INTERVAL_MS);
  await must('delete', 'sys/mounts/a');
  assert.deepEqual([tasks.get('a/')?.aborted, tasks.get('b/')?.aborted], [true, false]);
  await env.clock.advance(INTERVAL_MS);
  assert.deepEqual(visits, ['a/', 'b/', 'b/']);
  await vault.close();
});

test('a job that fails for one mount still runs for the next', async () => {
  const visits: string[] = [];
  const { vault, env } = await counterVault(async ({ mount }) => {
    visits.push(mount.path);
    if (mount.path === 'a/') throw new Error('damaged');
  });
  await env.clock.advance(INTERVAL_MS);
  assert.deepEqual(visits, ['a/', 'b/']);
  await vault.close();
});

test('a request can wake the jobs of its mount before their pause is over', async () => {
  const visits: string[] = [];
  const { vault, env, core, entryAt } = await counterVault(async ({ mount }) => void visits.push(mount.path));
  await env.clock.advance(1);
  assert.equal(visits.length, 0);
  core.mounts.wakeJobs(await entryAt('a'));
  await env.clock.advance(1);
  assert.deepEqual(visits, ['a/', 'b/']);
  await vault.close();
});

test('a call in progress keeps the memory of a disabled mount until it returns', async () => {
  const { vault, env, core, must, instanceAt } = await counterVault();
  const instance = await instanceAt('a');
  await env.clock.advance(SWEEP_MS);
  const { promise, resolve } = Promise.withResolvers<string>();
  const call = instance.runExternal(() => promise);
  await must('delete', 'sys/mounts/a');
  await env.clock.advance(SWEEP_MS);
  assert.equal(core.mounts.at({ storage: instance.prefix, mountType: 'any' }), instance);
  resolve('done');
  assert.equal(await call, 'done');
  await env.clock.advance(SWEEP_MS);
  assert.ok(hasEnded(instance));
  await vault.close();
});

test('an instance that is created after its mount was disabled is swept', async () => {
  const { vault, env, core, must, entryAt, instanceAt } = await counterVault();
  const stale = await entryAt('a');
  await must('delete', 'sys/mounts/a');
  const instances = [core.mounts.of(stale), await instanceAt('b')];
  await untilIdle();
  assert.deepEqual(instances.map(hasEnded), [false, false]);
  await env.clock.advance(SWEEP_MS);
  assert.deepEqual(instances.map(hasEnded), [true, false]);
  await vault.close();
});

test('idle mounts add no timers', async () => {
  const { vault, env, must, count } = await counterVault();
  await env.clock.advance(INTERVAL_MS);
  const before = env.clock.sleeping();
  for (let n = 0; n < 15; n++) {
    await must('update', `sys/mounts/m${n}`, { type: 'counter' });
    await count(`m${n}`);
  }
  await env.clock.advance(INTERVAL_MS);
  assert.equal(env.clock.sleeping(), before);
  await vault.close();
});

test('a step that hangs for one mount runs once, and the job continues with the next', async () => {
  const visits: string[] = [];
  const { vault, env } = await counterVault(async ({ mount, signal }) => {
    visits.push(mount.path);
    if (mount.path === 'a/') await forever(signal);
  });
  await env.clock.advance(4 * INTERVAL_MS);
  assert.deepEqual(visits.slice(0, 4), ['a/', 'b/', 'b/', 'b/']);
  await vault.close();
});

test('tasks that hang use up the share of their mount only', async () => {
  const rooms: number[] = [];
  const { vault, env } = await counterVault(async ({ mount, spawn, spawnCapacity }) => {
    rooms.push(spawnCapacity());
    while (mount.path === 'a/' && spawnCapacity() > 0) spawn(({ signal }) => forever(signal));
  });
  await env.clock.advance(3 * INTERVAL_MS);
  assert.deepEqual(rooms.slice(0, 4), [512, 256, 0, 256]);
  await vault.close();
});
