import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Signal } from '@holdfast/core/base/env';
import { Outage } from '@holdfast/core/base/outage';
import { orAborted } from '@holdfast/core/base/scope';
import { testEnv } from '@holdfast/core/base/testing/env';
import { Registrar } from './registrar.ts';
import { NOT_SERVING, type Registry, type ServiceState } from './registry.ts';

const STANDBY: ServiceState = { initialized: true, sealed: false, active: false, performanceStandby: false };
const ACTIVE: ServiceState = { ...STANDBY, active: true };

/** A directory that lists the calls it has taken. */
class Directory implements Registry {
  readonly entry: string;
  readonly refreshMs = 5000;
  readonly calls: string[] = [];
  condition: 'up' | 'down' | 'silent' = 'up';

  constructor(entry = 'node-1') {
    this.entry = entry;
  }

  publish = (state: ServiceState, signal: Signal) => this.#take(`publish ${nameOf(state)}`, signal);
  refresh = (state: ServiceState, signal: Signal) => this.#take(`refresh ${nameOf(state)}`, signal);
  withdraw = (signal: Signal) => this.#take('withdraw', signal);

  async #take(call: string, signal: Signal): Promise<void> {
    if (this.condition === 'down') throw new Outage('connection refused');
    if (this.condition === 'silent') await orAborted(new Promise(() => undefined), signal);
    this.calls.push(call);
  }
}

function nameOf({ sealed, active }: ServiceState): string {
  return sealed ? 'sealed' : active ? 'active' : 'standby';
}

async function registered() {
  const env = testEnv();
  const directory = new Directory();
  const node = { state: NOT_SERVING };
  const registrar = new Registrar(env, directory, () => node.state);
  await env.clock.advance(100);
  return { env, directory, node, registrar };
}

test('each change of state is published at once, and an unchanged state is only refreshed', async () => {
  const { env, directory, node, registrar } = await registered();
  for (const state of [STANDBY, ACTIVE]) {
    node.state = state;
    await env.clock.advance(100);
  }
  await env.clock.advance(directory.refreshMs);
  await registrar.stop();
  assert.deepEqual(directory.calls, [
    'publish sealed',
    'publish standby',
    'publish active',
    'refresh active',
    'withdraw',
  ]);
  assert.equal(env.clock.sleeping(), 0);
});

test('after an outage the current state is published, and the outage is logged once', async () => {
  const { env, directory, node } = await registered();
  directory.condition = 'down';
  for (const state of [ACTIVE, STANDBY]) {
    node.state = state;
    await env.clock.advance(10_000);
  }
  assert.equal(env.metrics.value('holdfast.service_registration.healthy'), 0);
  const failing = () => [...env.jobs].filter(({ failures }) => failures > 0).map(({ name }) => name);
  assert.deepEqual(failing(), ['service registration']);
  directory.condition = 'up';
  await env.clock.advance(1100);
  assert.deepEqual(failing(), []);
  assert.deepEqual(directory.calls, ['publish sealed', 'publish standby']);
  assert.deepEqual(
    env.log.lines.map(({ level }) => level),
    ['info', 'warn', 'info'],
  );
  assert.equal(env.metrics.value('holdfast.service_registration.healthy'), 1);
});

test('a failed refresh is followed by a full registration: the directory may have lost the entry', async () => {
  const { env, directory } = await registered();
  directory.condition = 'down';
  await env.clock.advance(directory.refreshMs);
  directory.condition = 'up';
  await env.clock.advance(1100);
  assert.deepEqual(directory.calls, ['publish sealed', 'publish sealed']);
});

test('a silent directory does not hold up the shutdown', async () => {
  const { env, directory, node, registrar } = await registered();
  directory.condition = 'silent';
  node.state = ACTIVE;
  await env.clock.advance(100);
  const stopped = registrar.stop();
  await env.clock.advance(2000);
  await stopped;
  assert.equal(env.log.lines.at(-1)?.message, 'could not deregister');
});

test('a withdrawal that fails once is repeated', async () => {
  const { env, directory, registrar } = await registered();
  directory.condition = 'down';
  const stopped = registrar.stop();
  await env.clock.advance(100);
  directory.condition = 'up';
  await env.clock.advance(1000);
  await stopped;
  assert.deepEqual(directory.calls, ['publish sealed', 'withdraw']);
});

test('new settings withdraw the old entry only when they name another', async () => {
  const { env, directory, registrar } = await registered();
  const [same, other] = [new Directory(), new Directory('node-2')];
  for (const next of [same, other]) {
    registrar.replace(next);
    await env.clock.advance(100);
  }
  assert.deepEqual(
    [directory.calls, same.calls, other.calls],
    [['publish sealed'], ['publish sealed', 'withdraw'], ['publish sealed']],
  );
});
