/** The steps after an activation token was generated, until its secondary is in sync. */
import type { ShownFilter } from '@holdfast/api/paths-filter';
import type { ReactNode } from 'react';
import type { ApiResponse } from '../../api/call.ts';
import { rowAgreement } from '../../cluster/agreement.ts';
import { isConnected } from '../../cluster/facts.ts';
import type { StateLabel } from '../../cluster/labels.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import type { Cluster } from '../../cluster/watch.ts';
import { Button } from '../../components/button.tsx';
import { type ApiRequest, callText } from '../../components/call-text.ts';
import { Calls, useTarget } from '../../components/calls.tsx';
import { type Row, Rows, Tag } from '../../components/page.tsx';
import { UiLink } from '../../components/ui-link.tsx';
import { useGo } from '../../leaving/use-go.ts';
import { Activation } from './activation.tsx';
import { AddSteps } from './add-steps.tsx';
import { proposedName } from './proposed-name.ts';
import type { ReplicationType } from './types.ts';

export type Added = { readonly id: string; readonly answer: ApiResponse; readonly filter?: ShownFilter };

const STATES: Readonly<Record<Joining['state'], StateLabel>> = {
  waiting: { text: 'Waiting', tone: 'neutral', help: 'The secondary has not connected yet.' },
  syncing: { text: 'Syncing', tone: 'info', help: 'The secondary is fetching and verifying the data.' },
  'in-sync': {
    text: 'In sync',
    tone: 'success',
    help: 'The secondary is connected and receives new writes.',
  },
  disconnected: { text: 'Disconnected', tone: 'danger', help: 'Run the doctor on the secondary.' },
  unknown: { text: 'Unknown', tone: 'neutral', help: 'This cluster does not report its status now.' },
};

/**
 * Shows the new activation token, and then the secondary's progress. `rows` lists further choices made for the secondary, and
 * `children` adds notes on its activation.
 */
export function NewToken({
  type,
  added,
  rows = [],
  children,
}: {
  readonly type: ReplicationType;
  readonly added: Added;
  readonly rows?: readonly Row[];
  readonly children?: ReactNode;
}) {
  const go = useGo();
  const { state, hasConnected, apiAddress } = joiningOf(useCluster(), type, added.id);
  const { text, tone, help } = STATES[state];
  const isDone = state === 'in-sync';
  return (
    <>
      <AddSteps
        current={isDone ? 5 : hasConnected ? 4 : 3}
        content={{
          2: <Rows rows={[{ term: 'ID', value: <span className="wide-name">{added.id}</span> }, ...rows]} />,
          3: !hasConnected && (
            <>
              <Activation type={type} answer={added.answer} />
              {children}
            </>
          ),
          4: (
            <>
              <p role="status">
                <Tag tone={tone}>{text}</Tag> {help}
              </p>
              {isDone && apiAddress !== '' && (
                <p>
                  Next: <UiLink address={apiAddress}>open the secondary</UiLink>
                  {type === 'dr' ? ' and review its readiness.' : ' and log in with an auth method.'} It now
                  uses the keys of this cluster to unseal.
                </p>
              )}
              {hasConnected && <Automation type={type} added={added} />}
            </>
          ),
        }}
      />
      <div className="form-actions">
        <Button
          kind={isDone ? 'primary' : 'secondary'}
          onClick={() => go(`/replication/${type}/secondaries`)}
        >
          Back
        </Button>
      </div>
    </>
  );
}

function Automation({ type, added }: { readonly type: ReplicationType; readonly added: Added }) {
  const { origin } = useTarget();
  const { filter } = added;
  const id = proposedName(added.id, [added.id]);
  const base = `sys/replication/${type}`;
  const requests: ApiRequest[] = [{ verb: 'write', path: `${base}/primary/secondary-token`, body: { id } }];
  // A token without its filter would replicate every mount, so the script stops at the first failure.
  if (filter) requests.unshift({ verb: 'write', path: `${base}/primary/paths-filter/${id}`, body: filter });
  const texts = requests.map((request) => callText({ origin }, request));
  const all = (format: 'cli' | 'api'): string =>
    ['(', 'set -e', ...texts.map((text) => text[format].replace(/^curl/, 'curl --fail')), ')'].join('\n');
  const status = callText({ origin }, { verb: 'read', path: `${base}/status`, needsNoToken: true });
  return (
    <>
      <Calls title="Check the replication status" calls={status} />
      <details className="more">
        <summary>Add another secondary from a script</summary>
        <Calls title={`Generate a token for ${id}`} calls={{ cli: all('cli'), api: all('api') }} />
      </details>
    </>
  );
}

type Joining = {
  readonly state: 'waiting' | 'syncing' | 'in-sync' | 'disconnected' | 'unknown';
  /** It has connected, so its activation token is spent. */
  readonly hasConnected: boolean;
  readonly apiAddress: string;
};

/** Derives the progress of the secondary `id` from this primary's status. */
function joiningOf(cluster: Cluster, type: ReplicationType, id: string): Joining {
  const link = linkOf(cluster, type, id);
  const facts = { hasConnected: link !== undefined, apiAddress: link?.apiAddress ?? '' };
  if (!cluster.reachable || cluster.statusLostAt !== undefined) return { ...facts, state: 'unknown' };
  if (link === undefined) return { ...facts, state: 'waiting' };
  return { ...facts, state: !link.connected ? 'disconnected' : link.inSync ? 'in-sync' : 'syncing' };
}

function linkOf({ dr, performance }: Cluster, type: ReplicationType, id: string) {
  if (type === 'dr') {
    const row = dr?.secondaries.find((other) => other.node_id === id);
    if (dr === undefined || row === undefined || (!isConnected(row) && !row.last_heartbeat)) return undefined;
    // Count both matching Merkle roots (`success`) and writes in flight (`info`) as in sync. Under write load the two roots
    // seldom belong to the same WAL entry.
    const { tone } = rowAgreement(dr, row);
    const inSync = row.state === 'stream' && !row.initial_copy && (tone === 'success' || tone === 'info');
    return { connected: isConnected(row), apiAddress: row.api_address, inSync };
  }
  if (performance?.mode !== 'primary') return undefined;
  const row = performance.secondaries.find((other) => other.node_id === id);
  const connected = row?.connection_status === 'connected';
  if (row === undefined || (!connected && row.cluster_name === null)) return undefined;
  return { connected, apiAddress: row.api_address, inSync: row.filtered_merkle_root !== null };
}
