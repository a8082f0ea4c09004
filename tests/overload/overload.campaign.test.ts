/** No caller can stop a node: see README.md. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SEED, sized } from '../../tools/campaign.ts';
import { needPrograms } from '../../tools/need.ts';
import { Random } from '../chaos/random.ts';
import { isolate } from '../isolation.ts';
import { CappedNode } from './capped-node.ts';
import { FULL, floodOf, generatedFlood, knownFloods, PROBE } from './floods.ts';
import { PATTERNS } from './patterns.ts';
import { operations } from './requests.ts';
import { CALLERS } from './tenant.ts';

// An administrator's requests configure servers to call.
isolate(() => needPrograms('prlimit'));

/** The share of the operations that are flooded, and of those that get the full volume. */
const FLOODED = sized({ gate: 1 / 20, proof: 1 / 20, full: 1 });
const PATTERNS_TRIED = sized({ gate: 1 / 5, proof: 1 / 5, full: 1 });
const FULL_CHANCE = 1 / 20;
/** Its administrator's requests also delete a tenant's mounts and tokens. */
const OPERATIONS_PER_TENANT = 20;

test('the floods that once ended a server leave it serving', async (t) => {
  const node = await CappedNode.start(t);
  for (const flood of knownFloods(await node.furnishedTenant())) t.diagnostic(await node.endure(flood));
  await node.assertIntact();
});

test('the most expensive requests to every endpoint leave a server serving', async (t) => {
  const random = new Random(SEED);
  const node = await CappedNode.start(t);
  const flooded = (await operations())
    .filter(() => random.chance(FLOODED))
    .map((operation) => ({ operation, order: random.next() }))
    .sort((one, other) => one.order - other.order);
  let tenant = await node.furnishedTenant();
  for (const [at, { operation }] of flooded.entries()) {
    if ((at + 1) % OPERATIONS_PER_TENANT === 0) tenant = await node.furnishedTenant();
    const volume = random.chance(FULL_CHANCE) ? FULL : PROBE;
    const floods = CALLERS.map((caller) => generatedFlood(operation, tenant, caller, volume, random));
    t.diagnostic(await node.endure(...floods));
  }
  await node.assertIntact();
});

test("requests that multiply a tenant's patterns leave a server serving", async (t) => {
  const random = new Random(SEED);
  const node = await CappedNode.start(t);
  for (const { name, setup, status = 413 } of PATTERNS.filter(() => random.chance(PATTERNS_TRIED))) {
    const { namespace, tokens } = await node.emptyTenant();
    const call = node.as(tokens.administrator);
    const prepared = await setup((method, path, body) => call(method, `${namespace}/${path}`, body)).catch(
      // A client error has refused the setup, which is a bound too.
      (error: unknown) => (error instanceof assert.AssertionError ? error : Promise.reject(error)),
    );
    if (prepared instanceof Error) {
      assert.match(prepared.message, new RegExp(`: (?:${status}|429) `), name);
      continue;
    }
    const { method, path, body, token = tokens.administrator } = prepared;
    const request = {
      shape: name,
      method,
      path,
      headers: [`X-Vault-Namespace: ${namespace}`],
      ...(body !== undefined && { body: JSON.stringify(body) }),
    };
    t.diagnostic(await node.endure(floodOf(request, token, 'burst', PROBE)));
  }
  await node.assertIntact();
});
