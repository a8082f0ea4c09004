/** <mount>/config: the settings that hold for a whole KV v2 mount, stored at `config`. */

import { kvV2Config } from '@holdfast/api/endpoints/kv-v2';
import { goDuration, seconds } from '../../../base/time.ts';
import { route } from '../../../model/logical/context.ts';
import {
  defaultsOf,
  type Entry,
  rowsOf,
  shownFields,
  withGiven,
} from '../../../model/logical/field-table.ts';
import { type Json, NO_CONTENT } from '../../../model/logical/request.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { checkMaxVersions } from './numbers.ts';

const field = rowsOf(kvV2Config.fields);

/** What a negative `delete_version_after` is stored as. */
const TURNED_OFF_MS = -1000;

/** Each secret has these settings too. The `vault` names are those of the protobuf schemas. */
export const SETTINGS_FIELDS = {
  /** 0 = the default of 10. */
  maxVersions: field('max_versions', { vault: 'maxVersions', parse: checkMaxVersions }),
  casRequired: field('cas_required', { vault: 'casRequired' }),
  /** Absent until it is given, so that the settings read as in Vault. */
  metadataCasRequired: field('metadata_cas_required', { vault: 'metadataCasRequired', optional: true }),
  /** 0 none, negative turns deletion by age off for every secret. */
  deleteVersionAfterMs: field('delete_version_after', {
    parse: (ms) => (ms < 0 ? TURNED_OFF_MS : seconds(ms) * 1000),
    show: goDuration,
  }),
};

export type Settings = Entry<typeof SETTINGS_FIELDS>;

export const DEFAULT_SETTINGS = defaultsOf(SETTINGS_FIELDS);

const KEY = 'config';

export const kvV2ConfigRoute = route(kvV2Config, {
  read: async ({ view }) => ({ data: shownFields(SETTINGS_FIELDS, await loadSettings(view)) }),
  async update(call) {
    const { view, given } = call;
    if (given.size > 0) storeSettings(view, withGiven(SETTINGS_FIELDS, await loadSettings(view), call));
    return NO_CONTENT;
  },
});

export async function loadSettings(view: ReadTx): Promise<Settings> {
  return (await getFrozenJson<Settings>(view, KEY)) ?? DEFAULT_SETTINGS;
}

/** Returns only the settings of a secret. An optional one that is off is undefined, so equal settings have the same JSON. */
export function settingsOf(secret: Settings): Settings {
  const values: Json = secret;
  const settings = Object.entries(SETTINGS_FIELDS).map(([name, row]) => [
    name,
    'optional' in row ? values[name] || undefined : values[name],
  ]);
  return Object.fromEntries(settings);
}

function storeSettings(view: Tx, settings: Settings): void {
  putJson(view, KEY, settings);
}
