/**
 * An isolated copy is a node that was started from a copy of another node's directory. It must not reach anything that its data
 * shares with the original cluster.
 */

import { isolationOf } from '@holdfast/core/backup/isolation';
import type { Env } from '@holdfast/core/base/env';
import type { LocalVaultDeps } from '@holdfast/core/cluster/raft/local-vault';
import { isolationFile } from './member/directory.ts';

/**
 * Returns `deps` with replication, the witness, hooks, external systems and backups cut off, as in a drill. The seal and the
 * audit devices stay.
 */
export function isolatedDeps(env: Env, deps: LocalVaultDeps): LocalVaultDeps {
  const { network, unwrapAtPrimary, outside } = isolationOf(env, () => undefined);
  const { backupEdge: _backupEdge, prober: _prober, witness: _witness, hookEdge: _hookEdge, ...kept } = deps;
  return { ...kept, config: { ...deps.config, isIsolatedCopy: true }, network, unwrapAtPrimary, outside };
}

export function warnOfIsolation(env: Env, folder: string): void {
  env.log
    .named('storage.raft')
    .write(
      'warn',
      'this node is an isolated copy: it does not join its original cluster, and replication, backups and calls to external systems are disabled (docs/raft-copies.md)',
      { file: isolationFile(folder) },
    );
}
