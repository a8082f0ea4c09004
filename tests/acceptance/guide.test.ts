/** The five-step guide on two single nodes. nodes/guide.campaign.test.ts runs it on two Raft clusters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startSite } from '../../tools/cluster/builder.ts';
import {
  demotePrimary,
  disablePrimary,
  enablePrimary,
  enableSecondary,
  promoteSecondary,
} from './guide-steps.ts';

const PROGRAMS = ['holdfast', 'vault'] as const;

test('the guide by CLI', async (t) => {
  const [a, b] = await Promise.all([startSite(t, 'a', { shares: 5, threshold: 3 }), startSite(t, 'b')]);
  for (const program of PROGRAMS) assert.equal((await a.cli(['status'], { program })).status, 0);

  await enableSecondary(a, b, await enablePrimary(a));
  await promoteSecondary(b);
  await demotePrimary(a);
  await disablePrimary(b);
});
