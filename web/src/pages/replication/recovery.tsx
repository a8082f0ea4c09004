/** What a crash failover or a restore left to do, on the cluster that serves. */
import { Fragment } from 'react';
import { GraceCard } from './grace.tsx';
import { DrLayout } from './layout.tsx';
import { PutBack } from './put-back.tsx';
import { RevivedCard } from './revived.tsx';

export default function Recovery() {
  return (
    <DrLayout alone>
      {(dr) => (
        // The lists are read anew when a former primary rejoins.
        <Fragment key={dr.secondaries.map((row) => row.strandedRecords).join()}>
          <RevivedCard />
          <PutBack />
          <GraceCard />
        </Fragment>
      )}
    </DrLayout>
  );
}
