/** A cluster of three nodes loses its active one in every way, under clients that write to all of them. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Site } from '../../../tools/cluster/builder.ts';
import { healthOf, until } from '../../../tools/cluster/node.ts';
import { startPostgresqlCluster } from '../../../tools/cluster/postgresql.ts';
import { assertIntact } from './handover.ts';
import { Writers } from './writers.ts';

const NODES = 3;
/** Between two events. */
const WRITES = 40;
const WRITERS = 6;

/** Each way in which a cluster loses its active node, and how that one comes back. */
const LOSSES: Readonly<Record<string, (active: Site) => Promise<() => Promise<void> | void>>> = {
  'is killed': async (active) => {
    await active.node.stop('SIGKILL');
    return () => active.resume();
  },
  'steps down': async (active) => {
    await active.must('PUT', 'sys/step-down');
    return () => undefined;
  },
  'stands still': async (active) => {
    active.node.signal('SIGSTOP');
    return () => active.node.signal('SIGCONT');
  },
  'is shut down': async (active) => {
    await active.node.stop('SIGTERM');
    return () => active.resume();
  },
  'is sealed': async (active) => {
    await active.must('PUT', 'sys/seal');
    return () => active.unseal();
  },
};

/** Waits until `site` follows another one. */
async function becomesStandby(site: Site): Promise<void> {
  await until(`${site.node.name} stands by`, async () => (await healthOf(site.node)) === 429);
}

test('a lost active node is replaced, and no write is lost or done twice', async (t) => {
  const nodes = await startPostgresqlCluster(t, NODES);
  for (const [how, lose] of Object.entries(LOSSES)) {
    await t.test(`the active node ${how}`, async (step) => {
      const writers = new Writers(step, nodes, WRITERS, how.replaceAll(' ', '-'));
      await writers.reach(WRITES);
      const old = await nodes.serving();
      const back = await lose(old);
      await until('another node is active', async () => (await nodes.serving()) !== old);
      await writers.reach(WRITES);
      await back();
      await becomesStandby(old);
      await writers.reach(WRITES);
      const unknown = await writers.verify(old);
      step.diagnostic(
        `${writers.acknowledged} writes, ${unknown} of unknown fate, longest pause ${writers.longestPauseMs} ms`,
      );
    });
  }
  await t.test('all nodes are started again, one of them unsealed late', async (step) => {
    const writers = new Writers(step, nodes, WRITERS, 'all');
    await writers.reach(WRITES);
    await nodes.stop('SIGKILL');
    await Promise.all(nodes.servers.map(({ node }) => node.start()));
    const [late, ...others] = nodes.servers;
    assert.ok(late !== undefined);
    for (const site of others) await site.unseal();
    await writers.reach(WRITES);
    await late.unseal();
    await becomesStandby(late);
    await writers.reach(WRITES);
    await writers.verify(late);
    await assertIntact(nodes);
  });
});
