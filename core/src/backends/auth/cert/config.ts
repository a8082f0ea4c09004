/** auth/<mount>/config, and the configuration as it is stored: `config` in the mount's own storage. */
import { certConfig } from '@holdfast/api/endpoints/cert';
import { badRequest } from '../../../base/refusal.ts';
import { route } from '../../../model/logical/context.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';

export type Config = {
  readonly disableBinding: boolean;
  readonly aliasMetadata: boolean;
  /** The size of the OCSP status cache, 0 if unset. */
  readonly verdicts: number;
  /** The size of the cache of the roles' parsed certificates: 0 if unset, -1 to disable it. */
  readonly roles: number;
};

export const CONFIG = 'config';
const DEFAULT_CONFIG: Config = { disableBinding: false, aliasMetadata: false, verdicts: 0, roles: 0 };
const OCSP_CACHE_SIZE_MAX = 100_000;
const ROLES_MAX = 10_000;

export async function getConfig(view: ReadTx): Promise<Config> {
  return (await getFrozenJson<Config>(view, CONFIG)) ?? DEFAULT_CONFIG;
}

export const configRoute = route(certConfig, {
  read: async ({ view }) => {
    const config = await getConfig(view);
    return {
      data: {
        disable_binding: config.disableBinding,
        enable_identity_alias_metadata: config.aliasMetadata,
        ocsp_cache_size: config.verdicts,
        role_cache_size: config.roles,
      },
    };
  },
  update: async ({ view, fields }) => {
    const before = await getConfig(view);
    const { ocsp_cache_size: ocspEntries, role_cache_size: roles } = fields;
    if (ocspEntries !== undefined && (ocspEntries < 2 || ocspEntries > OCSP_CACHE_SIZE_MAX)) {
      throw badRequest(`invalid ocsp cache size, must be >= 2 and <= ${OCSP_CACHE_SIZE_MAX}`);
    }
    if (roles !== undefined && (roles < -1 || roles > ROLES_MAX)) {
      throw badRequest(`invalid role cache size, must be <= ${ROLES_MAX} or -1 to disable role caching`);
    }
    putJson(view, CONFIG, {
      disableBinding: fields.disable_binding ?? before.disableBinding,
      aliasMetadata: fields.enable_identity_alias_metadata ?? before.aliasMetadata,
      verdicts: ocspEntries ?? before.verdicts,
      roles: roles ?? before.roles,
    } satisfies Config);
    return NO_CONTENT;
  },
});
