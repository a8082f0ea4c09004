/** sys/replication/dr/auto-failover. `../auto-failover.ts` has the type of the responses. */
import { AUTO_FAILOVER_MODES } from '../auto-failover.ts';
import { declareSys } from '../endpoint.ts';
import { SUDO_CONTROL, UNSEALED } from './sys-states.ts';

export const sysReplicationDrAutoFailover = declareSys({
  path: 'replication/dr/auto-failover',
  synopsis: 'Configures automatic failover with a witness.',
  description: `Write on the primary. Both clusters need the same "witness" block in their configuration. A write changes only the
fields that it names, and is refused as a whole if the result cannot be safe. A read also returns "armed", and the "reason" when
it is false. On a DR secondary and on a fenced primary a read needs no token.`,
  fields: {
    mode: {
      type: 'string',
      name: true,
      choices: AUTO_FAILOVER_MODES,
      description:
        '"off", "observe" (only record what would have happened) or "on". Setting it, even to the same value, ends a cooldown. "off" also ends a pause.',
    },
    secondary: {
      type: 'string',
      name: true,
      description: 'ID or cluster name of the DR secondary that takes over. Optional if there is only one.',
    },
    delay: {
      type: 'duration',
      description: 'How long the secondary waits after its last contact with the primary. Initially 30s.',
    },
    max_loss: {
      type: 'duration',
      description:
        'A failover loses the writes of at most this long. With 0 each write waits for the secondary. Initially 10s.',
    },
    ttl: {
      type: 'duration',
      description:
        'How long an isolated primary keeps writing. Until you set it: the TTL of a configured write lease, or the longest that the delay allows, up to 10s.',
    },
    cooldown: {
      type: 'duration',
      description: 'How long after an automatic failover the next one is not armed. Initially 1h.',
    },
    stop_reads: {
      type: 'bool',
      description:
        'A primary whose write lease has lapsed also refuses reads and fails its health checks. Initially true.',
    },
    lossless_renewals: {
      type: 'bool',
      description:
        'A failover never loses the renewal of a token or lease: it extends each renewable one by its last duration. If false, renewals can be lost like other writes. Initially true.',
    },
    paused: { type: 'bool', description: 'Keep the settings, but do not fail over.' },
  },
  operations: {
    read: {
      summary: 'Show the settings and the state of automatic failover.',
      ...SUDO_CONTROL,
      states: UNSEALED,
      onDrSecondary: 'unauthenticated',
      onFenced: 'unauthenticated',
    },
    update: { summary: 'Configure automatic failover.', ...SUDO_CONTROL },
  },
});

export const sysReplicationDrAutoFailoverPause = declareSys({
  path: 'replication/dr/auto-failover/pause',
  synopsis: 'Pauses automatic failover.',
  description: 'Responds once the secondary can no longer promote itself. The settings are kept.',
  operations: { update: { summary: 'Pause automatic failover.', ...SUDO_CONTROL } },
});

export const sysReplicationDrAutoFailoverResume = declareSys({
  path: 'replication/dr/auto-failover/resume',
  synopsis: 'Resumes automatic failover.',
  description:
    'Ends a pause, and the cooldown after an automatic failover. It is armed once the secondary is ready.',
  operations: { update: { summary: 'Resume automatic failover.', ...SUDO_CONTROL } },
});
