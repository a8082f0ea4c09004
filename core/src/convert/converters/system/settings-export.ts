/** Exports server-wide settings to Vault or OpenBao (the target): CORS, UI headers, the group policy mode and key rotation. */

import { ANY_MODE_KEY } from '../../../model/identity/policy-mode.ts';
import type { CorsRules } from '../../../requests/kernel/answer.ts';
import { CORS_KEY } from '../../../requests/system/config/cors.ts';
import { UI_HEADERS_KEY } from '../../../requests/system/config/ui/headers.ts';
import { CONFIG_KEY, type RotationConfig } from '../../../storage/seal/rotation.ts';
import type { ExportItem, ExportSection } from '../../contract/exporter.ts';
import { fieldsOf } from '../../contract/fields.ts';
import { entrySection } from '../entry-section.ts';
import { CORS, GROUP_POLICY } from './settings.ts';

export const SETTING_EXPORTS: readonly ExportSection[] = [
  entrySection({ keys: CORS_KEY, path: CORS, target: `sys/${CORS}` }, 'nothing', (item) =>
    fieldsOf(item.json<CorsRules>(), {
      enabled: (enabled) => ({ enabled: Number(enabled) }),
      allowedOrigins: 'allowed_origins',
      allowedHeaders: 'allowed_headers',
    }),
  ),
  { keys: UI_HEADERS_KEY, path: () => 'config/ui/headers', export: exportUiHeaders, ifLeftOut: 'nothing' },
  { keys: ANY_MODE_KEY, path: GROUP_POLICY, export: exportAnyMode, ifLeftOut: 'nothing' },
  { keys: CONFIG_KEY, path: () => 'rotate/config', export: exportRotation, ifLeftOut: 'nothing' },
];

/** Exports the UI headers. The target writes the plaintext copy for its sealed state itself, when it first reads them. */
async function exportUiHeaders(item: ExportItem): Promise<void> {
  const headers = item.json<Readonly<Record<string, readonly string[]>>>();
  const names = Object.keys(headers);
  if (names.length > 0) item.put('sys/uiconfig', { headers });
  for (const name of names) if (/^[\w-]+$/.test(name)) item.verify(`config/ui/headers/${name}`);
}

/** Exports the group policy mode `any`. Without namespaces both modes are the same. */
async function exportAnyMode(item: ExportItem): Promise<void> {
  if (item.namespaces().length === 1) return;
  item.put('core/group-policy-application-mode', { group_policy_application_mode: 'any' });
  item.report(
    'note',
    'OpenBao obeys the mode "any", but has no endpoint that shows or changes it',
    GROUP_POLICY,
  );
}

/**
 * Sets the key rotation through the target's API, because it is stored in the keyring, which only the target writes. In the dry
 * run, `item.prepare` records the request, which the CLI sends.
 */
async function exportRotation(item: ExportItem): Promise<void> {
  const body = fieldsOf(item.json<RotationConfig>(), {
    maxOperations: 'max_operations',
    intervalMs: (ms) => ({ interval: Math.round(ms / 1000) }),
    enabled: 'enabled',
  });
  if (item.isDryRun) item.prepare('sys/rotate/config', body);
  item.verify('rotate/config');
}
