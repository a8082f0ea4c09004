/**
 * Determines what must be closed (made unusable) along with a Vault or OpenBao entry that cannot be converted. A missing entry
 * may be a missing restriction, and that must not grant any access.
 */
import { EXTERNAL } from '../../model/mounts/external-plugins.ts';
import type { MountEntry } from '../../model/mounts/mount.ts';

/**
 * What to close. `mount` is the entry's mount, and `logins` are the auth methods of its namespace and below. `promotion` means
 * that the cluster would serve without the restriction, so a warm standby asks before it is promoted. `everything` means that no
 * narrower measure is safe, so the entry blocks the conversion.
 */
export type Closes = 'nothing' | 'mount' | 'logins' | 'promotion' | 'everything';

/** By the type of mount and the `entries` of a section. */
const RESTRICTIONS: ReadonlyMap<string, Closes> = new Map([
  ['system sys/policy/', 'everything'],
  ['system sys/login-mfa/enforcement/', 'logins'],
  ['system core/login/lockedUsers/', 'logins'],
  ['identity packer/buckets/', 'logins'],
  ['identity packer/group/buckets/', 'everything'],
  ['pki revoked/', 'mount'],
]);

/**
 * Matches the entries of an auth method without which a login fails, so that their absence grants nothing. Any other entry may
 * restrict logins.
 */
const ADMITS = /^(?:\w+ (?:cel\/)?role\/|cert cert\/|userpass user\/|approle secret_id)/;

/** The entries in `sys/` without which whatever needs them fails. Any other entry may be a restriction. */
const ENABLES = /^sys\/(?:login-mfa\/method\/|password_policy\/|workflows\/|external-keys\/|config\/cors)$/;

/**
 * Returns what to close when an entry in this section of this mount cannot be converted. A section is a group of entries with one
 * prefix, `entries`. It has `ifExcluded` if they restrict the mount's other entries.
 */
export function closesWith(
  { table, type }: MountEntry,
  { entries, ifExcluded }: { readonly entries: string; readonly ifExcluded?: string },
): Closes {
  const name = `${type} ${entries}`;
  if (type === 'token') return 'nothing';
  if (type === EXTERNAL) return 'mount';
  if (table === 'auth') return ADMITS.test(name) ? 'nothing' : 'mount';
  if (type === 'system' && !ENABLES.test(entries)) return RESTRICTIONS.get(name) ?? 'promotion';
  return RESTRICTIONS.get(name) ?? (ifExcluded === undefined ? 'nothing' : 'mount');
}
