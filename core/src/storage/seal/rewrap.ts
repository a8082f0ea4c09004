/**
 * Brings the stored copies of the root key in line with the configured seals: a migration, an added or removed seal, or a rotated
 * service key. Each auto seal stores its own encrypted copy of the key. A slot is an enabled seal with its copy, and the plan
 * lists the slots.
 *
 * Invariants
 *   - Each change is one commit, so a crash leaves the old entries or the new ones.
 *   - A copy is stored only after its seal has unwrapped it, and a seal's copy is dropped only while another one works.
 *   - The commit fails if the entries or the root key changed while the key services were being called.
 */

import { type Bytes, EMPTY, equalConstantTime, wipe } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { Refusal } from '../../base/refusal.ts';
import { type BarrierControl, SEAL_CONFIG_KEY, WRAPPED_ROOT_KEY } from '../barrier/barrier.ts';
import { getJson } from '../barrier/json-entry.ts';
import type { Tx } from '../barrier/store.ts';
import { asSealError, problemOf, wrapVerified } from './seal-calls.ts';
import type { SealConfig } from './seal-config.ts';
import type { SealEntries } from './seal-entries.ts';
import type { MigrationApproval, SealMemory } from './seal-memory.ts';
import type { SealPlan, SealSlot } from './seal-plan.ts';
import { putShareEntries, resealed } from './sealed-shares.ts';
import { SEAL_TEXT } from './texts.ts';
import { encodeCopies, type WrappedCopy } from './wrapped-root-key.ts';

export type RewrapDeps = {
  readonly env: Env;
  readonly barrier: BarrierControl;
  readonly memory: SealMemory;
  readonly signal: Signal;
};

export type WrapResult = {
  readonly copies: readonly WrappedCopy[];
  /** One for each seal that failed. */
  readonly problems: readonly string[];
};

/** Wraps `rootKey` with each of `slots` that works. */
export async function wrapWith(
  env: Env,
  slots: readonly SealSlot[],
  rootKey: Bytes,
  signal: Signal,
): Promise<WrapResult> {
  const results = await Promise.all(
    slots.map(({ wrapper }) =>
      wrapVerified(env, wrapper, rootKey, signal).catch((error: unknown) =>
        problemOf(wrapper, asSealError(error)),
      ),
    ),
  );
  return {
    copies: results.filter((result) => typeof result !== 'string'),
    problems: results.filter((result) => typeof result === 'string'),
  };
}

/** Gives the `stale` seals of `plan` new copies, and drops the copies of seals that are not enabled. */
export async function rewrap(
  { env, barrier, memory: { checks }, signal }: RewrapDeps,
  entries: SealEntries,
  plan: SealPlan,
  stale: readonly SealSlot[],
): Promise<WrapResult & { readonly stored: boolean }> {
  const rootKey = barrier.rootKey();
  try {
    const wrapped = await wrapWith(env, stale, rootKey, signal);
    const freshFor = ({ wrapper }: SealSlot) => wrapped.copies.find(({ name }) => name === wrapper.name);
    const next = encodeCopies(
      plan.slots.flatMap(
        (slot) => freshFor(slot) ?? (slot.copy ? { ...slot.copy, name: slot.wrapper.name } : []),
      ),
    );
    const oneWorks = wrapped.copies.length > 0 || plan.slots.some((slot) => checks.of(slot)?.opens);
    if (!oneWorks || equalConstantTime(next, entries.wrappedRootKey ?? EMPTY))
      return { ...wrapped, stored: false };
    await barrier.transact(async (tx) => {
      await mustBeUnchanged(tx, entries);
      if (!(await barrier.verifyRootKey(rootKey))) throw changedMeanwhile();
      tx.put(WRAPPED_ROOT_KEY, next);
    });
    for (const slot of stale) {
      const copy = freshFor(slot);
      if (copy) checks.note(env, { ...slot, copy }, { error: undefined, opens: true, keyId: copy.keyId });
    }
    return { ...wrapped, stored: true };
  } finally {
    wipe(rootKey);
  }
}

/**
 * Migrates from an auto seal to a Shamir seal: the recovery keys become unseal keys. Strict recovery keys cannot decrypt the root
 * key, so the same commit encrypts it to them.
 */
export function migrateToShamir(
  { env, barrier }: RewrapDeps,
  entries: SealEntries,
  { unsealing }: MigrationApproval,
): Promise<void> {
  return barrier.transact(async (tx) => {
    await mustBeUnchanged(tx, entries);
    const stored = await getJson<SealConfig>(tx, SEAL_CONFIG_KEY);
    if (stored?.strict) {
      // The root key may have been rotated since the approval.
      const rootKey = barrier.rootKey();
      const unsealKeys = unsealing && resealed(env.crypto, unsealing, rootKey);
      wipe(rootKey);
      if (unsealKeys?.config.nonce !== stored.nonce) throw new Refusal(400, SEAL_TEXT.rekeyedSinceApproval);
      putShareEntries(tx, unsealKeys);
    }
    tx.delete(WRAPPED_ROOT_KEY);
  });
}

async function mustBeUnchanged(tx: Tx, { wrappedRootKey = EMPTY }: SealEntries): Promise<void> {
  if (!equalConstantTime((await tx.get(WRAPPED_ROOT_KEY)) ?? EMPTY, wrappedRootKey)) throw changedMeanwhile();
}

function changedMeanwhile(): Refusal {
  return new Refusal(503, 'the wrapped root key changed during the rewrap; try again');
}
