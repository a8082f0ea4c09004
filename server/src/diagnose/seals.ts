/**
 * Checks that the configured seals match the storage and can decrypt its root key. An encrypt-and-decrypt test alone would pass
 * with any key. A slot is a configured seal together with the stored copy of the root key that it has wrapped, if any. It is
 * contested if a disabled seal of the same type may have wrapped that copy, which only a trial decryption shows. The plan says
 * what a start would do with these seals: use Shamir keys, unseal automatically, begin a seal migration, or refuse.
 */
import { wipe } from '@holdfast/core/base/bytes';
import type { Env } from '@holdfast/core/base/env';
import { checkSeal, unwrapRootKey } from '@holdfast/core/storage/seal/seal-calls';
import { otherOwnersOf, planOf, type SealPlan, type SealSlot } from '@holdfast/core/storage/seal/seal-plan';
import type { WrappedCopy } from '@holdfast/core/storage/seal/wrapped-root-key';
import type { SealsConfig } from '../config/seal-stanza.ts';
import { KeyNotCreated } from '../seal/key-service.ts';
import { Seals } from '../seal/seals.ts';
import type { Check } from './check.ts';
import type { StoredSeals } from './storage.ts';

/** A signal that is never aborted. The calls to a seal have their own deadline. */
const { signal } = new AbortController();

export async function checkSeals(
  check: Check,
  config: SealsConfig,
  stored: StoredSeals | undefined,
  env: Env,
): Promise<void> {
  const seals = new Seals(config, check.log, 'read-only');
  try {
    const settings = seals.current();
    const opening = new Set<string>();
    for (const slot of planOf(stored?.entries, settings, () => true).slots)
      if (slot.isContested && slot.copy && (await opens(env, slot, slot.copy)))
        opening.add(slot.wrapper.name);
    const plan = planOf(stored?.entries, settings, ({ wrapper }) => opening.has(wrapper.name));
    if (stored === undefined)
      check.note('the storage was not read, so it is unknown whether the seal fits it');
    if (plan.kind === 'refused') return check.fail(plan.reason);
    if (plan.kind === 'shamir')
      return check.skip('with a Shamir seal, key holders unseal the node after a restart');
    if (plan.kind === 'migration')
      check.warn(
        'a restart begins a seal migration, which needs "operator unseal -migrate" with a quorum of key shares',
      );
    const slots = await slotsToTry(env, plan);
    if (plan.kind === 'auto' && plan.copies.length > 0 && slots.every(({ copy }) => copy === undefined))
      check.fail('none of the configured seals has wrapped the stored root key');
    await Promise.all(
      slots.map((slot) => check.child(`Seal "${slot.wrapper.name}"`, (one) => checkSlot(one, env, slot))),
    );
  } finally {
    seals.close();
  }
}

/**
 * Pairs each seal with the wrapped copy to test it on. During a seal migration none is used, because the new seal has no copy
 * yet. After a seal was renamed, its copy may be stored under the name of another seal of the same type.
 */
async function slotsToTry(env: Env, plan: SealPlan): Promise<readonly SealSlot[]> {
  if (plan.kind === 'migration') return plan.slots.map(({ wrapper }) => ({ wrapper, copy: undefined }));
  for (const [owner, copy] of otherOwnersOf(plan)) {
    if (!(await opens(env, owner, copy))) continue;
    const others = plan.slots.filter((slot) => slot !== owner);
    return [
      { ...owner, copy },
      ...others.map((slot) => (slot.copy === copy ? { ...slot, copy: undefined } : slot)),
    ];
  }
  return plan.slots;
}

async function checkSlot(check: Check, env: Env, slot: SealSlot): Promise<void> {
  const { error } = await checkSeal(env, slot, isRootKey, signal);
  if (error instanceof KeyNotCreated) return check.warn(error.message);
  if (error !== undefined) throw error;
  check.note(slot.copy === undefined ? 'encrypts and decrypts a test value' : 'decrypts the stored root key');
}

function opens(env: Env, slot: SealSlot, copy: WrappedCopy): Promise<boolean> {
  return unwrapRootKey(env, slot, copy, isRootKey, signal)
    .then(wipe)
    .then(
      () => true,
      () => false,
    );
}

/**
 * Accepts any decrypted value as the root key. Every seal authenticates what it decrypts, so there is no need to open the
 * keyring.
 */
async function isRootKey(): Promise<boolean> {
  return true;
}
