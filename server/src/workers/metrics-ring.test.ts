import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createMetrics } from '../process/metrics.ts';
import { systemClock } from '../process/system-env.ts';
import { MetricsReader, MetricsWriter } from './metrics-ring.ts';

test('every measurement arrives once, also when the ring is full or has wrapped around', () => {
  const registry = createMetrics({ clock: systemClock() });
  const reader = new MetricsReader(registry);
  const writer = new MetricsWriter(reader.channel);
  for (const count of [3, 9000, 5000]) {
    for (let at = 0; at < count; at++) {
      writer.increment('vault.a', 2, { mount: at % 2 === 0 ? 'x' : 'y' });
      writer.sample('vault.b', 0.5, undefined, 2);
    }
    reader.drain();
  }
  reader.close();
  assert.deepEqual(
    registry.series().map(({ name, labels, total }) => [name, labels['mount'], total.count, total.sum]),
    [
      ['vault.a', 'x', 7002, 14_004],
      ['vault.a', 'y', 7001, 14_002],
      ['vault.b', undefined, 28_006, 14_003],
    ],
  );
});
