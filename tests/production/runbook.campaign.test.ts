/** The runbook and the guide on one production deployment. `PROCEDURES=REGEXP` selects procedures by name. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { LAYOUT } from '../../server/src/deploy/layout.ts';
import { IS_PROOF } from '../../tools/campaign.ts';
import type { Cleanup } from '../../tools/cluster/builder.ts';
import { insist } from '../../tools/cluster/site.ts';
import { familyOf, procFile } from '../../tools/processes.ts';
import { Prometheus } from '../acceptance/nodes/prometheus.ts';
import { OnCall } from './on-call.ts';
import { PROCEDURES } from './procedures.ts';
import { asked, ROWS, runProcedures } from './run-procedures.ts';

test('every row of the runbook has a procedure', () => {
  assert.ok(ROWS.has('The primary is down') && ROWS.has('A key has leaked'));
  assert.deepEqual(
    [...ROWS.keys()].filter((row) => !PROCEDURES.some(({ name }) => name === row)),
    [],
  );
});

test('on-call follows the runbook, and no acknowledged write is lost', async (t) => {
  const procedures = asked(PROCEDURES) ?? PROCEDURES.filter(({ inGate }) => inGate || IS_PROOF);
  const call = await OnCall.start(t);
  const fresh = { name: 'A new deployment is unprivileged, monitored and without alerts', run: assertFresh };
  await runProcedures(t, call, [fresh, ...procedures]);
});

async function assertFresh({ deployment, primary }: OnCall, t: Cleanup): Promise<void> {
  const prometheus = await Prometheus.startWith(t, join(deployment.folder, LAYOUT.prometheus));
  for (const { node } of deployment.sites.flatMap(({ servers }) => servers)) {
    const pid = node.pid ?? assert.fail();
    assert.match(procFile(pid, 'status'), /^Uid:\s+[1-9]/m);
    const programs = familyOf(pid).map((child) => procFile(child, 'cmdline').split('\0')[0]);
    assert.ok(programs.includes(join(deployment.program, '../../libexec/etcd')), `${programs}`);
  }
  const active = await primary.active();
  for (const accessor of (await insist(active, 'auth/token/accessors?list=true', undefined, 'GET')).data
    .keys) {
    const { data } = await insist(active, 'auth/token/lookup-accessor', { accessor });
    assert.ok(!data.policies.includes('root'), 'a root token exists');
  }
  await prometheus.holds('sum(up{job="holdfast"}) == 6 and count(up{job="holdfast"}) == 6');
  await prometheus.evaluates();
  await prometheus.isQuiet();
}
