/** Compares the seals that the root key is stored under with the configured ones, and decides how a node opens. */
import type { KeyWrapper, SealSettings } from './key-wrapper.ts';
import type { SealEntries } from './seal-entries.ts';
import { SEAL_TEXT } from './texts.ts';
import { decodeCopies, type WrappedCopy } from './wrapped-root-key.ts';

/** An enabled seal, with its stored copy of the root key if it has one. */
export type SealSlot = {
  readonly wrapper: KeyWrapper;
  readonly copy: WrappedCopy | undefined;
  /** A disabled seal of the same type may have wrapped the copy. Only a trial with the configured key tells. */
  readonly isContested?: boolean;
};

export type SealPlan = {
  /** By priority. Without any, the configured seal is Shamir. */
  readonly slots: readonly SealSlot[];
  /** All stored copies, also those of seals that are disabled or no longer configured. */
  readonly copies: readonly WrappedCopy[];
} & (
  | { readonly kind: 'shamir' }
  | { readonly kind: 'auto' }
  /** A quorum must approve the move to `slots`. */
  | { readonly kind: 'migration' }
  /** The configuration does not fit the storage. */
  | { readonly kind: 'refused'; readonly reason: string }
);

/**
 * Decides how the node unseals. `mayOpen`: whether the seal is believed to have the key that wrapped its copy. `entries` is
 * undefined before init.
 */
export function planOf(
  entries: SealEntries | undefined,
  settings: SealSettings,
  mayOpen: (slot: SealSlot) => boolean,
): SealPlan {
  const stored = entries?.wrappedRootKey;
  const copies = (stored && decodeCopies(stored)) ?? [];
  const slots = slotsOf(settings.wrappers, copies);
  const plan = (kind: 'shamir' | 'auto' | 'migration'): SealPlan => ({ kind, slots, copies });
  const refused = (reason: string): SealPlan => ({ kind: 'refused', reason, slots, copies });
  const migration = () => (slots.length > 1 ? refused(SEAL_TEXT.severalAtMigration) : plan('migration'));

  if (slots.length > 1 && !settings.multiseal) return refused(SEAL_TEXT.needsMultiseal);
  if (stored === undefined) {
    if (slots.length === 0) return plan('shamir');
    return entries === undefined ? plan('auto') : migration();
  }
  if (copies.length === 0) return refused(SEAL_TEXT.damaged);

  const kept = slots.filter(({ copy }) => copy !== undefined);
  if (kept.length === 0) {
    const disabled = settings.wrappers.filter((wrapper) => wrapper.disabled);
    if (disabled.some(({ type }) => copies.some((copy) => copy.type === type))) return migration();
    if (slots.length > 0 && !settings.rewrapSafety) return plan('auto');
    const configured = slots[0] === undefined ? 'Shamir' : `"${slots[0].wrapper.type}"`;
    return refused(SEAL_TEXT.sealMissing(copies.map(({ type }) => type).join(', '), configured));
  }
  if (kept.every((slot) => slot.isContested && !mayOpen(slot))) return migration();

  const changes = slots.length - kept.length + (copies.length - kept.length);
  return changes > 1 && settings.rewrapSafety ? refused(SEAL_TEXT.severalChanges) : plan('auto');
}

/** The type of the configured seal, as sys/seal-status names it. */
export function typeOf({ slots }: SealPlan): string {
  return slots.length > 1 ? 'multiseal' : (slots[0]?.wrapper.type ?? 'shamir');
}

/** Identifies the enabled seals. */
export function targetOf({ slots }: SealPlan): string {
  return slots.map(({ wrapper: { type, name } }) => (name === type ? type : `${name} (${type})`)).join(', ');
}

/**
 * When a seal is renamed and another of its type is added, either may have wrapped the copy. Returns the seal that was not
 * assigned the copy.
 */
export function otherOwnersOf({ slots }: SealPlan): readonly (readonly [SealSlot, WrappedCopy])[] {
  const renamed = slots.flatMap(({ wrapper, copy }) => (copy && !isOf(copy, wrapper) ? [copy] : []));
  return slots
    .filter(({ copy }) => copy === undefined)
    .flatMap((slot) =>
      renamed.filter(({ type }) => type === slot.wrapper.type).map((copy) => [slot, copy] as const),
    );
}

/** Pairs each enabled seal with its copy, by priority. A seal that was renamed takes a copy of its type that no other seal has. */
function slotsOf(wrappers: readonly KeyWrapper[], copies: readonly WrappedCopy[]): readonly SealSlot[] {
  const unclaimed = new Set(copies.filter((copy) => !wrappers.some((wrapper) => isOf(copy, wrapper))));
  const disabledWithoutCopy = wrappers.filter(
    (wrapper) => wrapper.disabled && !copies.some((copy) => isOf(copy, wrapper)),
  );
  return wrappers
    .filter(({ disabled }) => !disabled)
    .toSorted((a, b) => a.priority - b.priority)
    .map((wrapper) => {
      const copy =
        copies.find((each) => isOf(each, wrapper)) ??
        [...unclaimed].find(({ type }) => type === wrapper.type);
      if (copy !== undefined) unclaimed.delete(copy);
      return { wrapper, copy, isContested: disabledWithoutCopy.some(({ type }) => type === wrapper.type) };
    });
}

function isOf(copy: WrappedCopy, wrapper: KeyWrapper): boolean {
  return copy.type === wrapper.type && copy.name === wrapper.name;
}
