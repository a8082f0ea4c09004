/**
 * The state that a snapshot includes besides the data: the cluster's identity and its DR role, and the MAC of its checksums.
 * Entries below `own/` are in no WAL entry, and so not in the data. Without them a server that is rebuilt from a snapshot would
 * know no secondaries, and would not learn from them that another cluster was promoted meanwhile. A lineage is the clusters that
 * share their oldest data key. The MAC is stored in the file as `sealedSums`, after Vault's name for it, and has nothing to do
 * with sealing a server. A copy is a cluster that is restored from this snapshot on another server, and this cluster is its
 * original.
 */
import { type Bytes, concat, equalConstantTime, utf8, wipe } from '../../base/bytes.ts';
import { SECONDARIES_MAX } from '../../base/limits.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import type { ArchiveRead } from '../../storage/archive/archive.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import type { Entry } from '../../storage/engine/engine.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import { isInitializing } from '../../storage/seal/self-init-marker.ts';
import { dialAddress } from '../link/enroll/address.ts';
import { keyProofsOf, provesKey, rotationOf } from '../link/rotation.ts';
import { AUTHOR_KEY } from './copy-state.ts';
import type { Author } from './fencing/ask-original.ts';
import { SECONDARIES_PREFIX } from './known-secondaries.ts';
import type { DrParts } from './parts.ts';
import { storedForm } from './role-store.ts';
import { type PrimaryRow, primaryToNotify, ROLE_KEY, type SecondaryRow } from './rows.ts';
import { TEXT } from './texts.ts';

/** The ID and name of this cluster. They are never replicated, and identify it to its current and former secondaries. */
export const CLUSTER_KEY = 'own/core/cluster';

/**
 * Returns the `own/` entries that a snapshot includes: the cluster's identity, this node's address, its DR role if it has one, and on a primary its
 * known secondaries. On a primary it also stores `copied` in the role row, to record that a snapshot exists. Throws Refusal 503
 * during self-initialization and the initial sync.
 */
export async function ownEntries(dr: DrParts): Promise<readonly Entry[]> {
  if (isInitializing(dr.deps.barrier.ledger))
    throw new Refusal(503, 'a snapshot can be taken only after the self-initialization');
  // The snapshot takes its head after this, and so has every WAL entry that a secondary has acknowledged.
  await dr.deps.barrier.ledger.inbox?.drain();
  const { barrier } = dr.deps;
  const { clusterId, apiAddress } = dr.self.identity('');
  const author = barrier.ownEntry(
    AUTHOR_KEY,
    utf8(JSON.stringify({ clusterId, apiAddress } satisfies Author)),
  );
  return [
    ...(await reencrypted(barrier, [CLUSTER_KEY])),
    { key: AUTHOR_KEY, value: author },
    ...(await roleOf(dr)),
  ];
}

/**
 * Returns these entries, encrypted again under the current key. As stored, an entry may be under a root key that only this
 * cluster has, because a failover lost its rotation.
 */
function reencrypted(barrier: BarrierControl, keys: readonly string[]): Promise<readonly Entry[]> {
  return barrier.read(async (tx) => {
    const entries: Entry[] = [];
    for (const key of keys) {
      const value = await tx.get(key);
      if (value !== undefined) entries.push({ key, value: barrier.ownEntry(key, value) });
    }
    return entries;
  });
}

async function roleOf(dr: DrParts): Promise<readonly Entry[]> {
  const { barrier } = dr.deps;
  const row = dr.state.row();
  // The settings of automatic failover are left out: a drill has no witness, and a restored copy that has one reads them from it.
  const role = (kept: PrimaryRow | SecondaryRow): Entry => ({
    key: ROLE_KEY,
    value: barrier.ownEntry(ROLE_KEY, storedForm({ ...kept, autoFailover: undefined })),
  });
  switch (row.mode) {
    case 'disabled':
      return [];
    case 'bootstrapping':
      throw new Refusal(503, TEXT.bootstrapping);
    case 'primary': {
      // From now on a copy may serve somewhere, and the startup check must wait for it.
      if (row.copied !== true) await dr.store.amend('primary', (stored) => ({ ...stored, copied: true }));
      const secondaries = await barrier.read((tx) => tx.scan(SECONDARIES_PREFIX, SECONDARIES_MAX));
      return [role(asCopy(dr, row)), ...(await reencrypted(barrier, secondaries))];
    }
    case 'secondary': {
      // A certificate belongs to one cluster: a copy that followed the primary would displace the original. So the copy gets no
      // `link`, only `announceTo`: the link to the primary that it must notify if it is promoted.
      const unnotifiedPrimary = primaryToNotify(row, dr.state.view().contact?.sealed === true);
      // `packageKey` is the key pair with which this secondary receives root keys. It is blanked, or a snapshot would yield the
      // keys of later rotations.
      const announceTo = unnotifiedPrimary && {
        ...unnotifiedPrimary,
        packageKey: { publicKey: '', privateKey: '' },
      };
      return [role({ ...row, link: undefined, announceTo })];
    }
  }
}

