import { exactly } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { Failure } from '../../../../failure.ts';
import { durationText } from '../../../../flags/duration.ts';
import { flags } from '../../../../flags/flag.ts';
import { AUTO_FAILOVER, printAutoFailover } from './print.ts';

const SETTINGS = flags({
  cooldown: {
    kind: 'duration',
    nonEmpty: true,
    usage: 'How long after an automatic failover the next one is not armed. Initially 1h.',
  },
  delay: {
    kind: 'duration',
    nonEmpty: true,
    usage: 'How long the secondary waits after its last contact with the primary. Initially 30s.',
  },
  'lossless-renewals': {
    kind: 'optional-bool',
    usage:
      'A failover never loses the renewal of a token or lease: it extends each renewable one by its last duration. If false, renewals can be lost like other writes. Initially true.',
  },
  'max-loss': {
    kind: 'duration',
    nonEmpty: true,
    usage:
      'Longest period whose writes a failover may lose (RPO). With 0, each write waits for the secondary. Initially 10s.',
  },
  mode: {
    kind: 'string',
    nonEmpty: true,
    usage:
      '"off", "observe" (only record what would have happened) or "on". Setting it, even to the same value, ends a cooldown. "off" also ends a pause.',
  },
  secondary: {
    kind: 'string',
    usage: 'ID or cluster name of the DR secondary that takes over. Optional if there is only one.',
  },
  'stop-reads': {
    kind: 'optional-bool',
    usage:
      'A primary whose write lease has lapsed also refuses reads and fails its health checks. Initially true.',
  },
  ttl: {
    kind: 'duration',
    nonEmpty: true,
    usage:
      'How long an isolated primary keeps writing. Until you set it: the TTL of a configured write lease, or the longest that the delay allows, up to 10s.',
  },
});

export const autoFailoverConfigure = command({
  name: 'operator dr auto-failover configure',
  synopsis: 'Changes the settings of automatic failover',
  help: `
Usage: {program} operator dr auto-failover configure [options]

  Run it on the primary. It changes only the settings that you give, and the
  server refuses a combination that cannot be safe. Requires the sudo
  capability: with -mode=on, the secondary promotes itself without key shares.

      $ {program} operator dr auto-failover configure -mode=on -delay=30s

  Lose no acknowledged write, at the cost of a round trip for each:

      $ {program} operator dr auto-failover configure -max-loss=0
`,
  flags: SETTINGS,
  output: ['field', 'format'],
  async run(call) {
    exactly(0, call.args);
    const fields = Object.entries(call.flags)
      .filter(([name]) => name in SETTINGS && call.given.has(name))
      .map(([name, value]) => [
        name.replace('-', '_'),
        typeof value === 'number' ? durationText(value) : value,
      ]);
    if (fields.length === 0) throw new Failure(1, 'Specify at least one setting, such as -mode=observe.');
    const answer = (await call.connect()).write(AUTO_FAILOVER, Object.fromEntries(fields));
    return printAutoFailover(call, 'Error configuring automatic failover', answer);
  },
});
