/**
 * Exports an LDAP secrets mount to Vault (the target); the inverse of `ldap.ts`. OpenBao does not have the engine built in. A
 * loan is the check-out of a library account, and an intent is the target's write-ahead entry for an unfinished rotation.
 */

import { CONNECTIONS, DIRECTORY, getConnection, ROOT } from '../../../backends/directory/connection.ts';
import { isSameDn } from '../../../backends/directory/names.ts';
import type { Config } from '../../../backends/engines/ldap/config.ts';
import { KEPT } from '../../../backends/engines/ldap/dynamic/kept.ts';
import { ROLE_FIELDS, ROLES, type Role } from '../../../backends/engines/ldap/dynamic/role.ts';
import type { User } from '../../../backends/engines/ldap/dynamic/user.ts';
import { ACCOUNTS } from '../../../backends/engines/ldap/library/accounts.ts';
import type { LoanLease } from '../../../backends/engines/ldap/library/loans.ts';
import { SETS } from '../../../backends/engines/ldap/library/sets.ts';
import { MANAGED } from '../../../backends/engines/ldap/managed.ts';
import {
  STATIC_ROLE_FIELDS,
  STATIC_ROLES,
  type StaticRole,
} from '../../../backends/engines/ldap/static/role.ts';
import { displayTime } from '../../../base/as-migrated.ts';
import { ZERO_TIME } from '../../../base/time.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf, refused } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { storedDirectoryFields } from '../auth/directory-fields-export.ts';
import { ROTATION_FIELDS, reportRootSchedule } from '../auth/rotation-fields-export.ts';
import { entrySection } from '../entry-section.ts';
import { passwordOf, putIntent, staticRotationOf, UNFINISHED } from './accounts/passwords-export.ts';
import { accountSections, mustBeOwn, USER_ID } from './accounts/users-export.ts';
import { CREDENTIAL_TYPES } from './ldap.ts';
import { exportSet, leaseOfLoan } from './ldap-library-export.ts';

const CONFIG = 'config';

export const ldapEngineExporter: Exporter = {
  sections: () => [
    { keys: CONNECTIONS + DIRECTORY, path: CONFIG, export: exportConfig, ifLeftOut: 'nothing' },
    entrySection({ keys: ROLES }, 'nothing', (item) =>
      fieldsOf(item.json<Role>(), { name: 'name', ...decisionsOf(ROLE_FIELDS) }),
    ),
    { keys: STATIC_ROLES, path: STATIC_ROLES, export: exportStaticRole, ifLeftOut: 'nothing' },
    { keys: SETS, path: SETS, export: exportSet, ifLeftOut: 'nothing' },
    { keys: `password/${ROOT}`, skipped: 'read with the configuration' },
    { keys: 'password/static/', skipped: 'read with its static role' },
    { keys: ACCOUNTS, skipped: 'read with its library set' },
    { keys: MANAGED, skipped: 'an index, which the target builds in memory' },
    { keys: KEPT, skipped: 'a copy of the configuration; a lease that has only this copy is reported' },
    { keys: 'left-user/', skipped: 'users that their deletion_ldif has disabled; nothing deletes them' },
    ...accountSections(() => CONFIG),
  ],
  async lease(item, { internal }) {
    // The engine gives each lease one of the two.
    const secret = internal as User | LoanLease;
    if (item.isLeftOut(CONFIG))
      item.report(
        'loss',
        'the leases are exported, but cannot be revoked until you configure the target',
        CONFIG,
      );
    return secret.kind === 'loan' ? leaseOfLoan(item, secret) : { internal: await leaseOfUser(item, secret) };
  },
};

async function exportConfig(item: ExportItem): Promise<void> {
  const config = item.json<Config>();
  const password = await passwordOf(item, ROOT, CONFIG);
  // The target has no intent for its bind password.
  if (password.pending !== undefined) throw new Unconvertible(UNFINISHED);
  const reported = { omitted: 'reported below' };
  item.put(
    CONFIG,
    fieldsOf(config, {
      settings: (settings) => ({
        password_policy: settings.password_policy,
        LDAP: {
          ...storedDirectoryFields(settings, password.current),
          credential_type: CREDENTIAL_TYPES.lastIndexOf(config.usesPhrases ? 'phrase' : 'password'),
          last_bind_password: password.previous ?? '',
          last_bind_password_rotation: password.isRotated ? displayTime(password, 'time') : ZERO_TIME,
        },
      }),
      usesPhrases: { omitted: 'in credential_type' },
      passwordLength: 'length',
      skipsImportRotation: 'skip_static_role_import_rotation',
      schedule: reported,
      rotationUrl: refused('the target rotates the bind password only at url'),
      limits: { omitted: 'a copy of the TTLs of the mount' },
    }),
  );
  reportRootSchedule(item, config.schedule, config.settings.disable_automated_rotation);
  item.verify(CONFIG, {
    except: [...ROTATION_FIELDS, ...(/\s|,$/.test(config.settings.url) ? ['url'] : [])],
  });
}

async function exportStaticRole(item: ExportItem): Promise<void> {
  const role = item.json<StaticRole>();
  const { name, username, dn } = role;
  const path = STATIC_ROLES + name;
  const password = await passwordOf(item, `static/${name}`, path);
  const settings = (await getConnection(item.view))?.settings;
  const isRoot = settings !== undefined && dn !== '' && isSameDn(dn, settings.binddn);
  const { fields, pending, except } = await staticRotationOf(item, {
    path,
    schedule: role.schedule,
    password,
    hasCron: false,
    isDue: !password.isRotated && !role.skipsImportRotation,
    obstacle: isRoot
      ? 'it is the account of binddn, and the target would lock itself out. Delete the role'
      : undefined,
  });
  const account = fieldsOf(role, {
    name: { omitted: 'in the key' },
    ...decisionsOf(STATIC_ROLE_FIELDS),
    schedule: () => fields,
    skipsImportRotation: { omitted: 'in next_vault_rotation' },
  });
  item.put(path, {
    static_account: { ...account, password: password.current, last_password: password.previous ?? '' },
  });
  if (pending !== undefined && !isRoot)
    putIntent(item, 'staticRotationKey', {
      ...{ role_name: name, username, dn, new_password: pending },
      // The target discards the password of an intent with another policy.
      password_policy: settings?.password_policy ?? '',
      last_vault_rotation: fields['last_vault_rotation'],
    });
  item.verify(path, { except });
  item.verify(`static-cred/${name}`, { except });
}

async function leaseOfUser(item: ExportItem, user: User): Promise<Json> {
  if ((await getConnection(item.view)) === undefined)
    throw new Unconvertible(`the configuration that deletes the user ${user.name} was deleted`);
  await mustBeOwn(item, user);
  const asTimes = (name: string) => (ms: number) => ({
    [name]: new Date(ms).toISOString().replace(/\.\d+Z$/, 'Z'),
    [`${name}Seconds`]: Math.floor(ms / 1000),
  });
  const template_data = fieldsOf(user, {
    ...USER_ID,
    kind: { omitted: 'in secret_type' },
    deletion: { omitted: 'beside the template data' },
    name: 'Username',
    password: 'Password',
    role: 'RoleName',
    displayName: 'DisplayName',
    issueTime: asTimes('IssueTime'),
    expireTime: asTimes('ExpirationTime'),
  });
  return { secret_type: 'creds', name: user.role, deletion_ldif: user.deletion, template_data };
}
