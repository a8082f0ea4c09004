/**
 * Binds as the mount's own account ("root"). Each rotated password is derived from the previous one, and is called its successor.
 * So a cluster that missed a rotation finds the current password by trying the successors of its stored one
 * (docs/decisions/0077-ldap.md).
 */

import type { DirectorySession } from '../../base/directories.ts';
import { DirectoryFailure } from '../../base/directories.ts';
import { sameJson } from '../../base/json.ts';
import type { Slot } from '../../base/memory.ts';
import { type ExternalContext, writesMount } from '../../model/logical/external-call.ts';
import { type Password, replacePassword, rotated, successorsOf } from '../accounts/password.ts';
import { AFTERMATH_MS, currentEpoch } from '../accounts/seed.ts';
import { getRoot, ROOT, type Root } from './connection.ts';
import { successor } from './passwords.ts';
import { bindName, denialOf, inSession } from './session.ts';

/**
 * The number of successors tried after a failover and on a performance secondary. A directory counts each wrong one as a failed
 * login.
 */
export const GUESSES_MAX = 8;
const GUESS_PAUSE_MS = 300_000;
/** The servers of a directory replicate a new password with a delay. Vault allows the same time. */
const REPLICATION_MS_MAX = 600_000;

type Recovery = {
  /** The password that binds in place of the stored one, where this cluster cannot store it. */
  found?: { readonly stored: string; readonly password: string };
  /** The last search for a successor of this password. */
  search?: { readonly stored: string; readonly time: number; readonly result: Promise<string | undefined> };
};

const RECOVERY: Slot<Recovery> = { create: () => ({}) };

/** Runs `work` in a session that is bound as the mount's own account. */
export function asRoot<T>(
  external: ExternalContext,
  root: Root,
  work: (session: DirectorySession) => Promise<T>,
  url?: string,
): Promise<T> {
  const bound = async (session: DirectorySession) => {
    await bindAsRoot(external, session, root);
    return work(session);
  };
  return inSession(external, root.connection.settings, bound, url);
}

/**
 * Binds with the stored password. If that is rejected, it tries the latest stored, pending and previous passwords, and then the
 * successors. Throws DirectoryFailure if none works.
 */
export async function bindAsRoot(
  external: ExternalContext,
  session: DirectorySession,
  given: Root,
): Promise<void> {
  const { settings } = given.connection;
  const { found } = external.instance.memory(RECOVERY);
  const first = found?.stored === given.password.current ? found.password : given.password.current;
  const denial = await denialOf(session, bindName(settings), first);
  if (denial === undefined) return;
  const tried = new Set([first, '']);
  const binds = async (password = '') =>
    !tried.has(password) &&
    tried.add(password) &&
    (await denialOf(session, bindName(settings), password)) === undefined;
  // A rotation may have overtaken this request. A password stored for other settings must not be sent to this server.
  const latest = await external.read(getRoot);
  const root = latest !== undefined && sameJson(latest.connection.settings, settings) ? latest : given;
  const { current, pending, previous, time } = root.password;
  const isRecent = external.env.clock.now() < time + REPLICATION_MS_MAX;
  if ((await binds(current)) || (await binds(pending)) || (isRecent && (await binds(previous)))) return;
  const password = await searchOnce(external, root, first, binds);
  // Another request may have done the search, in its own session.
  if (password === undefined || (await denialOf(session, bindName(settings), password)) !== undefined)
    throw new DirectoryFailure('denied', `failed to bind as binddn: ${denial.message}`, denial.code);
}

/**
 * Searches for the current password among the successors. Concurrent requests share one search, and its result is reused for
 * GUESS_PAUSE_MS.
 */
function searchOnce(
  external: ExternalContext,
  root: Root,
  denied: string,
  binds: (password: string) => Promise<boolean>,
): Promise<string | undefined> {
  const recovery = external.instance.memory(RECOVERY);
  const now = external.env.clock.now();
  const stored = `${root.password.time}/${denied}`;
  if (recovery.search?.stored === stored && now < recovery.search.time + GUESS_PAUSE_MS)
    return recovery.search.result;
  const result = search(external, root, denied, binds);
  recovery.search = { stored, time: now, result };
  result.catch(() => delete recovery.search);
  return result;
}

async function search(
  external: ExternalContext,
  root: Root,
  denied: string,
  binds: (password: string) => Promise<boolean>,
): Promise<string | undefined> {
  const stored = root.password;
  const isWriter = (await writesMount(external)) && (await external.read(getRoot)) !== undefined;
  const isSoonAfterFailover = external
    .epochs()
    .slice(1)
    .some(({ time }) => external.env.clock.now() < time + AFTERMATH_MS);
  async function recovered(password: string): Promise<string> {
    external.env.log.named('ldap').write('warn', 'recovered a bind password whose rotation was not recorded');
    external.instance.memory(RECOVERY).found = { stored: stored.current, password };
    if (isWriter) await replacePassword(external, ROOT, stored, rotated(external, stored, password));
    return password;
  }
  if (stored.abandoned !== undefined && (await binds(stored.abandoned))) return recovered(stored.abandoned);
  // No rotation can have been missed, so the password is simply wrong.
  if (stored.current === '' || (isWriter && !isSoonAfterFailover && stored.epoch === currentEpoch(external)))
    return undefined;
  const account = { owner: ROOT, name: root.connection.settings.binddn };
  const next = (one: Password) => successor(external, root, account, one);
  for await (const password of successorsOf(external, { ...stored, current: denied }, GUESSES_MAX, next)) {
    if (await binds(password)) return recovered(password);
  }
  return undefined;
}
