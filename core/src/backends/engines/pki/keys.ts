/**
 * keys, key/{key_ref}, keys/generate, keys/import and config/keys. The catalog is the storage entry that lists a mount's issuers
 * and keys. A key `isHeld` if the mount has its private half, which a migration may have left behind.
 */

import {
  pkiConfigKeys,
  pkiGenerateKey,
  pkiImportKey,
  pkiKey,
  pkiKeys,
} from '@holdfast/api/endpoints/pki-issuers';
import { isUuid } from '../../../base/ids.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { traditionalKey } from '../../../base/x509/key-info.ts';
import { type Route, routes } from '../../../model/logical/context.ts';
import { nothingEndedWarning } from '../../../model/logical/ended.ts';
import { pageOf } from '../../../model/logical/page.ts';
import { type Json, type Response, warned, warnedWith200 } from '../../../model/logical/request.ts';
import { mayLackWrites } from '../../../replication/lost-items.ts';
import {
  changeCatalog,
  checkAvailableName,
  findKey,
  getCatalog,
  isHeld,
  KEY_AWAITED,
  type ListedKey,
  listById,
  pairOf,
  requireKey,
} from './catalog.ts';
import { addKey, removeKeys, subjectKeyIdOf, withKey } from './catalog-changes.ts';
import { pemOf } from './encoding.ts';
import { importedBlocks, importedPair } from './import.ts';
import { type KeyPlan, noManagedKeys, requestedKey, withNewKey } from './new-key.ts';
import { type Call, warningsOf } from './settings.ts';

export const keyRoutes: readonly Route[] = [
  ...routes(pkiKeys, () => ({ list })),
  ...routes(pkiKey, () => ({ read, update: rename, delete: remove })),
  ...routes(pkiGenerateKey, (path) => ({
    update: withNewKey((call: Call<typeof pkiGenerateKey>) => generate(call, path)),
  })),
  ...routes(pkiImportKey, () => ({ update: importKey })),
  ...routes(pkiConfigKeys, () => ({
    read: async ({ view }) => ({ data: { default: (await getCatalog(view)).defaultKey } }),
    update: setDefault,
  })),
];

function shown({ id, name, type }: ListedKey): Json {
  return { key_id: id, key_name: name, key_type: type };
}

async function list({ view, fields }: Call<typeof pkiKeys>): Promise<Response> {
  const { keys, defaultKey } = await getCatalog(view);
  return listById(keys, pageOf(fields), ({ id, name }) => ({
    key_name: name,
    is_default: id === defaultKey,
  }));
}

async function read(call: Call<typeof pkiKey>): Promise<Response> {
  const { view, env, fields } = call;
  const catalog = await getCatalog(view);
  // Terraform recreates a lost key after a 404. Vault's 500 fails its whole plan.
  if (
    isUuid(fields.key_ref ?? '') &&
    !findKey(catalog, fields.key_ref) &&
    (await mayLackWrites(call, call.mount))
  )
    throw new Refusal(404, `unable to find PKI key for reference: ${fields.key_ref}`);
  const key = requireKey(catalog, fields.key_ref);
  if (!isHeld(key))
    return { data: { ...shown(key), subject_key_id: key.subjectKeyId }, warnings: [KEY_AWAITED] };
  return { data: { ...shown(key), subject_key_id: subjectKeyIdOf(env, await pairOf(view, key)) } };
}

async function rename(call: Call<typeof pkiKey>): Promise<Response> {
  const catalog = await getCatalog(call.view);
  const old = requireKey(catalog, call.fields.key_ref);
  const key = { ...old, name: checkAvailableName(catalog, 'key', call.fields.key_name, old.id) };
  await changeCatalog(call, { keys: withKey(catalog, key) });
  return {
    data: shown(key),
    warnings: warningsOf(
      key.name === '' &&
        `Name successfully deleted, you will now need to reference this key by it's Id: ${key.id}`,
    ),
  };
}

async function remove(call: Call<typeof pkiKey>): Promise<Response> {
  const catalog = await getCatalog(call.view);
  const key = findKey(catalog, call.fields.key_ref);
  if (key === undefined) return warned([nothingEndedWarning('key')]);
  const user = catalog.issuers.find(({ keyHash }) => isHeld(key) && keyHash === key.keyHash);
  if (user !== undefined) throw badRequest(`Failed to Delete Key.  Key in Use by Issuer: ${user.id}`);
  await removeKeys(call, [key]);
  const warnings = warningsOf(
    key.id === catalog.defaultKey &&
      `Deleted key ${key.id} (via key_ref ${call.fields.key_ref}); this was configured as the default key. Operations without an explicit key will not work until a new default is configured.`,
  );
  return warnings.length === 0 ? {} : warnedWith200(warnings);
}

async function generate(call: Call<typeof pkiGenerateKey>, path: string): Promise<KeyPlan> {
  if (path.endsWith('kms')) throw noManagedKeys();
  const name = checkAvailableName(await getCatalog(call.view), 'key', call.fields.key_name);
  const key = requestedKey(call.fields, 'Validation for key_type, key_bits failed: ');
  return {
    key,
    async finish(pair) {
      const { entry } = await addKey(call, pair, name);
      const [label, der] = traditionalKey(pair.privateKey, key.type);
      return {
        data: { ...shown(entry), ...(path.endsWith('exported') && { private_key: pemOf(der, label) }) },
      };
    },
  };
}

async function importKey(call: Call<typeof pkiImportKey>): Promise<Response> {
  const catalog = await getCatalog(call.view);
  const [block, ...more] = importedBlocks(call.fields.pem_bundle ?? '');
  if (block === undefined || more.length > 0)
    throw badRequest('only a single key can be present within the pem_bundle for importing');
  const { entry, isNew } = await addKey(call, await importedPair(call.env, block, 0), call.fields.key_name);
  // A key that was listed without its private half may be imported under the name that it already has.
  checkAvailableName(catalog, 'key', call.fields.key_name, isNew ? entry.id : '');
  return {
    data: shown(entry),
    warnings: warningsOf(!isNew && 'Key already imported, use key/ endpoint to update name.'),
  };
}

async function setDefault(call: Call<typeof pkiConfigKeys>): Promise<Response> {
  const reference = call.fields.default || 'default';
  if (reference === 'default')
    throw badRequest("Invalid key specification; must be non-empty and can't be 'default'.");
  const { id } = requireKey(await getCatalog(call.view), reference, 'Error resolving issuer reference: ');
  await changeCatalog(call, { defaultKey: id });
  return { data: { default: id } };
}
