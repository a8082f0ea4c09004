/**
 * Gives the upgrade (`core/src/cluster/raft/upgrade`) access to the data rows that a cluster of version 0.2.0 keeps in its etcd:
 * reading them, switching to the commit log (`raise`), deleting them, and compacting etcd.
 */
import type { Log } from '@holdfast/core/base/env';
import type { OldRows } from '@holdfast/core/cluster/raft/host';
import { revisionOf, withPrefix } from '../../storage/etcd/api.ts';
import type { EtcdClient } from '../../storage/etcd/client.ts';
import { Layout, RAFT_PREFIX } from '../../storage/etcd/layout.ts';
import { openEtcdEngine } from '../../storage/etcd/open.ts';
import { OUTAGE_WAIT_MS_MAX } from '../../storage/remote-engine.ts';
import { upgradeToLog } from '../log/format.ts';

export function openOldRows(client: EtcdClient, log: Log): OldRows {
  const engine = openEtcdEngine(client, { log, type: 'raft' });
  const layout = new Layout(RAFT_PREFIX);
  const largeValues = [layout.large, withPrefix(`${RAFT_PREFIX}part/`)];
  return {
    engine,
    raise: () => upgradeToLog(client),
    async compact() {
      const revision = revisionOf(await client.range({ key: layout.writer }));
      // Compact and defragment each member. Little data is left, so that is quick. The maintenance job handles a member that does
      // not respond.
      for (const { name } of client.endpoints) {
        await client
          .status(name)
          .then(() => client.compactAt(name, revision))
          .then(() => client.defragment(name))
          .catch(() => undefined);
      }
    },
    async delete(from, to) {
      const spans = [{ key: layout.row(from), rangeEnd: layout.row(to) }, ...largeValues];
      await client.txn(
        { success: spans.map((span) => ({ delete: span })) },
        { timeoutMs: OUTAGE_WAIT_MS_MAX, repeatable: true },
      );
    },
  };
}
