/** The doctor is run right after a rolling restart, before autopilot's next round. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RaftNodes } from '../testing/raft-nodes.ts';

test('the doctor does not report a restarted node that has been unsealed since', async () => {
  const raft = new RaftNodes();
  const a = await raft.startLone('a');
  await raft.startJoined('b', a);
  const before = await raft.startJoined('c', a);
  await raft.until('all vote', () => raft.machine('a').member?.raft.voters().length === 3);
  const findings = async () => JSON.stringify((await raft.write(a, 'sys/replication/dr/doctor/node')).json);
  raft.kill(before);
  const c = await raft.start('c');
  await raft.pass(15_000);
  assert.match(await findings(), /Node c is sealed/);
  await raft.submitKeys(c);
  await raft.pass(200);
  assert.doesNotMatch(await findings(), /Node c |Raft nodes is unknown/);
  await raft.close();
});
