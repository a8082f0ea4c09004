/** The commands for automatic failover. */

import { exactly } from '../../../arguments.ts';
import { command, group } from '../../../command.ts';
import { Failure } from '../../../failure.ts';
import { durationText } from '../../../flags/duration.ts';
import { flags } from '../../../flags/flag.ts';
import { AUTO_FAILOVER, printAutoFailover } from './auto-failover/print.ts';

export const autoFailover = group({
  name: 'operator dr auto-failover',
  synopsis: 'Manages automatic failover with a witness',
  help: `
Usage: {program} operator dr auto-failover <subcommand> [options]

  With a witness at a third site, a DR secondary can promote itself when the
  primary is lost. It is off by default. Both clusters need the same "witness"
  block in their configuration file.

  Record what would happen, without failing over:

      $ {program} operator dr auto-failover configure -mode=observe

  Turn it on, and check that it is armed:

      $ {program} operator dr auto-failover configure -mode=on
      $ {program} operator dr auto-failover status

  Pause it for maintenance:

      $ {program} operator dr auto-failover pause
      $ {program} operator dr auto-failover resume
`,
});

export const autoFailoverStatus = command({
  name: 'operator dr auto-failover status',
  synopsis: 'Shows whether automatic failover is armed, and its settings',
  help: `
Usage: {program} operator dr auto-failover status [options]

  Shows whether the secondary would take over if the primary were lost now,
  and the reason if not. Also shows the settings, the witness, the last
  automatic failover, and what mode "observe" has recorded. On the primary it
  requires the sudo capability; on a DR secondary, no token.

      $ {program} operator dr auto-failover status
      $ {program} operator dr auto-failover status -field=armed
`,
  output: ['field', 'format'],
  async run(call) {
    exactly(0, call.args);
    const answer = (await call.connect()).read(AUTO_FAILOVER);
    return printAutoFailover(call, 'Error reading the status of automatic failover', answer);
  },
});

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

export const autoFailoverPause = command({
  name: 'operator dr auto-failover pause',
  synopsis: 'Pauses automatic failover',
  help: `
Usage: {program} operator dr auto-failover pause [options]

  Run it on the primary before maintenance that could look like an outage. It
  returns once the secondary can no longer promote itself. The settings are
  kept, and the pause lasts until "resume". Requires the sudo capability.

      $ {program} operator dr auto-failover pause
`,
  output: ['field', 'format'],
  async run(call) {
    exactly(0, call.args);
    const answer = (await call.connect()).write(`${AUTO_FAILOVER}/pause`, null);
    return printAutoFailover(call, 'Error pausing automatic failover', answer);
  },
});

export const autoFailoverResume = command({
  name: 'operator dr auto-failover resume',
  synopsis: 'Resumes automatic failover',
  help: `
Usage: {program} operator dr auto-failover resume [options]

  Run it on the primary to end a pause, or the cooldown after an automatic
  failover. It is armed again once the secondary is ready, which "status"
  shows. Requires the sudo capability.

      $ {program} operator dr auto-failover resume
`,
  output: ['field', 'format'],
  async run(call) {
    exactly(0, call.args);
    const answer = (await call.connect()).write(`${AUTO_FAILOVER}/resume`, null);
    return printAutoFailover(call, 'Error resuming automatic failover', answer);
  },
});
