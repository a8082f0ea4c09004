/**
 * Checks a password with the directory, and reads the user's entry.
 *
 * A directory accepts many spellings of one name. Policies and aliases therefore use the spelling that the entry has, never the
 * one that was typed.
 */

import { toHex } from '../../../base/bytes.ts';
import {
  DirectoryFailure,
  type DirectorySession,
  type Entry,
  failedAs,
  WHO_AM_I,
} from '../../../base/directories.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import type { Root, Settings } from '../../directory/connection.ts';
import { DEFAULT_SETTINGS } from '../../directory/connection.ts';
import {
  escapeDnValue,
  escapeFilterValue,
  folded,
  isSameDn,
  isUsableName,
  normalized,
} from '../../directory/names.ts';
import { bindAsRoot } from '../../directory/root.ts';
import { hasRootAccount } from '../../directory/rotation.ts';
import { denialOf, find, inSession, textsOf } from '../../directory/session.ts';
import { attributesIn, userAttribute, userFilter } from './filters.ts';
import { checkGroupDn, groupsOf } from './groups.ts';

/** A user's login name and password. `urls` are the directory servers to which the password may be sent. */
export type Credentials = {
  readonly name: string;
  readonly password: string;
  readonly urls: readonly string[];
};

/** A user whose password the directory accepted. */
export type DirectoryUser = {
  readonly kind: 'accepted';
  /** The name of the login, as the directory spells it. */
  readonly name: string;
  /** The first value of userattr. */
  readonly attributeValue: string | undefined;
  readonly groups: readonly string[];
};

/** A rejected login. `isKnown` is true if the user is known to exist. */
export type Denied = { readonly kind: 'denied'; readonly isKnown: boolean };

const PLAIN_NAME = /^[!-~]+(?: [!-~]+)*$/;

/** Checks the credentials. Rejects with DirectoryFailure if the directory neither accepts nor rejects the password. */
export async function authenticate(
  external: ExternalContext,
  root: Root,
  given: Credentials,
): Promise<DirectoryUser | Denied> {
  const { settings } = root.connection;
  if (!isUsableName(given.name)) return { kind: 'denied', isKnown: false };
  const check = async (session: DirectorySession): Promise<DirectoryUser | Denied> => {
    const searches = settings.discoverdn || hasRootAccount(root);
    const found = await (searches
      ? searchAndBind(external, session, root, given)
      : bindAndRead(external, session, settings, given));
    if ('kind' in found) return found;
    const name = spellingOf(found, settings, given.name);
    if (name === undefined) return { kind: 'denied', isKnown: true };
    if (settings.anonymous_group_search) await session.bindAnonymously();
    else if (hasRootAccount(root)) await bindAsRoot(external, session, root);
    const [attributeValue] = textsOf(found, userAttribute(settings));
    const groups = await groupsOf(external.env, session, settings, name, found.dn);
    if (groups.length === 0) await checkGroupDn(external, session, settings);
    return { kind: 'accepted', name, attributeValue, groups };
  };
  return inSession(external, settings, check, given.urls.join());
}

/** The DN or UPN that a user binds as when there is no search. */
export function userBindName(settings: Settings, name: string): string {
  const { upndomain, userdn } = settings;
  return upndomain === ''
    ? `${userAttribute(settings)}=${escapeDnValue(name)},${userdn}`
    : `${name}@${upndomain}`;
}

/**
 * Finds the user's entry with a search as the mount's own account ("root") or anonymously, and then checks the password by
 * binding as that entry.
 */
async function searchAndBind(
  external: ExternalContext,
  session: DirectorySession,
  root: Root,
  { name, password }: Credentials,
): Promise<Entry | Denied> {
  const { settings } = root.connection;
  await (hasRootAccount(root) ? bindAsRoot(external, session, root) : session.bindAnonymously());
  const filter = userFilter(external.env, settings, name);
  const query = {
    base: settings.userdn,
    scope: 'sub',
    filter,
    attributes: namingAttributes(settings, filter),
  } as const;
  const entry = theOnly(await find(session, settings, query, missingUserDn));
  if (entry === undefined) return { kind: 'denied', isKnown: false };
  if ((await denialOf(session, entry.dn, password)) !== undefined) return { kind: 'denied', isKnown: true };
  if (hasRootAccount(root) || textsOf(entry, userAttribute(settings)).length > 0) return entry;
  // An anonymous search may match an attribute that it cannot read.
  return theOnly(await find(session, settings, { base: entry.dn, attributes: query.attributes })) ?? entry;
}

