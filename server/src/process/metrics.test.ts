import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '@holdfast/core/base/testing/env';
import { createMetrics, type Measurement, OVERFLOWS } from './metrics.ts';
import { metricsSummary } from './metrics-json.ts';
import { reportRuntime } from './open-metrics.ts';
import { prometheusText } from './prometheus-text.ts';
import { CHOSEN_LENGTH_MAX, CHOSEN_SERIES_MAX, METRICS_SERIES_MAX } from './series-budget.ts';

test('counters, gauges and summaries read as Prometheus text', () => {
  const metrics = createMetrics({ clock: testEnv().clock });
  metrics.increment('vault.audit.log_request_failure');
  metrics.increment('vault.audit.log_request_failure', 2);
  metrics.gauge('vault.core.unsealed', 0);
  metrics.gauge('vault.core.unsealed', 1);
  for (const value of [1, 2, 3, 4]) metrics.sample('vault.core.handle_request', value);
  metrics.increment('vault.route.create', 1, { mount: 'secret/', cluster: 'a"b\\c\nd' });
  assert.equal(
    prometheusText(metrics),
    `# HELP vault_audit_log_request_failure vault_audit_log_request_failure
# TYPE vault_audit_log_request_failure counter
vault_audit_log_request_failure 3
# HELP vault_core_handle_request vault_core_handle_request
# TYPE vault_core_handle_request summary
vault_core_handle_request{quantile="0.5"} 2
vault_core_handle_request{quantile="0.9"} 4
vault_core_handle_request{quantile="0.99"} 4
vault_core_handle_request_sum 10
vault_core_handle_request_count 4
# HELP vault_core_unsealed vault_core_unsealed
# TYPE vault_core_unsealed gauge
vault_core_unsealed{cluster=""} 1
# HELP vault_route_create vault_route_create
# TYPE vault_route_create counter
vault_route_create{mount="secret/",cluster="a\\"b\\\\c\\nd"} 1
`,
  );
});

test('quantiles decay, sums and counts do not', async () => {
  const { clock } = testEnv();
  const metrics = createMetrics({ clock });
  metrics.sample('vault.a', 100);
  await clock.advance(10_000);
  metrics.sample('vault.a', 1);
  assert.match(prometheusText(metrics), /quantile="0\.99"\} 100\n/);
  await clock.advance(10_000);
  assert.match(prometheusText(metrics), /quantile="0\.99"\} 1\n/);
  await clock.advance(10_000);
  const text = prometheusText(metrics);
  assert.match(text, /quantile="0\.99"\} NaN\n/);
  assert.match(text, /vault_a_sum 101\nvault_a_count 2\n/);
});

test('series differ by labels, whatever their order', () => {
  const metrics = createMetrics({ clock: testEnv().clock });
  metrics.increment('vault.a', 1, { x: '1', y: '2' });
  metrics.increment('vault.a', 1, { y: '2', x: '1' });
  metrics.increment('vault.a', 1, { x: '2', y: '1' });
  const lines = prometheusText(metrics)
    .split('\n')
    .filter((line) => line.startsWith('vault_a{'));
  assert.deepEqual(lines, ['vault_a{x="1",y="2"} 2', 'vault_a{x="2",y="1"} 1']);
});

