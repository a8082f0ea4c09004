/** Converts the system entries of Vault or OpenBao: everything in a namespace that belongs to no other mount. */
import type { Converter, Section } from '../../contract/converter.ts';
import { AUDIT_SECTIONS } from './audit.ts';
import { LEFT_BEHIND, noted } from './left-behind.ts';
import { LOCKED_USERS } from './locked-users.ts';
import { LOGIN_MFA_SECTIONS } from './login-mfa.ts';
import { TABLE_KEYS } from './mount-rows.ts';
import { NAMESPACE_ROWS } from './namespaces.ts';
import { PLUGIN_CATALOG } from './plugins.ts';
import { POLICY_SECTIONS } from './policies.ts';
import { QUOTA_SECTIONS } from './quotas.ts';
import { SETTING_SECTIONS } from './settings.ts';

const TABLES = [PLUGIN_CATALOG, NAMESPACE_ROWS, ...[...TABLE_KEYS.keys()].flatMap((key) => [key, `${key}/`])];

const EVERYWHERE: readonly Section[] = [
  ...TABLES.map((entries) => ({
    entries,
    skipped: 'the plugins, namespaces and mounts are converted first',
  })),
  ...POLICY_SECTIONS,
  ...LOGIN_MFA_SECTIONS,
  LOCKED_USERS,
  ...LEFT_BEHIND,
];

const IN_ROOT: readonly Section[] = [
  ...EVERYWHERE,
  ...AUDIT_SECTIONS,
  ...QUOTA_SECTIONS,
  ...SETTING_SECTIONS,
];

const BELOW_ROOT: readonly Section[] = [
  ...EVERYWHERE,
  noted(
    'core/keyring',
    'seal',
    'the namespace has no seal of its own in Holdfast: it unseals with the cluster',
  ),
];

export const systemConverter: Converter = {
  sections: ({ entry }) => (entry.namespace === undefined ? IN_ROOT : BELOW_ROOT),
};
