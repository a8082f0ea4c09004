/** What a sync works on. */

import type { Entry } from '../../storage/engine/engine.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import type { SyncClient } from './client.ts';
import type { SyncProgress } from './progress.ts';

export type SyncOptions = {
  readonly ledger: Ledger;
  readonly primary: SyncClient;
  readonly progress: SyncProgress;
  /** The throttle; 0 is unlimited. */
  readonly bytesPerSecond: number;
  /** Whether the primary serves a scan-request. */
  readonly scans?: boolean;
  /** Receives local entries before they are overwritten or deleted. */
  readonly replaced?: (entries: readonly Entry[]) => Promise<void>;
};
