/** The commands for autopilot's settings. */

import { exactly } from '../../../arguments.ts';
import { command, group } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import { durationText } from '../../../flags/duration.ts';
import { flags } from '../../../flags/flag.ts';
import { goValue } from '../../../output/go-format.ts';
import { printSecret, printTree } from '../../../output/print.ts';
import { table } from '../../../output/table.ts';
import { drTokenFlag, readWithDrToken, writeWithDrToken } from './dr-token.ts';

export const autopilot = group({
  name: 'operator raft autopilot',
  synopsis: 'Interacts with the autopilot of a Raft cluster',
  help: `
Usage: {program} operator raft autopilot <subcommand> [options] [args]

  Shows the health of the Raft nodes, and manages the thresholds for unhealthy
  and dead nodes.

      $ {program} operator raft autopilot state
`,
});

const CONFIGURATION = 'sys/storage/raft/autopilot/configuration';

/** Settings by their titles in the table. */
const TITLES = {
  cleanup_dead_servers: 'Cleanup Dead Servers',
  last_contact_threshold: 'Last Contact Threshold',
  dead_server_last_contact_threshold: 'Dead Server Last Contact Threshold',
  server_stabilization_time: 'Server Stabilization Time',
  min_quorum: 'Min Quorum',
  max_trailing_logs: 'Max Trailing Logs',
  disable_upgrade_migration: 'Disable Upgrade Migration',
} as const;

export const getConfig = command({
  name: 'operator raft autopilot get-config',
  synopsis: 'Returns the configuration of the autopilot',
  help: `
Usage: {program} operator raft autopilot get-config [options]

  Shows when a node of the Raft cluster counts as unhealthy or dead.

      $ {program} operator raft autopilot get-config
`,
  flags: drTokenFlag,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const asked = readWithDrToken(call, CONFIGURATION);
    const data = (await orFail('Error reading the autopilot configuration', asked))?.data;
    if (data === undefined) throw new Failure(2, 'data from server response is empty');
    if (call.terminal.format !== 'table') return printTree(call.terminal, data);
    const rows = Object.entries(TITLES).map(([name, title]) => [title, goValue(data.get(name))]);
    call.terminal.output(table([['Key', 'Value'], ...rows]));
    return 0;
  },
});

const SETTINGS = flags({
  'cleanup-dead-servers': { kind: 'optional-bool', usage: 'Remove dead nodes from the cluster.' },
  'last-contact-threshold': {
    kind: 'duration',
    usage: 'Time without contact after which a node is unhealthy.',
  },
  'dead-server-last-contact-threshold': {
    kind: 'duration',
    usage: 'Time without contact after which a node is dead, if dead nodes are removed.',
  },
  'max-trailing-logs': {
    kind: 'int',
    usage: 'Log entries a node may be behind before it counts as unhealthy.',
  },
  'min-quorum': { kind: 'int', usage: 'Minimum number of voters to keep; at least 3.' },
  'server-stabilization-time': {
    kind: 'duration',
    usage: 'Time that a new node must be healthy before it becomes a voter.',
  },
  'disable-upgrade-migration': {
    kind: 'optional-bool',
    usage: 'Disable automatic upgrade migration to nodes with a newer version.',
  },
});

export const setConfig = command({
  name: 'operator raft autopilot set-config',
  synopsis: 'Modifies the configuration of the autopilot',
  help: `
Usage: {program} operator raft autopilot set-config [options]

  Sets when a node of the Raft cluster counts as unhealthy or dead. Omitted
  settings are unchanged.

      $ {program} operator raft autopilot set-config -last-contact-threshold=10s
`,
  flags: { ...SETTINGS, ...drTokenFlag },
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const given = call.flags;
    const duration = (ms: number) => (ms > 0 ? durationText(ms) : undefined);
    const settings = {
      cleanup_dead_servers: given['cleanup-dead-servers'],
      max_trailing_logs: given['max-trailing-logs'] || undefined,
      min_quorum: given['min-quorum'] || undefined,
      last_contact_threshold: duration(given['last-contact-threshold']),
      dead_server_last_contact_threshold: duration(given['dead-server-last-contact-threshold']),
      server_stabilization_time: duration(given['server-stabilization-time']),
      disable_upgrade_migration: given['disable-upgrade-migration'],
    };
    const written = writeWithDrToken(call, CONFIGURATION, settings);
    const secret = await orFail('Error writing the autopilot configuration', written);
    return secret === undefined ? 0 : printSecret(call.terminal, secret);
  },
});
