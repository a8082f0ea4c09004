/** The endpoints that show, configure, pause and resume automatic failover. */
import { AUTO_FAILOVER_MODES, type AutoFailoverMode } from '@holdfast/api/auto-failover';
import {
  sysReplicationDrAutoFailover,
  sysReplicationDrAutoFailoverPause,
  sysReplicationDrAutoFailoverResume,
} from '@holdfast/api/endpoints/sys-replication-auto-failover';
import { badRequest } from '../../../../base/refusal.ts';
import { checkDuration } from '../../../../model/logical/duration.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { checkListener } from '../status.ts';
import { checkExactParameters } from './exact-parameters.ts';

const DURATIONS = ['delay', 'max_loss', 'ttl', 'cooldown'] as const;

export const autoFailoverRoutes = [
  systemRoute(sysReplicationDrAutoFailover, {
    async read(call) {
      if (call.caller === undefined) await checkListener(call);
      return { data: await call.core.replication.autoFailover.status() };
    },
    async update({ core, request, fields }) {
      checkExactParameters('auto-failover', sysReplicationDrAutoFailover, request);
      // An unset shell variable would otherwise mean 0 or false.
      for (const [name, value] of Object.entries(request.body)) {
        if (name !== 'secondary' && typeof value === 'string' && value.trim() === '')
          throw badRequest(`"${name}" is empty: give a value, or leave it out`);
      }
      for (const name of DURATIONS) checkDuration(name, fields[name] ?? 0);
      const data = await core.replication.autoFailover.configure({
        ...(fields.mode !== undefined && { mode: parseMode(fields.mode) }),
        ...(fields.secondary && { secondary: fields.secondary }),
        ...(fields.delay !== undefined && { delayMs: Math.ceil(fields.delay) }),
        ...(fields.max_loss !== undefined && { maxLossMs: Math.ceil(fields.max_loss) }),
        ...(fields.ttl !== undefined && { ttlMs: Math.ceil(fields.ttl) }),
        ...(fields.cooldown !== undefined && { cooldownMs: Math.ceil(fields.cooldown) }),
        ...(fields.stop_reads !== undefined && { stopReads: fields.stop_reads }),
        ...(fields.lossless_renewals !== undefined && { losslessRenewals: fields.lossless_renewals }),
        ...(fields.paused !== undefined && { paused: fields.paused }),
      });
      return { data };
    },
  }),
  systemRoute(sysReplicationDrAutoFailoverPause, {
    update: async ({ core }) => ({ data: await core.replication.autoFailover.configure({ paused: true }) }),
  }),
  systemRoute(sysReplicationDrAutoFailoverResume, {
    update: async ({ core }) => ({ data: await core.replication.autoFailover.configure({ paused: false }) }),
  }),
];

function parseMode(given: string): AutoFailoverMode {
  const mode = AUTO_FAILOVER_MODES.find((known) => known === given.toLowerCase());
  if (mode === undefined) throw badRequest('"mode" must be "off", "observe" or "on"');
  return mode;
}
