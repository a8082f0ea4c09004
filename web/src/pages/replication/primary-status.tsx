/** Shows the status of a DR primary and its secondaries. */

import { UNVERIFIED } from '@holdfast/api/dr-status';
import { rowAgreement } from '../../cluster/agreement.ts';
import { type DrStatus, isConnected, type SecondaryRow } from '../../cluster/facts.ts';
import { stateLabel } from '../../cluster/labels.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { ButtonLink } from '../../components/button.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Card, Tag } from '../../components/page.tsx';
import { agoText, clockText, countedText, numberText } from '../../components/time.ts';
import { UiLink } from '../../components/ui-link.tsx';
import { useNow } from '../../components/use-now.ts';
import { addSecondaryArea } from '../../replication-pages.ts';
import { SafetyCard } from '../dr/safety.tsx';
import { Deployment } from '../overview/deployment.tsx';
import { Figures } from './figures.tsx';
import { LagCharts } from './lag-chart.tsx';
import { LinkTag, NoSecondaries } from './link-state.tsx';
import { secondaryRows } from './secondary-rows.ts';
import { StatusRows, SyncAndReindexProgress } from './status-rows.tsx';

export function PrimaryStatus({ dr }: { readonly dr: DrStatus }) {
  const { lag } = useCluster();
  const state = stateLabel(dr.state);
  const connected = dr.secondaries.filter(isConnected).length;
  return (
    <>
      <Deployment />
      <SafetyCard />
      <Card title="State">
        <SyncAndReindexProgress dr={dr} />
        <Figures
          figures={[
            { term: 'State', value: <Tag tone={state.tone}>{state.text}</Tag>, help: state.help },
            {
              term: 'Last WAL entry',
              value: numberText(dr.last_wal),
              help: 'Index of the last write on this cluster.',
            },
            {
              term: 'Known secondaries',
              value: numberText(dr.known_secondaries.length),
              help: `${connected} connected`,
            },
          ]}
        />
      </Card>
      <Card
        title={countedText(dr.known_secondaries.length, 'Known secondary', 'Known secondaries')}
        actions={
          <ButtonLink to="/replication/dr/secondaries/add" needs={addSecondaryArea('dr')}>
            Add secondary
          </ButtonLink>
        }
      >
        <SecondariesTable dr={dr} />
        {dr.secondaries.length > 0 && (
          <LagCharts
            charts={dr.secondaries.map(({ node_id: id }) => ({
              title: `Lag of ${id}`,
              samples: lag.get(id) ?? [],
            }))}
          />
        )}
      </Card>
      <Card title="Replication set">
        <StatusRows
          dr={dr}
          more={[
            {
              term: 'Primary cluster address',
              value: dr.primary_cluster_addr === '' ? 'As configured' : dr.primary_cluster_addr,
              help: 'Secondaries connect to this address. The default is cluster_addr from the server configuration.',
            },
          ]}
        />
      </Card>
    </>
  );
}

export function SecondariesTable({ dr }: { readonly dr: DrStatus }) {
  const now = useNow();
  const rows = secondaryRows(dr);
  if (rows.length === 0) return <NoSecondaries type="dr" />;
  return (
    <ItemTable label="Secondaries" items={rows}>
      {({ id, row }) => ({
        key: id,
        'Secondary ID': (
          <>
            <strong className="wide-name">{id}</strong>
            <span className="help block">{row?.build}</span>
          </>
        ),
        'Connected?': <LinkTag connected={row && isConnected(row)} />,
        State: row === undefined || row.lag_unknown_since ? '–' : (PHASE.get(row.state) ?? row.state),
        Lag: (
          <>
            {row === undefined ? 'unknown' : behindText(row, now)}
            {row?.lag_unknown_since !== undefined && (row.lag_records ?? 0) > 0 && (
              <span className="help block">
                {countedText(row.lag_records ?? 0, 'WAL entry', 'WAL entries')} unconfirmed
              </span>
            )}
            {row?.stranded_records !== undefined && row.stranded_records > 0 && (
              <span className="help block">
                {countedText(row.stranded_records, 'stranded WAL entry is', 'stranded WAL entries are')} kept
                there
              </span>
            )}
          </>
        ),
        'Merkle root': (
          <>
            {row === undefined ? '–' : <Agreement dr={dr} row={row} />}
            {row?.initial_copy && <span className="help block">{UNVERIFIED}</span>}
          </>
        ),
        'Last heartbeat': row?.last_heartbeat === undefined ? '–' : agoText(row.last_heartbeat, now),
        URL:
          row === undefined || row.api_address === '' ? (
            'URL unavailable'
          ) : (
            <UiLink address={row.api_address} />
          ),
      })}
    </ItemTable>
  );
}

function behindText(row: SecondaryRow, now: number): string {
  const { lag_records: lagRecords, lag_unknown_since: lagUnknownSince } = row;
  const { applied_index: appliedIndex = 0, durable_index: durableIndex = appliedIndex } = row;
  if (lagUnknownSince !== undefined) return `unknown since ${clockText(lagUnknownSince, now)}`;
  if (lagRecords === undefined) return '–';
  const stored =
    durableIndex > appliedIndex ? `, ${numberText(durableIndex - appliedIndex)} of them on its disk` : '';
  return countedText(lagRecords, 'WAL entry', 'WAL entries') + stored;
}

const PHASE: ReadonlyMap<string, string> = new Map([
  ['compare', 'Comparing'],
  ['backfill', 'Catching up'],
  ['stream', 'Streaming'],
]);

function Agreement({ dr, row }: { readonly dr: DrStatus; readonly row: DrStatus['secondaries'][number] }) {
  const words = rowAgreement(dr, row);
  return <Tag tone={words.tone}>{words.text}</Tag>;
}
