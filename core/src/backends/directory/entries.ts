/** Finds the directory entries of the accounts whose passwords a mount manages. */

import { DirectoryFailure, type DirectorySession } from '../../base/directories.ts';
import { type ExternalContext, writesMount } from '../../model/logical/external-call.ts';
import { SharedWrite } from '../../storage/barrier/set-keys.ts';
import type { Connection, Settings } from './connection.ts';
import { escapeFilterValue, folded, isSameDn, parseDn } from './names.ts';
import { passwordChange } from './passwords.ts';
import { bindName, find, type Query, textsOf } from './session.ts';

/** Identifies an account. With a `dn`, the `name` is not searched for. */
export type Named = { readonly name: string; readonly dn?: string };

/** Returns the DN of an account. It must not be the mount's own, whose password a rotation would otherwise lose. */
export async function dnOfAccount(
  session: DirectorySession,
  settings: Settings,
  { name, dn }: Named,
): Promise<string> {
  // Vault treats a bare name in `dn` as the first part of a user principal name.
  const isPrincipal = dn && parseDn(dn) === undefined && settings.upndomain !== '';
  const query = isPrincipal
    ? searchFor(settings, 'userPrincipalName', `${dn}@${settings.upndomain}`)
    : dn
      ? { base: dn }
      : searchFor(settings, settings.userattr, name);
  const attributes = settings.schema === 'ad' ? ['userPrincipalName', 'sAMAccountName'] : ['1.1'];
  const entry = await theOnly(session, settings, { ...query, attributes });
  const [attribute, own] = principalOf(settings);
  if (
    isSameDn(entry.dn, settings.binddn) ||
    textsOf(entry, attribute).some((one) => folded(one) === folded(own))
  )
    throw new DirectoryFailure('refused', `"${name}" is the account of binddn; use rotate-root for it`);
  return entry.dn;
}

/** Returns the DN of the mount's own account, and searches for it if binddn is not a DN. */
export async function dnOfRoot(session: DirectorySession, settings: Settings): Promise<string> {
  if (parseDn(settings.binddn) !== undefined) return settings.binddn;
  return (await theOnly(session, settings, searchFor(settings, ...principalOf(settings)))).dn;
}

/** Sets the password of the entry `dn`. Throws SharedWrite if this cluster may no longer write to the mount. */
export async function setPassword(
  external: ExternalContext,
  session: DirectorySession,
  connection: Connection,
  dn: string,
  password: string,
): Promise<void> {
  // A demotion may have come while this waited, and the new primary owns the password.
  if (!(await writesMount(external))) throw new SharedWrite();
  await session.change(passwordChange(connection, dn, password));
}

/** For a binddn of the form `name@domain` or `DOMAIN\name`, returns the attribute that holds it, and its value. */
function principalOf(settings: Settings): readonly [attribute: string, value: string] {
  const name = bindName(settings);
  return name.includes('@') ? ['userPrincipalName', name] : ['sAMAccountName', name.replace(/^.*\\/s, '')];
}

function searchFor({ userdn }: Settings, attribute: string, value: string): Query {
  return { base: userdn, scope: 'sub', filter: `(${attribute}=${escapeFilterValue(value)})` };
}

async function theOnly(session: DirectorySession, settings: Settings, query: Query) {
  const entries = await find(session, settings, query);
  const [entry] = entries;
  if (entry !== undefined && entries.length === 1) return entry;
  const searched = query.filter === undefined ? `"${query.base}"` : `${query.filter} below "${query.base}"`;
  throw new DirectoryFailure(
    'refused',
    `expected one matching entry, but received ${entries.length} for ${searched}`,
  );
}
