/**
 * Exports an AWS secrets mount to Vault (the target); the inverse of `aws.ts`. OpenBao does not have the engine built in. A
 * lease's data has a `serial` only for an IAM user, and not for STS credentials.
 */
import { getRootKey, ROOT_KEY } from '../../../backends/accounts/aws-root-key.ts';
import { KEPT, SETTINGS, SETTINGS_FIELDS, type Settings } from '../../../backends/engines/aws/account.ts';
import type { User } from '../../../backends/engines/aws/iam-user.ts';
import { LEASE_FIELDS, LEASE_TIMES, type LeaseTimes } from '../../../backends/engines/aws/lease-config.ts';
import { SEARCH } from '../../../backends/engines/aws/lost-users.ts';
import { templateOf } from '../../../backends/engines/aws/names.ts';
import { ROLE_FIELDS, ROLES, type Role } from '../../../backends/engines/aws/role.ts';
import {
  getStaticKey,
  RETIRED,
  type RetiredKeys,
  STATIC_KEYS,
  STATIC_ROLE_FIELDS,
  STATIC_ROLES,
  type StaticRole,
} from '../../../backends/engines/aws/static-role.ts';
import { displayTime } from '../../../base/as-migrated.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf, goTimeOf, omitted, refused } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { ROTATION_FIELDS, reportRootSchedule } from '../auth/rotation-fields-export.ts';
import { entrySection } from '../entry-section.ts';
import { NEVER_MS, SOON_MS, UNFINISHED } from './accounts/passwords-export.ts';
import { accountSections, mustBeOwn, USER_ID } from './accounts/users-export.ts';

const SECRET_TYPE = 'access_keys';

export const awsEngineExporter: Exporter = {
  async start(item) {
    const hasRoles = async (folder: string) => (await item.view.scan(folder, 1)).length > 0;
    const isInUse = (await hasRoles(ROLES)) || (await hasRoles(STATIC_ROLES));
    if (isInUse && (await getRootKey(item.view)).keys.accessKeyId === '')
      item.report(
        'warning',
        "it has no access key, so the target uses its own server's AWS credentials",
        SETTINGS,
      );
  },
  sections: () => [
    // Without its key, the mount would act with the credentials of the target's server.
    { keys: SETTINGS, path: SETTINGS, export: exportAccount, ifLeftOut: 'mount' },
    entrySection({ keys: LEASE_TIMES }, 'mount', (item) =>
      fieldsOf(item.json<LeaseTimes>(), decisionsOf(LEASE_FIELDS)),
    ),
    entrySection({ keys: ROLES, path: 'roles/', target: 'role/' }, 'nothing', roleFields),
    { keys: STATIC_ROLES, path: 'static-roles/', export: exportStaticRole, ifLeftOut: 'nothing' },
    { keys: RETIRED, export: reportRetired, ifLeftOut: 'nothing' },
    { keys: ROOT_KEY, skipped: 'read with config/root' },
    { keys: STATIC_KEYS, skipped: 'read with its static role' },
    { keys: KEPT, skipped: 'a copy of config/root, for a performance secondary' },
    { keys: SEARCH, skipped: 'only Holdfast searches for users that a failover has lost' },
    ...accountSections(() => SETTINGS),
  ],
  // The lease data is empty for STS credentials, and otherwise a `User`.
  lease: async (item, { internal }) => ({
    internal:
      'serial' in internal
        ? await leaseOf(item, internal as User)
        : { secret_type: SECRET_TYPE, is_sts: true },
  }),
};

