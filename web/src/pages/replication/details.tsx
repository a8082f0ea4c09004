import { connectionLabel } from '../../cluster/labels.ts';
import { Card, Notice } from '../../components/page.tsx';
import WarmStandbyDetails from '../source/status.tsx';
import { DrLayout } from './layout.tsx';
import { PrimaryStatus } from './primary-status.tsx';
import { StatusRows, SyncAndReindexProgress } from './status-rows.tsx';

export default function Details() {
  return (
    <DrLayout>
      {(dr) =>
        dr.mode === 'primary' ? (
          <PrimaryStatus dr={dr} />
        ) : dr.source ? (
          <WarmStandbyDetails source={dr.source} />
        ) : (
          <Card title="The cluster is initializing replication">
            <p>
              This may take some time. The current data is kept until the new data is fetched and verified.
            </p>
            {dr.last_error !== '' && (
              <Notice
                tone="danger"
                live
                title="Replication error"
                runbook="the-dr-secondary-is-behind-or-not-ready"
              >
                <p>It keeps retrying. To keep this cluster as it is, disable replication under Manage.</p>
                <p className="api-text">{dr.last_error}</p>
              </Notice>
            )}
            <SyncAndReindexProgress dr={dr} />
            <StatusRows
              dr={dr}
              more={[
                { term: 'Primary cluster address', value: dr.primary_cluster_addr },
                { term: 'Connection', value: connectionLabel(dr.connection_state).text },
              ]}
            />
          </Card>
        )
      }
    </DrLayout>
  );
}
