/** The settings of one key (<mount>/keys/{name}/config) and of the mount (config/keys and cache-config). */

import {
  transitCacheConfig,
  transitConfigKeys,
  transitKeyConfig,
} from '@holdfast/api/endpoints/transit-keys';
import { sameJson } from '../../../base/json.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { autoRotatePeriod } from './create.ts';
import { userError } from './failure.ts';
import { type Key, putKey, requireStoredKey } from './key.ts';
import { shownKey } from './shown.ts';

type Call = Context<typeof transitKeyConfig>;

export type Config = { readonly disableUpsert: boolean };

const KEYS_ENTRY = 'config/keys';

/** A size that clients can set and read back, for compatibility. It has no effect, because the storage layer caches entries itself. */
export type Cache = { readonly size: number };

const CACHE_ENTRY = 'config/cache';
export const CACHE_SIZE_MIN = 10;

export const configRoutes: readonly Route[] = [
  route(transitKeyConfig, { update: configure }),
  route(transitConfigKeys, {
    read: async ({ view }) => ({ data: { disable_upsert: await upsertDisabled(view) } }),
    update: async ({ view, fields }) => {
      const config: Config = { disableUpsert: fields.disable_upsert };
      putJson(view, KEYS_ENTRY, config);
      return { data: { disable_upsert: config.disableUpsert } };
    },
  }),
  route(transitCacheConfig, {
    read: async ({ view }) => ({ data: { size: (await getJson<Cache>(view, CACHE_ENTRY))?.size ?? 0 } }),
    update: async ({ view, fields: { size } }) => {
      if (size !== 0 && size < CACHE_SIZE_MIN) {
        throw userError(`size must be 0 or a value greater or equal to ${CACHE_SIZE_MIN}`);
      }
      putJson(view, CACHE_ENTRY, { size } satisfies Cache);
      return { data: { size } };
    },
  }),
];

/** Whether encrypting with an unknown key fails instead of creating it. */
export async function upsertDisabled(view: ReadTx): Promise<boolean> {
  return (await getJson<Config>(view, KEYS_ENTRY))?.disableUpsert ?? false;
}

async function configure(call: Call): Promise<Response> {
  const { view, fields } = call;
  const key = await requireStoredKey(
    view,
    fields.name,
    `no existing key named ${fields.name} could be found`,
  );
  const next: Key = {
    ...key,
    minDecryptionVersion: versionLimit(key, 'decryption', fields.min_decryption_version) || 1,
    minEncryptionVersion: versionLimit(key, 'encryption', fields.min_encryption_version),
    deletionAllowed: fields.deletion_allowed ?? key.deletionAllowed,
    exportable: key.exportable || (fields.exportable ?? false),
    allowPlaintextBackup: key.allowPlaintextBackup || (fields.allow_plaintext_backup ?? false),
    autoRotatePeriodMs:
      fields.auto_rotate_period === undefined
        ? key.autoRotatePeriodMs
        : autoRotatePeriod(fields.auto_rotate_period),
  };
  checkLimits(next);
  if (!sameJson(next, key)) {
    if (key.minAvailableVersion > next.minEncryptionVersion) {
      throw userError('min encryption version should not be less than min available version');
    }
    if (key.minAvailableVersion > next.minDecryptionVersion) {
      throw userError('min decryption version should not be less then min available version');
    }
    putKey(view, next);
  }
  const shown = await shownKey(call, next);
  if (fields.min_decryption_version !== 0) return shown;
  return { ...shown, warnings: ['since Vault 0.3, transit key numbering starts at 1; forcing minimum to 1'] };
}

/** Returns the minimum version for decryption or encryption, unchanged if none is requested. */
function versionLimit(key: Key, use: 'decryption' | 'encryption', requested: number | undefined): number {
  if (requested === undefined)
    return use === 'decryption' ? key.minDecryptionVersion : key.minEncryptionVersion;
  if (requested < 0) throw userError(`min ${use} version cannot be negative`);
  if (requested <= key.latestVersion) return requested;
  throw userError(
    `cannot set min ${use} version of ${requested}, latest key version is ${key.latestVersion}`,
  );
}

function checkLimits({ minEncryptionVersion: encryption, minDecryptionVersion: decryption }: Key): void {
  if (encryption === 0 || encryption >= decryption) return;
  throw userError(
    `cannot set min encryption/decryption values; min encryption version of ${encryption} must be greater than or equal to min decryption version of ${decryption}`,
  );
}
