import { useCluster } from '../../cluster/use-cluster.ts';
import type { ReplicationPage } from '../../replication-pages.ts';
import { pagesOf } from './area-pages.ts';

/** The pages that this cluster has now, by type of replication. */
export function usePagesOf(): (type: ReplicationPage['type']) => readonly ReplicationPage[] {
  const cluster = useCluster();
  return (type) =>
    pagesOf(type, {
      screen: cluster.screen,
      mode: cluster[type]?.mode,
      storage: cluster.seal?.storage,
      warmStandby: cluster.dr?.source !== undefined,
    });
}
