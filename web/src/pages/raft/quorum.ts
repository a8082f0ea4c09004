/** Explains the state of a Raft cluster to its operator. Pure. */
import type { RaftServerState, RaftState } from '@holdfast/api/raft-state';
import type { Tone } from '../../components/tone.ts';

export type Quorum = {
  /** The healthy ones first, so that the first `needed` of them make the quorum. */
  readonly voters: readonly RaftServerState[];
  readonly nonVoters: readonly RaftServerState[];
  readonly needed: number;
  readonly tone: Tone;
  readonly headline: string;
};

export function quorumOf(state: RaftState): Quorum {
  const servers = Object.values(state.servers);
  const voters = servers
    .filter(isVoter)
    .toSorted((one, other) => Number(other.healthy) - Number(one.healthy));
  const tolerance = state.failure_tolerance;
  const nonVoters = servers.filter((server) => !isVoter(server));
  const layout = { voters, nonVoters, needed: quorumSize(voters.length) };
  if (tolerance === 0) {
    return { ...layout, tone: state.healthy ? 'warning' : 'danger', headline: 'No voter can fail' };
  }
  const headline = tolerance === 1 ? 'Any one voter can fail' : `Any ${tolerance} voters can fail`;
  return { ...layout, tone: state.healthy ? 'success' : 'warning', headline };
}

/** The failure tolerance without the server `id`; negative where the healthy voters would be no quorum. */
export function toleranceWithout(state: RaftState, id: string): number {
  const voters = Object.values(state.servers).filter((server) => isVoter(server) && server.id !== id);
  return voters.filter(({ healthy }) => healthy).length - quorumSize(voters.length);
}

function isVoter({ status }: RaftServerState): boolean {
  return status !== 'non-voter';
}

function quorumSize(voters: number): number {
  return Math.floor(voters / 2) + 1;
}
