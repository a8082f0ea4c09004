/** Shows the status of a DR secondary and its primary. */

import { Link } from 'wouter';
import { secondaryAgreement } from '../../cluster/agreement.ts';
import type { DrStatus } from '../../cluster/facts.ts';
import { connectionLabel, type StateLabel, stateLabel } from '../../cluster/labels.ts';
import { OWN_LAG } from '../../cluster/lag.ts';
import { useCluster, useUnknownSince } from '../../cluster/use-cluster.ts';
import { Card, Notice, type Row, Rows, Tag } from '../../components/page.tsx';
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
  const hangs = dr.connectionState === 'ready' && dr.lagUnknownSince !== undefined;
  const state = hangs ? SILENT : stateLabel(dr.state);
  const connection = hangs ? SILENT : connectionLabel(dr.connectionState);
  const hasNoPrimary = dr.role === 'idle' || dr.role === 'replaced';
  const since = useUnknownSince() ?? (dr.lagUnknownSince && clockText(dr.lagUnknownSince, now));
  return (
    <>
      {dr.strandedSets > 0 && (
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
                    value: since || dr.lagSeconds === undefined ? 'unknown' : durationText(dr.lagSeconds),
                    help: since
                      ? `Unknown since ${since}. Later writes may be missing.`
                      : 'A failover now could lose the writes of this period.',
                  },
                  {
                    term: 'Last heartbeat',
                    value: dr.lastContact === undefined ? '–' : agoText(dr.lastContact, now),
                  },
                ]),
          ]}
        />
        {dr.lastError !== '' && <Rows rows={[{ term: 'Last error', value: <samp>{dr.lastError}</samp> }]} />}
        {ownLag !== undefined && !hasNoPrimary && (
          <LagCharts charts={[{ title: 'Last five minutes', samples: ownLag, omitsLatest: true }]} />
        )}
      </Card>
      {!hasNoPrimary && <PrimaryCards dr={dr} />}
      <Card title="Replication set">
        <StatusRows
          dr={dr}
          isCompared={!hasNoPrimary}
          more={[{ term: 'Secondary ID', value: dr.secondaryId }]}
        />
      </Card>
    </>
  );
}

function PrimaryCards({ dr }: { readonly dr: DrStatus }) {
  const asOf = dr.lagUnknownSince === undefined ? '' : `, as of ${clockText(dr.lagUnknownSince)}`;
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
function comparedRows(dr: DrStatus): readonly Row[] {
  const agreement = secondaryAgreement(dr);
  const root = (text: string) => (text === '' ? 'unknown' : <code>{text}</code>);
  return [
    { term: 'Checksums', value: <Tag tone={agreement.tone}>{agreement.text}</Tag> },
    { term: 'Merkle root', value: root(dr.merkleRoot), help: 'A checksum of all stored data.' },
    dr.primaryMerkleRoot !== dr.merkleRoot && {
      term: 'Merkle root of the primary',
      value: root(dr.primaryMerkleRoot),
    },
    { term: 'Last WAL entry', value: numberText(dr.lastWal) },
    dr.lastDurableWal !== dr.lastWal && {
      term: 'Last durable WAL entry',
      value: numberText(dr.lastDurableWal),
      help: 'On disk here, and safe in a failover. A backlog is stored first and applied afterwards.',
    },
    dr.announcedIndex !== dr.lastWal && {
      term: 'Last WAL entry of the primary',
      value: numberText(dr.announcedIndex) || 'unknown',
    },
  ].filter((row) => row !== false);
}

function primaryRows(dr: DrStatus): readonly Row[] {
  const primary = dr.primaries[0];
  const others = dr.knownPrimaryAddresses.filter((address) => address !== dr.primaryClusterAddr);
  const api = primary?.apiAddress ?? '';
  return [
    { term: 'Primary cluster address', value: dr.primaryClusterAddr },
    ...(others.length > 0 ? [{ term: 'Other known addresses', value: others.join(', ') }] : []),
    { term: 'View primary cluster', value: api === '' ? 'URL unavailable' : <UiLink address={api} /> },
    {
      term: 'Build',
      value:
        dr.primaryBuild !== '' && dr.primaryBuild === dr.build ? 'Same as this cluster' : dr.primaryBuild,
    },
    { term: 'Round trip', value: primary?.connected ? `${primary.roundTripMs} ms` : 'unknown' },
    { term: 'Clock skew', value: primary?.connected ? `${primary.clockSkewMs} ms` : 'unknown' },
    ...(dr.primarySealed
      ? [{ term: 'Primary', value: 'It was demoted or sealed. This is its last write.' }]
      : []),
  ];
}
