/**
 * The interface of the barrier, which encrypts everything that is stored: unsealing, key rotation and root key changes. A term is
 * the version number of a key in a keyring. A lineage is all clusters whose data descends from one initialization. Entries below
 * `own/` are never replicated. "The set" is a performance replication set: its shared entries are encrypted under the set
 * keyring, and only its writer, the performance primary, changes them. A frozen ledger refuses replicated writes.
 */
import type { Bytes } from '../../base/bytes.ts';
import type { Entry } from '../engine/engine.ts';
import type { Epoch, Ledger, LedgerTransaction, Op } from '../ledger/ledger.ts';
import type { BarrierCipher } from './cipher.ts';
import type { Parse, ReadTx, Store, Tx } from './store.ts';

/**
 * A hook that sees each transaction after its work has run, and may add to it or refuse it. The function that it returns is
 * called when the attempt has ended, committed or not.
 */
export type CommitWatch = (
  tx: Tx,
  writes: ReadonlyMap<string, Bytes | undefined>,
  opensEpoch: boolean,
) => Promise<(() => void) | undefined> | undefined;

/** `value` is ciphertext; undefined deletes. */
export type StoredWrite = Pick<Op, 'key' | 'value'>;

/** The active key of a keyring. `installTime` is Unix time in ms. */
export type ActiveKey = { readonly term: number; readonly installTime: number };

/** The status of this cluster's keyring. `encryptions` includes those under the set keyring, whose writer rotates both together. */
export type KeyStatus = ActiveKey & { readonly encryptions: number; readonly set?: ActiveKey };

export type RootKeyInfo = {
  /** Public, 16 hex digits. */
  readonly id: string;
  /** 1 for a key that has replaced none. Diverged clusters may count to the same number. */
  readonly generation: number;
  /** When it was rotated in, as Unix time in ms. */
  readonly time: number | undefined;
  /** IDs of the keys that it has replaced, newest first. */
  readonly retired: readonly string[];
};

/** The primary's new root key, which a secondary is switching to, with the rows from `SealControl.followRootKey`. */
export type NextRootKey = { readonly rootKey: Bytes; readonly rows: readonly Entry[] };

/** Whether plaintext may be cached. See `setCaching`. */
export type Caching = boolean | 'caught-up';

