/**
 * Stores when a quorum of key holders last used the current key shares, because a cluster with an auto seal restarts without one.
 * The row is not replicated and is in no WAL entry, so storing it does not make a returning primary's history diverge.
 */
import { SEAL_CONFIG_KEY } from '../../../storage/barrier/barrier.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { QuorumSubmission } from '../../../storage/seal/key-proofs.ts';
import type { SealConfig } from '../../../storage/seal/seal-config.ts';
import type { ReplicationDeps } from '../deps.ts';
import { sealReportOf } from '../protocol/seal-report.ts';

const LAST_QUORUM_KEY = 'own/replication/dr/last-quorum';

/** Loads the stored time into `keyProofs`, the in-memory record of the last quorum. Does nothing under a Shamir seal. */
export async function loadLastQuorum({ barrier, keyProofs, seal }: ReplicationDeps): Promise<void> {
  if (sealReportOf(seal) === undefined) return;
  const stored = await barrier.read((tx) => getJson<QuorumSubmission>(tx, LAST_QUORUM_KEY));
  if (stored !== undefined) keyProofs?.note(stored);
}

/**
 * Stores the time from `keyProofs` if it is newer. The seal configuration's nonce identifies the current key shares. Does nothing
 * under a Shamir seal or during a Merkle sync.
 */
export async function saveLastQuorum({ barrier, keyProofs, seal }: ReplicationDeps): Promise<void> {
  if (sealReportOf(seal) === undefined || barrier.ledger.repairing()) return;
  await barrier.transact(async (tx) => {
    const nonce = (await getJson<SealConfig>(tx, SEAL_CONFIG_KEY))?.nonce ?? '';
    const time = keyProofs?.timeOf(nonce);
    const stored = await getJson<QuorumSubmission>(tx, LAST_QUORUM_KEY);
    if (time === undefined || (stored?.nonce === nonce && stored.time >= time)) return;
    putJson(tx, LAST_QUORUM_KEY, { nonce, time });
  });
}
