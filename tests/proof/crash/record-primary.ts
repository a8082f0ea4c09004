/**
 * Records a real server under a load that touches everything durable: secrets, tokens, a rotation, each role change
 * of a primary, checkpoints, and starts after a kill and after a stop.
 */

import { type Cleanup, type Site, startSite } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { smallDisk } from '../../chaos/small-disk.ts';
import { LargeWrites } from './large-writes.ts';
import type { Mode, Recording, RoleChange } from './recording.ts';
import { DISK_MIB, Tracer } from './traced.ts';

/** Records a run with `writes` secrets; `output` is a file that does not exist yet. */
export async function recordPrimary(t: Cleanup, output: string, writes: number): Promise<Recording> {
  const dataFolder = smallDisk(t, 'recorded', DISK_MIB);
  const tracer = new Tracer(output, dataFolder);
  const site = await startSite(t, 'recorded', { shares: 1, threshold: 1, dataFolder, launch: tracer.launch });
  const initialized = Date.now();
  await site.mountSecrets();
  const load = new LargeWrites(() => site);
  const roles: RoleChange[] = [];
  const changeRole = async (mode: Mode, path: string): Promise<void> => {
    const asked = Date.now();
    await site.must('POST', path, {});
    roles.push({ passing: [mode], asked, settled: Date.now() });
  };
  const restart = async (signal: NodeJS.Signals): Promise<void> => {
    await tracer.stop(site.node, signal);
    await site.resume();
  };
  await load.upTo(Math.floor(writes / 16));
  await changeRole('primary', 'sys/replication/dr/primary/enable');
  await reindex(site);
  await load.upTo(Math.floor(writes / 4));
  await restart('SIGKILL');
  await site.must('PUT', 'sys/rotate', {});
  await load.upTo(Math.floor(writes / 2));
  await changeRole('disabled', 'sys/replication/dr/primary/disable');
  await site.must('POST', 'auth/token/create', { ttl: '1h' });
  await load.upTo(Math.floor((writes * 3) / 4));
  // This stop appends to the files of pages, and the reindex replaces them.
  await restart('SIGTERM');
  await changeRole('primary', 'sys/replication/dr/primary/enable');
  await reindex(site);
  await load.upTo(writes);
  await changeRole('secondary', 'sys/replication/dr/primary/demote');
  const { node } = site;
  await tracer.stop(node, 'SIGTERM');
  return {
    about: 'a primary',
    trace: tracer.trace(),
    configFile: node.configFile,
    dataFolder,
    initialized,
    own: { keys: site.keys, rootToken: site.rootToken, writes: load.acknowledged },
    followed: undefined,
    roles,
    heads: [],
    roots: new Map(),
  };
}

async function reindex(site: Site): Promise<void> {
  await site.must('POST', 'sys/replication/reindex', {});
  await until('the reindex ends', async () => (await site.drStatus()).reindex_in_progress !== true);
}
