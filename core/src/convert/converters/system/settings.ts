/** Converts server-wide settings from Vault or OpenBao: CORS, UI headers, autopilot, key rotation and the group policy mode. */
import { parseDuration } from '../../../base/time.ts';
import {
  type AutopilotSettings,
  cleanupProblem,
  DEFAULT_SETTINGS,
  putInheritedSettings,
} from '../../../model/ha/autopilot-settings.ts';
import type { CorsRules } from '../../../requests/kernel/answer.ts';
import { CORS_KEY } from '../../../requests/system/config/cors.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { OPERATIONS_MAX, OPERATIONS_MIN, putRotationConfig } from '../../../storage/seal/rotation.ts';
import type { Item, Section } from '../../contract/converter.ts';

const AUTOPILOT = 'storage/raft/autopilot/configuration';
export const CORS = 'config/cors';
export const GROUP_POLICY = 'config/group-policy-application';

export const SETTING_SECTIONS: readonly Section[] = [
  { entries: 'sys/config/cors', path: CORS, convert: convertCors },
  { entries: 'sys/uiconfig', convert: convertUiHeaders },
  { entries: 'sys/uiconfig_plaintext', skipped: 'it is a copy of the UI headers for a sealed server' },
  { entries: 'core/raft/autopilot/configuration', path: AUTOPILOT, convert: convertAutopilot },
  { entries: 'core/keyring', path: 'rotate/config', convert: convertRotation },
  {
    entries: 'core/group-policy-application-mode',
    path: GROUP_POLICY,
    async convert(item) {
      await item.write(GROUP_POLICY, item.stored().rest());
    },
  },
];

/** Stores the CORS rules directly. The stored headers include the standard ones, which the endpoint would add again. */
async function convertCors(item: Item): Promise<void> {
  const stored = item.stored();
  const rules: CorsRules = {
    enabled: stored.number('enabled') === 1,
    allowedOrigins: stored.texts('allowed_origins'),
    allowedHeaders: stored.texts('allowed_headers'),
  };
  if (stored.flag('allow_credentials'))
    item.note(
      CORS,
      'restored without allow_credentials: browsers send no cookies or client certificates across origins',
    );
  if (rules.enabled) putJson(item.tx, CORS_KEY, rules);
}

async function convertUiHeaders(item: Item): Promise<void> {
  const headers = item.stored().object('headers');
  for (const name of headers.names()) {
    const [path, values] = [`config/ui/headers/${name}`, headers.texts(name)];
    await item.part(path, async () => {
      await item.write(path, { values });
    });
  }
}

/** Vault stores 0 for a setting that has its default, and cleanup as 1 for on or 2 for off. */
async function convertAutopilot(item: Item): Promise<void> {
  const stored = item.stored().ignore('cleanup_dead_servers', 'redundancy_zone_tag', 'upgrade_version_tag');
  const ms = (name: string) => Math.max(0, parseDuration(stored.raw(name)) ?? 0);
  const stabilizationMs = ms('server_stabilization_time');
  const settings: AutopilotSettings = {
    cleanupDeadServers: stored.number('cleanup_dead_servers_value') === 1,
    lastContactThresholdMs: ms('last_contact_threshold') || DEFAULT_SETTINGS.lastContactThresholdMs,
    deadServerLastContactThresholdMs:
      ms('dead_server_last_contact_threshold') || DEFAULT_SETTINGS.deadServerLastContactThresholdMs,
    maxTrailingLogs: stored.number('max_trailing_logs') || DEFAULT_SETTINGS.maxTrailingLogs,
    minQuorum: stored.number('min_quorum'),
    ...(stabilizationMs > 0 && { serverStabilizationTimeMs: stabilizationMs }),
    disableUpgradeMigration: stored.flag('disable_upgrade_migration'),
  };
  // An unknown setting stops no migration, but it might limit the cleanup.
  const unknown = Object.entries(stored.rest()).find(([, value]) => value)?.[0];
  const problem = unknown ? `Holdfast does not know the setting ${unknown}` : cleanupProblem(settings);
  if (problem !== undefined) item.note(AUTOPILOT, `restored without cleanup_dead_servers: ${problem}`);
  else if (settings.cleanupDeadServers)
    item.note(
      AUTOPILOT,
      `dead servers are removed down to ${settings.minQuorum} voters, unless this cluster has its own settings`,
    );
  putInheritedSettings(
    item.tx,
    problem === undefined ? settings : { ...settings, cleanupDeadServers: false },
  );
}

/** Converts the key rotation settings. The number of operations is clamped, as Vault does when it loads the keyring. */
async function convertRotation(item: Item): Promise<void> {
  const stored = item.stored().object('RotationConfig');
  const operations = stored.number('MaxOperations') || OPERATIONS_MAX;
  putRotationConfig(item.tx, {
    maxOperations: Math.max(OPERATIONS_MIN, Math.min(operations, OPERATIONS_MAX)),
    intervalMs: stored.ms('Interval'),
    enabled: !stored.flag('Disabled'),
  });
}
