/** The sizes of the mount tables, and the aliases of each auth mount, as gauges. */

import { utf8 } from '../../base/bytes.ts';
import type { Signal } from '../../base/env.ts';
import { storedKey } from '../../storage/barrier/namespace-view.ts';
import type { Store } from '../../storage/barrier/store.ts';
import { factorKey, localKey } from '../identity/keys.ts';
import type { MountEntry } from '../mounts/mount.ts';
import { mountsForJob } from '../mounts/walk.ts';
import { mountLabels } from './creation-metrics.ts';
import {
  type Counted,
  countRows,
  LABEL_VALUES_MAX,
  type LabelledGauges,
  MOUNTS_PAUSE_MS,
  type UsageEnv,
} from './usage.ts';

type Reads = Pick<Store, 'read'>;

/** Counts the mounts and aliases of all namespaces, and sets their gauges. */
export async function gaugeMounts(
  store: Reads,
  env: UsageEnv,
  signal: Signal,
  gauges: LabelledGauges,
): Promise<void> {
  const { metrics } = env;
  const aliases: Counted[] = [];
  for (const table of ['mounts', 'auth'] as const) {
    const byLocal = { true: { entries: 0, bytes: 0 }, false: { entries: 0, bytes: 0 } };
    for await (const mount of mountsForJob(store, env, { table }, signal, MOUNTS_PAUSE_MS)) {
      const part = mount.local ? byLocal.true : byLocal.false;
      part.entries += 1;
      part.bytes += utf8(JSON.stringify(mount)).length;
      const count = table === 'auth' ? await countAliases(store, env, mount, signal) : 0;
      if (count === 0) continue;
      aliases.push({ labels: mountLabels(mount), count });
      aliases.sort((a, b) => b.count - a.count).splice(LABEL_VALUES_MAX);
    }
    for (const [local, { entries, bytes }] of Object.entries(byLocal)) {
      const labels = { type: table === 'auth' ? 'auth' : 'logical', local };
      metrics.gauge('vault.core.mount_table.num_entries', entries, labels);
      metrics.gauge('vault.core.mount_table.size', bytes, labels);
    }
  }
  gauges.replace('vault.identity.entity.alias.count', aliases);
}

async function countAliases(store: Reads, env: UsageEnv, mount: MountEntry, signal: Signal): Promise<number> {
  const shared = factorKey(mount.accessor, '');
  let count = 0;
  for (const prefix of mount.local ? [shared, localKey(shared)] : [shared])
    count += await countRows(
      store,
      env,
      mount.namespace ? storedKey(mount.namespace, prefix) : prefix,
      signal,
    );
  return count;
}
