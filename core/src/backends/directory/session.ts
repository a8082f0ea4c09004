/** Sessions with the directory of a mount, and its searches. */

import { tryText } from '../../base/bytes.ts';
import {
  DirectoryFailure,
  type DirectorySession,
  type Entry,
  failedAs,
  hasResult,
  RESULT,
  type Search,
} from '../../base/directories.ts';
import { withRetries } from '../../base/outage.ts';
import type { ExternalContext } from '../../model/logical/external-call.ts';
import { failure } from '../accounts/failure.ts';
import { type Settings, targetOf } from './connection.ts';
import { parseDn } from './names.ts';

export type Query = Pick<Search, 'base'> & Partial<Search>;

const ALIASES: Readonly<Record<string, Search['aliases']>> = {
  finding: 'find',
  searching: 'search',
  always: 'always',
};

/** RFC 4511 section 4.5.1.8. */
const NO_ATTRIBUTES = ['1.1'];

/** The retries of one operation on a server that responds "busy" or "unavailable". They take 2 to 3 s. */
const BUSY_RETRIES_MAX = 3;
/** The maximum number of ranges of one attribute. Active Directory sends up to 1,500 values in each. */
const RANGES_MAX = 100;

/**
 * Runs `work` in a session. If a server fails, `work` restarts at the next URL, or once more at the only one. It never restarts
 * after a change or another account's bind may have arrived: the directory would count a wrong password twice, or send a second
 * MFA push.
 */
export async function inSession<T>(
  external: ExternalContext,
  settings: Settings,
  work: (session: DirectorySession) => Promise<T>,
  url?: string,
): Promise<T> {
  const { env, outside, signal } = external;
  if (outside.directories === undefined)
    throw new DirectoryFailure('unreached', 'this server cannot connect to directories');
  const target = targetOf(settings, url);
  for (let attempt = 0; ; attempt++) {
    const urls = [...target.urls.slice(attempt), ...target.urls.slice(0, attempt)];
    const began = env.clock.monotonic();
    const progress = { isOpen: false, effects: 0 };
    try {
      return await outside.directories.session({ ...target, urls }, signal, (session) => {
        progress.isOpen = true;
        return work(withBusyRetries(external, settings, session, progress));
      });
    } catch (error) {
      const isBroken = failedAs(error, 'lost', 'unreached');
      const hasTimedOut = env.clock.monotonic() - began >= Math.min(target.connectMs, target.requestMs) / 2;
      const hasNext = progress.isOpen && attempt + 1 < urls.length && (isBroken || isBusy(error));
      if (progress.effects > 0 || signal.aborted || !(hasNext || (attempt === 0 && isBroken && !hasTimedOut)))
        throw error;
    }
  }
}

/** Wraps a session so that it retries while the server is busy, and counts the operations that must not be repeated. */
function withBusyRetries(
  external: ExternalContext,
  settings: Settings,
  session: DirectorySession,
  progress: { effects: number },
): DirectorySession {
  const sent = <T>(operation: () => Promise<T>) => withRetries(external, BUSY_RETRIES_MAX, isBusy, operation);
  return {
    ...session,
    async bind(name, password) {
      const effects = name === bindName(settings) ? 0 : 1;
      progress.effects += effects;
      await sent(() => session.bind(name, password)).catch((error: unknown) => {
        if (isBusy(error) || failedAs(error, 'unreached')) progress.effects -= effects;
        throw error;
      });
    },
    bindAnonymously: () => sent(session.bindAnonymously),
    search: (search) => sent(() => session.search(search)),
    change(change) {
      progress.effects += 1;
      return sent(() => session.change(change));
    },
  };
}

function isBusy(error: unknown): boolean {
  return hasResult(error, RESULT.busy, RESULT.unavailable);
}

/** Searches the directory. By default it requests only the DN of the entry at `base`. A base that does not exist gives no entries. */
export async function find(
  session: DirectorySession,
  settings: Settings,
  query: Query,
  whenMissing: () => readonly Entry[] = () => [],
): Promise<readonly Entry[]> {
  const aliases = ALIASES[settings.dereference_aliases] ?? 'never';
  const usual = { scope: 'base', filter: '(objectClass=*)', attributes: NO_ATTRIBUTES, pageSize: 0 } as const;
  try {
    return await session.search({ ...usual, aliases, ...query });
  } catch (error) {
    if (hasResult(error, RESULT.noSuchObject)) return whenMissing();
    throw error;
  }
}

/** Returns the values of an attribute as text, without those that are not UTF-8. */
export function textsOf(entry: Entry, attribute: string): readonly string[] {
  return (entry.attributes.get(attribute.toLowerCase()) ?? []).flatMap((value) => tryText(value) ?? []);
}

/**
 * Reads all values of an attribute. Active Directory sends a long list in ranges, from `memberOf;range=0-1499` to one that ends
 * with `-*`.
 */
export async function allTextsOf(
  session: DirectorySession,
  settings: Settings,
  first: Entry,
  attribute: string,
): Promise<readonly string[]> {
  const ranged = `${attribute.toLowerCase()};range=`;
  const keyIn = ({ attributes }: Entry) => [...attributes.keys()].find((key) => key.startsWith(ranged));
  if (keyIn(first) === undefined) return textsOf(first, attribute);
  const parts: (readonly string[])[] = [];
  let entry: Entry | undefined = first;
  for (let from = 0; entry !== undefined && parts.length < RANGES_MAX;) {
    const key = keyIn(entry);
    if (!key?.startsWith(`${ranged}${from}-`)) break;
    parts.push(textsOf(entry, key));
    if (key.endsWith('-*')) return parts.flat();
    from = Number(key.split('-').at(-1)) + 1;
    [entry] = await find(session, settings, { base: first.dn, attributes: [`${attribute};range=${from}-*`] });
  }
  throw new DirectoryFailure('refused', `the directory returned only a part of ${attribute}`);
}

/** Tries a bind. Returns the failure if the password is rejected, and undefined on success. Other failures are thrown. */
export async function denialOf(
  session: DirectorySession,
  name: string,
  password: string,
): Promise<DirectoryFailure | undefined> {
  try {
    await session.bind(name, password);
    return undefined;
  } catch (error) {
    if (failedAs(error, 'denied')) return error;
    throw error;
  }
}

/** Returns the bind name of the mount's own account. A bare name gets the UPN domain. */
export function bindName({ binddn, upndomain }: Settings): string {
  const isBare = parseDn(binddn) === undefined && !/[@\\]/.test(binddn);
  return isBare && upndomain !== '' ? `${binddn}@${upndomain}` : binddn;
}

/** Returns a `catch` handler that converts a directory failure to a Refusal. */
export function refuseWith(what: string): (error: unknown) => never {
  return (error) => {
    throw error instanceof DirectoryFailure ? failure(`${what}: ${error.message}`) : error;
  };
}
