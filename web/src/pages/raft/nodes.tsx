/** The nodes of a Raft cluster, as autopilot sees them. */
import './raft.css';
import {
  sysStorageRaftAutopilotState,
  sysStorageRaftRemovePeer,
} from '@holdfast/api/endpoints/sys-storage-raft';
import { copyText, RAFT_PROBLEMS, type RaftServerState, type RaftState } from '@holdfast/api/raft-state';
import { call } from '../../api/call.ts';
import { useTypedRead } from '../../api/use-typed-read.ts';
import { confirmWord } from '../../components/confirm-word.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Card, ErrorNotice, Loading, Notice, Tag } from '../../components/page.tsx';
import { type Quorum, quorumOf, toleranceWithout } from './quorum.ts';

/** The polling interval. It is long, because each read writes an audit entry. */
const REFRESH_MS = 5000;

export function RaftNodes({
  drToken,
  whyNotRemove,
}: {
  /** The DR operation token, which replaces the session's token on a DR secondary. */
  readonly drToken?: string;
  readonly whyNotRemove?: string | undefined;
}) {
  const auth = drToken === undefined ? {} : { token: drToken };
  const { data, error, loading, again } = useTypedRead<RaftState>(
    sysStorageRaftAutopilotState,
    {},
    { ...auth, everyMs: REFRESH_MS },
  );
  if (loading) return <Loading what="Loading the Raft nodes" />;
  // After a failed read, do not show the previous response: it could show nodes as healthy that no longer are.
  if (data === undefined || error !== undefined) {
    return <ErrorNotice error={error} title="The state of the nodes is unknown" />;
  }
  const quorum = quorumOf(data);
  const remove = async (id: string): Promise<void> => {
    await call(sysStorageRaftRemovePeer, 'update', { server_id: id }, auth);
    again();
  };
  return (
    <>
      <Card title="Failure tolerance" actions={<Tag tone={quorum.tone}>{quorum.headline}</Tag>}>
        <QuorumPicture quorum={quorum} />
        <p className="help">{toleranceText(data)}</p>
      </Card>
      <UpgradeNotice upgrade={data.upgrade_info} />
      <ItemTable label="Raft nodes" items={Object.values(data.servers)}>
        {(server) => ({
          key: server.id,
          Node: <strong>{server.id}</strong>,
          Address: <code>{server.address}</code>,
          Role: ROLES[server.status],
          Health: (
            <>
              <Tag tone={server.healthy ? 'success' : 'danger'}>
                {server.healthy ? 'healthy' : 'unhealthy'}
              </Tag>
              <StoreState store={server.store} />
            </>
          ),
          'Last contact': server.last_contact,
          'Last index': server.last_index || <span className="muted">unknown</span>,
          Version: server.upgrade_version ?? `API level ${server.version}`,
          Action: (
            <RemoveButton state={data} server={server} why={whyNotRemove} act={() => remove(server.id)} />
          ),
        })}
      </ItemTable>
    </>
  );
}

function StoreState({ store }: { readonly store: RaftServerState['store'] }) {
  if (store === undefined) return null;
  const { state, problem, copy } = store;
  return (
    <div className="muted">
      {[`data ${state}`, problem, copy && copyText(copy)].filter(Boolean).join('; ')}
    </div>
  );
}

function toleranceText(state: RaftState): string {
  const { failure_tolerance: tolerance, optimistic_failure_tolerance: optimistic = 0 } = state;
  if (optimistic > tolerance) {
    return `If nodes fail one at a time, autopilot promotes spares and the cluster survives ${optimistic} failures.`;
  }
  if (tolerance > 0) return 'The cluster serves while a majority of its voters is running.';
  return state.voters.length < 3
    ? 'A cluster needs three voters to survive the loss of one. Join more nodes.'
    : 'Repair the unhealthy voter, or join a new node and then remove it.';
}

function UpgradeNotice({ upgrade }: { readonly upgrade: RaftState['upgrade_info'] }) {
  if (upgrade === undefined || upgrade.status === 'idle' || upgrade.status === 'disabled') return null;
  const old = [...(upgrade.other_version_voters ?? []), ...(upgrade.other_version_non_voters ?? [])];
  return (
    <Notice title={`Upgrade to ${upgrade.target_version}: ${upgrade.status}`}>
      On an older version: {old.join(', ')}.
    </Notice>
  );
}

function RemoveButton({
  state,
  server,
  why,
  act,
}: {
  readonly state: RaftState;
  readonly server: RaftServerState;
  readonly why: string | undefined;
  readonly act: () => Promise<void>;
}) {
  const { id, status } = server;
  const tolerance = toleranceWithout(state, id);
  return (
    <ActionButton
      label="Remove"
      danger
      why={why ?? (tolerance < 0 ? 'The quorum needs it.' : undefined)}
      title={`Remove ${id} from the cluster?`}
      confirm="Remove"
      typed={confirmWord(id)}
      act={act}
    >
      <p>
        <strong>{id}</strong> loses its access to the cluster, and can join again only with an empty data
        directory. {status === 'leader' && 'Another node becomes active. '}
        The failure tolerance will be {tolerance}.
      </p>
    </ActionButton>
  );
}

// Draws the nodes of a Raft cluster in groups: the voters that the quorum needs, those that may fail, those that have failed, and
// the non-voters.

const ROLES: { readonly [status in RaftServerState['status']]: string } = {
  leader: 'Leader',
  voter: 'Voter',
  'non-voter': 'Non-voter',
};

function QuorumPicture({ quorum }: { readonly quorum: Quorum }) {
  const { voters, nonVoters, needed } = quorum;
  const healthy = voters.filter((server) => server.healthy);
  const groups = [
    { kind: 'needed', title: `Quorum: ${needed} of ${voters.length}`, servers: healthy.slice(0, needed) },
    { kind: 'margin', title: 'Further voters', servers: healthy.slice(needed) },
    { kind: 'failed', title: 'Unhealthy voters', servers: voters.slice(healthy.length) },
    { kind: 'waiting', title: 'Non-voters', servers: nonVoters },
  ];
  return (
    <div className="quorum">
      {groups
        .filter(({ servers }) => servers.length > 0)
        .map(({ kind, title, servers }) => (
          <div key={kind} className={`quorum-group ${kind}`}>
            <h3>{title}</h3>
            <ul>
              {servers.map(({ id, status, problem, redundancy_zone: zone }) => (
                <li key={id} className={problem ? 'quorum-node unhealthy' : 'quorum-node'}>
                  <strong>{id}</strong>
                  <span>{problem ? RAFT_PROBLEMS[problem] : ROLES[status]}</span>
                  {zone !== undefined && <span>Zone {zone}</span>}
                </li>
              ))}
            </ul>
          </div>
        ))}
    </div>
  );
}
