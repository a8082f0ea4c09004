/** The inverse of `system.ts`. */
import type { Exporter } from '../../contract/exporter.ts';
import { AUDIT_EXPORTS } from './audit-export.ts';
import { PLUGIN_EXPORTS } from './plugins-export.ts';
import { POLICY_EXPORTS } from './policies-export.ts';

export const systemExporter: Exporter = {
  sections: ({ entry }) => [
    ...POLICY_EXPORTS,
    ...(entry.namespace === undefined ? [...PLUGIN_EXPORTS, ...AUDIT_EXPORTS] : []),
  ],
};
