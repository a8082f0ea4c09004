/** When request workers start by default, and the connection limit of a process that has them. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { test } from 'node:test';
import { planWorkers, thisMachine } from '../../../server/src/workers/plan.ts';
import { keptAlive } from '../../../tools/cluster/api.ts';
import type { Cleanup, Site } from '../../../tools/cluster/builder.ts';
import { Load } from '../../../tools/cluster/load.ts';
import { until } from '../../../tools/cluster/node.ts';
import { metricsOf, startPreloaded, startWithWorkers } from './server.ts';

/** Saturates a server with the default number of workers on `host`, until `isDone`. */
async function underLoad(t: Cleanup, host: string, isDone: (site: Site) => Promise<boolean>): Promise<Site> {
  assert.ok(planWorkers(undefined, thisMachine()).workersMax > 0, 'this test needs two cores and 768 MiB');
  const site = await startPreloaded(t, host, { launch: { env: { HOLDFAST_REQUEST_WORKERS: '' } } });
  // Hashing this secret for the audit log costs the server more than reading it costs a client.
  await site.put(
    'a',
    Array.from({ length: 500 }, (_, at) => `value ${at}`),
  );
  assert.deepEqual((await metricsOf(site)).values('vault_core_worker_running'), []);
  const agent = keptAlive(site.node.tls.caFile);
  t.after(async () => agent.destroy());
  const load = new Load(t).repeat(() => site.must('GET', 'secret/data/a', undefined, { agent }), 16);
  await until(`the load on ${host} has its effect`, () => load.isStopped || isDone(site));
  await load.stop();
  return site;
}

test('by default a worker starts only under load, and clients move to it without a failed request', async (t) => {
  await underLoad(
    t,
    'quiet-host.ts',
    async (site) => (await metricsOf(site)).sum('vault_core_worker_served') > 16,
  );
});

test('by default no worker starts while other processes take the cores', async (t) => {
  const looks = ({ node }: Site) =>
    readFileSync(node.logFile, 'utf8').split('looked at the cores').length - 1;
  const site = await underLoad(t, 'busy-host.ts', async (one) => looks(one) >= 3);
  assert.deepEqual((await metricsOf(site)).values('vault_core_worker_running'), []);
});

test('the main thread serves while the workers of a setting are slow to start', async (t) => {
  const site = await startPreloaded(t, 'slow-start.ts');
  await site.put('a', 1);
  assert.equal(await site.get('a'), 1);
  assert.doesNotMatch(readFileSync(site.node.logFile, 'utf8'), /request worker started|stopped responding/);
});

test('silent connections on all threads keep no client out, and leave descriptors for the storage', async (t) => {
  const FILES = 256;
  const site = await startWithWorkers(t, { launch: { prefix: ['prlimit', `--nofile=${FILES}`] } });
  for (let opened = 0; opened < 2 * FILES; opened++) {
    const socket = connect(site.node.apiPort, site.node.host).on('error', () => undefined);
    t.after(() => socket.destroy());
    await once(socket, 'connect');
  }
  assert.equal((await site.put('a', 1)).status, 200);
  assert.equal(await site.get('a'), 1);
  assert.ok((await metricsOf(site)).sum('vault_core_worker_connections') > 0);
  assert.ok(readdirSync(`/proc/${site.node.pid}/fd`).length < FILES - 48);
});