test('names that Prometheus forbids are cleaned, and one name keeps one type', () => {
  const metrics = createMetrics({ clock: testEnv().clock });
  metrics.gauge('vault.a-b c/d', 1, { 'x-y': 'z' });
  metrics.increment('vault.same');
  metrics.gauge('vault_same', 5);
  const text = prometheusText(metrics);
  assert.match(text, /^vault_a_b_c_d\{x_y="z"\} 1$/m);
  assert.equal(text.match(/# TYPE vault_same /g)?.length, 1);
});

test('the JSON form has the fields of go-metrics', async () => {
  const { clock } = testEnv();
  const metrics = createMetrics({ clock });
  metrics.gauge('vault.core.unsealed', 1, { cluster: 'c' });
  for (const value of [2, 4]) metrics.sample('vault.core.handle_request', value);
  metrics.increment('vault.hits', 5);
  const expected = {
    Timestamp: '2024-01-01 00:00:00 +0000 UTC',
    Gauges: [{ Name: 'vault.core.unsealed', Value: 1, Labels: { cluster: 'c' } }],
    Points: [],
    Counters: [
      { Name: 'vault.hits', Count: 1, Rate: 0.5, Sum: 5, Min: 5, Max: 5, Mean: 5, Stddev: 0, Labels: {} },
    ],
    Samples: [
      {
        Name: 'vault.core.handle_request',
        Count: 2,
        Rate: 0.6,
        Sum: 6,
        Min: 2,
        Max: 4,
        Mean: 3,
        Stddev: Math.SQRT2,
        Labels: {},
      },
    ],
  };
  assert.deepEqual(metricsSummary(metrics), expected);
  await clock.advance(10_000);
  metrics.increment('vault.hits', 7);
  assert.deepEqual(metricsSummary(metrics), expected, 'the finished interval is shown, not the running one');
  await clock.advance(10_000);
  const next = metricsSummary(metrics);
  assert.deepEqual(
    [next.Timestamp, next.Counters[0]?.Sum, next.Samples],
    ['2024-01-01 00:00:10 +0000 UTC', 7, []],
  );
});

test('a series that is not reported for the retention time is forgotten, a gauge after 20 minutes at least', async () => {
  const { clock } = testEnv();
  const metrics = createMetrics({ clock, retentionMs: 60_000 });
  metrics.gauge('vault.gauge', 1);
  metrics.increment('vault.old', 1);
  await clock.advance(40_000);
  metrics.increment('vault.new', 1);
  await clock.advance(30_000);
  assert.deepEqual(
    metrics.series().map((series) => series.name),
    ['vault.gauge', 'vault.new'],
  );
  await clock.advance(1_180_000);
  metrics.increment('vault.new', 1);
  assert.deepEqual(
    metrics.series().map((series) => series.name),
    ['vault.new'],
  );
});

test("the cluster's name labels the metrics that have it in Vault, and leaves no stale series", () => {
  const metrics = createMetrics({ clock: testEnv().clock });
  const shown = () => prometheusText(metrics).match(/^vault.*$/gm);
  metrics.gauge('vault.core.unsealed', 0);
  metrics.gauge('vault.expire.num_leases', 1);
  assert.deepEqual(shown(), ['vault_core_unsealed{cluster=""} 0', 'vault_expire_num_leases 1']);
  metrics.gauge('vault.core.unsealed', 1, { cluster: 'east' });
  metrics.increment('vault.token.creation', 1, { auth_method: 'token' });
  assert.deepEqual(shown(), [
    'vault_core_unsealed{cluster="east"} 1',
    'vault_expire_num_leases 1',
    'vault_token_creation{cluster="east",auth_method="token"} 1',
  ]);
});

test('the prefix replaces the leading vault and nothing else', () => {
  const metrics = createMetrics({ clock: testEnv().clock, prefix: 'hf' });
  metrics.gauge('vault.core.vault.x', 1);
  metrics.gauge('vaulted.x', 1);
  assert.deepEqual(
    metrics.series().map((series) => series.name),
    ['hf.core.vault.x', 'vaulted.x'],
  );
});

test('labels from outside cannot fill the memory', () => {
  const metrics = createMetrics({ clock: testEnv().clock });
  for (let i = 0; i < METRICS_SERIES_MAX + 100; i++) metrics.increment('vault.a', 1, { i: String(i) });
  assert.equal(metrics.series().length, METRICS_SERIES_MAX);
});

test('the series of many mounts leave capacity for others', () => {
  const metrics = createMetrics({ clock: testEnv().clock });
  for (let i = 0; i < METRICS_SERIES_MAX; i++) metrics.sample(`vault.route.read.m${i}/`, 1);
  metrics.increment('vault.audit.log_request_failure');
  assert.ok(metrics.series().some(({ name }) => name === 'vault.audit.log_request_failure'));
});

test('a tenant gets a share of the series, and what is over it is folded, also for a collector', () => {
  const metrics = createMetrics({ clock: testEnv().clock });
  const pushed = new Set<string>();
  metrics.onRecord(({ name, labels }: Measurement) => pushed.add(name + JSON.stringify(labels)));
  const use = (namespace: string) => {
    metrics.increment('vault.token.creation', 1, { namespace, token_type: 'batch' });
    metrics.sample(`vault.route.read.${namespace}/kv/`, 2);
    metrics.gauge('vault.token.count', 1, { namespace });
  };
  for (let i = 0; i < METRICS_SERIES_MAX; i++) use(`shop/p${i}`);
  assert.ok(metrics.series().length <= CHOSEN_SERIES_MAX / 2 + 3);
  assert.equal(pushed.size, metrics.series().length);
  const created = metrics.peek('vault.token.creation');
  assert.equal(
    created.reduce((sum, { total }) => sum + total.sum, 0),
    METRICS_SERIES_MAX,
  );
  assert.deepEqual(created.at(-1)?.labels, { namespace: '_overflow', token_type: '_overflow' });
  assert.ok((metrics.peek(OVERFLOWS)[0]?.total.sum ?? 0) > 2 * METRICS_SERIES_MAX);

  use('bank');
  const text = prometheusText(metrics);
  assert.match(text, /^vault_token_creation\{.*namespace="bank".* 1$/m);
  assert.match(text, /^vault_route_read_bank_kv__count 1$/m);
  assert.match(text, /^vault_route_read__overflow_count 9250$/m);
});

test("the server's own series fit after any number of tenants, mounts and quotas", () => {
  const metrics = createMetrics({ clock: testEnv().clock });
  for (let i = 0; i < METRICS_SERIES_MAX; i++) {
    metrics.increment('vault.expire.lease_expiration', 1, { namespace: `t${i}` });
    metrics.gauge('secrets.pki.total_certificates_stored', 1, { mount_point: `pki${i}/` });
    metrics.increment('vault.quota.rate_limit.violation', 1, { name: `q${i}` });
    metrics.sample(`vault.route.read.m${i}/`, 1);
  }
  for (let i = 0; i < 1500; i++) metrics.gauge('holdfast.backup.failing', 1, { name: `b${i}` });
  assert.equal(metrics.peek('holdfast.backup.failing').length, 1500);
});

test('a long name or label gets no series, and an expired series returns its place', async () => {
  const { clock } = testEnv();
  const metrics = createMetrics({ clock, retentionMs: 1000 });
  const long = 'x'.repeat(CHOSEN_LENGTH_MAX + 1);
  metrics.increment('vault.token.creation', 1, { namespace: 'shop', mount_point: long });
  metrics.sample(`vault.route.read.${long}/`, 1);
  assert.doesNotMatch(prometheusText(metrics), /xxx/);
  for (let i = 0; i < METRICS_SERIES_MAX; i++) metrics.increment('vault.a', 1, { namespace: `shop/${i}` });
  await clock.advance(60_000);
  assert.deepEqual(metrics.series(), []);
  metrics.increment('vault.a', 1, { namespace: 'shop/new' });
  assert.deepEqual(
    metrics.series().map(({ labels }) => labels),
    [{ namespace: 'shop/new' }],
  );
});

test('values that are no numbers are dropped', () => {
  const metrics = createMetrics({ clock: testEnv().clock });
  metrics.gauge('vault.a', Number.NaN);
  metrics.sample('vault.a', Number.POSITIVE_INFINITY);
  assert.deepEqual(metrics.series(), []);
});

test('the running process is measured when metrics are read', () => {
  const metrics = createMetrics({ clock: testEnv().clock });
  reportRuntime(metrics);
  const text = prometheusText(metrics);
  for (const name of ['vault_runtime_alloc_bytes', 'vault_runtime_sys_bytes']) {
    assert.match(text, new RegExp(`^${name} [1-9]\\d+$`, 'm'));
  }
  const reading = (name: string) => Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(text)?.[1]);
  assert.ok(reading('process_cpu_seconds_total') > 0);
  assert.ok(reading('process_resident_memory_bytes') > 1_000_000);
  assert.equal(reading('process_start_time_seconds'), performance.timeOrigin / 1000);
});

test('a declared counter starts at 0, and outlasts the retention time', async () => {
  const { clock } = testEnv();
  const metrics = createMetrics({ clock, retentionMs: 30_000 });
  metrics.declare('counter', 'vault.failures');
  assert.match(prometheusText(metrics), /^vault_failures 0$/m);
  metrics.increment('vault.failures');
  await clock.advance(60_000);
  assert.match(prometheusText(metrics), /^vault_failures 1$/m);
});

test('a withdrawn gauge is absent until it is set again, under any prefix', () => {
  const metrics = createMetrics({ clock: testEnv().clock, prefix: 'x' });
  const shown = () => prometheusText(metrics).match(/^x.*/gm);
  const one = Object.freeze({ id: '1' });
  metrics.gauge('vault.a', 1, one);
  metrics.gauge('vault.a', 2, { id: '2' });
  metrics.gauge('vault.b', 3);
  metrics.increment('vault.c');
  metrics.withdraw(/^vault\./, one);
  assert.deepEqual(shown(), ['x_a{id="2"} 2', 'x_b 3', 'x_c 1']);
  metrics.withdraw(/^vault\./);
  metrics.gauge('vault.a', 4, one);
  metrics.gauge('vault.b', 5);
  assert.deepEqual(shown(), ['x_a{id="1"} 4', 'x_b 5', 'x_c 1']);
});

test('a step of the wall clock expires no series', () => {
  const { clock } = testEnv();
  const metrics = createMetrics({ clock, retentionMs: 30_000 });
  metrics.increment('vault.failures');
  clock.setNow(clock.now() + 86_400_000);
  assert.match(prometheusText(metrics), /^vault_failures 1$/m);
});
