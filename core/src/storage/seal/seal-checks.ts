/**
 * The result of the last health check of each auto seal. A result belongs to one configured seal and its stored copy of the root
 * key (together a slot), so after a reload or a rewrap the seal counts as unchecked. A metered seal is one whose service bills
 * each call.
 */
import { equalConstantTime } from '../../base/bytes.ts';
import type { Env, Log } from '../../base/env.ts';
import type { KeyWrapper, SealError } from './key-wrapper.ts';
import type { SealSlot } from './seal-plan.ts';

export type SealOutcome = {
  /** Undefined when every call succeeded. */
  readonly error: SealError | undefined;
  /** Whether the seal unwrapped its stored copy. */
  readonly opens: boolean;
  /** The key that it wraps with now. Undefined if it cannot wrap, or was not asked to. */
  readonly keyId: string | undefined;
  /** When `keyId` was learned, if by an earlier check. On the monotonic clock. */
  readonly wrappedAt?: number;
};

export type SealCheck = SealOutcome & {
  readonly slot: SealSlot;
  /** Both in ms since 1970. */
  readonly time: number;
  readonly unhealthySince: number | undefined;
  /** On the monotonic clock. */
  readonly dueAt: number;
  readonly wrappedAt: number;
};

/** How often a working seal is checked, ms. */
export const SEAL_CHECK_MS = 15_000;
/** How often the check of a metered seal also wraps, which takes up to two more calls, ms. */
export const METERED_WRAP_MS = 300_000;
/** How often a failing seal is checked and a sealed node tries to unseal, ms. The same as in Vault. */
export const SEAL_RETRY_MS = 5000;

export class SealChecks {
  #last = new WeakMap<KeyWrapper, SealCheck>();

  forget(): void {
    this.#last = new WeakMap();
  }

  /** Returns the last check of `slot`. Undefined if there is none for its current copy. */
  of({ wrapper, copy }: SealSlot): SealCheck | undefined {
    const check = this.#last.get(wrapper);
    const [checked, stored] = [check?.slot.copy?.ciphertext, copy?.ciphertext];
    const isSameCopy = checked && stored ? equalConstantTime(checked, stored) : checked === stored;
    return isSameCopy ? check : undefined;
  }

  /** Whether the seal has failed, or has both wrapped and unwrapped. An unseal only unwraps. */
  isComplete(slot: SealSlot): boolean {
    const check = this.of(slot);
    return check?.error !== undefined || check?.keyId !== undefined;
  }

  /** Whether the seal may have the key of its copy. One that is down or refuses the credentials still may. */
  mayOpen(slot: SealSlot): boolean {
    const check = this.of(slot);
    return check?.opens === true || check?.error?.kind === 'unreachable' || check?.error?.kind === 'denied';
  }

  /** The last check of a metered seal, while its wrap need not be repeated. */
  recentWrap({ clock }: Env, slot: SealSlot): SealCheck | undefined {
    const check = slot.wrapper.isMetered ? this.of(slot) : undefined;
    if (check?.keyId === undefined || check.error !== undefined) return undefined;
    return clock.monotonic() - check.wrappedAt < METERED_WRAP_MS ? check : undefined;
  }

  /** Records the outcome of a check, schedules the next one, and logs a change of health. */
  note(env: Env, slot: SealSlot, outcome: SealOutcome): void {
    const before = this.#last.get(slot.wrapper);
    const { error, keyId, wrappedAt = env.clock.monotonic() } = outcome;
    const time = env.clock.now();
    const unhealthySince = error && (before?.unhealthySince ?? time);
    const works = error === undefined && keyId !== undefined;
    const dueAt = env.clock.monotonic() + (works ? SEAL_CHECK_MS : 0);
    this.#last.set(slot.wrapper, { ...outcome, slot, time, unhealthySince, dueAt, wrappedAt });
    if (error?.message !== before?.error?.message) logChange(env.log.named('core'), slot.wrapper, error);
  }
}

function logChange(log: Log, { name: seal }: KeyWrapper, error: SealError | undefined): void {
  if (error === undefined) log.write('info', 'seal is healthy again', { seal });
  else log.write('warn', 'seal is unhealthy', { seal, kind: error.kind, reason: error.message });
}
