/**
 * Creates the interface through which DR replication runs a warm standby of a Vault or OpenBao cluster (the source). `probe`
 * tests an address and a credential by starting a snapshot download. It returns the node that it has seen, and the problem, if
 * any.
 */

import { createScope } from '../../base/scope.ts';
import { isUnsealed, type SourceReader } from '../../replication/dr/source/follower.ts';
import { mustHaveNoOlderNode } from '../restore/older-nodes.ts';
import { Follower, type FollowerDeps } from './follower.ts';
import { SourceSession } from './session.ts';
import { Stopped } from './stopped.ts';

const NOT_A_SOURCE =
  'it sends no Raft snapshot of Vault or OpenBao. To follow a Holdfast cluster, use secondary/enable';

export function createSourceReader(deps: FollowerDeps): SourceReader {
  return {
    checkVersions: () => mustHaveNoOlderNode(deps.otherNodes()),
    createFollower: (host) => new Follower(deps, host),
    async probe(access, signal) {
      const session = new SourceSession(deps, access);
      const seen = await session.client.observe(signal);
      if (!isUnsealed(seen)) return { seen };
      const connection = createScope(signal);
      try {
        const { bytes } = await session.download(seen, connection.signal);
        // This reads only the beginning.
        const archive = await deps.edge
          .unpack(bytes)
          .foreign?.()
          .catch(() => undefined);
        return archive?.kind === 'raft' ? { seen } : { seen, problem: NOT_A_SOURCE };
      } catch (error) {
        if (error instanceof Stopped) return { seen, problem: error.message };
        throw error;
      } finally {
        await connection.end();
      }
    },
  };
}
