/**
 * Stores the key shares with which a warm standby opens the snapshots of its Vault or OpenBao source: one quorum for its seal,
 * and one for each sealed namespace. They are stored under this cluster's barrier until the promotion, so that no restart needs
 * the holders. Storing only the combined key would be no safer, because the source accepts any shares that are split from it.
 */
import { type Bytes, EMPTY, fromBase64, toBase64, wipe } from '../../base/bytes.ts';
import { badRequest } from '../../base/refusal.ts';
import { readRole } from '../../replication/dr/role-store.ts';
import { sourceIn } from '../../replication/dr/rows.ts';
import { SOURCE_KEYS_KEY } from '../../replication/dr/source/rows.ts';
import { SOURCE_TEXT } from '../../replication/dr/source/texts.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { Store } from '../../storage/barrier/store.ts';
import type { SourceKeys } from '../restore/source-keys.ts';

/** Base64, by the path of the namespace; '' for the seal. */
type Quorums = readonly (readonly [string, readonly string[]])[];

/** Opens as much as the stored quorums can. */
export async function useStoredQuorums(store: Store, keys: SourceKeys): Promise<void> {
  const stored = new Map(await store.read((tx) => getJson<Quorums>(tx, SOURCE_KEYS_KEY)));
  for (let wanted = keys.wanted(); wanted !== undefined; wanted = keys.wanted()) {
    const quorum = (stored.get(wanted.namespace ?? '') ?? []).map((share) => fromBase64(share) ?? EMPTY);
    if (!(await opensNext(keys, quorum).finally(() => quorum.forEach(wipe)))) return;
  }
}

/** Submits `quorum`, and returns whether it opened what `keys` needed next. */
export async function opensNext(keys: SourceKeys, quorum: readonly Bytes[]): Promise<boolean> {
  const wanted = keys.wanted();
  if (wanted?.threshold !== quorum.length) return false;
  for (const share of quorum) if ((await keys.submit(share, wanted)) === 'opened') return true;
  return false;
}

export function storeQuorum(store: Store, namespace: string, quorum: readonly Bytes[]): Promise<void> {
  return store.transact(async (tx) => {
    // A promotion may have deleted the keys meanwhile.
    if (sourceIn(await readRole(tx)) === undefined) throw badRequest(SOURCE_TEXT.noSource);
    const stored = new Map(await getJson<Quorums>(tx, SOURCE_KEYS_KEY));
    putJson(tx, SOURCE_KEYS_KEY, [
      ...stored.set(
        namespace,
        quorum.map((share) => toBase64(share)),
      ),
    ]);
  });
}
