/**
 * The autopilot configuration. A cluster's "own" settings are those that an operator wrote on it; replication and restores never
 * replace them. A cluster that has none uses the "inherited" ones, which came with its data from a primary or a snapshot, but
 * only while it serves clients. The two are never merged, because dead server cleanup is safe only with its own limits.
 */

import { badRequest } from '../../base/refusal.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';

const OWN_KEY = 'own/core/raft/autopilot';
const INHERITED_KEY = 'local/core/raft/autopilot';

export type AutopilotSettings = {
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
export const DEFAULT_SETTINGS: AutopilotSettings = {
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

/** Returns the effective settings. `isServing` says whether the cluster serves clients, which a DR secondary does not. */
export async function readSettings(tx: ReadTx, isServing: boolean): Promise<AutopilotSettings> {
  const own = await getJson<Partial<AutopilotSettings>>(tx, OWN_KEY);
  const stored = own ?? (isServing ? await getJson<AutopilotSettings>(tx, INHERITED_KEY) : undefined);
  return { ...DEFAULT_SETTINGS, ...stored };
}

/** Stores a change to this cluster's own settings. Refusal 400 for settings that would remove servers too soon. */
export async function changeSettings(
  tx: Tx,
  change: Partial<AutopilotSettings>,
  isServing: boolean,
): Promise<void> {
  const next = { ...(await readSettings(tx, isServing)), ...change };
  const problem = cleanupProblem(next);
  if (problem !== undefined) throw badRequest(problem);
  putJson(tx, OWN_KEY, next);
}

/** Stores this cluster's own settings with the data, for its DR secondaries and snapshots. */
export async function publishSettings(tx: Tx): Promise<void> {
  const own = await getJson<AutopilotSettings>(tx, OWN_KEY);
  if (own === undefined) return;
  if (JSON.stringify(own) !== JSON.stringify(await getJson(tx, INHERITED_KEY))) putInheritedSettings(tx, own);
}

export function putInheritedSettings(tx: Tx, settings: AutopilotSettings): void {
  putJson(tx, INHERITED_KEY, settings);
}

/** Returns why dead server cleanup would be unsafe with these settings, or undefined. */
export function cleanupProblem(settings: AutopilotSettings): string | undefined {
  const { cleanupDeadServers, minQuorum, deadServerLastContactThresholdMs: silenceMs } = settings;
  if (!cleanupDeadServers) return undefined;
  if (minQuorum < CLEANUP_QUORUM_MIN)
    return `min_quorum must be set when cleanup_dead_servers is set and it should at least be 3; cleanup_dead_servers: true, min_quorum: ${minQuorum}`;
  if (silenceMs < CLEANUP_SILENCE_MS_MIN)
    return `dead_server_last_contact_threshold should not be set to less than 1m; received: ${silenceMs / 1000}`;
  return undefined;
}