/**
 * Returns the role row for a restored copy, which must be able to find this cluster or its successor from wherever it is
 * restored. `copyOf` identifies this cluster. `successorsAt` lists the addresses at which its secondaries will listen if they are
 * promoted. `announceTo` is the link to an earlier primary that must still be told that it was replaced: the `original` if this
 * cluster is a copy itself. The key pairs for automatic failover (`successionKeys`) are left out.
 */
function asCopy(dr: DrParts, row: PrimaryRow): PrimaryRow {
  const { clusterId, clusterName } = dr.self.identity(row.setId);
  const secondaryAddresses = dr.state.sessions().flatMap((session) => session.clusterAddresses);
  const addresses = new Set(secondaryAddresses.map(dialAddress).filter((address) => address !== undefined));
  return {
    ...row,
    copied: true,
    announceTo: row.original ?? row.announceTo,
    original: undefined,
    demoting: undefined,
    successionKeys: undefined,
    copyOf: { clusterId, clusterName, ...dr.self.addresses() },
    successorsAt: addresses.size > 0 ? [...addresses] : row.successorsAt,
  };
}

const SUMS_LABEL: Bytes = utf8('holdfast snapshot v1\n');
const MAC_BYTES = 32;

/**
 * Returns the MAC of a snapshot's checksums, by which the clusters of a lineage recognize their own snapshots. A retired root key
 * can compute it too, so MACs under the rotated root keys are appended.
 */
export function macOfChecksums(
  barrier: Pick<BarrierControl, 'lineageMac' | 'rootKeyInfo' | 'rootMac'>,
  sums: Bytes,
): Bytes {
  const statement = concat(SUMS_LABEL, sums);
  return concat(barrier.lineageMac(statement), ...(keyProofsOf(barrier, statement) ?? []));
}

/**
 * Whether the MAC of the file's checksums is valid, which shows that a cluster of this lineage wrote the file. If `rotation`, the
 * ID of a root key rotation, is given, that cluster must also have had the root key from it.
 */
export function hasValidChecksumMac(
  barrier: BarrierControl,
  { sums, sealedSums }: Checksums,
  rotation?: string,
): boolean {
  const statement = concat(SUMS_LABEL, sums);
  const [mac, ...proofs] = Array.from({ length: Math.ceil(sealedSums.length / MAC_BYTES) }, (_, n) =>
    sealedSums.subarray(n * MAC_BYTES, (n + 1) * MAC_BYTES),
  );
  return (
    mac !== undefined &&
    equalConstantTime(barrier.lineageMac(statement), mac) &&
    provesKey(barrier, rotation, statement, proofs)
  );
}

/** A snapshot file's checksums (`sums`) and their MAC (`sealedSums`). */
export type Checksums = Omit<ArchiveRead<unknown>, 'taken'>;

/**
 * Where a snapshot came from. `same-set` is another cluster of this performance replication set: those share a root key, but each
 * has its own lineage.
 */
export type SnapshotOrigin = 'this-lineage' | 'same-set' | 'unknown-key';

/** Determines whose snapshot `ledger` holds. Refusal 400 for a modified file that this cluster can open. */
export async function snapshotOriginOf(
  barrier: BarrierControl,
  ledger: Ledger,
  file: Checksums,
): Promise<SnapshotOrigin> {
  const rootKey = await barrier.rootKeyOf(ledger);
  if (rootKey === undefined) return 'unknown-key';
  const snapshotBarrier = barrier.over(ledger);
  try {
    await snapshotBarrier.unseal(rootKey);
    mustHaveValidChecksumMac(snapshotBarrier, file);
    return hasValidChecksumMac(barrier, file) ? 'this-lineage' : 'same-set';
  } finally {
    snapshotBarrier.seal();
    wipe(rootKey);
  }
}

/**
 * Throws Refusal 400 unless the MAC of the snapshot's checksums is valid under the snapshot's own keys. `snapshotBarrier` is a second
 * barrier, unsealed over the snapshot's data.
 */
export function mustHaveValidChecksumMac(snapshotBarrier: BarrierControl, file: Checksums): void {
  if (!hasValidChecksumMac(snapshotBarrier, file, rotationOf(snapshotBarrier)))
    throw badRequest('the snapshot was changed: its checksums do not match those that its cluster sealed');
}