/** Checks the password by binding under a name built from the settings, and then reads the user's entry. */
async function bindAndRead(
  { env }: ExternalContext,
  session: DirectorySession,
  settings: Settings,
  { name, password }: Credentials,
): Promise<Entry | Denied> {
  const { upndomain, userdn } = settings;
  const principal = userBindName(settings, name);
  if ((await denialOf(session, principal, password)) !== undefined) return { kind: 'denied', isKnown: false };
  // Vault skips userfilter when it does not search for the user. Here the filter still applies.
  const isRestricted = !['', DEFAULT_SETTINGS.userfilter].includes(settings.userfilter);
  const userFilters = new Set(
    [settings, { ...settings, upndomain: '' }].map((one) => enclosed(userFilter(env, one, name))),
  );
  const restriction = isRestricted ? `(|${[...userFilters].join('')})` : '(objectClass=*)';
  const attributes = namingAttributes(settings, isRestricted ? restriction : '');
  const byAccountName = settings.enable_samaccountname_login
    ? `(sAMAccountName=${escapeFilterValue(name)})`
    : '';
  const byName = `(|(userPrincipalName=${escapeFilterValue(principal)})${byAccountName})`;
  const query =
    upndomain === '' ? { base: principal } : ({ base: userdn, scope: 'sub', filter: byName } as const);
  // A specific error reveals that the password was right. It is given only for plain names, whose failed attempts all count
  // towards one lockout.
  const mayExplain = upndomain !== '' && PLAIN_NAME.test(name);
  const entry = theOnly(
    await find(session, settings, { ...query, attributes }, mayExplain ? missingUserDn : undefined),
  );
  if (entry === undefined && mayExplain)
    throw badRequest('ldap operation failed: userdn has no entry for this user, or several');
  if (entry === undefined) return { kind: 'denied', isKnown: true };
  // The accepted password may belong to an entry outside of userdn that has this principal name, so confirm that it is this
  // entry's.
  const isBound =
    upndomain === '' || textsOf(entry, 'userPrincipalName').some((one) => folded(one) === folded(principal));
  const isAllowed =
    (isBound ||
      (await isBoundAs(session, settings, entry.dn)) ||
      (await denialOf(session, entry.dn, password)) === undefined) &&
    (!isRestricted || (await find(session, settings, { base: entry.dn, filter: restriction })).length === 1);
  return isAllowed ? entry : { kind: 'denied', isKnown: true };
}

/** Throws a configuration error, which must not lock users out. */
function missingUserDn(): never {
  throw new DirectoryFailure('refused', 'userdn does not exist, or the directory hides it');
}

/**
 * Whether the directory confirms that the session is bound as `dn`. That saves a second bind, which a one-time password would
 * fail.
 */
async function isBoundAs(session: DirectorySession, settings: Settings, dn: string): Promise<boolean> {
  try {
    const [server] = await find(session, settings, {
      base: '',
      attributes: ['tokenGroups', 'supportedExtension'],
    });
    if (server === undefined) return false;
    // Active Directory lists the SIDs of the session there, among them that of its account.
    const sids = server.attributes.get('tokengroups')?.map(toHex) ?? [];
    if (sids.length > 0) {
      const [entry] = await find(session, settings, {
        base: dn,
        filter: '(objectClass=user)',
        attributes: ['objectSid'],
      });
      return entry?.attributes.get('objectsid')?.some((sid) => sids.includes(toHex(sid))) === true;
    }
    const bound = textsOf(server, 'supportedExtension').includes(WHO_AM_I) ? await session.whoAmI() : '';
    return bound.startsWith('dn:') && isSameDn(bound.slice('dn:'.length), dn);
  } catch (error) {
    if (failedAs(error, 'refused')) return false;
    throw error;
  }
}

/** Returns the attributes that may hold the login name, userattr first. */
function namingAttributes(settings: Settings, filter: string): readonly string[] {
  const ofDomain = settings.upndomain === '' ? [] : ['userPrincipalName', 'sAMAccountName'];
  const names = [userAttribute(settings), ...attributesIn(filter), ...ofDomain].map((name) =>
    name.toLowerCase(),
  );
  return [...new Set(names)].filter((name) => name !== 'objectclass' && name !== 'memberof');
}

/**
 * Returns the entry's value that `typed` is a spelling of, or the part before its "@". If the entry shows none, only plain ASCII
 * is accepted: the lockout might count any other spelling separately, so it must not reveal whether a password is right.
 */
function spellingOf(entry: Entry, settings: Settings, typed: string): string | undefined {
  const first = settings.upndomain === '' ? userAttribute(settings) : 'userPrincipalName';
  const values = [first, ...entry.attributes.keys()].flatMap((attribute) => textsOf(entry, attribute));
  const similar = values
    .flatMap((value) => [value, value.replace(/@[^@]*$/, '')])
    .filter((value) => folded(value) === folded(typed));
  if (similar.length === 0) return PLAIN_NAME.test(typed) ? typed.toLowerCase() : undefined;
  // OpenLDAP distinguishes "josé" from "jose", so if an entry has both, one may be another user's login name.
  const isAmbiguous = new Set(similar.map(normalized)).size > 1;
  return similar.find((value) => !isAmbiguous || normalized(value) === normalized(typed));
}

function enclosed(filter: string): string {
  return filter.trim().startsWith('(') ? filter.trim() : `(${filter.trim()})`;
}

function theOnly(entries: readonly Entry[]): Entry | undefined {
  return entries.length === 1 ? entries[0] : undefined;
}
