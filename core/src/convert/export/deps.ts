/** The dependencies that an export to Vault or OpenBao takes from its node. */
import type { BackupEdge } from '../../backup/deps.ts';
import type { Core } from '../../requests/kernel/core.ts';

export type ExportDeps = {
  readonly core: Core;
  /** The host's file access: it unpacks archives, and provides scratch storage. */
  readonly edge: Pick<BackupEdge, 'unpack' | 'scratchFile'>;
  /**
   * The role is what the active node does in replication, as a primary or a secondary, with its background jobs. Stops the node's
   * current role, runs `commit`, and starts the role again.
   */
  changeRole(reason: string, commit: () => Promise<void>): Promise<void>;
};
