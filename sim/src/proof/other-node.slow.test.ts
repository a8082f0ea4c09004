import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hashesUnderOtherNode, OTHER_NODE } from '../other-node.ts';
import { scenarioOf } from '../profiles.ts';
import { runMany } from '../workers.ts';

const WORLDS = 40;

test(`${WORLDS} worlds are the same, event by event, under Node ${OTHER_NODE}`, async () => {
  assert.notEqual(OTHER_NODE.split('.')[0], process.versions.node.split('.')[0]);
  const ours: string[] = [];
  const scenarios = Array.from({ length: WORLDS }, (_, i) => scenarioOf(i + 1));
  await runMany(scenarios, ({ scenario: { seed }, hash }) => {
    ours[seed - 1] = `${seed} ${hash}`;
    return true;
  });
  assert.deepEqual(await hashesUnderOtherNode(1, WORLDS), ours);
});
