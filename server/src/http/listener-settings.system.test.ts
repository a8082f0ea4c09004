/** The effect of the listener's settings that no test of a single feature shows. */
import assert from 'node:assert/strict';
import { copyFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { type ConnectionOptions, connect } from 'node:tls';
import { testCertificates } from './testing/certificates.ts';
import { exchange, listenerConfig, openEdge, openUnixListener, RawClient } from './testing/edge.ts';

const POLL_MS = 10;

function shakesHands(port: number, options: ConnectionOptions): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', { servername: 'localhost', ...options }, () => {
      resolve(true);
      socket.destroy();
    });
    socket.once('error', () => resolve(false));
  });
}

test('tls_auto_reload serves a renewed certificate once its key is there too', async () => {
  using files = await testCertificates();
  using renewed = await testCertificates();
  const config = listenerConfig({ ...files.settings, tls_auto_reload: true, tls_auto_reload_interval: '1m' });
  assert.equal(config.tls?.reloadMs, 60_000);
  await using edge = await openEdge({ settings: files.settings });
  edge.listener.reload({ ...config, tls: { ...config.tls, reloadMs: POLL_MS } });
  const replace = async (file: 'certFile' | 'keyFile', logged: string) => {
    rmSync(files[file]);
    copyFileSync(renewed[file], files[file]);
    while (!edge.env.log.lines.some(({ message }) => message.startsWith(logged))) await pause(POLL_MS);
    return [await shakesHands(edge.port, { ca: files.ca }), await shakesHands(edge.port, { ca: renewed.ca })];
  };
  assert.deepEqual(await replace('certFile', 'could not reload the changed TLS files'), [true, false]);
  assert.deepEqual(await replace('keyFile', 'reloaded the changed TLS files'), [false, true]);
});

test('tls_key_exchange_preferences offers only the named key exchanges, also after a reload', async () => {
  using files = await testCertificates();
  const exchanges = {
    CurveP256: 'P-256',
    CurveP384: 'P-384',
    CurveP521: 'P-521',
    X25519: 'X25519',
    X25519MLKEM768: 'X25519MLKEM768',
    SecP256r1MLKEM768: 'SecP256r1MLKEM768',
    SecP384r1MLKEM1024: 'SecP384r1MLKEM1024',
    MLKEM1024: 'MLKEM1024',
  };
  await using edge = await openEdge({ settings: files.settings });
  for (const [name, wanted] of Object.entries(exchanges)) {
    edge.listener.reload(listenerConfig({ ...files.settings, tls_key_exchange_preferences: [name] }));
    const taken = [];
    for (const ecdhCurve of Object.values(exchanges))
      if (await shakesHands(edge.port, { ca: files.ca, ecdhCurve })) taken.push(ecdhCurve);
    assert.deepEqual(taken, [wanted]);
  }
});

test('metrics_path is a second path of the metrics, on a listener with the role metrics_only', async () => {
  await using edge = await openEdge({
    settings: { role: 'metrics_only', telemetry: { metrics_path: '/metrics' } },
  });
  const statuses = [];
  for (const path of ['/metrics?format=prometheus', '/v1/sys/metrics', '/metrics/a', '/v1/sys/health'])
    statuses.push((await exchange(edge.port, 'GET', path))?.status);
  assert.deepEqual(statuses, [200, 200, 404, 404]);
  assert.deepEqual(
    [edge.requests[0]?.path, edge.requests[0]?.query['format']],
    ['sys/metrics', ['prometheus']],
  );
});

test('http_idle_timeout ends an idle connection, and http_write_timeout one that gets no response', async () => {
  await using idling = await openEdge({ settings: { http_idle_timeout: '100ms' } });
  await using silent = await openEdge({
    settings: { http_write_timeout: '100ms' },
    handle: () => new Promise(() => {}),
  });
  const statuses = [idling, silent].map(async ({ port }) => {
    using client = new RawClient(port);
    client.send(['GET /v1/a HTTP/1.1', 'Host: localhost', '']);
    await client.ended();
    return (await client.answer())?.status;
  });
  assert.deepEqual(await Promise.all(statuses), [200, undefined]);
});

test('socket_user and socket_group own a unix socket', async () => {
  using files = await testCertificates();
  const address = join(files.folder, 'api.sock');
  await using edge = await openEdge();
  const listener = await openUnixListener(edge, { address, socket_user: '4711', socket_group: '4712' });
  const { uid, gid } = statSync(address);
  await listener.close(0);
  assert.deepEqual([uid, gid], [4711, 4712]);
});
