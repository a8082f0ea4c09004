/** Sessions with the directory of a mount, and its searches. */
import { failure } from '../accounts/failure.ts';
import {
  DirectoryFailure,
  type DirectorySession,
  type Entry,
  failedAs,
  hasResult,
  RESULT,
  type Search,
} from '../base/directories.ts';
import type { World } from '../logical/reach.ts';
import { type Settings, targetOf } from './connection.ts';
import { parseDn, textOf } from './names.ts';

export type Query = Pick<Search, 'base'> & Partial<Search>;

const ALIASES: Readonly<Record<string, Search['aliases']>> = {
  finding: 'find',
  searching: 'search',
  always: 'always',
};

/** RFC 4511 section 4.5.1.8. */
const NO_ATTRIBUTES = ['1.1'];

export function inSession<T>(
  { outside, signal }: World,
  settings: Settings,
  work: (session: DirectorySession) => Promise<T>,
  url?: string,
): Promise<T> {
  if (outside.directories === undefined)
    return Promise.reject(new DirectoryFailure('unreached', 'this server cannot connect to directories'));
  return outside.directories.session(targetOf(settings, url), signal, work);
}

/** By default it asks for the name of the entry at `base`. A base that does not exist has no entries. */
export async function find(
  session: DirectorySession,
  settings: Settings,
  query: Query,
): Promise<readonly Entry[]> {
  const aliases = ALIASES[settings.dereference_aliases] ?? 'never';
  const usual = { scope: 'base', filter: '(objectClass=*)', attributes: NO_ATTRIBUTES, pageSize: 0 } as const;
  try {
    return await session.search({ ...usual, aliases, ...query });
  } catch (error) {
    if (hasResult(error, RESULT.noSuchObject)) return [];
    throw error;
  }
}

export function textsOf(entry: Entry, attribute: string): readonly string[] {
  return (entry.attributes.get(attribute.toLowerCase()) ?? []).flatMap((value) => textOf(value) ?? []);
}

/** Undefined when the password binds. Other failures than a refused password are thrown. */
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

/** Of the mount's own account. A bare name gets the UPN domain. */
export function bindName({ binddn, upndomain }: Settings): string {
  const isBare = parseDn(binddn) === undefined && !/[@\\]/.test(binddn);
  return isBare && upndomain !== '' ? `${binddn}@${upndomain}` : binddn;
}

/** For `catch`: makes a failure of the directory the answer to a request. */
export function refuseWith(what: string): (error: unknown) => never {
  return (error) => {
    throw error instanceof DirectoryFailure ? failure(`${what}: ${error.message}`) : error;
  };
}
