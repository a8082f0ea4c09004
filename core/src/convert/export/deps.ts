/** The dependencies that an export takes from its node. */
import type { BackupEdge } from '../../backup/deps.ts';
import type { Core } from '../../requests/kernel/core.ts';

export type ExportDeps = {
  readonly core: Core;
  readonly edge: Pick<BackupEdge, 'unpack' | 'scratch' | 'scratchFile'>;
  changeRole(reason: string, commit: () => Promise<void>): Promise<void>;
};
