/**
 * The lock of a snapshot or backup file: the only entries that it has outside its encryption. They are the seal entries and the
 * keyring, as they are stored. Key shares or a key service yield the root key from them, and the keyring yields the lineage MAC,
 * from which the key of every file of that lineage is derived.
 */
import { type Bytes, fromBase64, toBase64 } from '../base/bytes.ts';
import type { Crypto } from '../base/crypto.ts';
import { badRequest, Fault } from '../base/refusal.ts';
import type { ArchiveFile } from '../storage/archive/archive.ts';
import type { LineageMac } from '../storage/archive/encryption.ts';
import {
  type BarrierControl,
  KEYRING_KEY,
  SEAL_CONFIG_KEY,
  SEALED_ROOT_KEY,
  WRAPPED_ROOT_KEY,
} from '../storage/barrier/barrier.ts';
import { jsonEntry } from '../storage/barrier/json-entry.ts';
import { handlesOf, openKeyring, wipeKeyring } from '../storage/barrier/keyring.ts';
import type { Ledger } from '../storage/ledger/ledger.ts';
import { readOnlyLedger } from '../storage/ledger/read-only.ts';
import {
  parseSealEntries,
  readSealEntries,
  type SealEntries,
  sealEntriesJson,
} from '../storage/seal/seal-entries.ts';
import { lineageOf } from './file-name.ts';

export type Lock = SealEntries & { readonly lineage: string; readonly keyring: Bytes };

/** The cluster's present lock. It is read until it stays the same, because a rotation may commit between two of its entries. */
export async function currentLock(barrier: BarrierControl): Promise<Lock> {
  for (let before = ''; ;) {
    const entries = await readSealEntries(barrier.ledger);
    const keyring = await barrier.ledger.begin().get(KEYRING_KEY);
    if (entries === undefined || keyring === undefined) throw new Fault('the seal entries are missing');
    const lock = { ...entries, lineage: lineageOf(barrier), keyring };
    const text = JSON.stringify(lockJson(lock));
    if (text === before) return lock;
    before = text;
  }
}

export function lockJson(lock: Lock): object {
  return { lineage: lock.lineage, ...sealEntriesJson(lock), keyring: toBase64(lock.keyring) };
}

/** Reads the lock, which is not authenticated yet. Undefined for a file of an earlier release. Throws Refusal 400 if it is damaged. */
export async function lockOf(file: ArchiveFile): Promise<Lock | undefined> {
  const json = await file.lock?.();
  if (json === undefined) return undefined;
  try {
    const { lineage, keyring } = Object(json);
    const stored = fromBase64(keyring);
    if (typeof lineage === 'string' && stored) return { ...parseSealEntries(json), lineage, keyring: stored };
  } catch {
    // Reported below.
  }
  throw badRequest('the snapshot was modified or is damaged: its seal entries are malformed');
}

/** Whether the same key shares and the same key service yield the same root key from both. */
export function opensAlike(a: Lock, b: Lock): boolean {
  return JSON.stringify(sealEntriesJson(a)) === JSON.stringify(sealEntriesJson(b));
}

/** The entries of a lock as a ledger, which a seal or a barrier can try its keys on. */
export function ledgerOfLock({ config, sealedRootKey, wrappedRootKey, keyring }: Lock): Ledger {
  const entries = new Map([
    [SEAL_CONFIG_KEY, jsonEntry(config)],
    [SEALED_ROOT_KEY, sealedRootKey],
    [WRAPPED_ROOT_KEY, wrappedRootKey],
    [KEYRING_KEY, keyring],
  ]);
  return readOnlyLedger({ get: async (key) => entries.get(key) });
}

/** Throws Refusal 400 if `rootKey` does not open the keyring. */
export function lineageMacOf(crypto: Crypto, lock: Lock, rootKey: Bytes): LineageMac {
  const keyring = openKeyring(lock.keyring, rootKey, crypto);
  if (keyring === undefined)
    throw badRequest('the snapshot was modified or is damaged: its keyring cannot be decrypted');
  const { lineage } = handlesOf(keyring, crypto);
  wipeKeyring(keyring);
  return (message) => lineage.mac(message);
}
