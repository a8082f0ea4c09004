/** The autopilot configuration. It describes the nodes of one cluster, so it is never replicated. */

import { badRequest } from '../../base/refusal.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';

const KEY = 'own/core/raft/autopilot';

export type Settings = {
  readonly cleanupDeadServers: boolean;
  readonly lastContactThresholdMs: number;
  readonly deadServerLastContactThresholdMs: number;
  readonly maxTrailingLogs: number;
  readonly minQuorum: number;
  /** Absent until an operator sets it. The first three voters then do not wait. */
  readonly serverStabilizationTimeMs?: number;
  readonly disableUpgradeMigration: boolean;
};

/** Vault's defaults. */
export const STABILIZATION_MS_DEFAULT = 10_000;
export const DEFAULT_SETTINGS: Settings = {
  cleanupDeadServers: false,
  lastContactThresholdMs: 10_000,
  deadServerLastContactThresholdMs: 24 * 3_600_000,
  maxTrailingLogs: 1000,
  minQuorum: 0,
  disableUpgradeMigration: false,
};

/** Below these Vault refuses to remove dead servers. */
const CLEANUP_QUORUM_MIN = 3;
const CLEANUP_SILENCE_MS_MIN = 60_000;

export async function readSettings(tx: ReadTx): Promise<Settings> {
  return { ...DEFAULT_SETTINGS, ...(await getJson<Partial<Settings>>(tx, KEY)) };
}

/** Refusal 400 for settings that would remove servers too soon. */
export async function changeSettings(tx: Tx, change: Partial<Settings>): Promise<void> {
  const next = { ...(await readSettings(tx)), ...change };
  const { cleanupDeadServers, minQuorum, deadServerLastContactThresholdMs: silenceMs } = next;
  if (cleanupDeadServers && minQuorum < CLEANUP_QUORUM_MIN) {
    throw badRequest(
      `min_quorum must be set when cleanup_dead_servers is set and it should at least be 3; cleanup_dead_servers: true, min_quorum: ${minQuorum}`,
    );
  }
  if (cleanupDeadServers && silenceMs < CLEANUP_SILENCE_MS_MIN) {
    throw badRequest(
      `dead_server_last_contact_threshold should not be set to less than 1m; received: ${silenceMs / 1000}`,
    );
  }
  putJson(tx, KEY, next);
}
