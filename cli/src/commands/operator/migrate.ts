/**
 * `operator migrate`: copies a cluster's data to another storage while no server runs. It uses the storage directly, and no API
 * client.
 */

import { messageOf } from '@holdfast/api/values';
import { exactly } from '../../arguments.ts';
import { command } from '../../command.ts';
import { Failure } from '../../failure.ts';
import { confirmUnlessVault, yesFlag } from '../../input/confirmation.ts';

export const migrate = command({
  name: 'operator migrate',
  synopsis: 'Migrates the data of a cluster to another storage backend',
  help: `
Usage: {program} operator migrate [options]

  Copies all data of a cluster, including keys and tokens, from one storage
  backend to another, and verifies the copy. Stop the server first: the
  command refuses storage that is in use. The source is not modified.

  The configuration file defines both backends, in the syntax of the server
  configuration:

      storage_source "raft" {
        path = "/var/lib/holdfast"
      }

      storage_destination "postgresql" {
        connection_url = "postgres://vault@db.example.com/vault"
      }

  Then:

      $ {program} operator migrate -config=migrate.hcl

  If interrupted, run the command again to resume.
`,
  flags: {
    config: { kind: 'string', usage: 'File with a "storage_source" and a "storage_destination" block.' },
    start: {
      kind: 'string',
      usage: 'Start at this storage key. Not needed to resume an interrupted run.',
    },
    reset: {
      kind: 'bool',
      usage:
        'Overrides the resumption of an earlier run, and starts over. Risk: what that run wrote to the destination is discarded.',
    },
    'max-parallel': {
      kind: 'int',
      default: 10,
      usage: 'Number of pages of rows to read ahead.',
    },
    'log-level': {
      kind: 'string',
      default: 'info',
      env: 'LOG_LEVEL',
      usage: 'trace, debug, info, warn or error.',
    },
    ...yesFlag,
  },
  async run(call) {
    exactly(0, call.args);
    const { terminal } = call;
    if (call.flags.config === '') throw new Failure(1, 'Must specify exactly one config path using -config');
    if (call.flags['max-parallel'] < 1) throw new Failure(1, '-max-parallel must be at least 1');
    if (call.flags.reset)
      await confirmUnlessVault(call, undefined, {
        effect: `This discards what an earlier run wrote to the storage_destination of ${call.flags.config}.`,
      });
    // Not a static import: clients start without loading any of the server.
    const { ConfigError, migrate: run } = await import('@holdfast/server/migrate/migrate');
    try {
      const { rows, root, index } = await run({
        configPath: call.flags.config,
        start: call.flags.start,
        reset: call.flags.reset,
        maxParallel: call.flags['max-parallel'],
        logLevel: call.flags['log-level'],
        environment: call.host.env,
      });
      terminal.output(
        `Success! All of the keys have been migrated: ${rows} rows, log index ${index}, Merkle root ${root}`,
      );
      return 0;
    } catch (error) {
      terminal.error(`Error migrating: ${messageOf(error)}`);
      return error instanceof ConfigError ? 1 : 2;
    }
  },
});
