import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PluginBackend } from '../../../base/plugins.ts';
import { createScope } from '../../../base/scope.ts';
import { MemoryPlugins } from '../../../base/testing/plugins.ts';
import type { PluginUser } from '../../../model/logical/supervision.ts';
import { putCatalogEntry } from '../../../model/mounts/external-plugins.ts';
import { stage } from '../../../testing/stage.ts';
import { ExternalCallTracker } from '../bulkheads/outside-calls.ts';
import { Supervisor } from './supervisor.ts';

test('a mount has one session, which ends with the write lease and returns without a request', async () => {
  const { env, vault } = await stage();
  const { store } = vault.core;
  const plugins = new MemoryPlugins();
  const calls: string[] = [];
  const binary = plugins.install('acme', {
    type: 'secret',
    setup() {
      calls.push('setup');
      return { handle: async () => ({}), cleanup: async () => void calls.push('cleanup') };
    },
  });
  const plugin = { kind: 'secret', name: 'acme', version: '' } as const;
  await store.transact(async (tx) => putCatalogEntry(tx, { ...plugin, ...binary, args: [], env: [] }));
  let hasLease = true;
  const supervisor = new Supervisor({
    env,
    store,
    plugins,
    mayWrite: () => hasLease,
    calls: new ExternalCallTracker(env, store),
  });
  const user: PluginUser<PluginBackend> = {
    plugin,
    openBackend: (child, { withTimeout: briefly }) =>
      briefly((signal) => child.setup({ uuid: '', config: {} }, signal)),
    close: (backend, signal) => backend.cleanup(signal),
  };
  const mount = supervisor.of(
    { uuid: 'one', prefix: 'shared/logical/one/', namespace: undefined },
    () => false,
  );
  const use = (revision: string) =>
    mount.use({ ...user, revision }, createScope().signal, async () => undefined);
  await use('a');
  await use('b');
  assert.deepEqual(calls, ['setup', 'cleanup', 'setup']);
  hasLease = false;
  await assert.rejects(use('b'), /write lease/);
  await env.clock.advance(250);
  assert.equal(plugins.running.size, 0);
  hasLease = true;
  await env.clock.advance(3000);
  assert.equal(supervisor.status()[0]?.isRunning, true);
  await supervisor.end();
  assert.equal(plugins.running.size, 0);
});
