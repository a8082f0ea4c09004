import { sysReplicationDrEvents } from '@holdfast/api/endpoints/sys-replication-history';
import type { Events } from '@holdfast/api/history';
import { badRequest } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import { type SystemHandler, systemRoute } from '../../../kernel/core.ts';
import { checkListener } from '../status.ts';

const read: SystemHandler<typeof sysReplicationDrEvents> = async (context) => {
  checkListener(context);
  const { limit } = context.fields;
  if (limit < 1) throw badRequest('limit must be 1 or more');
  const events = (await context.core.replication.history.events()).slice(-limit);
  return {
    data: { events: events.map((event) => ({ ...event, time: rfc3339(event.time) })) } satisfies Events,
  };
};

export const replicationDrEventsRoute = systemRoute(sysReplicationDrEvents, { read });
