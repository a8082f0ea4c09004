import { sysReplicationDrServingCluster } from '@holdfast/api/endpoints/sys-replication-failover';
import { sysReplicationDrServing } from '@holdfast/api/endpoints/sys-replication-status';
import { notFound } from '../../../../base/refusal.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { checkListener, statusHandler } from '../status.ts';

/** Reports which cluster of the replication set is the active primary. It also works on a sealed node. */
export const replicationDrServingRoute = systemRoute(sysReplicationDrServing, {
  read: statusHandler((replication) => replication.locator.locate()),
});

/**
 * Reports this cluster's state to a web page of any origin. Users open a cluster under host names that its peers do not know, so
 * the page must know the cluster ID instead.
 */
export const replicationDrServingClusterRoute = systemRoute(sysReplicationDrServingCluster, {
  async read(context) {
    await checkListener(context);
    const self = await context.core.replication.locator.observeOwnCluster();
    if (self?.cluster_id !== context.fields.cluster_id) throw notFound();
    return {
      data: { state: self.state, epoch: self.epoch, set_id: context.core.replication.drSetId() ?? '' },
      headers: { 'access-control-allow-origin': '*' },
    };
  },
});
