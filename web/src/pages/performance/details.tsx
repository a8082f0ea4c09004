/**
 * The status page of performance replication in every role, with readiness and topology. Its notices cover mount filters that
 * await an operator's decision, shared mounts that a local one hides, and local data that this cluster retains although its
 * shared mount, entity or role is absent.
 */

import { FILTER_PURGE_TEXT } from '@holdfast/api/paths-filter';
import {
  type PerformancePrimaryStatus,
  type PerformanceSecondaryStatus,
  RETAINED_REMEDY,
  RETAINED_TEXT,
} from '@holdfast/api/performance-status';
import { Link } from 'wouter';
import { connectionLabel, stateLabel } from '../../cluster/labels.ts';
import type { EnabledPerformance } from '../../cluster/performance.ts';
import { Ago } from '../../components/ago.tsx';
import { ButtonLink } from '../../components/button.tsx';
import { ManualLink } from '../../components/manual-link.tsx';
import type { RowList } from '../../components/page.tsx';
import { Card, Notice, Progress, Rows, Tag } from '../../components/page.tsx';
import { countedText, numberText } from '../../components/time.ts';
import { UiLink } from '../../components/ui-link.tsx';
import { addSecondaryArea } from '../../replication-pages.ts';
import { type Figure, Figures } from '../replication/figures.tsx';
import { DamageNotice, Reindexing } from '../replication/status-rows.tsx';
import { lagText } from './lag-text.ts';
import { PerformanceLayout } from './layout.tsx';
import { ReadinessCard } from './readiness.tsx';
import { SecondariesTable } from './secondaries-table.tsx';
import { ReplicationTopologyCard } from './topology.tsx';

type Bootstrapping = Extract<EnabledPerformance, { readonly mode: 'bootstrapping' }>;

export default function Details() {
  return (
    <PerformanceLayout>
      {(status) => (
        <>
          {status.problem !== null && (
            <Notice tone="danger" title="Replication error">
              <p>
                Correct the cause below, and check that the performance primary serves.{' '}
                <ManualLink page="performance-replication" anchor="runbook" />
              </p>
              <p className="api-text">{status.problem}</p>
            </Notice>
          )}
          {status.undecided_filters?.map((id) => (
            <Notice key={id} tone="warning" title={`The mount filter of ${id} needs a decision.`}>
              {status.paused_secondaries?.includes(id)
                ? 'A stricter filter may have been lost, so replication to that secondary is paused.'
                : 'That secondary had a stricter filter than the primary knew of, and it stays in effect.'}{' '}
              On the primary, edit the filter under Secondaries and save it.
            </Notice>
          ))}
          {status.conflicts?.map(({ kind, path, local_path }) => (
            <Notice
              key={kind + path + local_path}
              tone="warning"
              title={`The shared ${kind.replace('-', ' ')} ${path} is hidden on this cluster.`}
            >
              It conflicts with the local {local_path}. Move or disable the local one.
            </Notice>
          ))}
          {status.retained?.map(({ id, kind, path }) => (
            <Notice key={id} tone="warning" title={`This cluster retains ${RETAINED_TEXT[kind]}: ${path}`}>
              {RETAINED_REMEDY.replace('<id>', id)}
            </Notice>
          ))}
          {status.mode === 'bootstrapping' ? <InitialSync status={status} /> : <Member status={status} />}
        </>
      )}
    </PerformanceLayout>
  );
}

function InitialSync({ status }: { readonly status: Bootstrapping }) {
  return (
    <Card title="The cluster is initializing replication">
      <p>The current data is kept until the primary's is fetched and verified. To cancel, go to Manage.</p>
      <Sync status={status} />
      <Rows
        rows={[
          { term: 'Primary cluster address', value: status.primary_cluster_addr },
          { term: 'Connection', value: connectionLabel(status.connection_state).text },
        ]}
      />
    </Card>
  );
}