export interface BarrierControl extends Store {
  readonly ledger: Ledger;
  /** Encrypts values that leave the storage, such as batch tokens, with the keyring. */
  readonly cipher: BarrierCipher;
  /** Whether a keyring is stored. */
  initialized(): Promise<boolean>;
  sealed(): boolean;
  /**
   * Creates the keyring under `rootKey` (32 bytes), and leaves the barrier unsealed. The writes of `extra` are in the same WAL
   * entry, which opens the first epoch for `clusterId` (random by default). Throws Refusal 400 if a keyring exists.
   */
  initialize(rootKey: Bytes, extra: (tx: Tx) => Promise<void>, clusterId?: string): Promise<void>;
  /**
   * Opens the next epoch at the head for `clusterId`, even on a frozen ledger. The same WAL entry has the writes of `work` and a
   * new data key, so that clusters that diverge here never encrypt under the same key (R30). The epoch's counter is also higher
   * than `above`, the counter of an epoch that this cluster has only learned of. Unless `lossless` is set, the new key's term
   * skips those that lost WAL entries may have used, and `branch` is `failover` by default.
   */
  openEpoch<T>(
    clusterId: string,
    work: (tx: Tx, epoch: Epoch) => Promise<T>,
    above?: number,
    lossless?: boolean,
    branch?: Epoch['branch'],
  ): Promise<{ readonly epoch: Epoch; readonly result: T }>;
  /**
   * A transaction that commits even on a frozen ledger. Only for a warm standby, which writes the WAL of its converted data
   * itself.
   */
  transactFrozen<T>(work: (tx: Tx) => Promise<T>): Promise<T>;
  /** Opens the keyring with a copy of `rootKey`. Throws Refusal 400 for a wrong key. */
  unseal(rootKey: Bytes): Promise<void>;
  /** Forgets all keys. */
  seal(): void;
  /** Whether `rootKey` opens the stored keyring; changes nothing. */
  verifyRootKey(rootKey: Bytes): Promise<boolean>;
  /** A copy of the root key, for the bootstrap of a secondary and for rekeying. Wipe it after use. */
  rootKey(): Bytes;
  /** Describes the root key in memory. Throws Refusal 503 while sealed. */
  rootKeyInfo(): RootKeyInfo;
  /** The lowest key term that `cipher` still accepts. 0 if no rotation has revoked anything. */
  cipherTermMin(): number;
  /** A copy of the present root key, or of one that this cluster had before. Wipe it after use. */
  heldRootKey(id: string): Bytes | undefined;
  /** Like `heldRootKey`, for the key that opens the keyring of another ledger, such as an earlier backup. */
  rootKeyOf(ledger: Pick<Ledger, 'begin'>): Promise<Bytes | undefined>;
  /** Returns the `own/` row that keeps this cluster's root keys readable after it has switched to another cluster's `rootKey`. */
  keptRootKeys(rootKey: Bytes): Entry;
  /** HMAC-SHA-256 under a key derived from the root key `id`, by default the present one. Undefined if that is not held. */
  rootMac(message: Bytes, id?: string): Bytes | undefined;
  /** Calls `listener` whenever an unsealed barrier has moved to another root key. Returns a function that unsubscribes. */
  onRootKey(listener: () => void): () => void;
  /**
   * HMAC-SHA-256 of `message` under a key that all clusters of one lineage share and nobody else has, whatever keys they added
   * since they diverged. A retired root key yields it too. Refusal 503 while sealed.
   */
  lineageMac(message: Bytes): Bytes;
  /** Like `lineageMac`, under a key that all clusters of one performance replication set share. */
  setMac(message: Bytes): Bytes;
  /**
   * Adds a key and makes it the active one, within `tx`. Its term is higher than all in the keyring, and than `above`. The writer
   * of a performance replication set adds one to the set keyring too. With `above`, that skips the terms that were possibly lost.
   */
  rotate(tx: Tx, above?: number): Promise<void>;
  /**
   * Makes this cluster the writer of its performance replication set's entries, within `tx`. The first call creates the set
   * keyring as a copy of this cluster's. Both get a new key. A later call skips the key terms that a previous performance primary
   * may have used.
   */
  writeSet(tx: Tx): Promise<void>;
  /**
   * Makes this cluster a performance secondary: from the commit of `tx` on, a transaction that writes an entry of the set fails
   * with SharedWrite.
   */
  followSet(tx: Tx): void;
  /** Adds the keys of `other`, a stored set keyring that descends from the same initialization, to the one that `tx` sees. */
  mergeSetKeyring(tx: Tx, other: Bytes): Promise<void>;
  /**
   * Like `mergeSetKeyring`, on a performance primary, which continues with a new key of its own. It writes nothing if it has all
   * the keys. Throws Fault for a keyring of another origin.
   */
  adoptSetKeys(tx: Tx, other: Bytes): Promise<void>;
  /**
   * Stores entries of the set as the performance primary has encrypted them, in one commit with what `extra` writes. With `next`,
   * this cluster's keyring moves to that root key and gets a new key. Throws OtherRootKey if the entries need another one.
   */
  replicate(entries: readonly StoredWrite[], extra: (tx: Tx) => void, next?: NextRootKey): Promise<void>;
  /**
   * Retires the root key within `tx`: both keyrings get a new key and move under `rootKey`. Memory follows after the commit. With
   * `revokesCipher`, `cipher` no longer opens what it has sealed before.
   */
  changeRootKey(tx: Tx, rootKey: Bytes, revokesCipher?: boolean): Promise<void>;
  /**
   * Re-encrypts the keyring of restored data under the root key of `present`, which must also hold the data's old root key, and
   * adds a key above the current terms. `extra` is part of the commit, and may write entries of the set on any cluster.
   */
  takeRootKeyOf(present: BarrierControl, extra: (tx: Tx) => void): Promise<void>;
  /**
   * Adds the keys of `present`, which has the same root key, to the keyring of restored data, and rotates above them. What `cipher`
   * has sealed since the restore point then still opens, unless a rotation has revoked it.
   */
  takeKeysOf(present: BarrierControl): Promise<void>;
  /**
   * Returns the keyring as `tx` sees it, encrypted under a key that this cluster will always hold. Data that is saved with it
   * stays readable after any root key rotation. Throws Fault if the stored keyring is under a root key that is not held.
   */
  keyringToKeep(tx: ReadTx): Promise<Bytes>;
  /**
   * Returns a function that decrypts entries with `keyring`, which is in stored form or from `keyringToKeep`. Undefined if this
   * barrier cannot open that keyring. A saved set keyring without a cluster's keyring opens on every cluster of its replication
   * set.
   */
  openerOf(keyring: Bytes): ((key: string, stored: Bytes) => Bytes | undefined) | undefined;
  /** The plaintext of a write in the WAL; undefined when no present key opens it. Refusal 503 while sealed. */
  openEntry(key: string, stored: Bytes): Bytes | undefined;
  /** What the WAL entry `index` wrote to `key`, if the cache still has that value. Later reads share the parsed form. */
  cachedWrite<T>(key: string, index: number, parse: Parse<T>): T | undefined;
  /**
   * Re-encrypts a kept or stored keyring under `rootKey` (by default the current one), for a cluster that may lack the key that
   * it is under now.
   */
  resealKeyrings(kept: Bytes, rootKey?: Bytes): Bytes;
  /** The stored form of the entry `key` below `own/`, for a snapshot that takes it to another storage. */
  ownEntry(key: string, plaintext: Bytes): Bytes;
  /**
   * Reloads the stored keyring on a node that does not write it, with `rootKey` or the current one. If it throws OtherRootKey,
   * nothing has changed.
   */
  reloadKeyring(rootKey?: Bytes): Promise<void>;
  keyStatus(): KeyStatus;
  /** How often `cipher` has encrypted under the active key since the last call. A performance secondary reports it. */
  takeCipherUses(): number;
  /** Counts encryptions that a performance secondary has made under the set keyring. */
  addEncryptions(count: number): void;
  /**
   * Registers `take`, which returns the encryptions that request workers have made since its last call. Pass undefined when they
   * have stopped.
   */
  countEncryptionsOf(take: (() => number) | undefined): void;
  /** Commits what the barrier of a request worker has encrypted. Fails as `Ledger.commit` does. */
  commitEncrypted(transaction: LedgerTransaction): Promise<void>;
  /**
   * Sets whether plaintext may be cached. Only a node that serves or is a DR secondary allows it. With 'caught-up' only
   * `readCaughtUp` uses the cache, because another node writes. Turning it off empties the cache.
   */
  setCaching(allowed: Caching): void;
  /**
   * `read` on a standby node that has caught up: it sees the data as far as the WAL was followed, or newer, and asks the storage
   * only for what is not cached. `work` must not read below `own/`, whose changes are in no WAL entry.
   */
  readCaughtUp<T>(work: (tx: ReadTx) => Promise<T>): Promise<T>;
  /**
   * Adds `work` to every transaction that stores a replicated entry, until one of them has committed. Request workers hand their
   * writes over meanwhile. Transactions that only delete, or only write below `own/`, stay as they are: a full storage needs them.
   */
  addToNextWrite(work: (tx: Tx) => Promise<void>): void;
  /** Sets the commit watch. There is only one: a second call replaces it. */
  watchCommits(watch: CommitWatch): void;
  /** Creates a barrier over another ledger with its own root key, for the data that is staged while a secondary is enabled. */
  over(ledger: Ledger): BarrierControl;
}

