/** When users are locked out, and for how long: what a mount says, else the configuration, else Vault's defaults. */
import type { LockoutOptions, MountEntry } from '../../../model/mounts/mount.ts';

export type LockoutSettings = {
  /** So many wrong passwords in a row lock a user out. */
  readonly threshold: number;
  readonly durationMs: number;
  /** Wrong passwords are forgotten when none came for so long. */
  readonly counterResetMs: number;
  readonly disabled: boolean;
};

/** Stanzas `user_lockout` of the configuration, by type of auth method; `all` is for those without one. */
export type LockoutStanzas = Readonly<Record<string, LockoutOptions>>;

export type LockoutConfig = {
  readonly stanzas: LockoutStanzas;
  /** Of the environment: holds for every mount, whatever else is said. */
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
