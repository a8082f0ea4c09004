/**
 * Converts an AppRole mount from Vault or OpenBao. Vault hashes secret IDs as Holdfast does, so a role keeps its key and each
 * secret ID its hash. `part` converts one API object unless the operator has excluded it; if that fails, it undoes the writes and
 * reports the path. `item.links` is temporary storage that later steps of the conversion read.
 *
 * A secret ID's entry does not name its role: it is in a folder that is an HMAC of that name. So each role records a link from
 * that folder to itself. Secret IDs read only the link, and are not converted again when the role's other settings change.
 */

import {
  keyedHash,
  OPTION_FIELDS,
  putRole,
  putSalt,
  type Role,
} from '../../../backends/auth/approle/role.ts';
import {
  addSecretId,
  SECRET_ID_FIELDS,
  type SecretId,
  secretIdsOf,
} from '../../../backends/auth/approle/secret-id.ts';
import { withTimeTexts } from '../../../base/as-migrated.ts';
import { type Bytes, concat, toBase64, toHex, utf8 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { uuidText } from '../../../base/ids.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { Converter, Item, Section } from '../../contract/converter.ts';
import { entryOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { jsonOf, Stored } from '../../source/stored.ts';
import { renewedByMetadata, tokenSettings } from './token-fields.ts';

type Link = Pick<Role, 'name' | 'uuid' | 'localSecretIds'>;
type Folders = { readonly secretIds: string; readonly accessors: string };

export const SHARED: Folders = { secretIds: 'secret_id/', accessors: 'accessor/' };
export const LOCAL: Folders = { secretIds: 'secret_id_local/', accessors: 'accessor_local/' };
/** The stored names of the deprecated token fields. */
export const TWINS = { policies: 'policies', period: 'period' };

export const approleConverter: Converter = {
  sections: () => [
    { entries: 'salt', convert: async ({ view, value }) => putSalt(view, toBase64(value)) },
    { entries: 'role/', path: 'role/', convert: convertRole, readRest: readSecretIds },
    { entries: 'role_id/', skipped: 'an index of the roles' },
    ...[SHARED, LOCAL].flatMap((folders): readonly Section[] => [
      { entries: folders.secretIds, convert: (item) => convertSecretId(item, folders) },
      { entries: folders.accessors, skipped: 'an index of the secret IDs' },
    ]),
  ],
  login: renewedByMetadata('role_name'),
};

async function convertRole(item: Item): Promise<void> {
  const { name, env } = item;
  const stored = item.stored();
  const [roleId, hmacKey] = [stored.text('role_id'), utf8(stored.text('hmac_key'))];
  if (hmacKey.length === 0) throw new Unconvertible('it has no key for its secret IDs');
  const prefix = stored.text('secret_id_prefix') || SHARED.secretIds;
  if (prefix !== SHARED.secretIds && prefix !== LOCAL.secretIds)
    throw new Unconvertible('its secret IDs are in an unknown place');
  const key = toBase64(hmacKey);
  const spelling = stored.flag('lower_case_role_name') ? name : await spellingOf(item, roleId);
  const folder = `${prefix}${keyedHash(env, key, spelling)}`;
  const link: Link = {
    name,
    uuid: uuidText(env.crypto.sha256(utf8(linkKey(item, folder))).subarray(0, 16)),
    localSecretIds: prefix === LOCAL.secretIds,
  };
  const role: Role = {
    ...link,
    roleId,
    key,
    ...entryOf(OPTION_FIELDS, stored, { secretIdBoundCidrs: loginCidrs(stored) }),
    ...tokenSettings(stored, TWINS),
  };
  await putRole(item.view, env, role, undefined);
  putJson(item.links, linkKey(item, folder), link);
}

async function readSecretIds(item: Item): Promise<void> {
  const hash = keyedHash(item.env, toBase64(utf8(item.stored().text('hmac_key'))), item.name);
  for (const { secretIds } of [SHARED, LOCAL])
    for (const name of await item.source.list(`${secretIds}${hash}/`))
      await item.source.get(`${secretIds}${hash}/${name}`);
}

/** Returns the role name as it was typed. The oldest roles hash that spelling, which only the role ID index has kept. */
async function spellingOf(item: Item, roleId: string): Promise<string> {
  const entry = await indexEntry(item, 'role_id/', roleId);
  const spelling = entry === undefined ? item.name : new Stored(jsonOf(entry)).text('name');
  if (spelling !== item.name)
    item.note(`role/${item.name}`, 'new logins have the metadata role_name in lower case');
  return spelling;
}

/** Returns the CIDRs from which a login is allowed. Unlike elsewhere, the deprecated fields take precedence. */
function loginCidrs(stored: Stored): readonly string[] {
  const oldest = stored
    .text('bound_cidr_list')
    .split(',')
    .flatMap((cidr) => cidr.trim() || []);
  const lists = [stored.texts('bound_cidr_list_list'), oldest, stored.texts('secret_id_bound_cidrs')];
  return lists.find((list) => list.length > 0) ?? [];
}

async function convertSecretId(item: Item, { secretIds, accessors }: Folders): Promise<void> {
  const [folder = '', hash = ''] = item.name.split('/');
  const role = await getJson<Link>(item.links, linkKey(item, secretIds + folder));
  // Its role was deleted or excluded, or its failure has been reported already.
  if (role === undefined) return;
  await item.part(`role/${role.name}/secret-id`, async () => {
    const secretId = secretIdOf(item.stored());
    const { numUses, expirationTime, accessor } = secretId;
    if (numUses < 0 || (expirationTime !== undefined && item.hasPassed(expirationTime))) return;
    // Vault deletes the accessor first, and refuses a secret ID without one.
    if ((await indexEntry(item, accessors, accessor)) === undefined) return;
    await addSecretId(secretIdsOf(item, role), item.env, role, { hash, secretId });
  });
}

function secretIdOf(stored: Stored): SecretId {
  const { accessor, numUses, ttlMs, ...rest } = entryOf(SECRET_ID_FIELDS, stored);
  const limits = [numUses, stored.number('SecretIDNumUses')].filter(Boolean);
  const expirationTime = stored.time('expiration_time');
  return withTimeTexts<SecretId>(
    {
      accessor,
      numUses: limits.length === 0 ? 0 : Math.min(...limits),
      ttlMs,
      creationTime: stored.time('creation_time') ?? 0,
      lastUpdatedTime: stored.time('last_updated_time') ?? 0,
      ...(expirationTime !== undefined && { expirationTime }),
      ...rest,
    },
    {
      creationTime: stored.text('creation_time'),
      lastUpdatedTime: stored.text('last_updated_time'),
      expirationTime: stored.text('expiration_time'),
    },
  );
}

function linkKey({ mount }: Item, folder: string): string {
  return `approle/${mount.uuid}/${folder}`;
}

async function indexEntry({ source, env }: Item, index: string, id: string): Promise<Bytes | undefined> {
  const salt = await source.get('salt');
  return salt && source.get(index + saltedId(env, salt, id));
}

/** The name of a role ID or an accessor in its index. */
export function saltedId(env: Env, salt: Bytes, id: string): string {
  return toHex(env.crypto.sha256(concat(salt, utf8(id))));
}
