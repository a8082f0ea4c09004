/** Shows the status of a DR secondary and its primary. */

import { Link } from 'wouter';
import { secondaryAgreement } from '../../cluster/agreement.ts';
import { type DrStatus, isConnected } from '../../cluster/facts.ts';
import { connectionLabel, type StateLabel, stateLabel } from '../../cluster/labels.ts';
import { OWN_LAG } from '../../cluster/lag.ts';
import { useCluster, useUnknownSince } from '../../cluster/use-cluster.ts';
import type { RowList } from '../../components/page.tsx';
import { Card, Notice, Rows, Tag } from '../../components/page.tsx';
import { agoText, clockText, durationText, numberText } from '../../components/time.ts';
import { UiLink } from '../../components/ui-link.tsx';
import { useNow } from '../../components/use-now.ts';
import { lazyPage } from '../../lazy-page.tsx';
import { Figures } from './figures.tsx';
import type { Chart } from './lag-chart.tsx';
import { StatusRows, SyncAndReindexProgress } from './status-rows.tsx';

/** Loaded lazily. This is a secondary's first page, and the chart would exceed the size budget of the first load. */
const LagCharts = lazyPage<{ readonly charts: readonly Chart[] }>(() =>
  import('./lag-chart.tsx').then((module) => ({ default: module.LagCharts })),
);

const SILENT: StateLabel = {
  text: 'No heartbeat',
  tone: 'warning',
  help: 'No heartbeat has been received from the primary.',
};

export function SecondaryStatus({ dr }: { readonly dr: DrStatus }) {
  const { lag } = useCluster();
  const now = useNow();
  const ownLag = lag.get(OWN_LAG);
  // The connection looks open but no heartbeats arrive, as happens for a while after the primary's host has died.
  const hangs = dr.connection_state === 'ready' && dr.lag_unknown_since !== undefined;
  const state = hangs ? SILENT : stateLabel(dr.state);
  const connection = hangs ? SILENT : connectionLabel(dr.connection_state);
  const hasNoPrimary = dr.role === 'idle' || dr.role === 'replaced';
  const since = useUnknownSince() ?? (dr.lag_unknown_since && clockText(dr.lag_unknown_since, now));
  return (
    <>
      {dr.stranded_sets > 0 && (
        <Notice tone="warning" title="This cluster has stranded writes that the primary lacks.">
          <p>
            It accepted them before it became a secondary.{' '}
            <Link href="/dr-secondary/stranded">Review the stranded writes</Link>, put back on the primary
            what is still needed, then drop them.
          </p>
        </Notice>
      )}
      <Card title="Status">
        <SyncAndReindexProgress dr={dr} />
        <Figures
          figures={[
            {
              term: 'State',
              value: <Tag tone={hasNoPrimary ? 'warning' : state.tone}>{state.text}</Tag>,
              help: state.help,
            },
            {
              term: 'Connection',
              value: <Tag tone={hasNoPrimary ? 'neutral' : connection.tone}>{connection.text}</Tag>,
              help: connection.help,
            },
            ...(hasNoPrimary
              ? []
              : [
                  {
                    term: 'Possible data loss (RPO)',
                    value: since || dr.lag_seconds === undefined ? 'unknown' : durationText(dr.lag_seconds),
                    help: since
                      ? `Unknown since ${since}. Later writes may be missing.`
                      : 'A failover now could lose the writes of this period.',
                  },
                  {
                    term: 'Last heartbeat',
                    value: dr.last_contact === undefined ? '–' : agoText(dr.last_contact, now),
                  },
                ]),
          ]}
        />
        {dr.last_error !== '' && (
          <Rows rows={[{ term: 'Last error', value: <samp>{dr.last_error}</samp> }]} />
        )}
        {ownLag !== undefined && !hasNoPrimary && (
          <LagCharts charts={[{ title: 'Last five minutes', samples: ownLag, omitsLatest: true }]} />
        )}
      </Card>
      {!hasNoPrimary && <PrimaryCards dr={dr} />}
      <Card title="Replication set">
        <StatusRows
          dr={dr}
          isCompared={!hasNoPrimary}
          more={[{ term: 'Secondary ID', value: dr.secondary_id }]}
        />
      </Card>
    </>
  );
}

function PrimaryCards({ dr }: { readonly dr: DrStatus }) {
  const asOf = dr.lag_unknown_since === undefined ? '' : `, as of ${clockText(dr.lag_unknown_since)}`;
  return (
    <>
      <Card title={`Compared with the primary${asOf}`}>
        <Rows rows={comparedRows(dr)} />
      </Card>
      <Card title={`Primary cluster${asOf}`}>
        <Rows rows={primaryRows(dr)} />
      </Card>
    </>
  );
}

/**
 * Returns the rows that compare this cluster with its primary. The primary's Merkle root and WAL index, and the durable index,
 * are shown only while they differ from this cluster's applied values.
 */
function comparedRows(dr: DrStatus): RowList {
  const agreement = secondaryAgreement(dr);
  const root = (text: string) => (text === '' ? 'unknown' : <code>{text}</code>);
  return [
    { term: 'Checksums', value: <Tag tone={agreement.tone}>{agreement.text}</Tag> },
    { term: 'Merkle root', value: root(dr.merkle_root), help: 'A checksum of all stored data.' },
    dr.primary_merkle_root !== dr.merkle_root && {
      term: 'Merkle root of the primary',
      value: root(dr.primary_merkle_root),
    },
    { term: 'Last WAL entry', value: numberText(dr.last_wal) },
    dr.last_durable_wal !== dr.last_wal && {
      term: 'Last durable WAL entry',
      value: numberText(dr.last_durable_wal),
      help: 'On disk here, and safe in a failover. A backlog is stored first and applied afterwards.',
    },
    dr.primary_announced_index !== dr.last_wal && {
      term: 'Last WAL entry of the primary',
      value: numberText(dr.primary_announced_index) || 'unknown',
    },
  ];
}

function primaryRows(dr: DrStatus): RowList {
  const primary = dr.primaries[0];
  const others = dr.known_primary_cluster_addrs.filter((address) => address !== dr.primary_cluster_addr);
  const api = primary?.api_address ?? '';
  return [
    { term: 'Primary cluster address', value: dr.primary_cluster_addr },
    others.length > 0 && { term: 'Other known addresses', value: others.join(', ') },
    { term: 'View primary cluster', value: api === '' ? 'URL unavailable' : <UiLink address={api} /> },
    {
      term: 'Build',
      value:
        dr.primary_build !== '' && dr.primary_build === dr.build ? 'Same as this cluster' : dr.primary_build,
    },
    {
      term: 'Round trip',
      value: primary && isConnected(primary) ? `${primary.last_heartbeat_duration_ms} ms` : 'unknown',
    },
    {
      term: 'Clock skew',
      value: primary && isConnected(primary) ? `${primary.clock_skew_ms} ms` : 'unknown',
    },
    dr.primary_sealed && { term: 'Primary', value: 'It was demoted or sealed. This is its last write.' },
  ];
}
