import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '@holdfast/core/base/testing/env';
import { parseConfig } from '../../config/load.ts';
import { createMetrics, type Measurement } from '../metrics.ts';
import { dogstatsdFormat, statsdFormat } from './lines.ts';
import { Sink } from './sink.ts';

const COUNT: Measurement = { kind: 'counter', name: 'vault.token.creation', value: 1, labels: {} };

function telemetryOf(lines: string) {
  const text = `storage "inmem" {}\nlistener "tcp" { tls_disable = true }\ntelemetry {\n${lines}\n}`;
  return parseConfig([{ file: 'c.hcl', text }], {});
}

// The expected lines are those of Vault 2.0.1, except that it writes a dot for an empty label.
test('lines have the form of go-metrics', () => {
  const [statsd, dogstatsd] = [statsdFormat('vault', 'vm'), dogstatsdFormat(['env:prod'])];
  for (const [measurement, plain, tagged] of [
    [
      { ...COUNT, labels: { namespace: 'root', mount_point: 'auth/token/' } },
      'vault.token.creation.root.auth/token/:1.000000|c',
      'vault.token.creation:1|c|#env:prod,namespace:root,mount_point:auth/token/',
    ],
    [
      { kind: 'gauge', name: 'vault.core.unsealed', value: 0, labels: { cluster: '' } },
      'vault.vm.core.unsealed:0.000000|g',
      'vault.core.unsealed:0|g|#env:prod,cluster',
    ],
    [
      { kind: 'sample', name: 'vault.core.handle_request', value: 8.22963, labels: {} },
      'vault.core.handle_request:8.229630|ms',
      'vault.core.handle_request:8.229630|ms|#env:prod',
    ],
  ] as const) {
    assert.deepEqual([statsd(measurement), dogstatsd(measurement)], [`${plain}\n`, `${tagged}\n`]);
  }
});

test('a label cannot forge a line, and a negative gauge is not taken for a decrement', () => {
  const forged = { ...COUNT, labels: { mount_point: 'a:1|c\nb,c' } };
  assert.equal(statsdFormat('vault', '')(forged), 'vault.token.creation.a_1_c_b_c:1.000000|c\n');
  assert.equal(dogstatsdFormat([])(forged), 'vault.token.creation:1|c|#mount_point:a_1_c_b_c\n');
  const unknown = { kind: 'gauge', name: 'vault.lag', value: -1, labels: {} } as const;
  assert.equal(statsdFormat('vault', '')(unknown), 'vault.lag:0.000000|g\nvault.lag:-1.000000|g\n');
});

test('packets stay small, and an absent collector costs one warning and its measurements', async () => {
  const env = testEnv();
  const collector = { isUp: false, packets: [] as string[] };
  const open = async () => {
    if (!collector.isUp) throw new Error('connection refused');
    return { send: (packet: string) => void collector.packets.push(packet), close: () => undefined };
  };
  const sink = new Sink({ address: 'collector:8125', format: statsdFormat('vault', ''), open }, env);
  const round = async () => {
    await env.clock.advance(2000);
    await sink.tick();
    for (let count = 0; count < 100; count++) sink.add(COUNT);
  };
  await round();
  await round();
  collector.isUp = true;
  await round();
  sink.close();
  assert.equal(collector.packets.join('').match(/\n/g)?.length, 100);
  assert.ok(collector.packets.every((packet) => packet.length <= 1400));
  assert.deepEqual(
    env.log.lines.map(({ level }) => level),
    ['warn'],
  );
});

test('the longest prefix decides which metrics are scraped and pushed, and each has the host label', () => {
  const kept = (lines: string) => {
    const { filter, prefix } = telemetryOf(lines).telemetry;
    const registry = createMetrics({ clock: testEnv().clock, filter, prefix, labels: { host: 'vm' } });
    const pushed: Measurement[] = [];
    registry.onRecord((measurement) => pushed.push(measurement));
    for (const name of ['core.a', 'expire.a', 'expire.num_leases']) registry.gauge(`vault.${name}`, 1);
    const shown = (all: readonly Measurement[]) => all.map(({ name, labels }) => `${name}@${labels['host']}`);
    assert.deepEqual(shown(pushed), shown(registry.series()));
    return shown(pushed);
  };
  const rules = 'prefix_filter = ["+vault.expire.num", "-vault.expire"]';
  assert.deepEqual(kept(rules), ['vault.core.a@vm', 'vault.expire.num_leases@vm']);
  assert.deepEqual(kept(`${rules}\nfilter_default = false`), ['vault.expire.num_leases@vm']);
  assert.deepEqual(kept('metrics_prefix = "hf"\nprefix_filter = ["-hf.expire"]'), ['hf.core.a@vm']);
});

test('a filter or an address that cannot work stops the start', () => {
  assert.throws(() => telemetryOf('prefix_filter = ["vault.core"]'), /must begin with "\+" or "-"/);
  assert.throws(() => telemetryOf('statsd_address = "udp://a:1"'), /must be host:port/);
  assert.throws(() => telemetryOf('statsd_address = ["a:1"]'), /must be a text/);
  assert.throws(() => telemetryOf('filter_default = "deny"'), /must be true or false/);
});
