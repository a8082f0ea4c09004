/** sys/replication/dr/hooks. Only the configuration file sets hooks. `../hooks.ts` has the types of the responses. */
import { declareSys } from '../endpoint.ts';
import { DR_OPERATION_TOKEN } from './dr-operation-token.ts';
import { STATUS } from './sys-replication-status.ts';
import { SUDO_CONTROL } from './sys-states.ts';

export const sysReplicationDrHooks = declareSys({
  path: 'replication/dr/hooks',
  synopsis: 'Shows the hooks and their deliveries.',
  description: `The hooks of the active node, the deliveries of the last 64 role changes of DR and performance replication, and
whether the public address reaches the primary now.`,
  operations: { read: { summary: 'Show the hooks.', ...STATUS } },
});

export const sysReplicationDrHooksTest = declareSys({
  path: 'replication/dr/hooks/test',
  synopsis: 'Sends a test event to the hooks.',
  description:
    'The active node runs each hook once with an event of the type "test", and returns the results. No role changes.',
  fields: {
    ...DR_OPERATION_TOKEN,
    name: { type: 'string', default: '', description: 'The hook to test. By default all are tested.' },
  },
  operations: {
    update: {
      summary: 'Test the hooks.',
      ...SUDO_CONTROL,
      states: ['active', 'dr-secondary'],
      onDrSecondary: 'dr-operation',
    },
  },
});
