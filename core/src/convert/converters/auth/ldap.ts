/** The ldap auth method. */
import { type Config, nameAliasesByBind } from '../../../backends/auth/ldap/config.ts';
import { urlsOf } from '../../../backends/auth/ldap/login.ts';
import { GROUPS, type Group, USERS, type User } from '../../../backends/auth/ldap/mappings.ts';
import type { LdapLogin } from '../../../backends/auth/ldap/renewal.ts';
import { getConnection } from '../../../backends/directory/connection.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { Converter, Item } from '../../contract/converter.ts';
import { Stored } from '../../source/stored.ts';
import { directoryFields } from './directory-fields.ts';
import { rotationFields } from './rotation-fields.ts';
import { tokenFields } from './token-fields.ts';

export const ldapAuthConverter: Converter = {
  sections: () => [
    { entries: 'config', path: () => 'config', convert: convertConfig },
    { entries: 'group/', path: (name) => `groups/${name}`, convert: convertGroup },
    { entries: 'user/', path: (name) => `users/${name}`, convert: convertUser },
  ],
  async login({ view }, { internal, metadata, auth }) {
    const [name = '', password] = [metadata['username'], internal.text('password')];
    const config = await getConnection<Config>(view);
    // A directory takes a bind without a password for an anonymous one, and reports success.
    if (config === undefined || password === '' || password.startsWith('\0')) return undefined;
    const alias = new Stored(auth).object('alias').text('name') || name;
    return { name, password, urls: urlsOf(config), alias } satisfies LdapLogin;
  },
};

async function convertConfig(item: Item): Promise<void> {
  const stored = item.stored();
  const body = {
    ...directoryFields(stored),
    ...rotationFields(stored),
    ...tokenFields(stored),
    ...stored.rest(),
  };
  const isOld = await hasOldClient(item);
  const skipsGroups = isOld && stored.text('groupfilter') === '' && stored.text('groupdn') !== '';
  if (skipsGroups)
    item.note(
      'config',
      'groupdn is cleared, because the source searches no groups while groupfilter is empty',
    );
  await item.write('config', { ...body, ...(skipsGroups && { groupdn: '' }) }, () => true);
  const searches =
    stored.flag('discoverdn') || (stored.text('binddn') !== '' && stored.text('bindpass') !== '');
  if (isOld && !searches && !stored.flag('username_as_alias')) await nameAliasesByBind(item.view);
}

/** Holdfast reads a directory as Vault does since 1.15. OpenBao has kept the former client. */
async function hasOldClient({ product, rootSource }: Item): Promise<boolean> {
  if (product === 'openbao') return true;
  const versions = await rootSource.list('core/versions/');
  return versions.length > 0 && versions.every((version) => /^1\.(?:9|1[0-4])\./.test(version));
}

/** Not by a write, which may lowercase the name: an entry that no login matches must not come into force. */
async function convertGroup(item: Item): Promise<void> {
  putJson(item.view, GROUPS + item.name, { policies: item.stored().texts('Policies') } satisfies Group);
}

async function convertUser(item: Item): Promise<void> {
  const stored = item.stored();
  const user: User = { policies: stored.texts('Policies'), groups: stored.texts('Groups').filter(Boolean) };
  putJson(item.view, USERS + item.name, user);
}
