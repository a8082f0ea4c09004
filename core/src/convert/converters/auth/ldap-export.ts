/** Exports an ldap auth mount to Vault or OpenBao (the target). The agenda is Holdfast's schedule of background tasks. */

import { getPassword } from '../../../backends/accounts/password.ts';
import { SEED } from '../../../backends/accounts/seed.ts';
import { agendaRows } from '../../../backends/accounts/storage-keys.ts';
import type { Config } from '../../../backends/auth/ldap/config.ts';
import { urlsOf } from '../../../backends/auth/ldap/login.ts';
import {
  GROUP_FIELDS,
  GROUPS,
  type Group,
  USER_FIELDS,
  USERS,
  type User,
} from '../../../backends/auth/ldap/mappings.ts';
import type { LdapLogin } from '../../../backends/auth/ldap/renewal.ts';
import {
  CONNECTIONS,
  DEFAULT_SETTINGS,
  DIRECTORY,
  getConnection,
  ROOT,
} from '../../../backends/directory/connection.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf, refused } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { passwordOf } from '../engines/accounts/passwords-export.ts';
import { entrySection } from '../entry-section.ts';
import { storedDirectoryFields } from './directory-fields-export.ts';
import { rewritten } from './pem-export.ts';
import { ROTATION_FIELDS, reportRootSchedule } from './rotation-fields-export.ts';
import { fieldsWithToken } from './token-fields-export.ts';

const OF_THE_ENGINE = refused('it has a setting of the LDAP secrets engine');
const AS_TYPED =
  'the name as it is typed. A user can log in with another spelling, such as with a trailing space';

/**
 * Exports an LDAP auth mount. Without its configuration, the target refuses every login. A mapping may assign a policy that
 * denies.
 */
export const ldapAuthExporter: Exporter = {
  sections: () => [
    { keys: CONNECTIONS + DIRECTORY, path: 'config', export: exportConfig, ifLeftOut: 'nothing' },
    { keys: `password/${ROOT}`, skipped: 'exported with the configuration' },
    entrySection({ keys: GROUPS, path: 'groups/', target: 'group/' }, 'mount', (item) =>
      fieldsOf(item.json<Group>(), decisionsOf(GROUP_FIELDS)),
    ),
    entrySection({ keys: USERS, path: 'users/', target: 'user/' }, 'mount', (item) => {
      item.report(
        'warning',
        `the target finds this entry by ${AS_TYPED}, and so avoid what its policies deny`,
      );
      return fieldsOf(item.json<User>(), decisionsOf(USER_FIELDS));
    }),
    { keys: SEED, skipped: 'the target generates random passwords' },
    ...agendaRows('config').map(({ keys }) => ({ keys, skipped: 'the agenda of this cluster' })),
  ],
  async login({ view }, { internal }) {
    // This auth method's login stored it.
    const login = internal as LdapLogin | undefined;
    const config = await getConnection<Config>(view);
    // Vault would send the password to whichever servers are configured.
    if (
      login === undefined ||
      config === undefined ||
      !urlsOf(config).every((url) => login.urls.includes(url))
    )
      throw new Unconvertible('it has no password for the present url');
    return { internal_data: { password: login.password } };
  },
};

async function exportConfig(item: ExportItem): Promise<void> {
  const config = item.json<Config>();
  const { settings } = config;
  const bindpass = await bindPasswordOf(item);
  checkLogins(config, bindpass);
  reportRootSchedule(item, config.schedule, settings.disable_automated_rotation);
  const fields = await fieldsWithToken(
    item,
    config,
    {},
    {
      // Holdfast refuses an empty password whatever `deny_null_bind` says.
      settings: () => ({
        ...storedDirectoryFields({ ...settings, deny_null_bind: true }, bindpass),
        password_policy: settings.password_policy,
      }),
      schedule: { omitted: 'reported above' },
      rotationUrl: 'rotation_url',
      passwordLength: OF_THE_ENGINE,
      usesPhrases: OF_THE_ENGINE,
      aliasIsBindName: { omitted: 'checked above' },
    },
  );
  item.put('config', fields);
  if (settings.username_as_alias)
    item.report('warning', `the target names the alias by ${AS_TYPED}, and so get a new entity`);
  if (settings.groupdn !== '' && !settings.use_token_groups && !/^(?:cn)?$/i.test(settings.groupattr))
    item.report(
      'warning',
      "the target takes the CN of an entry without groupattr for a group. If groupfilter finds the user's own entry, make sure that no user has the CN of a group",
    );
  const { url, certificate, deny_null_bind } = settings;
  item.verify('config', {
    except: [...ROTATION_FIELDS, ...rewritten({ url, certificate, deny_null_bind }, fields)],
  });
}

async function bindPasswordOf(item: ExportItem): Promise<string> {
  if ((await getPassword(item.view, ROOT)) === undefined) return '';
  const { current, pending } = await passwordOf(item, ROOT, 'config');
  if (pending !== undefined)
    throw new Unconvertible('a rotation of its bind password is pending; let it finish, and export again');
  return current;
}

/** Throws Unconvertible if a login would be less restricted on the target. */
function checkLogins({ settings, aliasIsBindName }: Config, bindpass: string): void {
  const searches = settings.discoverdn || (settings.binddn !== '' && bindpass !== '');
  if (!searches && !['', DEFAULT_SETTINGS.userfilter].includes(settings.userfilter))
    throw new Unconvertible(
      'the target ignores userfilter unless it searches for the user; set discoverdn, or binddn with bindpass',
    );
  if (aliasIsBindName && !settings.username_as_alias)
    throw new Unconvertible(
      'its aliases are named by DN or UPN, so on the target each user would get a new entity, without the restrictions of the former one; rename the aliases to the login names, and set username_as_alias',
    );
}
