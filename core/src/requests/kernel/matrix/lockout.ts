/** The request steps that lock users out after too many failed logins (auth/lockout). A `Pass` is the state of one request. */
import type { Attempt } from '../../../backends/auth/lockout/lockout.ts';
import { lockoutSettings } from '../../../backends/auth/lockout/settings.ts';
import { WrongCredentials } from '../../../backends/auth/lockout/wrong-credentials.ts';
import { assert } from '../../../base/assert.ts';
import { permissionDenied, type Refusal } from '../../../base/refusal.ts';
import { findPlugin } from '../../../model/mounts/catalog.ts';
import { publicType } from '../../../model/mounts/mount.ts';
import { refusalByExport } from '../durability/await-secondaries.ts';
import type { Pass } from './pass.ts';

/** Returns the login attempt of a pass; undefined for other requests, and for mounts without lockout. */
function attemptOf({ core, target: { declaration, mount }, validated, probe }: Pass): Attempt | undefined {
  if (declaration.access !== 'login' || validated === undefined) return undefined;
  const backend = core.backends.find(({ kind, name }) => kind === 'auth' && name === mount.type);
  const user = probe?.user ?? backend?.userOf?.(validated.fields) ?? '';
  const settings = lockoutSettings(
    { type: publicType(mount), config: mount.config },
    core.config.userLockout,
  );
  return user === '' || settings.disabled
    ? undefined
    : { namespace: mount.namespace, accessor: mount.accessor, user, settings };
}

/**
 * Whether the target's mount has user lockout. As in Vault, a plugin locks users out only under the name of a built-in method
 * that does.
 */
export function locksOut({ core, target: { declaration, mount } }: Pass): boolean {
  return (
    declaration.access === 'login' &&
    findPlugin(core.backends, 'auth', publicType(mount))?.userOf !== undefined
  );
}

/**
 * Throws Refusal 403 for a user who is locked out, even with correct credentials. An export refuses every login, since a failed
 * one could store a lock.
 */
export async function refuseLocked(pass: Pass): Promise<void> {
  const held = pass.target.declaration.access === 'login' ? refusalByExport(pass) : undefined;
  if (held !== undefined) throw held;
  const attempt = attemptOf(pass);
  assert(pass.tx !== undefined, 'locks are read in a transaction');
  if (attempt !== undefined && (await pass.core.lockout.isLocked(pass.tx, attempt))) throw permissionDenied();
}

/** Resets the user's count of failures after a successful login. */
export async function forgetFailures(pass: Pass): Promise<void> {
  const attempt = pass.response?.grant === undefined ? undefined : attemptOf(pass);
  assert(pass.tx !== undefined, 'locks are ended in a transaction');
  if (attempt !== undefined) await pass.core.lockout.succeeded(pass.tx, attempt);
}

/** Counts wrong credentials towards a lockout. */
export async function countFailedLogin(pass: Pass, refusal: Refusal): Promise<Refusal> {
  if (!(refusal instanceof WrongCredentials)) return refusal;
  const attempt = attemptOf(pass);
  if (attempt === undefined) return refusal;
  const { core } = pass;
  return (await core.lockout.failed(core.store, attempt, refusal.known)) ? refusal : permissionDenied();
}
