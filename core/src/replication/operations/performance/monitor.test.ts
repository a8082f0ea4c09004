import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../base/bytes.ts';
import { testDevice } from '../../../model/audit/testing/device.ts';
import type { Json } from '../../../model/logical/request.ts';
import { performanceStatus, Regions } from '../../../testing/regions.ts';
import { DR, PERFORMANCE, type Site } from '../../../testing/sites.ts';
import { PERFORMANCE_ALPN } from '../../link/network.ts';

const verdict = (site: Site) => site.read(`${PERFORMANCE}/readiness`);
const findings = async (site: Site) =>
  (await verdict(site)).rows('data.checks', 'name', 'state').filter((row) => !row.endsWith(' go'));
const events = async (site: Site) => (await site.read(`${PERFORMANCE}/events`)).rows('data.events', 'kind');

test('readiness, history and gauges follow an outage, a filter and a promotion', async () => {
  const { regions, a, b, clock } = await Regions.joined();
  await clock.advance(2100);
  assert.deepEqual([await findings(a), await findings(b)], [[], []]);
  assert.equal((await verdict(b)).at('data.can_take_over'), true);
  await b.write('sys/mounts/eu', { type: 'kv', local: true });
  await a.write('sys/mounts/eu', { type: 'kv' });
  await a.write(`${PERFORMANCE}/primary/paths-filter/b`, { mode: 'deny', paths: ['kv/'] });
  await regions.inStep(a, b);
  await clock.advance(1100);
  regions.network.cut(a.address, b.address);
  await clock.advance(12_000);
  assert.deepEqual(await findings(b), [
    'link warn',
    'lag warn',
    'filter stop',
    'equality warn',
    'mounts warn',
  ]);
  assert.deepEqual(await findings(a), ['link warn', 'lag warn', 'equality warn']);
  assert.ok(Number((await b.read('sys/health')).at('replication_primary_canary_age_ms')) >= 12_000);
  assert.equal((await a.read(`${PERFORMANCE}/lag`)).at('data.standbys.0.name'), 'b');

  await regions.settle(a.vault.close());
  await clock.advance(5000);
  const gauge = (name: string) => regions.env.metrics.value(`vault.${name}`);
  assert.equal(gauge('replication.performance.connected'), 0);
  assert.ok(Number(gauge('replication.performance.lag_seconds')) >= 12);
  assert.equal((await verdict(b)).at('data.can_take_over'), false);
  const promoted = await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`, { force: true }));
  assert.match(
    promoted.text('warnings'),
    /writes of the last \d+ s may be missing.*check filter.*check mounts eu/,
  );
  assert.deepEqual((await events(b)).slice(-3), ['primary-heard', 'primary-silent', 'promoted']);
});

test('each of four clusters shows both kinds of link', async () => {
  const { regions, a, b, clock } = await Regions.joined();
  const [c, d] = [await regions.add('c'), await regions.add('d')];
  for (const [primary, secondary] of [
    [a, c],
    [b, d],
  ] as const) {
    await regions.settle(primary.write(`${DR}/primary/enable`));
    await regions.enable(primary, secondary);
  }
  await clock.advance(8000);
  for (const site of [a, b, c, d]) {
    const topology = await regions.settle(site.read('sys/replication/topology'));
    assert.deepEqual(topology.rows('data.clusters', 'api_address', 'performance_mode', 'dr_mode'), [
      'https://a.test:8200 primary primary',
      'https://c.test:8200 primary secondary',
      'https://b.test:8200 secondary primary',
      'https://d.test:8200 secondary secondary',
    ]);
    assert.deepEqual(topology.rows('data.links', 'kind', 'from', 'to'), [
      'dr 0 1',
      'performance 0 2',
      'dr 2 3',
    ]);
    assert.equal(topology.rows('data.clusters', 'this_cluster').indexOf('true'), [a, c, b, d].indexOf(site));
    if (site === a || site === b)
      assert.deepEqual(topology.rows('data.links', 'connected'), ['true', 'true', 'true']);
  }
});

test('recover, reindex and merkle-check work without DR, and a secondary repairs a damaged entry', async () => {
  const { regions, a, b, clock } = await Regions.joined((primary) =>
    primary.write('sys/policy/kept', { policy: '#' }),
  );
  for (const site of [a, b]) {
    await regions.settle(site.write('sys/replication/recover'));
    await site.write(`${PERFORMANCE}/reindex`);
    await regions.until(
      'reindexed',
      async () => (await performanceStatus(site))('last_reindex_epoch') !== '0',
    );
  }
  await regions.inStep(a, b);
  const [key] = [...b.disk.rows.entries('g/', 'g0')].find(([row]) => /shared\/.*\/kept$/.test(row)) ?? [];
  assert.ok(key !== undefined);
  b.disk.rows.set(key, utf8('damaged'));
  const checked = await regions.settle(b.write('sys/replication/merkle-check'));
  assert.match(checked.text('warnings'), /fetched from the primary/);
  assert.equal(checked.at('data.merkle_corruption_report.corrupted_root'), true);
  await clock.advance(3000);
  await regions.inStep(a, b);
  assert.equal((await b.read('sys/policy/kept')).at('data.rules'), '#');
  await regions.settle(b.write('sys/replication/merkle-check'));
  const status = await performanceStatus(b);
  assert.deepEqual([status('corrupted_merkle_tree'), status('stranded_sets')], [false, 0]);
  assert.match(String(status('merkle_root')), /^[0-9a-f]{40}$/);
});

test('a damaged secondary that cannot repair itself is not ready for a promotion', async () => {
  const { regions, a, b, clock } = await Regions.joined((a) => a.write('sys/policy/kept', { policy: '#' }));
  regions.openAuditDevice = async () => testDevice(async () => undefined);
  await b.write('sys/audit/file', { type: 'file', local: true, options: { file_path: '/audit.log' } });
  regions.network.cut(a.address, b.address);
  const [key] = [...b.disk.rows.entries('g/', 'g0')].find(([row]) => /shared\/.*\/kept$/.test(row)) ?? [];
  assert.ok(key !== undefined);
  b.disk.rows.set(key, utf8('damaged'));
  await regions.settle(b.write('sys/replication/merkle-check'));
  await clock.advance(1100);
  assert.ok((await findings(b)).includes('storage stop'));
  assert.equal((await verdict(b)).at('data.can_take_over'), false);
});

test('the doctor checks the performance link before and after enabling, and spends no token', async () => {
  const { regions, a, b } = await Regions.joined();
  const setId = (await performanceStatus(a))('cluster_id');
  const certificate = { subject: `primary-${setId}`, issuer: `rep-${setId}`, names: '', pin: 'another key' };
  const validity = {
    protocol: 'TLSv1.3',
    notBefore: 0,
    notAfter: Number.POSITIVE_INFINITY,
    distrust: undefined,
  };
  regions.prober = {
    traceApi: async () => ({ addresses: ['a.test'], connectMs: 1 }),
    traceCluster: async (_, alpn) => ({
      addresses: ['a.test'],
      handshake: { ...certificate, ...validity, alpn },
    }),
    async read(_, path, token = '') {
      const answer = await a.send('read', path, {}, token);
      return { status: answer.status, body: answer.json, via: '' };
    },
  };
  await b.restart();
  await regions.settle(b.write('sys/unseal', { key: a.keys.unseal }));
  const c = await regions.add('c');
  const hops = async (site: Site, body: Json) =>
    (await site.write(`${PERFORMANCE}/doctor`, body)).rows('data.hops', 'hop', 'state', 'reason').join('\n');
  const token = await regions.activationToken(a, 'c');
  const before = await hops(c, { token });
  assert.match(before, /role go .* is a performance primary.*version go.*token go/s);
  assert.match(before, new RegExp(`alpn go The port speaks ${PERFORMANCE_ALPN}`));
  await regions.settle(c.write(`${PERFORMANCE}/secondary/enable`, { token }));
  assert.match(await hops(b, {}), /certificate stop Another primary of this set/);
});
