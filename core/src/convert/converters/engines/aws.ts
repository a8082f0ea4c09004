/**
 * Converts an AWS secrets mount from Vault (the source). An intent is the source's write-ahead entry for an unfinished operation.
 * A closed item is one that could not be converted, and is kept in a disabled form. `mustBeTaken` fails if a stored field is set
 * and was never read.
 */

import { lifetimeOf } from '../../../backends/accounts/life.ts';
import { SOURCE_EPOCH } from '../../../backends/accounts/seed.ts';
import { CONNECTION, findAccount } from '../../../backends/engines/aws/account.ts';
import type { User } from '../../../backends/engines/aws/iam-user.ts';
import { getLeaseTimes, LEASE_FIELDS } from '../../../backends/engines/aws/lease-config.ts';
import { UNKNOWN_ROLE } from '../../../backends/engines/aws/lost-users.ts';
import { getRole, mfaError, putRole, ROLE_FIELDS, type Role } from '../../../backends/engines/aws/role.ts';
import {
  STATIC_KEYS,
  STATIC_ROLE_FIELDS,
  STATIC_ROLES,
  type StaticKey,
  type StaticRole,
} from '../../../backends/engines/aws/static-role.ts';
import { withTimeTexts } from '../../../base/as-migrated.ts';
import { assert } from '../../../base/assert.ts';
import { text } from '../../../base/bytes.ts';
import { registerOrphanLease } from '../../../model/leases/register.ts';
import { shownFields } from '../../../model/logical/field-table.ts';
import { mountPrefix, mountRequestPath } from '../../../model/mounts/mount.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { Converter, Item } from '../../contract/converter.ts';
import { entryOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { rotationFields } from '../auth/rotation-fields.ts';
import { type Intent, intentSection } from './accounts/intents.ts';
import { adoptUser, leaseLimitsOf, leaveUser } from './accounts/users.ts';
import { storedAt, writeSection } from './entries.ts';

export const awsEngineConverter: Converter = {
  sections: () => [
    writeSection('config/root', 'config/root', (stored) => ({
      ...rotationFields(stored),
      identity_token_ttl: stored.seconds('identity_token_ttl'),
      max_retries: stored.number('max_retries'),
      ...stored.rest(),
    })),
    {
      ...writeSection('config/lease', 'config/lease', (stored) =>
        shownFields(LEASE_FIELDS, entryOf(LEASE_FIELDS, stored)),
      ),
      ifExcluded: 'only the TTLs of the mount limit the leases of IAM users',
    },
    { entries: 'role/', path: 'roles/', convert: convertRole },
    { entries: 'policy/', path: 'roles/', convert: convertPolicy },
    {
      entries: 'static-roles/',
      path: 'static-roles/',
      convert: convertStaticRole,
      readRest: ({ source, name }) => source.get(`static-creds/${name}`),
    },
    { entries: 'static-creds/', skipped: 'read with its static role' },
    intentSection({ user: convertUserIntent }),
  ],
  async lease(item, { id, internal, issueTime }) {
    const name = internal.ignore('policy').text('username');
    if (internal.flag('is_sts')) return {};
    return userOf(item, id, { name, role: id.split('/').at(-2) ?? UNKNOWN_ROLE, createTime: issueTime });
  },
};

/**
 * Whether the source has a root configuration that was not converted. The mount would then act with this server's own
 * credentials.
 */
async function lacksAccount({ view, source }: Item): Promise<boolean> {
  return (await findAccount(view)) === undefined && (await source.get('config/root')) !== undefined;
}

async function mustHaveAccount(item: Item): Promise<void> {
  if (await lacksAccount(item))
    throw new Unconvertible("without config/root it would use this server's own AWS credentials");
}

async function convertRole(item: Item): Promise<void> {
  const stored = item.stored().ignore('version');
  const types = stored.texts('credential_types');
  const isLegacy = types.join() === 'iam_user,federation_token';
  if (stored.text('invalid_data') !== '')
    throw new Unconvertible('its legacy policy is neither an ARN nor JSON');
  // The write checks the name and the type, and prepares the mount for IAM users.
  await item.write(`roles/${item.name}`, { credential_type: isLegacy ? 'iam_user' : types.join() });
  const role: Role = { types, ...entryOf(ROLE_FIELDS, stored) };
  await storeRole(item, role, stored.flag('prohibit_flexible_cred_path'));
}

/** A role from before Vault 0.11 is a bare ARN or policy document. */
async function convertPolicy(item: Item): Promise<void> {
  if ((await item.source.get(`role/${item.name}`)) !== undefined) return;
  await item.write(`roles/${item.name}`, { policy: text(item.value) });
  const role = await getRole(item.view, item.name);
  assert(role !== undefined, 'a write stores the role');
  await storeRole(item, role, true);
}

/** Stores a role. `hasOnePath` is Vault's `prohibit_flexible_cred_path`. */
async function storeRole(item: Item, role: Role, hasOnePath: boolean): Promise<void> {
  await mustHaveAccount(item);
  const mistake = mfaError(role, role.types[0]);
  if (mistake !== undefined) item.note(`roles/${item.name}`, mistake);
  putRole(item.view, item.name, { ...role, ...(hasOnePath && role.types.length === 1 && { hasOnePath }) });
}

async function convertStaticRole(item: Item): Promise<void> {
  await mustHaveAccount(item);
  const stored = item.stored().ignore('name');
  const { username, ...settings } = entryOf(STATIC_ROLE_FIELDS, stored);
  const role: StaticRole = { username, userId: stored.text('id'), ...settings, priorKeyIds: [] };
  putJson(item.view, STATIC_ROLES + item.name, role);
  // The engine creates the first key of a role that has none.
  const held = await storedAt(item, `static-creds/${item.name}`);
  if (held === undefined) return;
  // Without a stored date, Vault counts the period from its own start.
  const expireTime = held.time('expiration') ?? item.takenAt() + role.periodMs;
  const key: StaticKey = {
    keys: { accessKeyId: held.text('access_key'), secretAccessKey: held.text('secret_key') },
    time: expireTime - role.periodMs,
    expireTime,
    epoch: SOURCE_EPOCH,
  };
  held.mustBeTaken();
  putJson(item.view, STATIC_KEYS + item.name, withTimeTexts(key, { expireTime: held.text('expiration') }));
}

/**
 * Converts a write-ahead entry for the creation of an IAM user. The source may have finished creating it after the snapshot, so
 * the user gets a lease that ends when the original would have.
 */
async function convertUserIntent(item: Item, { data, time }: Intent): Promise<void> {
  const { mount } = item;
  const user = await userOf(item, item.name, {
    name: data.text('UserName'),
    role: UNKNOWN_ROLE,
    createTime: time,
  });
  if (user === 'closed') await item.keepWith('config/root');
  if (user === undefined || user === 'closed') return;
  const origin = {
    path: `${mount.path}creds/${user.role}`,
    mountPath: mountRequestPath(mount),
    mountType: mount.type,
    storage: mountPrefix(mount),
  };
  const end = lifetimeOf(await getLeaseTimes(item.view), leaseLimitsOf(item), time).expireTime;
  registerOrphanLease(item.tx, item.env, { ...origin, internal: user }, end);
}

/**
 * Records an IAM user as this mount's, and returns its lease data. If config/root was not converted, it returns 'closed' when
 * that is kept as a closed item, and otherwise undefined.
 */
async function userOf(
  item: Item,
  id: string,
  facts: Pick<User, 'name' | 'role' | 'createTime'>,
): Promise<User | 'closed' | undefined> {
  if (await lacksAccount(item)) return leaveUser(item, 'config/root');
  return { ...adoptUser(item, CONNECTION, id), ...facts };
}
