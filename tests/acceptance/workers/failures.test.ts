/** A request worker that dies or hangs loses nothing that was acknowledged, and is replaced. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { until } from '../../../tools/cluster/node.ts';
import { auditLines, connectClients, metricsOf, startWithWorkers, WORKERS } from './server.ts';

const site = await startWithWorkers({ after });

function replaced(failures: number): Promise<true> {
  return until('the worker is replaced', async () => {
    const metrics = await metricsOf(site).catch(() => undefined);
    return (
      metrics?.sum('vault_core_worker_failures') === failures &&
      metrics.sum('vault_core_worker_running') === WORKERS
    );
  });
}

test('a worker that dies under load takes no acknowledged write and no audit line with it', async (t) => {
  const clients = await connectClients(t, site);
  const acknowledged = new Map<string, string>();
  let lost = 0;
  let next = 0;
  // A connection that ends between two requests is opened again, so no request has to be lost.
  const hasExited = () => lost > 0 || readFileSync(site.node.logFile, 'utf8').includes('worker exited');
  await Promise.all(
    clients.map(async (client) => {
      while (next < 200 || !hasExited()) {
        const key = `k${next++}`;
        if (key === 'k100') site.node.signal('SIGUSR2');
        const answer = await client('POST', `secret/data/${key}`, { data: { value: key } }).catch(
          () => undefined,
        );
        if (answer === undefined) lost += 1;
        else acknowledged.set(key, answer.status === 200 ? answer.json.request_id : assert.fail(answer.text));
      }
    }),
  );
  await replaced(1);
  const stored: string[] = (await site.must('LIST', 'secret/metadata')).data.keys;
  const lines = auditLines(site);
  const byId = Map.groupBy(lines, ({ request }) => request?.id);
  for (const [key, id] of acknowledged) {
    assert.ok(stored.includes(key), key);
    assert.deepEqual(
      byId.get(id)?.map(({ type }) => type),
      ['request', 'response'],
    );
  }
  const audited = new Set(lines.map(({ request }) => request?.path));
  for (const key of stored)
    assert.ok(audited.has(`secret/data/${key}`), `${key} was written without an audit line`);
  const metrics = await metricsOf(site);
  assert.ok(
    metrics.sum('vault_core_worker_served') + metrics.sum('vault_core_worker_handed_over') >=
      acknowledged.size,
  );
  assert.equal(metrics.sum('vault_core_in_flight_requests'), 1, 'the scrape alone');
  assert.match(readFileSync(site.node.logFile, 'utf8'), /a request worker exited and will be replaced/);
});

test('a worker that hangs is replaced, and its clients are disconnected', async (t) => {
  const clients = await connectClients(t, site);
  site.node.signal('SIGWINCH');
  await until('a client is disconnected', async () => {
    const answers = await Promise.allSettled(clients.map((client) => client('GET', 'secret/data/k0')));
    return answers.some(({ status }) => status === 'rejected');
  });
  await replaced(2);
  assert.match(readFileSync(site.node.logFile, 'utf8'), /it stopped responding/);
  assert.equal(await site.get('k0'), 'k0');
});
