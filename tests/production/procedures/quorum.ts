/** The recovery of a Raft cluster from one survivor. */
import assert from 'node:assert/strict';
import { chownSync, existsSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { OnCall } from '../on-call.ts';

export async function quorumIsLost(call: OnCall): Promise<void> {
  const { primary, deployment } = call;
  // Only the active node is certain to have every acknowledged write.
  const survivor = await primary.active();
  const lost = primary.servers.filter((server) => server !== survivor);
  await primary.stop('SIGKILL', lost);
  await survivor.stop();

  const { name, host, clusterPort, dataFolder } = survivor.node;
  const peers = join(dataFolder, 'raft', 'peers.json');
  writeFileSync(peers, JSON.stringify([{ id: name, address: `${host}:${clusterPort}`, non_voter: false }]));
  const { uid, gid } = statSync(dirname(peers));
  chownSync(peers, uid, gid);
  await primary.resume([survivor]);
  await call.writers.nextWrite();
  assert.equal((await call.run(survivor, 'operator raft list-peers')).match(/true$/gm)?.length, 1);
  assert.ok(!existsSync(peers));

  for (const server of lost) deployment.wipe(server);
  await primary.resume(lost);
}
