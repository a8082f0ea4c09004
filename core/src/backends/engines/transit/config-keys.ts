/** <mount>/config/keys: settings for all keys of the mount. */
import { transitConfigKeys } from '@holdfast/api/endpoints/transit-keys';
import { route } from '../../../model/logical/context.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';

export type Config = { readonly disableUpsert: boolean };

const ENTRY = 'config/keys';

/** Whether encrypting with an unknown key fails instead of creating it. */
export async function upsertDisabled(view: ReadTx): Promise<boolean> {
  return (await getJson<Config>(view, ENTRY))?.disableUpsert ?? false;
}

export const configKeysRoute = route(transitConfigKeys, {
  read: async ({ view }) => ({ data: { disable_upsert: await upsertDisabled(view) } }),
  update: async ({ view, fields }) => {
    const config: Config = { disableUpsert: fields.disable_upsert };
    putJson(view, ENTRY, config);
    return { data: { disable_upsert: config.disableUpsert } };
  },
});
