/**
 * The recovery page for writes that a performance promotion stranded on the former primary. On the current primary it lists
 * the writes that can be put back. On any cluster it lists that cluster's own stranded sets, which can be
 * dropped.
 */

import { Fragment } from 'react';
import { useSearchParams } from 'wouter';
import { OwnSets } from '../replication/own-sets.tsx';
import { PutBack } from '../replication/put-back.tsx';
import { useLostWriteLists } from '../replication/use-lost-write-lists.ts';
import { PerformanceLayout } from './layout.tsx';

export default function Recovery() {
  const [search] = useSearchParams();
  const shows = useLostWriteLists('performance');
  return (
    <PerformanceLayout>
      {(status) =>
        status.mode !== 'primary' || search.has('set') ? (
          <OwnSets type="performance" />
        ) : (
          // The lists are read again when a secondary connects, or a set is dropped.
          <Fragment
            key={[status.stranded_sets, ...status.secondaries.map((row) => row.connection_status)].join()}
          >
            {shows('put-back') && <PutBack type="performance" />}
            {shows('stranded') && (status.stranded_sets > 0 || !shows('put-back')) && (
              <OwnSets type="performance" />
            )}
          </Fragment>
        )
      }
    </PerformanceLayout>
  );
}
