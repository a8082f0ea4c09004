/** The state of the seals at their last check: for sys/seal-backend-status, metrics and readiness. */
import type { SealErrorKind, SealSettings } from './key-wrapper.ts';
import type { SealCheck } from './seal-checks.ts';
import type { SealEntries } from './seal-entries.ts';
import type { SealMemory } from './seal-memory.ts';
import { type SealPlan, type SealSlot, typeOf } from './seal-plan.ts';

export type BackendHealth = {
  readonly name: string;
  readonly type: string;
  readonly disabled: boolean;
  /** Undefined before the first check. A disabled seal is never checked. */
  readonly healthy: boolean | undefined;
  readonly error?: { readonly kind: SealErrorKind; readonly message: string };
  /** Both in ms since 1970. */
  readonly checkedAt?: number;
  readonly unhealthySince?: number;
};

export type AutoSealHealth = {
  readonly kind: 'auto';
  /** The configured type: "shamir" while a migration to it is pending. */
  readonly type: string;
  /** The recovery keys cannot decrypt the root key. */
  readonly strict: boolean;
  /** The node runs on a root key that recovery keys decrypted. */
  readonly recovered: boolean;
  readonly migrationPending: boolean;
  /** Why the configured seals do not fit the storage. */
  readonly misconfiguration?: string;
  /** The root key is known to be stored under the current key of every enabled seal, and under no other seal. */
  readonly fullyWrapped: boolean;
  /** Whether a restart would unseal this node by itself. Undefined before the first check. */
  readonly canUnseal: boolean | undefined;
  readonly backends: readonly BackendHealth[];
};

export type SealHealth = { readonly kind: 'shamir' } | AutoSealHealth;

/** Summarizes the last check of each seal. A slot of `plan` is an enabled seal with its stored copy of the root key. */
export function healthOf(
  entries: SealEntries | undefined,
  plan: SealPlan,
  settings: SealSettings,
  { checks, recovered }: SealMemory,
): SealHealth {
  if (plan.kind === 'shamir') return { kind: 'shamir' };
  const results = plan.slots.map((slot) => checks.of(slot));
  const opens = results.some((check) => check?.opens) || (results.includes(undefined) ? undefined : false);
  const disabled = settings.wrappers.filter((wrapper) => wrapper.disabled);
  return {
    kind: 'auto',
    type: typeOf(plan),
    strict: entries?.config.strict === true,
    recovered,
    migrationPending: plan.kind === 'migration',
    ...(plan.kind === 'refused' && { misconfiguration: plan.reason }),
    fullyWrapped:
      plan.kind === 'auto' &&
      plan.copies.length === plan.slots.length &&
      plan.slots.every((slot, n) => results[n]?.keyId !== undefined && !needsWrap(slot, results[n])),
    canUnseal: plan.kind === 'auto' && (entries === undefined ? undefined : opens),
    backends: [
      ...plan.slots.map((slot, n) => backendOf(slot, results[n])),
      ...disabled.map(({ name, type }) => ({ name, type, disabled: true, healthy: undefined })),
    ],
  };
}

/** Whether the seal has no copy of the root key, or one that is known to be under another key than its current one. */
export function needsWrap({ copy }: SealSlot, check: SealCheck | undefined): boolean {
  if (copy === undefined) return true;
  if (check?.keyId === undefined) return false;
  return check.keyId !== copy.keyId || (!check.opens && check.error?.kind !== 'unreachable');
}

function backendOf({ wrapper: { name, type } }: SealSlot, check: SealCheck | undefined): BackendHealth {
  if (check === undefined) return { name, type, disabled: false, healthy: undefined };
  const { error, time, unhealthySince } = check;
  return {
    name,
    type,
    disabled: false,
    healthy: error === undefined,
    checkedAt: time,
    ...(error && { error: { kind: error.kind, message: error.message } }),
    ...(unhealthySince !== undefined && { unhealthySince }),
  };
}
