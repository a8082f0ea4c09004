import type { PerformanceSecondaryEntry } from '@holdfast/api/performance-status';
import type { ReactNode } from 'react';
import { Ago } from '../../components/ago.tsx';
import { Table, Tag } from '../../components/page.tsx';
import { UiLink } from '../../components/ui-link.tsx';
import { LinkTag, NoSecondaries } from '../replication/link-state.tsx';
import { lagText } from './lag-text.ts';

type Column = { readonly title: string; readonly cell: (secondary: PerformanceSecondaryEntry) => ReactNode };

const STATUS_COLUMNS: readonly Column[] = [
  {
    title: 'Merkle root',
    cell: ({ connection_status, filtered_merkle_root }) =>
      connection_status !== 'connected' ? (
        '–'
      ) : filtered_merkle_root === null ? (
        <Tag>Not verified yet</Tag>
      ) : (
        <Tag tone="success">Equal</Tag>
      ),
  },
  { title: 'Last heartbeat', cell: (row) => <Ago time={row.last_heartbeat ?? null} never="–" /> },
  { title: 'URL', cell: (row) => (row.api_address === '' ? '–' : <UiLink address={row.api_address} />) },
];

/** The table of performance secondaries. `columns` are shown after the ID, the connection and the lag. */
export function SecondariesTable({
  secondaries,
  columns = STATUS_COLUMNS,
}: {
  readonly secondaries: readonly PerformanceSecondaryEntry[];
  readonly columns?: readonly Column[];
}) {
  if (secondaries.length === 0) return <NoSecondaries type="performance" />;
  return (
    <Table
      label="Secondaries"
      columns={['Secondary ID', 'Connection', 'Lag', ...columns.map(({ title }) => title)]}
    >
      {secondaries.map((row) => {
        const isConnected = row.connection_status === 'connected';
        return (
          <tr key={row.node_id}>
            <td>
              <strong className="wide-name">{row.node_id}</strong>
              {row.cluster_name !== row.node_id && <span className="help block">{row.cluster_name}</span>}
            </td>
            <td>
              <LinkTag connected={isConnected || (row.cluster_name === null ? undefined : false)} />
            </td>
            <td>{lagText(row.lag_seconds, isConnected)}</td>
            {columns.map(({ title, cell }) => (
              <td key={title}>{cell(row)}</td>
            ))}
          </tr>
        );
      })}
    </Table>
  );
}
