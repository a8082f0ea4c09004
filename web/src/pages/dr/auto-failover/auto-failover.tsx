/** Automatic failover, in every role. It shows the DR status, which needs no token; changes need a login on the primary. */
import type { LastFailover, Observation } from '@holdfast/api/auto-failover';
import { Card, Empty, Rows } from '../../../components/page.tsx';
import { utcText } from '../../../components/time.ts';
import { DrLayout } from '../../replication/layout.tsx';
import { Findings } from '../findings.tsx';
import { TopologyCard } from '../topology.tsx';
import { ReportLink } from './report-link.tsx';
import { SettingsCard } from './settings.tsx';
import { StateBanner } from './state.tsx';

export default function AutoFailover() {
  return (
    <DrLayout>
      {({ auto_failover: status }) =>
        status === undefined ? (
          <Empty title="Automatic failover needs a witness">
            A secondary cannot tell a lost primary from a network partition. A witness at a third site decides
            that: etcd, PostgreSQL or an S3 bucket. Add the same <code>witness</code> block to the
            configuration file of every node of both clusters, and restart them one by one.
          </Empty>
        ) : (
          <>
            <StateBanner status={status} />
            <TopologyCard />
            {status.last_failover !== null && <LastFailoverCard last={status.last_failover} />}
            <SettingsCard status={status} />
            {(status.mode === 'observe' || status.observations.length > 0) && (
              <ObservationsCard observations={status.observations} />
            )}
          </>
        )
      }
    </DrLayout>
  );
}

function LastFailoverCard({ last }: { readonly last: LastFailover }) {
  return (
    <Card title="Last automatic failover" actions={<ReportLink last={last} />}>
      <Rows
        rows={[
          { term: 'Time', value: utcText(last.time) },
          { term: 'Former primary', value: last.from },
          { term: 'New primary', value: `${last.to}, in epoch ${last.epoch}` },
        ]}
      />
    </Card>
  );
}

function ObservationsCard({ observations }: { readonly observations: readonly Observation[] }) {
  return (
    <Card title="Observations">
      {observations.length === 0 && (
        <p>
          Nothing was recorded yet. An entry appears when the secondary loses the primary for longer than the
          delay.
        </p>
      )}
      <Findings
        findings={observations.map(({ time, would_fail_over, summary }) => ({
          state: would_fail_over
            ? { text: 'Would fail over', tone: 'warning' }
            : { text: 'No failover', tone: 'neutral' },
          title: utcText(time),
          reason: summary,
        }))}
      />
    </Card>
  );
}
