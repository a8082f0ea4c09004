/**
 * Draws the nodes of a Raft cluster in groups: the voters that the quorum needs, those that may fail, those that have failed, and
 * the non-voters.
 */
import './raft.css';
import { RAFT_PROBLEMS, type RaftServerState } from '@holdfast/api/raft-state';
import type { Quorum } from './quorum.ts';

export const ROLES: { readonly [status in RaftServerState['status']]: string } = {
  leader: 'Leader',
  voter: 'Voter',
  'non-voter': 'Non-voter',
};

export function QuorumPicture({ quorum }: { readonly quorum: Quorum }) {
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
