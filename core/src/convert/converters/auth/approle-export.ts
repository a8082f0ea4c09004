/**
 * Exports an AppRole mount to Vault or OpenBao. A role keeps its HMAC key, so each secret ID keeps its hash. Vault stores the key
 * as a JSON string, which cannot hold the random bytes of a role that 0.4.0 or earlier created: that role gets a new key, and
 * loses its secret IDs.
 */

import {
  keyedHash,
  OPTION_FIELDS,
  ROLE_IDS,
  ROLES,
  type Role,
  SALT,
} from '../../../backends/auth/approle/role.ts';
import {
  EXPIRES,
  findByHash,
  idKey,
  REMOVED_ROLES,
  SECRET_ID_FIELDS,
  SECRET_IDS,
  type SecretId,
} from '../../../backends/auth/approle/secret-id.ts';
import { displayTime } from '../../../base/as-migrated.ts';
import { fromBase64, toBase64, tryText, utf8 } from '../../../base/bytes.ts';
import { uuid } from '../../../base/ids.ts';
import { paceOf } from '../../../base/pace.ts';
import { ZERO_TIME } from '../../../base/time.ts';
import { localPrefix } from '../../../model/mounts/mount.ts';
import { eachKey } from '../../../storage/barrier/listing.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf } from '../../contract/fields.ts';
import { LOCAL, SHARED, saltedId, TWINS } from './approle.ts';
import { fieldsWithToken } from './token-fields-export.ts';

/** A role whose secret IDs are exported. `folder` is the HMAC of its name, under which the target stores them. */
type Owner = Pick<Role, 'name' | 'uuid' | 'localSecretIds'> & { readonly folder: string };

const PAGE_KEYS = 64;

export const approleExporter: Exporter = {
  start: async (item) => item.put('salt', await saltOf(item)),
  sections: () => [
    { keys: ROLES, export: exportRole, ifLeftOut: 'nothing' },
    { keys: SECRET_IDS, export: exportStoredSecretId, ifLeftOut: 'nothing' },
    { keys: SALT, skipped: 'the target gets a new salt for its indexes' },
    { keys: ROLE_IDS, skipped: 'an index of the roles' },
    { keys: EXPIRES, skipped: 'an index of the secret IDs' },
    { keys: REMOVED_ROLES, skipped: 'a secret ID is exported only with its role' },
  ],
  login: async (_item, { metadata }) => ({ internal_data: { role_name: metadata['role_name'] ?? '' } }),
};

async function exportRole(item: ExportItem): Promise<void> {
  const role = item.json<Role>();
  const key = keyText(role);
  const path = `role/${role.name}`;
  if (!(await item.part(path, (part) => putRole(part, role, key ?? uuid(item.env.entropy))))) return;
  const { entry } = item.mount;
  const isApart = role.localSecretIds && !entry.local;
  const ids = isApart ? viewOf(item.tx, localPrefix(entry)) : item.view;
  if (key === undefined) return reportLostSecretIds(item, ids, role);
  const { name, localSecretIds } = role;
  const owner = { name, uuid: role.uuid, localSecretIds, folder: keyedHash(item.env, role.key, name) };
  if (!isApart) (await ownersOf(item)).set(role.uuid, owner);
  else for await (const hash of hashesOf(item, ids, role)) await exportSecretId(item, ids, owner, hash);
}

async function putRole(item: ExportItem, role: Role, key: string): Promise<void> {
  const { path } = item;
  const fields = await fieldsWithToken(item, role, TWINS, {
    ...decisionsOf(OPTION_FIELDS),
    // The target then hashes the name in lower case, however a request spells it.
    name: () => ({ lower_case_role_name: true }),
    uuid: { omitted: 'the target finds secret IDs by the name of their role' },
    roleId: 'role_id',
    key: () => ({ hmac_key: key }),
    localSecretIds: (isLocal) => ({ secret_id_prefix: (isLocal ? LOCAL : SHARED).secretIds }),
  });
  item.put(path, fields);
  item.put(`role_id/${saltedId(item.env, utf8(await saltOf(item)), role.roleId)}`, { name: role.name });
  item.verify(path);
  item.verify(`${path}/role-id`);
}

/** Returns the role's key as a string, or undefined if it is not text. */
function keyText({ key }: Role): string | undefined {
  const text = tryText(fromBase64(key));
  return text !== undefined && toBase64(utf8(text)) === key ? text : undefined;
}

async function reportLostSecretIds(item: ExportItem, ids: ReadTx, role: Role): Promise<void> {
  for await (const hash of hashesOf(item, ids, role)) {
    if ((await findByHash(ids, item.env, role, hash)) === undefined) continue;
    item.report(
      'loss',
      'the secret IDs of a role that Holdfast 0.4.0 or earlier created cannot be exported; generate new ones on the target',
      `role/${role.name}/secret-id`,
    );
    item.report('login', 'its clients need a new secret ID for their next login', `role/${role.name}`);
    return;
  }
}

async function* hashesOf(item: ExportItem, ids: ReadTx, role: Role): AsyncGenerator<string> {
  const [folder, pace] = [idKey(role.uuid, ''), paceOf(item.env)];
  for await (const key of eachKey(ids, folder, PAGE_KEYS)) {
    yield key.slice(folder.length);
    await pace();
  }
}

async function exportStoredSecretId(item: ExportItem): Promise<void> {
  const [roleUuid = '', kind, hash = ''] = item.name.split('/');
  const owner = (await ownersOf(item)).get(roleUuid);
  // Without an owner, the role was deleted, or its failure has been reported already.
  if (kind === 'id' && owner !== undefined) await exportSecretId(item, item.view, owner, hash);
}

async function exportSecretId(item: ExportItem, ids: ReadTx, owner: Owner, hash: string): Promise<void> {
  const { secretId } = (await findByHash(ids, item.env, owner, hash)) ?? {};
  if (secretId === undefined) return;
  const { secretIds, accessors } = owner.localSecretIds ? LOCAL : SHARED;
  const accessor = saltedId(item.env, utf8(await saltOf(item)), secretId.accessor);
  await item.part(`role/${owner.name}/secret-id`, async () => {
    item.put(`${secretIds}${owner.folder}/${hash}`, storedSecretId(secretId));
    item.put(accessors + accessor, { secret_id_hmac: hash });
  });
  if (secretId.expirationTime !== undefined)
    await item.once(`late expiry/${owner.uuid}`, () =>
      item.report(
        'warning',
        'the target accepts an expired secret ID until its next tidy, which runs every minute',
        `role/${owner.name}/secret-id`,
      ),
    );
}

function storedSecretId(secretId: SecretId): object {
  return fieldsOf(secretId, {
    ...decisionsOf(SECRET_ID_FIELDS),
    creationTime: () => ({ creation_time: displayTime(secretId, 'creationTime') }),
    lastUpdatedTime: () => ({ last_updated_time: displayTime(secretId, 'lastUpdatedTime') }),
    expirationTime: () => ({ expiration_time: displayTime(secretId, 'expirationTime') ?? ZERO_TIME }),
    asMigrated: { omitted: 'the texts of the times' },
  });
}

function saltOf(item: ExportItem): Promise<string> {
  return item.once('salt', () => uuid(item.env.entropy));
}

/** Returns the roles whose secret IDs are exported, by UUID. */
function ownersOf(item: ExportItem): Promise<Map<string, Owner>> {
  return item.once('owners', () => new Map<string, Owner>());
}
