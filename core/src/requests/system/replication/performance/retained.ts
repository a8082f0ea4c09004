/**
 * Lists and discards retained data: the local mounts, leases and tokens that a cluster keeps after their namespace or mount was
 * lost in a failover.
 */
import {
  sysReplicationPerformanceRetained,
  sysReplicationPerformanceRetainedItem,
} from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { RETAINED_TEXT } from '@holdfast/api/performance-status';
import { Refusal } from '../../../../base/refusal.ts';
import { rfc3339 } from '../../../../base/time.ts';
import {
  discardRetained,
  findRetained,
  listRetained,
  retainedId,
} from '../../../../model/mounts/retained.ts';
import { systemRoute } from '../../../kernel/core.ts';

const LISTED_MAX = 1000;

export const performanceRetainedRoute = systemRoute(sysReplicationPerformanceRetained, {
  async read({ tx, fields }) {
    const retained = (await listRetained(tx, LISTED_MAX, fields.after)).map((item) => ({
      id: retainedId(item),
      kind: item.kind,
      description: RETAINED_TEXT[item.kind],
      path: item.path,
      namespace_id: item.namespaceId,
      since: rfc3339(item.since),
      discarding: item.isDiscarded === true,
    }));
    return { data: { retained } };
  },
});

export const performanceRetainedItemRoute = systemRoute(sysReplicationPerformanceRetainedItem, {
  async delete({ tx, env, fields: { id } }) {
    const item = await findRetained(tx, id);
    if (item === undefined) throw new Refusal(404, 'this cluster retains no data with this ID');
    discardRetained(tx, item);
    tx.afterCommit(() =>
      env.log.named('replication').write('info', 'discarding retained data', { id, path: item.path }),
    );
    return { status: 202 };
  },
});