/**
 * Stored outside the keyring's encryption, because they are needed before it is open. All are replicated.
 *   SEAL_CONFIG   {shares, threshold, nonce} in clear
 *   SEALED_ROOT   the root key under the key that the unseal shares make
 *   KEYRING       the keyring under the root key
 */
export const SEAL_CONFIG_KEY = 'shared/core/seal-config';
export const SEALED_ROOT_KEY = 'shared/core/sealed-root-key';
export const KEYRING_KEY = 'shared/core/keyring';
/**
 * Written before and after a forced reindex, which accepts the data as it is and so adds and removes entries without naming their
 * keys. A write to this key clears the caches.
 */
export const ADOPTION_KEY = 'local/core/adopted-damage';
/** Replaces ADOPTION_KEY on a cluster that writes no WAL, until it is promoted. */
export const PENDING_ADOPTION_KEY = 'own/core/adopted-damage';
/** The keyring of a performance replication set, under the root key (`set-keys.ts`). */
export const SET_KEYRING_KEY = 'shared/core/set-keyring';
/** The ID of the root key, and the retired ones under it (`root-keys.ts`). Absent before the first rotation. */
export const ROOT_KEYS_KEY = 'shared/core/root-keys';
/** The replicated entries that depend on the root key. They move to another one in a single commit. */
export const ROOT_KEY_ENTRIES: readonly string[] = [
  SEAL_CONFIG_KEY,
  SEALED_ROOT_KEY,
  KEYRING_KEY,
  SET_KEYRING_KEY,
  ROOT_KEYS_KEY,
];
/** The root keys that this cluster held before it followed another one, under the key of that one. Not replicated. */
export const KEPT_ROOT_KEYS_KEY = 'own/core/kept-root-keys';
/** The root key as this cluster's auto seals encrypted it. In clear, and not replicated. */
export const WRAPPED_ROOT_KEY = 'own/core/wrapped-root-key';
/** The root key for the unsealed nodes of this cluster (`cluster/election/key-handover.ts`). In clear, and not replicated. */
export const HANDOVER_KEY = 'own/core/key-handover';
/** Names and addresses of the other clusters of the set, in clear and not replicated: a sealed node points to them. */
export const PEERS_KEY = 'own/replication/dr/peers';
/** Marks a pending or failed restore (`seal/restore-marker.ts`). In clear, and not replicated. */
export const RESTORE_MARKER_KEY = 'own/core/restore-marker';
/** Read through `Tx` as they are, without encryption. */
export const UNENCRYPTED_KEYS: ReadonlySet<string> = new Set([
  ...ROOT_KEY_ENTRIES,
  KEPT_ROOT_KEYS_KEY,
  'shared/core/epochs',
  WRAPPED_ROOT_KEY,
  HANDOVER_KEY,
  PEERS_KEY,
  RESTORE_MARKER_KEY,
]);
