import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { hostname } from 'node:os';
import { type TestContext, test } from 'node:test';
import { parseConfig } from '../../config/load.ts';
import { systemEnv } from '../../testing/system-env.ts';
import { createMetrics } from '../metrics.ts';
import { pushMetrics } from './push.ts';

/** Pushes one gauge again and again: the first ones come before the socket is open. */
function push(t: TestContext, lines: string): void {
  const text = `storage "inmem" {}\nlistener "tcp" { tls_disable = true }\ntelemetry {\n${lines}\n}`;
  const { telemetry } = parseConfig([{ file: 'c.hcl', text }], {});
  const env = systemEnv();
  const registry = createMetrics({ clock: env.clock });
  const stop = pushMetrics(telemetry, registry, env, () => undefined);
  const timer = setInterval(() => registry.gauge('vault.core.unsealed', 1, { cluster: 'east' }), 5);
  t.after(() => {
    clearInterval(timer);
    stop();
  });
}

test('statsd and DogStatsD get datagrams', async (t) => {
  for (const [settings, line] of [
    ['statsd_address = ":PORT"', `vault.${hostname()}.core.unsealed.east:1.000000|g`],
    ['statsd_address = "127.0.0.1:PORT"\ndisable_hostname = true', 'vault.core.unsealed.east:1.000000|g'],
    [
      'dogstatsd_addr = "localhost:PORT"\ndogstatsd_tags = ["a:b"]',
      'vault.core.unsealed:1|g|#a:b,cluster:east',
    ],
  ] as const) {
    const collector = createSocket('udp4').bind(0, '127.0.0.1');
    t.after(() => collector.close());
    await once(collector, 'listening');
    push(t, settings.replace('PORT', String(collector.address().port)));
    const [packet] = await once(collector, 'message');
    assert.equal(String(packet).split('\n')[0], line);
  }
});

test('statsite gets a stream', async (t) => {
  const collector = createServer().listen(0, '127.0.0.1');
  t.after(() => collector.close());
  await once(collector, 'listening');
  const { port } = collector.address() as AddressInfo;
  push(t, `statsite_address = "127.0.0.1:${port}"\ndisable_hostname = true`);
  const [socket] = await once(collector, 'connection');
  const [data] = await once(socket, 'data');
  assert.match(String(data), /^vault\.core\.unsealed\.east:1\.000000\|g\n/);
});
