/** <mount>/keys and <mount>/keys/{name}, with trim and soft-delete. */
import {
  transitKey,
  transitKeySoftDelete,
  transitKeySoftDeleteRestore,
  transitKeys,
  transitKeyTrim,
} from '@holdfast/api/endpoints/transit-keys';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import { namesIn } from '../../../model/logical/page.ts';
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { deleteUnknownItem } from '../../../replication/lost-items.ts';
import { attempt } from './batch.ts';
import {
  autoRotatePeriod,
  blankKey,
  type GeneratedKey,
  generateKey,
  type NewKey,
  putGenerated,
} from './create.ts';
import { base64Bytes, ItemFailure, userError } from './failure.ts';
import {
  deleteKey,
  deleteVersions,
  getKey,
  KEYS,
  type Key,
  keyName,
  putKey,
  requireStoredKey,
} from './key.ts';
import { HMAC_KEY_BYTES_MAX, HMAC_KEY_BYTES_MIN, isKeyType } from './key-type.ts';
import { keyChangedError } from './rotate.ts';
import { shownKey } from './shown.ts';

type Call = Context<typeof transitKey>;

export const keyRoutes: readonly Route[] = [
  route(transitKeys, { list: namesIn(KEYS) }),
  route(transitKey, {
    read,
    update: withExternalCall({
      prepare: requestedKey,
      call: async (wanted, external) => wanted && (await generateKey(external, wanted)),
      handle: create,
    }),
    delete: remove,
  }),
  route(transitKeyTrim, { update: trim }),
  route(transitKeySoftDelete, { delete: (call) => mark(call, true) }),
  route(transitKeySoftDeleteRestore, { update: (call) => mark(call, false) }),
];

async function read(call: Call): Promise<Response> {
  const key = await getKey(call.view, call.fields.name);
  if (key === undefined) return {};
  const context = attempt(() => base64Bytes(call.fields.context ?? ''));
  if (context instanceof ItemFailure) throw userError('failed to base64-decode context');
  return shownKey(call, key, context);
}

/** Returns the key to create, or undefined if one of that name exists. */
async function requestedKey({ view, fields }: Call): Promise<NewKey | undefined> {
  const { type, derived, convergent_encryption: convergent, key_size: keySize } = fields;
  const autoRotatePeriodMs = autoRotatePeriod(fields.auto_rotate_period);
  if (convergent && !derived) throw userError('convergent encryption requires derivation to be enabled');
  if (!isKeyType(type)) throw userError(`unknown key type ${type}`);
  if (keySize !== 0 && type !== 'hmac') throw userError(`key_size is not valid for algorithm ${type}`);
  if (keySize !== 0 && (keySize < HMAC_KEY_BYTES_MIN || keySize > HMAC_KEY_BYTES_MAX)) {
    throw userError(`invalid key_size ${keySize}`);
  }
  const name = keyName(fields.name);
  if ((await getKey(view, name)) !== undefined) return undefined;
  const wanted: NewKey = {
    name,
    type,
    derived,
    convergent,
    exportable: fields.exportable ?? false,
    allowPlaintextBackup: fields.allow_plaintext_backup ?? false,
    autoRotatePeriodMs,
    ...(keySize !== 0 && { keySize }),
  };
  blankKey(wanted);
  return wanted;
}

async function create(call: Call, generated: GeneratedKey | undefined): Promise<Response> {
  const before = await getKey(call.view, call.fields.name);
  if (before !== undefined) return shownKey(call, before);
  if (generated === undefined) throw keyChangedError();
  putGenerated(call.view, generated);
  return shownKey(call, generated.key);
}

async function remove(call: Call): Promise<Response> {
  const { view, fields } = call;
  const key = await getKey(view, fields.name);
  const refused = (why: string) => userError(`error deleting policy ${fields.name}: ${why}`);
  if (key === undefined) return deleteUnknownItem(call, 'key', refused('could not delete key; not found'));
  if (!key.deletionAllowed) throw refused('deletion is not allowed for this key');
  deleteKey(view, key);
  return NO_CONTENT;
}

async function trim(call: Context<typeof transitKeyTrim>): Promise<Response> {
  const { view, fields } = call;
  const key = await requireStoredKey(view, fields.name, 'invalid key name');
  const first = fields.min_available_version;
  if (first === undefined) throw userError('missing min_available_version');
  checkTrim(key, first);
  deleteVersions(view, key.name, Math.max(1, key.minAvailableVersion), first - 1);
  const next = { ...key, minAvailableVersion: first };
  putKey(view, next);
  return shownKey(call, next);
}

function checkTrim(key: Key, first: number): void {
  if (first < key.minAvailableVersion) throw userError('minimum available version cannot be decremented');
  if (key.minEncryptionVersion === 0) {
    throw userError('minimum available version cannot be set when minimum encryption version is not set');
  }
  if (first > key.minEncryptionVersion) {
    throw userError('minimum available version cannot be greater than minmum encryption version');
  }
  if (first > key.minDecryptionVersion) {
    throw userError('minimum available version cannot be greater than minimum decryption version');
  }
  if (first === 0) throw userError('minimum available version should be positive');
}

// <mount>/keys/{name}/soft-delete and soft-delete-restore, as OpenBao has them.

type SoftDeleteCall = Context<typeof transitKeySoftDelete> | Context<typeof transitKeySoftDeleteRestore>;

async function mark(call: SoftDeleteCall, isDeleted: boolean): Promise<Response> {
  const { view, fields } = call;
  const key = await getKey(view, fields.name);
  if (key === undefined) return NO_CONTENT;
  const { softDeleted: _before, ...rest } = key;
  const next = isDeleted ? { ...rest, softDeleted: true as const } : rest;
  putKey(view, next);
  return shownKey(call, next);
}
