/** Converts an ldap auth mount from Vault or OpenBao (the source). */

import { type Config, nameAliasesByBind } from '../../../backends/auth/ldap/config.ts';
import { urlsOf } from '../../../backends/auth/ldap/login.ts';
import { GROUP_FIELDS, GROUPS, USER_FIELDS, USERS } from '../../../backends/auth/ldap/mappings.ts';
import type { LdapLogin } from '../../../backends/auth/ldap/renewal.ts';
import { getConnection } from '../../../backends/directory/connection.ts';
import type { Json } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { Converter, Item } from '../../contract/converter.ts';
import { entryOf } from '../../contract/fields.ts';
import { Stored } from '../../source/stored.ts';
import { directoryFields } from './directory-fields.ts';
import { rotationFields } from './rotation-fields.ts';
import { tokenFields } from './token-fields.ts';

/** How the source reads a directory, by Vault version. Holdfast behaves like the current one. */
type Client = 'before-1.9' | 'before-1.16' | 'current';

export const ldapAuthConverter: Converter = {
  sections: () => [
    { entries: 'config', path: 'config', convert: convertConfig },
    { entries: 'group/', path: 'groups/', convert: convertGroup },
    { entries: 'user/', path: 'users/', convert: convertUser },
  ],
  async login({ view }, { internal, metadata, auth }) {
    const [name = '', password] = [metadata['username'], internal.text('password')];
    const config = await getConnection<Config>(view);
    // A directory treats a bind without a password as anonymous, and reports success.
    if (config === undefined || password === '' || password.startsWith('\0')) return undefined;
    const alias = new Stored(auth).object('alias').text('name') || name;
    return { name, password, urls: urlsOf(config), alias } satisfies LdapLogin;
  },
};

/**
 * Converts the configuration through its write handler, adjusted to the source's version. The last argument of `item.write`
 * replaces the handler's external call.
 */
async function convertConfig(item: Item): Promise<void> {
  const stored = item.stored();
  const client = await clientOf(item);
  const directory = directoryFields(stored);
  const body = { ...directory, ...rotationFields(stored), ...tokenFields(stored), ...stored.rest() };
  await item.write('config', { ...body, ...adjustments(item, stored, client) }, () => true);
  const searches =
    stored.flag('discoverdn') || (stored.text('binddn') !== '' && stored.text('bindpass') !== '');
  if (client === 'before-1.16' && !searches && !stored.flag('username_as_alias'))
    await nameAliasesByBind(item.view);
  if (directory['case_sensitive_names'])
    item.note(
      'config',
      'entries of users/ apply only if they are spelled as in the directory, however a login is typed',
    );
}

/**
 * Determines which LDAP client behavior the source has. Vault records its version history since 1.9, and OpenBao was forked from
 * 1.14.
 */
async function clientOf({ product, rootSource }: Item): Promise<Client> {
  if (product === 'openbao') return 'before-1.16';
  const versions = await rootSource.list('core/versions/');
  if (versions.length === 0) return 'before-1.9';
  return versions.every((version) => /^1\.(?:9|1[0-5])\./.test(version)) ? 'before-1.16' : 'current';
}

/** The settings with which a login gets the groups and the alias that an older client gave it. */
function adjustments(item: Item, stored: Stored, client: Client): Json {
  const skipsGroups =
    client !== 'current' && stored.text('groupfilter') === '' && stored.text('groupdn') !== '';
  if (skipsGroups)
    item.note(
      'config',
      'groupdn is cleared, because the source searches no groups while groupfilter is empty',
    );
  // Without an upndomain, the login name is the value of userattr anyway.
  const isByLoginName = client === 'before-1.9' && stored.text('upndomain') !== '';
  if (isByLoginName) item.note('config', 'username_as_alias is set, so that users keep their entities');
  return { ...(skipsGroups && { groupdn: '' }), ...(isByLoginName && { username_as_alias: true }) };
}

/** Stores a group directly. A write may lowercase the name, and an entry that no login matches must not take effect. */
async function convertGroup(item: Item): Promise<void> {
  putJson(item.view, GROUPS + item.name, entryOf(GROUP_FIELDS, item.stored()));
}

async function convertUser(item: Item): Promise<void> {
  const user = entryOf(USER_FIELDS, item.stored());
  putJson(item.view, USERS + item.name, { ...user, groups: user.groups.filter(Boolean) });
}