function Member({ status }: { readonly status: PerformancePrimaryStatus | PerformanceSecondaryStatus }) {
  const isPrimary = status.mode === 'primary';
  const state = stateLabel(status.state);
  return (
    <>
      {status.corrupted_merkle_tree && <DamageNotice />}
      <Card title="State">
        {!isPrimary && <Sync status={status} />}
        {isPrimary && status.local_data_migration && (
          <Notice title="Cluster-local data is moving out of replicated storage.">
            {countedText(status.local_data_migration.moved_entries, 'entry', 'entries')} moved. Secondaries
            can be added when it has finished.
          </Notice>
        )}
        <Reindexing status={status} />
        <Figures
          figures={[
            { term: 'State', value: <Tag tone={state.tone}>{state.text}</Tag>, help: state.help },
            ...(isPrimary ? primaryFigures(status) : secondaryFigures(status)),
          ]}
        />
      </Card>
      {isPrimary && (
        <Card
          title={countedText(status.secondaries.length, 'Known secondary', 'Known secondaries')}
          actions={
            <ButtonLink to="/replication/performance/secondaries/add" needs={addSecondaryArea('performance')}>
              Add secondary
            </ButtonLink>
          }
        >
          <SecondariesTable secondaries={status.secondaries} />
        </Card>
      )}
      <ReplicationTopologyCard />
      <ReadinessCard title={isPrimary ? 'Readiness' : 'Readiness for promotion'} />
      <Card title="Replication set">
        <Rows rows={[...(isPrimary ? primaryRows(status) : secondaryRows(status)), ...setRows(status)]} />
      </Card>
    </>
  );
}

function Sync({ status }: { readonly status: Bootstrapping | PerformanceSecondaryStatus }) {
  const { sync_progress: done = 0, sync_total_keys: total } = status;
  if (total === undefined) return null;
  const text = total === 0 ? 'comparing both sides' : `${numberText(done)} of ${countedText(total, 'key')}`;
  return <Progress label="Sync progress" done={done} total={total} text={text} />;
}

function primaryFigures({ last_performance_wal, secondaries }: PerformancePrimaryStatus): readonly Figure[] {
  const connected = secondaries.filter((row) => row.connection_status === 'connected').length;
  return [
    {
      term: 'Last shared WAL entry',
      value: numberText(last_performance_wal),
      help: 'Index of the last write that secondaries receive.',
    },
    { term: 'Known secondaries', value: numberText(secondaries.length), help: `${connected} connected` },
  ];
}

function secondaryFigures(status: PerformanceSecondaryStatus): readonly Figure[] {
  const connection = connectionLabel(status.connection_state);
  return [
    { term: 'Connection', value: <Tag tone={connection.tone}>{connection.text}</Tag>, help: connection.help },
    {
      term: 'Lag',
      value: lagText(status.lag_seconds, status.connection_state === 'ready'),
      help: 'The maximum age of the shared data here.',
    },
    {
      term: 'Last remote WAL entry',
      value: numberText(status.last_remote_wal),
      help: "The primary's last shared write that arrived.",
    },
  ];
}

function primaryRows({ primary_cluster_addr, last_promotion }: PerformancePrimaryStatus): RowList {
  return [
    {
      term: 'Primary cluster address',
      value: primary_cluster_addr || 'As configured',
      help: 'Secondaries connect to this address. The default is cluster_addr from the server configuration.',
    },
    { term: 'Last promotion', value: last_promotion?.summary },
  ];
}

function secondaryRows({
  secondary_id,
  primaries: [primary],
  newer_primary,
}: PerformanceSecondaryStatus): RowList {
  return [
    { term: 'Secondary ID', value: secondary_id },
    {
      term: 'Primary',
      value: primary && <UiLink address={primary.api_address}>{primary.cluster_name}</UiLink>,
    },
    { term: 'Primary cluster address', value: primary?.cluster_address },
    {
      term: 'Last heartbeat',
      value: <Ago time={primary?.last_heartbeat ?? null} never="None since startup" />,
    },
    newer_primary !== null && {
      term: 'Newer primary',
      value: <UiLink address={newer_primary.api_address ?? ''}>{newer_primary.cluster_name}</UiLink>,
      help: newer_primary.reason,
    },
  ];
}

function setRows(status: PerformancePrimaryStatus | PerformanceSecondaryStatus): RowList {
  return [
    {
      term: 'Replication set',
      value: <code>{status.cluster_id}</code>,
      help: 'The same on all clusters of the set.',
    },
    {
      term: 'Merkle root index',
      value: <code>{status.merkle_root}</code>,
      help: "A checksum of the shared data. A secondary shows the primary's while both match under its filter.",
    },
    {
      term: 'Epoch',
      value: status.epoch === null ? 'unknown' : numberText(status.epoch),
      help: 'Increases with every promotion. The primary with the higher epoch wins.',
    },
    status.filter_purge && { term: 'Filtered data', value: FILTER_PURGE_TEXT[status.filter_purge] },
    {
      term: 'Stranded writes',
      value:
        status.stranded_sets === 0 ? (
          'None on this cluster'
        ) : (
          <Link href="/replication/performance/recovery">
            {countedText(status.stranded_sets, 'stranded set')}
          </Link>
        ),
    },
  ];
}
