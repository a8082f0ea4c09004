/** Socket and syslog audit devices on real servers. */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { join } from 'node:path';
import { test } from 'node:test';
import { Collector } from '../../../server/src/testing/collector.ts';
import { joinPerformanceSet, type Site, startPair, startSite } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';

/** Makes a request on `site` that nothing else makes, and waits for both of its lines. */
async function expectLogged(site: Site, name: string, ...collectors: readonly Collector[]): Promise<void> {
  assert.equal(await site.statusOf(`cubbyhole/${name}`, 'wrong'), 403);
  for (const { lines } of collectors)
    await until(
      `${name} is logged`,
      async () => lines.filter((line) => line.includes(`cubbyhole/${name}`)).length === 2,
    );
}

test('both devices keep working after a promotion, and readiness knows when their collector is down', async (t) => {
  const { a, b } = await startPair(t);
  const [tcp, agent] = [await Collector.start(t), await Collector.start(t, join(a.node.folder, 'log'))];
  await a.command('audit', 'enable', 'socket', `address=${tcp.address}`);
  await a.command('audit', 'enable', 'syslog', `address=${agent.address}`);
  await expectLogged(a, 'before', tcp, agent);
  await settled(a, b);
  await a.node.stop('SIGKILL');
  await Promise.all([tcp.stop(), agent.stop()]);
  await assert.rejects(b.promote(), /no audit device could be opened.*ECONNREFUSED/);
  await Promise.all([tcp.listen(), agent.listen()]);
  await b.promote();
  await expectLogged(b, 'after', tcp, agent);
});

test('requests fail while the only collector is down, and skip_test enables a device without one', async (t) => {
  const site = await startSite(t, 'lone');
  const collector = await Collector.start(t);
  await collector.stop();
  const enable = (options: object) =>
    site.call('PUT', 'sys/audit/socket', {
      type: 'socket',
      options: { address: collector.address, ...options },
    });
  assert.match((await enable({})).text, /failed test message: could not connect/);
  assert.match((await enable({ skip_test: 'maybe' })).text, /skip_test.* must be true or false/);
  await enable({ skip_test: 'true', socket_type: '' });
  assert.equal(await site.statusOf('sys/mounts'), 500);
  await collector.listen();
  await until('it serves again', async () => (await site.statusOf('sys/mounts')) === 200);
  await expectLogged(site, 'back', collector);
  await collector.stop();
  await until('it refuses', async () => (await site.statusOf('sys/mounts')) === 500);
  await collector.listen();
  await until('it reconnects', async () => (await site.statusOf('sys/mounts')) === 200);
});

test('an import brings a socket device, and a performance secondary logs to it', async (t) => {
  const [source, primary, secondary] = await Promise.all([
    startSite(t, 'source'),
    startSite(t, 'eu'),
    startSite(t, 'us'),
  ]);
  const collector = await Collector.start(t);
  await source.must('PUT', 'sys/audit/siem', { type: 'socket', options: { address: collector.address } });
  const from = [`-source-address=${source.node.address}`, `-source-ca-cert=${source.node.tls.caFile}`];
  const env = { VAULT_SOURCE_TOKEN: source.rootToken };
  assert.equal((await primary.cli(['operator', 'import', ...from], { env })).status, 0);
  await expectLogged(primary, 'imported', collector);
  await joinPerformanceSet(primary, secondary);
  await expectLogged(secondary, 'in-the-region', collector);
});

test('on request workers, an entry that exceeds a datagram fails only its own request', async (t) => {
  const site = await startSite(t, 'workers', { extraConfig: 'request_workers = 2' });
  const collector = createSocket('udp4').bind(0, '127.0.0.1');
  t.after(() => collector.close());
  await once(collector, 'listening');
  const options = { address: `127.0.0.1:${collector.address().port}`, socket_type: 'udp' };
  await site.must('PUT', 'sys/audit/udp', { type: 'socket', options });
  const large = { values: Array(1000).fill('v') };
  const statuses = await Promise.all(
    Array.from(
      { length: 120 },
      async (_, n) => (await site.call('PUT', `cubbyhole/${n}`, n % 4 === 0 ? large : { a: 'b' })).status,
    ),
  );
  assert.deepEqual(
    statuses,
    statuses.map((_, n) => (n % 4 === 0 ? 500 : 204)),
  );
});
