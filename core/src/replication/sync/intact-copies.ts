/** Fetches intact copies of damaged entries from a peer. The ledger checks each against its hash, so the peer needs no trust. */
import type { Env } from '../../base/env.ts';
import type { Entry } from '../../storage/engine/engine.ts';
import type { Ledger, Reading, Repairing } from '../../storage/ledger/ledger.ts';
import { REPLICATED_CLASSES } from '../../storage/ledger/merkle/classes.ts';
import type { SyncClient } from './client.ts';

export type EntrySource = SyncClient<'fetch-request'>;

/** Kept small, because the peer handles no other frame until it has sent them all. */
const KEYS_PER_REQUEST = 64;

/** Repairs damaged entries from `peer`, and returns how many. */
export async function repairFromPeer(
  ledger: Reading & Repairing,
  peer: EntrySource,
  classes = REPLICATED_CLASSES,
): Promise<number> {
  let repaired = 0;
  const take = async ({ entries }: { readonly entries: readonly Entry[] }) => {
    repaired += await ledger.repairEntries(entries);
  };
  for (const keyClass of classes) {
    const hashes = ledger.integrity
      .findings()
      .flatMap((one) => (one.keyClass === keyClass ? [one.keyHash] : []));
    for (let at = 0; at < hashes.length; at += KEYS_PER_REQUEST) {
      const keys = hashes.slice(at, at + KEYS_PER_REQUEST);
      await peer.request({ kind: 'fetch-request', class: keyClass, keys }, take);
    }
  }
  return repaired;
}

/** Returns the view of the ledger from which a cluster serves such requests. It leaves out entries that are damaged there too. */
export function intactEntriesOf(ledger: Reading & Repairing): Pick<Ledger, 'node' | 'fetch'> {
  return {
    node: () => undefined,
    fetch: (keyClass, keyHashes) => ledger.fetch(keyClass, keyHashes, () => undefined),
  };
}

export function reportRepaired(
  { log, metrics }: Pick<Env, 'log' | 'metrics'>,
  entries: number,
  source: string,
): void {
  if (entries === 0) return;
  metrics.increment('vault.storage.repaired_entries', entries);
  log.named('storage').write('warn', 'repaired damaged entries; check the disk', { entries, source });
}
