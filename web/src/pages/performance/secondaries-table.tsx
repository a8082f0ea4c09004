import type { PerformanceSecondaryEntry } from '@holdfast/api/performance-status';
import type { ReactNode } from 'react';
import { Ago } from '../../components/ago.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Tag } from '../../components/page.tsx';
import { UiLink } from '../../components/ui-link.tsx';
import { LinkTag, NoSecondaries } from '../replication/link-state.tsx';
import { lagText } from './lag-text.ts';

/** The table of performance secondaries. `cells` are shown after the ID, the connection and the lag. */
export function SecondariesTable({
  secondaries,
  cells = statusCells,
}: {
  readonly secondaries: readonly PerformanceSecondaryEntry[];
  readonly cells?: (secondary: PerformanceSecondaryEntry) => Readonly<Record<string, ReactNode>>;
}) {
  if (secondaries.length === 0) return <NoSecondaries type="performance" />;
  return (
    <ItemTable label="Secondaries" items={secondaries}>
      {(row) => {
        const isConnected = row.connection_status === 'connected';
        return {
          key: row.node_id,
          'Secondary ID': (
            <>
              <strong className="wide-name">{row.node_id}</strong>
              {row.cluster_name !== row.node_id && <span className="help block">{row.cluster_name}</span>}
            </>
          ),
          Connection: <LinkTag connected={isConnected || (row.cluster_name === null ? undefined : false)} />,
          Lag: lagText(row.lag_seconds, isConnected),
          ...cells(row),
        };
      }}
    </ItemTable>
  );
}

function statusCells(row: PerformanceSecondaryEntry) {
  const agreement =
    row.filtered_merkle_root === null ? <Tag>Not verified yet</Tag> : <Tag tone="success">Equal</Tag>;
  return {
    'Merkle root': row.connection_status === 'connected' ? agreement : '–',
    'Last heartbeat': <Ago time={row.last_heartbeat ?? null} never="–" />,
    URL: row.api_address === '' ? '–' : <UiLink address={row.api_address} />,
  };
}
