/** Exports the identity store to Vault or OpenBao (the target), including login MFA, which the target stores below `sys/`. */
import { PENDING } from '../../../backends/engines/identity/mfa/pending.ts';
import { CONFIG_KEY } from '../../../backends/engines/identity/oidc/config.ts';
import { CODES } from '../../../backends/engines/identity/oidc/provider/codes.ts';
import { identityKeys } from '../../../backends/engines/identity/storage-keys.ts';
import {
  GROUP_MEMBERS,
  GROUP_SHARDS,
  LOCAL_ENTITIES,
  LOCAL_ROOT,
  localKey,
} from '../../../model/identity/keys.ts';
import type { Exporter, ExportSection } from '../../contract/exporter.ts';
import { ENTITY_EXPORT } from './entities-export.ts';
import { GROUP_EXPORT } from './groups-export.ts';
import { MFA_EXPORTS } from './mfa-export.ts';
import { exportOidcDefaults, OIDC_EXPORTS } from './oidc-export.ts';
import { noteAliasMetadata } from './policy-uses-export.ts';

const SECTIONS: readonly ExportSection[] = [
  ...MFA_EXPORTS,
  ENTITY_EXPORT,
  GROUP_EXPORT,
  ...OIDC_EXPORTS,
  { keys: LOCAL_ENTITIES, skipped: 'local aliases are exported with their entities' },
  { keys: GROUP_MEMBERS, skipped: 'members are exported with their group' },
  { keys: GROUP_SHARDS, skipped: 'members are exported with their group' },
  { keys: `${LOCAL_ROOT}reserved/`, skipped: 'a login in progress starts again' },
  { keys: PENDING, skipped: 'a login in progress starts again' },
  { keys: CODES, skipped: 'a login in progress starts again' },
  { keys: localKey(CONFIG_KEY), skipped: 'it holds the address of this cluster' },
  ...identityKeys.families
    .filter((family) => family.class === 'index')
    .map(({ keys }) => ({ keys, skipped: 'the target builds its indexes at each unseal' })),
];

export const identityExporter: Exporter = {
  async start(item) {
    await noteAliasMetadata(item);
    await exportOidcDefaults(item);
  },
  sections: () => SECTIONS,
};
