/**
 * With an auto seal, a snapshot or backup contains the root key as the key service wrapped it. This file stores that key, and
 * unwraps it at a restore, so that the same key service can open the data on another server.
 */

import type { Bytes } from '../../base/bytes.ts';
import type { Signal } from '../../base/env.ts';
import { Refusal } from '../../base/refusal.ts';
import type { ArchiveSeal } from '../../storage/archive/archive.ts';
import { ROOT_KEYS_KEY, WRAPPED_ROOT_KEY } from '../../storage/barrier/barrier.ts';
import { rootKeyInfoIn } from '../../storage/barrier/root-keys.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import { readSealEntries } from '../../storage/seal/seal-entries.ts';
import type { OwnSeal } from '../skeleton/own-seal.ts';
import { putOwn } from '../skeleton/rows.ts';

export type Unwrapped =
  /** Wipe `rootKey` after use. */
  | { readonly kind: 'unwrapped'; readonly rootKey: Bytes }
  | { readonly kind: 'failed'; readonly reason: string };

/** Returns the seal information to store in a snapshot or backup, or undefined under a Shamir seal. */
export async function archiveSealOf(ledger: Ledger): Promise<ArchiveSeal | undefined> {
  const entries = await readSealEntries(ledger);
  if (entries?.wrappedRootKey === undefined) return undefined;
  return { wrappedRootKey: entries.wrappedRootKey, strict: entries.config.strict === true };
}

/**
 * Returns the ID of the rotated root key, or undefined before the first rotation. It is read from storage, because the barrier
 * lags slightly behind a commit.
 */
export async function rotatedKeyIdOf(ledger: Ledger): Promise<string | undefined> {
  const stored = await ledger.begin().get(ROOT_KEYS_KEY);
  return stored && rootKeyInfoIn(stored).id;
}

/**
 * Unwraps the root key of `staged`, the restored data that is not yet in use, with this cluster's seals. `candidates` are the
 * wrapped keys in the archive. The one that worked stays in `staged`. If none did, the first stays, and the seal retries it once
 * `staged` has replaced the current data.
 */
export async function unwrapArchived(
  seal: OwnSeal,
  staged: Ledger,
  candidates: readonly Bytes[],
  signal: Signal,
): Promise<Unwrapped> {
  const stage = (value: Bytes) => putOwn(staged, [{ key: WRAPPED_ROOT_KEY, value }]);
  const reasons = new Set<string>();
  for (const candidate of candidates) {
    await stage(candidate);
    try {
      return { kind: 'unwrapped', rootKey: await seal.unwrapFrom(staged, signal) };
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      reasons.add(error.message);
    }
  }
  if (candidates[0] !== undefined) await stage(candidates[0]);
  return { kind: 'failed', reason: [...reasons].join('; ') || 'it contains no wrapped root key' };
}
