/** sys/monitor: streams this node's log line by line, for as long as the caller's token is valid here. */
import { sysMonitor } from '@holdfast/api/endpoints/sys-watching';
import { EMPTY } from '../../base/bytes.ts';
import { logLevelOf } from '../../base/log-level.ts';
import { badRequest } from '../../base/refusal.ts';
import { type SystemHandler, systemRoute } from '../kernel/core.ts';

const read: SystemHandler<typeof sysMonitor> = async ({ core, fields }) => {
  const level = logLevelOf(fields.log_level || 'info');
  if (level === undefined) throw badRequest('unknown log level');
  const format = fields.log_format.toLowerCase();
  if (format !== 'standard' && format !== 'json') throw badRequest('unknown log format');
  const state = core.nodeState();
  return {
    raw: {
      contentType: 'text/plain; charset=utf-8',
      bytes: EMPTY,
      feed: (take, end) =>
        core.loggers.watch(level, format, (line) => {
          take(line);
          // A sealed, demoted or fenced node knows no tokens. The first line in that state is the last.
          if (core.nodeState() !== state) end();
        }),
    },
  };
};

export const monitorRoute = systemRoute(sysMonitor, { read });
