/** Records a former primary with unreplicated writes, from its demotion until it follows the cluster that has replaced it. */

import { type Cleanup, follow, rejoin, startSite } from '../../../tools/cluster/builder.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { demoteFenced, fenced } from '../../chaos/failover-steps.ts';
import { smallDisk } from '../../chaos/small-disk.ts';
import { LargeWrites } from './large-writes.ts';
import type { Recording } from './recording.ts';
import { DISK_MIB, Tracer } from './traced.ts';

/** Records a run with `writes` secrets; `output` is a file that does not exist yet. */
export async function recordRejoin(t: Cleanup, output: string, writes: number): Promise<Recording> {
  const dataFolder = smallDisk(t, 'recorded', DISK_MIB);
  const [a, b] = await Promise.all([
    startSite(t, 'recorded', { shares: 1, threshold: 1, dataFolder }),
    startSite(t, 'successor', { shares: 1, threshold: 1 }),
  ]);
  await a.mountSecrets();
  let active = a;
  const load = new LargeWrites(() => active);
  await load.upTo(Math.floor(writes / 4));
  await follow(a, b);
  await b.node.stop('SIGKILL');
  await load.upTo(Math.floor(writes / 3));
  await a.node.stop('SIGKILL');
  await b.resume();
  await b.promote();
  active = b;
  await load.upTo(writes);
  await a.resume();
  await fenced({ name: 'recorded', site: a });
  await demoteFenced({ name: 'recorded', site: a });
  const [before, successor] = [await a.drStatus(), await b.drStatus()];
  await a.node.stop('SIGTERM');

  const tracer = new Tracer(output, dataFolder);
  a.node.launch = tracer.launch;
  await a.resume();
  await rejoin(a, b, 'recorded');
  await settled(b, a);
  const after = await b.drStatus();
  await tracer.stop(a.node, 'SIGTERM');
  return {
    about: 'a former primary that rejoins',
    trace: tracer.trace(),
    configFile: a.node.configFile,
    dataFolder,
    initialized: 0,
    own: { keys: a.keys, rootToken: a.rootToken, writes: [] },
    followed: undefined,
    roles: [{ passing: ['secondary'], asked: 0, settled: 0 }],
    heads: [],
    roots: new Map([successor, after].map((status) => [status.last_wal, status.merkle_root])),
    rejoin: { formerRoot: before.merkle_root, firstIndex: successor.last_wal },
  };
}
