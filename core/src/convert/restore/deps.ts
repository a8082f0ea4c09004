/** The dependencies that the restore of a Vault or OpenBao snapshot, or its dry run, takes from its node. */
import type { BackupEdge } from '../../backup/deps.ts';
import type { OpenDevice } from '../../model/audit/device.ts';
import type { Member } from '../../model/ha/nodes.ts';
import type { Core } from '../../requests/kernel/core.ts';
import type { SealSettings } from '../../storage/seal/key-wrapper.ts';
import type { RestoreMarker } from '../../storage/seal/restore-marker.ts';
import type { TargetPlugins } from '../run/plugins.ts';

export type JobDeps = {
  readonly core: Core;
  /** The host's file access: it unpacks archives, and provides scratch storage. */
  readonly edge: BackupEdge;
  /** Undefined where the seal is always Shamir. */
  readonly seals: SealSettings | undefined;
  readonly openAuditDevice: OpenDevice;
  readonly pluginFiles: TargetPlugins['files'];
  otherNodes(): readonly Member[];
  /** Stops the node's replication role and its jobs, runs `commit`, and starts them again. */
  changeRole(reason: string, commit: () => Promise<void>): Promise<void>;
  /**
   * Manages the marker, a stored entry that makes every node report a restore in progress. `publish` writes it, `awaitOthers`
   * waits for the other nodes to see it, and `end` replaces it with a notice of the failure. A role that starts between `publish`
   * and `end` serves nothing, and runs no jobs.
   */
  readonly pending: {
    publish(marker: RestoreMarker): Promise<void>;
    awaitOthers(): Promise<void>;
    end(notice: RestoreMarker): Promise<void>;
    forget(): void;
    isPending(): boolean;
  };
};
