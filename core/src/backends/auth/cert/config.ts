/** auth/<mount>/config, and the configuration as it is stored: `config` in the mount's own storage. */
import { certConfig } from '@holdfast/api/endpoints/cert';
import { badRequest } from '../../../base/refusal.ts';
import { route } from '../../../model/logical/context.ts';
import {
  defaultsOf,
  type Entry,
  rowsOf,
  SAME,
  shownFields,
  withGiven,
} from '../../../model/logical/field-table.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';

const field = rowsOf(certConfig.fields);

export const CONFIG_FIELDS = {
  disableBinding: field('disable_binding', { vault: SAME }),
  aliasMetadata: field('enable_identity_alias_metadata', { vault: SAME }),
  /** The size of the OCSP status cache, 0 if unset. */
  verdicts: field('ocsp_cache_size', { vault: SAME }),
  /** The size of the cache of the roles' parsed certificates: 0 if unset, -1 to disable it. */
  roles: field('role_cache_size', { vault: SAME }),
};

export type Config = Entry<typeof CONFIG_FIELDS>;

export const CONFIG = 'config';
const DEFAULT_CONFIG: Config = defaultsOf(CONFIG_FIELDS);
const OCSP_CACHE_SIZE_MAX = 100_000;
const ROLES_MAX = 10_000;

export async function getConfig(view: ReadTx): Promise<Config> {
  return (await getFrozenJson<Config>(view, CONFIG)) ?? DEFAULT_CONFIG;
}

export const configRoute = route(certConfig, {
  read: async ({ view }) => ({ data: shownFields(CONFIG_FIELDS, await getConfig(view)) }),
  update: async ({ view, fields }) => {
    const { ocsp_cache_size: ocspEntries, role_cache_size: roles } = fields;
    if (ocspEntries !== undefined && (ocspEntries < 2 || ocspEntries > OCSP_CACHE_SIZE_MAX)) {
      throw badRequest(`invalid ocsp cache size, must be >= 2 and <= ${OCSP_CACHE_SIZE_MAX}`);
    }
    if (roles !== undefined && (roles < -1 || roles > ROLES_MAX)) {
      throw badRequest(`invalid role cache size, must be <= ${ROLES_MAX} or -1 to disable role caching`);
    }
    putJson(view, CONFIG, withGiven(CONFIG_FIELDS, await getConfig(view), { fields }));
    return NO_CONTENT;
  },
});