async function exportAccount(item: ExportItem): Promise<void> {
  const settings = item.json<Settings>();
  const root = await getRootKey(item.view);
  const reported = { omitted: 'reported below' };
  item.put(SETTINGS, {
    ...fieldsOf(root, {
      keys: (keys) => ({ access_key: keys.accessKeyId, secret_key: keys.secretAccessKey }),
      time: { omitted: 'for the schedule' },
      pending: reported,
      // AWS may accept only one of the two keys.
      previous: refused(UNFINISHED),
    }),
    ...fieldsOf(settings, {
      ...decisionsOf(SETTINGS_FIELDS),
      stsFallbacks: (fallbacks) => ({
        sts_fallback_endpoints: fallbacks.map(({ endpoint }) => endpoint),
        sts_fallback_regions: fallbacks.map(({ region }) => region),
      }),
      usernameTemplate: () => ({ username_template: templateOf(settings) }),
      schedule: reported,
      isScheduleDisabled: reported,
    }),
  });
  if (root.pending !== undefined)
    item.report(
      'loss',
      `an interrupted rotation may have left a second access key on the IAM user ${root.pending.user}, which the target will not delete: let the rotation finish, and export again`,
      SETTINGS,
    );
  reportRootSchedule(item, settings.schedule, settings.isScheduleDisabled);
  item.verify(SETTINGS, { except: ROTATION_FIELDS });
}

function roleFields(item: ExportItem): Json {
  const role = item.json<Role>();
  const mfa_serial_number = refused(
    'Vault asks for the code of mfa_serial_number only with the credential type session_token',
  );
  const fields = fieldsOf(role, {
    ...decisionsOf(ROLE_FIELDS),
    ...(role.types.join() !== 'session_token' && { mfa_serial_number }),
    types: (types) => ({ credential_types: types, version: 1 }),
    hasOnePath: (hasOnePath) => ({
      prohibit_flexible_cred_path: hasOnePath === true || role.types.length > 1,
    }),
  });
  if (
    role.types.includes('assumed_role') &&
    role.iam_groups?.length &&
    !role.policy_document &&
    !role.policy_arns?.length
  )
    item.report(
      'warning',
      'if its iam_groups ever have no policies, Vault gives a session all permissions of the IAM role',
    );
  return fields;
}

async function exportStaticRole(item: ExportItem): Promise<void> {
  const role = item.json<StaticRole>();
  const [path, credentials] = [`static-roles/${item.name}`, `static-creds/${item.name}`];
  const key = await getStaticKey(item.view, item.name);
  // The target rotates only a role that has a key.
  if (key === undefined)
    throw new Unconvertible('it has no access key yet: wait for its first rotation, and export again');
  const isAssumed = role.assumeRoleArn !== '';
  if (isAssumed)
    item.report(
      'loss',
      'its access key is exported, but will not be rotated: Vault Community does not support assume_role_arn',
    );
  const fields = fieldsOf(role, {
    ...decisionsOf(STATIC_ROLE_FIELDS),
    userId: 'id',
    priorKeyIds: { omitted: 'a rotation of the target deletes the older of two keys' },
  });
  item.put(path, { name: item.name, ...fields });
  item.put(
    credentials,
    fieldsOf(key, {
      keys: (keys) => ({ access_key: keys.accessKeyId, secret_key: keys.secretAccessKey }),
      expireTime: () => ({
        expiration: isAssumed ? goTimeOf(item.now + NEVER_MS) : displayTime(key, 'expireTime'),
      }),
      asMigrated: { omitted: 'in expiration' },
      previousKeyId: { omitted: 'the next rotation deletes it, as the older of two keys' },
      ...omitted('for the check after a failover', 'time', 'epoch', 'importEpoch'),
    }),
  );
  if (key.previousKeyId !== undefined)
    item.report(
      'note',
      'when you delete a static role, Vault deletes its current access key, but not the previous one',
    );
  item.verify(path);
  // The target may rotate before the verification reads it.
  if (key.expireTime > item.now + SOON_MS)
    item.verify(credentials, { except: isAssumed ? ['expiration'] : [] });
}

/** Reports the access keys of a deleted static role that Holdfast has yet to delete in AWS. */
async function reportRetired(item: ExportItem): Promise<void> {
  item.report(
    'loss',
    `a deleted role still has access keys on the IAM user ${item.json<RetiredKeys>().role.username}, which the target will not delete: delete them in AWS`,
    'static-roles',
  );
}

async function leaseOf(item: ExportItem, user: User): Promise<Json> {
  await mustBeOwn(item, user);
  return fieldsOf(user, {
    ...USER_ID,
    name: (username) => ({ secret_type: SECRET_TYPE, is_sts: false, username }),
    role: { omitted: 'in the lease ID' },
    ...omitted('for a failover, or for a mount that was moved', 'createTime', 'intendedEnd', 'serverAccess'),
  });
}
