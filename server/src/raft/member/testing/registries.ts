/** Registries for tests of the decisions. A node's pin and member ID are its ID. */
import type { RaftCandidate } from '@holdfast/core/model/ha/raft';
import { firstRegistry, type NodeRecord, type Registry } from '../registry.ts';

export function candidate(id: string, etcdVersion = '3.4.23'): RaftCandidate {
  return {
    id,
    address: `${id}:8201`,
    nonVoter: false,
    version: '0.2.0',
    upgradeVersion: '',
    zone: '',
    etcdVersion,
  };
}

export function votersOf(ids: string, etcdVersion?: string): Registry {
  const voter = (id: string): NodeRecord => ({
    ...candidate(id, etcdVersion),
    ...{ pin: id, wantsVote: true, leaving: false, serial: 1, member: { id, serial: 1, voter: true } },
  });
  return { ...firstRegistry(candidate('', etcdVersion), ''), nodes: [...ids].map(voter) };
}
