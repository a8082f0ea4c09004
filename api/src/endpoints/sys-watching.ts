/** sys/monitor and sys/in-flight-req: a node's live log and the requests in progress. */
import { declareSys } from '../endpoint.ts';

/** These operations inspect the node, not its data. */
const INSPECT_NODE = { access: 'token', outsideTransaction: true, states: ['standby', 'active'] } as const;

export const sysMonitor = declareSys({
  path: 'monitor',
  synopsis: 'Streams the log of this node.',
  description: `The stream ends when the client closes it, when its token may no longer read it, or when this node is sealed
or stops serving. A client that reads too slowly loses lines, and gets a line with the number dropped.`,
  fields: {
    log_level: {
      type: 'string',
      in: 'query',
      default: '',
      choices: ['', 'trace', 'debug', 'info', 'warn', 'error'],
      description: "Log level of the stream, independent of the server's log level; info when empty.",
    },
    log_format: {
      type: 'string',
      in: 'query',
      default: 'standard',
      choices: ['standard', 'json'],
      description: 'Log format: standard or json.',
    },
  },
  operations: { read: { summary: 'Follow the log.', stream: 'log', ...INSPECT_NODE } },
});

export const sysInFlightReq = declareSys({
  path: 'in-flight-req',
  synopsis: 'Lists the in-flight requests of this node.',
  description: `By request ID, as the audit log has it: when each began, from which address and client it came, and
what it asks for. The request for the list is among them.`,
  operations: { read: { summary: 'List the requests in flight.', ...INSPECT_NODE } },
});
