/** Vault's five-step guide on the production deployment, while every node and the load balancer are flooded. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { SEED } from '../../../tools/campaign.ts';
import { install } from '../../../tools/cluster/production/install.ts';
import { needBundledEtcd, needEtcd, needPrograms } from '../../../tools/need.ts';
import { Random } from '../../chaos/random.ts';
import { isolate } from '../../isolation.ts';
import { OnCall } from '../../production/on-call.ts';
import { guide } from '../../production/procedures/guide.ts';
import { flood } from '../flood.ts';
import { generatedFlood, knownFloods, PROBE } from '../floods.ts';
import { operations } from '../requests.ts';
import { CALLERS, type Call, createTenant, furnish } from '../tenant.ts';

isolate(() => {
  needPrograms('haproxy');
  needEtcd();
  needBundledEtcd();
  install();
});

const KNOWN_CHANCE = 1 / 8;
/** Six servers and the floods share one machine, and each TLS handshake costs it time on both sides. */
const CONNECTIONS_MAX = 128;
const REST_MS = 100;

test('the five steps succeed under floods, and no acknowledged write is lost', async (t) => {
  const call = await OnCall.start(t);
  const { deployment } = call;
  const active = await call.primary.active();
  const as =
    (token: string): Call =>
    (method, path, body) =>
      active.must(method, path, body, { token });
  const tenant = await createTenant(as(call.primary.token), 'flooded');
  await furnish(tenant, as);

  const ca = readFileSync(deployment.caFile, 'utf8');
  const nodes = deployment.sites.flatMap(({ servers }) => servers.map(({ node }) => node.address));
  const targets = [...nodes, deployment.publicAddress, deployment.publicAddress]
    .map((address) => new URL(address))
    .map(({ hostname, port }) => ({ host: hostname, port: Number(port), ca }));
  const [all, known, random] = [await operations(), knownFloods(tenant), new Random(SEED)];
  let isOver = false;
  let responses = 0;
  const flooding = CALLERS.map(async (caller) => {
    while (!isOver) {
      const plan = random.chance(KNOWN_CHANCE)
        ? random.pick(known)
        : generatedFlood(random.pick(all), tenant, caller, PROBE, random);
      const connections = Math.min(plan.connections, CONNECTIONS_MAX);
      const [statuses] = await flood(random.pick(targets), { ...plan, connections });
      for (const count of statuses?.values() ?? []) responses += count;
      await pause(REST_MS);
    }
  });
  try {
    await guide(call);
    t.diagnostic(`${await call.assertProtected()} acknowledged writes were read back`);
  } catch (error) {
    t.diagnostic(await deployment.logs());
    throw error;
  } finally {
    isOver = true;
    await Promise.all(flooding);
  }
  assert.ok(responses > 0, 'the floods have reached no server');
  t.diagnostic(`the floods have read ${responses} responses`);
});
