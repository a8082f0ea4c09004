/**
 * sys/storage/raft/autopilot/configuration: reads and changes the autopilot settings. A cluster that serves clients also
 * publishes a change to its replicated storage.
 */
import { sysStorageRaftAutopilotConfiguration } from '@holdfast/api/endpoints/sys-storage-raft';
import { badRequest } from '../../../../../base/refusal.ts';
import { goDuration } from '../../../../../base/time.ts';
import {
  type AutopilotSettings,
  changeSettings,
  publishSettings,
  readSettings,
  STABILIZATION_MS_DEFAULT,
} from '../../../../../model/ha/autopilot-settings.ts';
import { NO_CONTENT, type Response } from '../../../../../model/logical/request.ts';
import { type Core, type SystemContext, type SystemHandler, systemRoute } from '../../../../kernel/core.ts';
import { requireRaft } from '../this-node.ts';

type Autopilot = typeof sysStorageRaftAutopilotConfiguration;

async function show(core: Core): Promise<Response> {
  const now = await core.store.read((tx) => readSettings(tx, core.nodeState() === 'active'));
  return {
    data: {
      cleanup_dead_servers: now.cleanupDeadServers,
      last_contact_threshold: goDuration(now.lastContactThresholdMs),
      dead_server_last_contact_threshold: goDuration(now.deadServerLastContactThresholdMs),
      max_trailing_logs: now.maxTrailingLogs,
      min_quorum: now.minQuorum,
      server_stabilization_time: goDuration(now.serverStabilizationTimeMs ?? STABILIZATION_MS_DEFAULT),
      disable_upgrade_migration: now.disableUpgradeMigration,
    },
  };
}

/** The handler opens its own transaction, because a request on a DR secondary has none. */
const read: SystemHandler<Autopilot> = async ({ core }) => {
  requireRaft(core);
  return show(core);
};

/** What the request sets. As in Vault, 0 leaves a number as it is. */
function requestedSettings({ fields, given }: SystemContext<Autopilot>): Partial<AutopilotSettings> {
  for (const [name, value] of Object.entries(fields)) {
    if (typeof value === 'number' && value < 0) throw badRequest(`${name} must not be negative`);
  }
  return {
    ...(given.has('cleanup_dead_servers') && { cleanupDeadServers: fields.cleanup_dead_servers === true }),
    ...(given.has('disable_upgrade_migration') && {
      disableUpgradeMigration: fields.disable_upgrade_migration === true,
    }),
    ...(fields.last_contact_threshold && { lastContactThresholdMs: fields.last_contact_threshold }),
    ...(fields.dead_server_last_contact_threshold && {
      deadServerLastContactThresholdMs: fields.dead_server_last_contact_threshold,
    }),
    ...(fields.max_trailing_logs && { maxTrailingLogs: fields.max_trailing_logs }),
    ...(fields.min_quorum && { minQuorum: fields.min_quorum }),
    ...(fields.server_stabilization_time && { serverStabilizationTimeMs: fields.server_stabilization_time }),
  };
}

const update: SystemHandler<Autopilot> = async (context) => {
  const { core } = context;
  requireRaft(core);
  const change = requestedSettings(context);
  if (Object.keys(change).length === 0 && core.nodeState() === 'dr-secondary') {
    return show(core);
  }
  const isServing = core.nodeState() === 'active';
  await core.store.transact((tx) => changeSettings(tx, change, isServing));
  if (isServing) await core.store.transact(publishSettings);
  return NO_CONTENT;
};

export const storageRaftAutopilotConfigurationRoute = systemRoute(sysStorageRaftAutopilotConfiguration, {
  read,
  update,
});
