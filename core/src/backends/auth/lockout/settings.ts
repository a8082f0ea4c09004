/** Lockout settings: the mount's tuning, else the server configuration, else Vault's defaults. */
import type { LockoutOptions, MountEntry } from '../../../model/mounts/mount.ts';

export type LockoutSettings = {
  /** The number of consecutive failures that locks a user out. */
  readonly threshold: number;
  readonly durationMs: number;
  /** The failure count is reset after this time without a failure. */
  readonly counterResetMs: number;
  readonly disabled: boolean;
};

/** Stanzas `user_lockout` of the configuration, by type of auth method; `all` is for those without one. */
export type LockoutStanzas = Readonly<Record<string, LockoutOptions>>;

export type LockoutConfig = {
  readonly stanzas: LockoutStanzas;
  /** Set by the environment. It overrides all other settings, for every mount. */
  readonly disabled: boolean | undefined;
};

const DEFAULTS: LockoutSettings = {
  threshold: 5,
  durationMs: 15 * 60_000,
  counterResetMs: 15 * 60_000,
  disabled: false,
};

/** The settings in force for `mount`. */
export function lockoutSettings(
  { type, config }: Pick<MountEntry, 'type' | 'config'>,
  { stanzas, disabled }: LockoutConfig = { stanzas: {}, disabled: undefined },
): LockoutSettings {
  const configured = { ...DEFAULTS, ...stanzas['all'], ...stanzas[type] };
  const tuned = config.userLockout ?? {};
  return {
    // A mount cannot set 0: there it stands for "as configured".
    threshold: tuned.threshold || configured.threshold,
    durationMs: tuned.durationMs || configured.durationMs,
    counterResetMs: tuned.counterResetMs || configured.counterResetMs,
    disabled: disabled ?? (tuned.disabled === true || configured.disabled),
  };
}
