/**
 * Converts the identity store from Vault or OpenBao. The converters write to the model directly, because sys/import refuses the
 * duplicates and stale members that Vault tolerates.
 */
import type { Converter, Section } from '../../contract/converter.ts';
import { ENTITY_SECTIONS } from './entities.ts';
import { GROUP_SECTIONS } from './groups.ts';
import { OIDC_PROVIDER_SECTIONS } from './oidc-provider.ts';
import { OIDC_TOKEN_SECTIONS } from './oidc-tokens.ts';

const SECTIONS: readonly Section[] = [
  { entries: 'casesensitivity', skipped: 'names that differ only in case are handled where they occur' },
  ...ENTITY_SECTIONS,
  ...GROUP_SECTIONS,
  ...OIDC_TOKEN_SECTIONS,
  ...OIDC_PROVIDER_SECTIONS,
];

export const identityConverter: Converter = { sections: () => SECTIONS };
