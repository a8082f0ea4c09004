/** Exports the system mount (`sys/`) to Vault or OpenBao: policies, quotas, plugins, audit devices and settings. */
import type { Exporter, ExportSection } from '../../contract/exporter.ts';
import { AUDIT_EXPORTS } from './audit-export.ts';
import { LEFT_BEHIND_EXPORTS, reportFeaturesInUse } from './left-behind-export.ts';
import { LOCKED_USER_EXPORT } from './locked-users-export.ts';
import { PLUGIN_EXPORTS } from './plugins-export.ts';
import { POLICY_EXPORTS } from './policies-export.ts';
import { QUOTA_CONFIG_EXPORT, QUOTA_EXPORTS } from './quotas-export.ts';
import { SETTING_EXPORTS } from './settings-export.ts';

/** The sections of every namespace. All other keys of a namespace show the root's entries (`namespace-view.ts`). */
const EVERYWHERE: readonly ExportSection[] = [...POLICY_EXPORTS, ...QUOTA_EXPORTS];

const IN_ROOT: readonly ExportSection[] = [
  // Locked users come first: they can leave out a mount, which a quota may name.
  LOCKED_USER_EXPORT,
  ...EVERYWHERE,
  QUOTA_CONFIG_EXPORT,
  ...PLUGIN_EXPORTS,
  ...AUDIT_EXPORTS,
  ...SETTING_EXPORTS,
  ...LEFT_BEHIND_EXPORTS,
];

export const systemExporter: Exporter = {
  start: reportFeaturesInUse,
  sections: ({ entry }) => (entry.namespace === undefined ? IN_ROOT : EVERYWHERE),
};
