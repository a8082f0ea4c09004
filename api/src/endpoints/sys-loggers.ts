/** sys/loggers: the server's log levels. */
import { declareSys } from '../endpoint.ts';
import { CONTROL } from './sys-states.ts';

const LEVEL = {
  type: 'string',
  default: '',
  description: 'Log level: trace, debug, info, warn or error.',
} as const;

export const sysLoggers = declareSys({
  path: 'loggers',
  synopsis: 'Shows or sets the log level of this node.',
  description: `Levels are per subsystem. A level set here lasts until the server stops or reloads its
configuration; a delete returns to the configured level.`,
  fields: { level: LEVEL },
  operations: {
    read: { summary: 'Show the level of every subsystem.', ...CONTROL },
    update: { summary: 'Set the level of all subsystems.', ...CONTROL, status: 204 },
    delete: { summary: 'Return to the configured level.', ...CONTROL, status: 204 },
  },
});

export const sysLogger = declareSys({
  path: 'loggers/{name}',
  synopsis: 'Shows or sets the log level of one subsystem of this node.',
  description: 'As sys/loggers, for one subsystem, such as core or replication.',
  fields: { name: { type: 'string', in: 'path', description: 'The subsystem.' }, level: LEVEL },
  operations: {
    read: { summary: 'Show the level.', ...CONTROL },
    update: { summary: 'Set the level.', ...CONTROL, status: 204 },
    delete: { summary: 'Return to the configured level.', ...CONTROL, status: 204 },
  },
});
