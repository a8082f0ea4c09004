/** The machinery of the simulation itself, and the worlds that once failed. `worlds.campaign.slow.test.ts` runs the many worlds. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { FAILOVER_INVARIANTS, INVARIANTS, RAFT_INVARIANTS, SET_INVARIANTS } from './checkers/invariants.ts';
import { scenarioOf } from './profiles.ts';
import { runScenario } from './run.ts';
import { keptSeeds, replayOf } from './seeds.ts';
import type { Scenario } from './world/scenario.ts';

const ALL_INVARIANTS = [...INVARIANTS, ...SET_INVARIANTS, ...RAFT_INVARIANTS, ...FAILOVER_INVARIANTS];

/** Runs a scenario, asserts that no invariant is violated, and returns the hash of its trace. */
async function mustHold(scenario: Scenario): Promise<string> {
  const { violations, lastLines, hash } = await runScenario(scenario);
  const [first] = violations;
  const what = replayOf(scenario);
  assert.equal(first, undefined, `${first?.invariant} ${first?.text}\n${lastLines.join('\n')}\n${what}`);
  return hash;
}

for (const { name, story, scenario } of keptSeeds()) {
  test(`a past failure does not recur, ${name}: ${story}`, async () => {
    await mustHold(scenario);
  });
}

test('the same seed gives the same world, event by event', async () => {
  for (const seed of [1, 7, 42]) {
    const first = await runScenario(scenarioOf(seed));
    const second = await runScenario(scenarioOf(seed));
    assert.equal(first.hash, second.hash, `seed ${seed}`);
    assert.ok(first.events > 100, `seed ${seed} has ${first.events} events`);
  }
});

test('a world whose trace is printed shows the stacks of its errors, and has the same trace', async () => {
  const scenario = scenarioOf(1, 'disk-full-during-promote', 'rows');
  const lines: string[] = [];
  const looked = await runScenario(scenario, (line) => lines.push(line));
  assert.match(lines.join('\n'), /request failed .*\n +at .*world\/disk\.ts:\d+/);
  assert.equal(looked.hash, (await runScenario(scenario)).hash);
});

test('another seed gives another world', async () => {
  assert.notEqual((await runScenario(scenarioOf(1))).hash, (await runScenario(scenarioOf(2))).hash);
});

test('the invariants hold with the real SHA-256 and AES-256-GCM too', async () => {
  for (let seed = 1; seed <= 3; seed++) await mustHold({ ...scenarioOf(seed), realCrypto: true });
});

test('one of the nodes that share a database responds, whatever happens to them and to it', async () => {
  for (const profile of ['nodes', 'database-failover', 'etcd', 'nodes-dr']) {
    const scenario = scenarioOf(1, profile);
    const hash = await mustHold(scenario);
    if (profile === 'database-failover') assert.equal(await mustHold(scenario), hash);
  }
});

test('each DR operation survives a crash, and a failover reports its exact loss', async () => {
  for (const profile of ['switchover', 'failback', 'crash-failover']) await mustHold(scenarioOf(24, profile));
});

test('keys are used only when confirmed, and a lost rekey stops the rejoin', async () => {
  for (const profile of ['synchronous-keys', 'lost-rekey']) await mustHold(scenarioOf(1, profile));
});

test('an armed pair fails over in both directions, and the former primary follows', async () => {
  const { violations, faults } = await runScenario(scenarioOf(3, 'witness'));
  assert.deepEqual(violations, [], replayOf(scenarioOf(3, 'witness')));
  assert.equal(faults['automatic failover'], 2);
});

test('a primary whose nodes cannot audit keeps yielding until its connected secondary serves', async () => {
  await mustHold(scenarioOf(15, 'witness-outages'));
});

test('four clusters with both kinds of link forward writes and converge, standby nodes serve reads, and root keys rotate', async () => {
  for (const [profile, seed, event] of [
    ['performance-dr', 2, 'forwarded write'],
    ['standby-reads', 1, 'read on a standby node'],
    ['root-keys', 1, 'root key rotation'],
  ] as const) {
    const { violations, faults } = await runScenario(scenarioOf(seed, profile));
    assert.deepEqual(violations, [], replayOf(scenarioOf(seed, profile)));
    assert.ok((faults[event] ?? 0) > 0, `${profile} has no ${event}`);
  }
});

test('every invariant from R1 to R63 is watched', () => {
  const watched = ALL_INVARIANTS.map(({ id }) => id);
  const expected = Array.from({ length: 63 }, (_, i) => `R${i + 1}`);
  assert.deepEqual(watched.sort(), expected.sort());
});

test('docs/internals/guarantees.md states every invariant', () => {
  const text = readFileSync(new URL('../../docs/internals/guarantees.md', import.meta.url), 'utf8');
  for (const { id, sentence } of ALL_INVARIANTS) assert.ok(text.includes(sentence), `${id}: ${sentence}`);
});
