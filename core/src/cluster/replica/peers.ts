/**
 * The other members of a Raft cluster as a replica sees them, and the requests that they send to it. A replica is a member's copy
 * of the data. The members exchange the status of their stores, and copy files from each other.
 */

import type { Signal } from '../../base/env.ts';
import type { FileExport, HeldFiles } from '../../storage/ledger/copy/by-files.ts';
import type { StoreStatus } from '../../storage/ledger/member/store-status.ts';

export type Peer = {
  readonly id: string;
  readonly isVoter: boolean;
  /** Whether it responded to the last status exchange. */
  readonly isLive: boolean;
  /** Its last report to this process, also if it has been silent since. */
  readonly status: StoreStatus | undefined;
  /** The free space on its disk above the reserve, while it is live. */
  readonly spareBytes?: number | undefined;
};

/** The service that the other members call over their mutually authenticated channel, also while this node is sealed. */
export interface ReplicaService {
  /** Undefined until the store has been compared with the log. */
  status(): StoreStatus | undefined;
  /**
   * Exports the files of the current data, or those staged for the swap `swapId`, which will replace all data. The caller
   * releases the export.
   */
  exportCopy(swapId: string | undefined): Promise<FileExport>;
}

export interface Peers {
  readonly selfId: string;
  /** Whether this node votes. */
  isVoter(): boolean;
  /** Every other node of the Raft configuration. It makes no network call. */
  list(): readonly Peer[];
  /** Exchanges the status with them now. Never rejects. */
  refresh(): Promise<void>;
  /** `exportCopy` of the node `id`. This and the calls of the result reject with Fault when that node stalls or is gone. */
  openCopy(id: string, swapId: string | undefined, signal: Signal): Promise<HeldFiles>;
  /** Serves the other members' requests with `service` from now on. */
  serve(service: ReplicaService | undefined): void;
}
