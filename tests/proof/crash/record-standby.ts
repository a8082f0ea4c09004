/**
 * Records a real server that has its own data, becomes the DR secondary of another, loses and regains its link, is promoted, and
 * continues as a primary.
 */

import type { AnyJson } from '../../../tools/cluster/api.ts';
import { activate, type Cleanup, type Site, startSite } from '../../../tools/cluster/builder.ts';
import { Load } from '../../../tools/cluster/load.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { smallDisk } from '../../chaos/small-disk.ts';
import { LargeWrites } from './large-writes.ts';
import type { Recording, RoleChange, SeenHead } from './recording.ts';
import { DISK_MIB, Tracer } from './traced.ts';

const WATCH_MS = 20;

/** Records the heads and Merkle roots that both sides report, until the load is stopped. */
function watchHeads(a: Site, b: Site, heads: SeenHead[], roots: Map<number, string>): Load {
  const load = new Load();
  const watch = (site: Site, note: (status: AnyJson) => void) =>
    load.repeat(async () => {
      await site.drStatus().then(note, () => undefined);
      await load.rest(WATCH_MS);
    });
  watch(a, (status) => roots.set(Number(status.last_wal), String(status.merkle_root)));
  return watch(b, ({ mode, last_wal }) => {
    if (mode === 'secondary') heads.push({ index: Number(last_wal), time: Date.now() });
  });
}

/** Records a run with `writes` secrets on the primary; `output` is a file that does not exist yet. */
export async function recordStandby(t: Cleanup, output: string, writes: number): Promise<Recording> {
  const dataFolder = smallDisk(t, 'recorded', DISK_MIB);
  const tracer = new Tracer(output, dataFolder);
  const [a, b] = await Promise.all([
    startSite(t, 'primary', { shares: 1, threshold: 1 }),
    startSite(t, 'recorded', { shares: 1, threshold: 1, dataFolder, launch: tracer.launch }),
  ]);
  const initialized = Date.now();
  const own = { keys: b.keys, rootToken: b.rootToken };
  await Promise.all([a.mountSecrets(), b.mountSecrets()]);
  const ownLoad = new LargeWrites(() => b);
  await ownLoad.upTo(Math.floor(writes / 4));
  let active = a;
  const load = new LargeWrites(() => active);
  await load.upTo(Math.floor(writes / 3));

  const token = await a.activationToken('recorded');
  const heads: SeenHead[] = [];
  const roots = new Map<number, string>();
  const roles: RoleChange[] = [];
  const asked = Date.now();
  await activate(a, b, token);
  b.useKeysOf(a);
  await settled(a, b);
  roles.push({ passing: ['disabled', 'bootstrapping', 'secondary'], asked, settled: Date.now() });

  const watching = watchHeads(a, b, heads, roots);
  await load.upTo(Math.floor(writes / 2));
  await a.restart('SIGKILL');
  await load.upTo(Math.floor((writes * 2) / 3));
  await settled(a, b);
  await watching.stop();
  const { index } = heads.at(-1) ?? { index: 0 };
  if (index === 0) throw new Error('nobody saw a head of the standby');
  // From here on the DR secondary holds them all, so what its primary acknowledged earlier counts from now.
  const held = Date.now();
  const arrived = load.acknowledged.map((write) => ({ ...write, time: held }));

  const operation = await b.operationToken();
  await a.node.stop('SIGKILL');
  const promoting = Date.now();
  await b.promote(operation);
  roles.push({ passing: ['secondary', 'primary'], asked: promoting, settled: Date.now() });
  active = b;
  await load.upTo(writes);
  await until('all writers are done', async () => load.acknowledged.length === writes);
  const { node } = b;
  await tracer.stop(node, 'SIGTERM');
  return {
    about: 'a standby that is promoted',
    trace: tracer.trace(),
    configFile: node.configFile,
    dataFolder,
    initialized,
    own: { ...own, writes: ownLoad.acknowledged },
    followed: {
      keys: a.keys,
      rootToken: a.rootToken,
      writes: [...arrived, ...load.acknowledged.slice(arrived.length)],
    },
    roles,
    heads,
    roots,
  };
}
