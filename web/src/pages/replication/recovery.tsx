/**
 * The Lost writes page of the serving cluster, for cleaning up after a failover or restore. It lists writes
 * that can be put back, this cluster's own stranded sets, and leases in their grace period.
 */

import { Fragment } from 'react';
import { useSearchParams } from 'wouter';
import { GraceCard } from './grace.tsx';
import { DrLayout } from './layout.tsx';
import { OwnSets } from './own-sets.tsx';
import { PutBack } from './put-back.tsx';
import { useLostWriteLists } from './use-lost-write-lists.ts';

export default function Recovery() {
  const [search] = useSearchParams();
  const shows = useLostWriteLists('dr');
  return (
    <DrLayout alone>
      {(dr) =>
        search.has('set') ? (
          <OwnSets type="dr" />
        ) : (
          // The lists are read anew when a former primary rejoins, or a set is dropped.
          <Fragment
            key={[
              dr.lost_writes?.state,
              dr.lost_writes?.records,
              dr.stranded_sets,
              dr.protection?.connected,
            ].join()}
          >
            {shows('put-back') && <PutBack type="dr" />}
            {shows('stranded') && (dr.stranded_sets > 0 || dr.mode === 'disabled' || !shows('put-back')) && (
              <OwnSets type="dr" />
            )}
            {shows('grace') && <GraceCard />}
          </Fragment>
        )
      }
    </DrLayout>
  );
}
