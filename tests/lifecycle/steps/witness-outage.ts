/** The witness fails for longer than the write lease lasts. The primary refuses no write, and nobody is promoted. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { obstacleUnlessArmed, TIMING, untilReported } from '../auto-failover.ts';
import type { Step } from '../step.ts';

const PAUSE_MS = 250;

export const witnessOutage: Step = {
  name: 'witness-outage',
  obstacle: (now, { production }) =>
    production ? 'the witness has no injected faults' : obstacleUnlessArmed(now),
  async run(deployment, random) {
    const { primary, clients, thirdSite } = deployment;
    assert.ok(thirdSite);
    const server = await primary.active();
    thirdSite.witness.faults.plan([], random.pick(['hang', 'reset', 'fail'] as const));
    for (
      const end = performance.now() + (TIMING.ttl + 1) * 1000;
      performance.now() < end;
      await pause(PAUSE_MS)
    ) {
      const name = clients.newName('outage');
      const { status, text } = await server.call('POST', `secret/data/${name}`, { data: { value: name } });
      assert.ok(status === 200, `${server.node.name}: a write failed without the witness: ${status} ${text}`);
      clients.model.wrote({ kind: 'secret', mount: 'secret', name }, name);
    }
    await untilReported(deployment, { witness: { state: 'unreachable' } });
    thirdSite.witness.faults.plan([]);
    await untilReported(deployment, { witness: { state: 'reachable' } });
  },
};
