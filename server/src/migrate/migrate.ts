/** `operator migrate`: moves everything from one storage to another while no server runs. */
import type { Log } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { type CopyResult, type CopyStep, copyStorage } from '@holdfast/core/storage/ledger/copy/migration';
import { commandEnv } from '../process/command-env.ts';
import { createLog, streamSink } from '../process/log.ts';
import { parseLogLevel } from '../process/log-line.ts';
import { systemClock } from '../process/system-env.ts';
import { loadMigration } from './config.ts';
import { openSide } from './open-side.ts';

export { ConfigError } from '../config/findings.ts';

/** How often progress is logged, ms. */
const LOG_INTERVAL_MS = 1000;

export type MigrationOptions = {
  readonly configPath: string;
  readonly start: string;
  readonly reset: boolean;
  readonly maxParallel: number;
  readonly logLevel: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
};

/** Runs the migration. Throws ConfigError for mistakes in the file, and Fault for anything else that prevents it. */
export async function migrate(options: MigrationOptions): Promise<CopyResult> {
  const { source, destination, warnings } = loadMigration(options.configPath, options.environment);
  const level = parseLogLevel(options.logLevel || 'info');
  if (level === undefined) throw new Fault(`unknown log level "${options.logLevel}"`);
  const log = createLog({ level, format: 'standard', clock: systemClock(), sinks: [streamSink()] });
  for (const warning of warnings) log.write('warn', warning);
  const env = commandEnv(log);
  const from = await openSide('source', source, env);
  try {
    const to = await openSide('destination', destination, env);
    try {
      // Become the source's writer, so that a server that starts meanwhile is detected when it takes over.
      await from.engine.acquire();
      return await copyStorage(from.engine, to.engine, {
        crypto: env.crypto,
        ...(options.start !== '' && { start: options.start }),
        reset: options.reset,
        aheadMax: options.maxParallel,
        progress: progressLogger(log),
      });
    } finally {
      await to.close();
    }
  } finally {
    await from.close();
  }
}

function progressLogger(log: Log): (step: CopyStep) => void {
  let loggedAt = Number.NEGATIVE_INFINITY;
  return (step) => {
    if (step.kind === 'resumed') log.write('info', 'resuming an earlier run');
    if (step.kind === 'cleared') log.write('info', 'removed the data of an earlier run from the destination');
    if (step.kind === 'comparing') log.write('info', 'verifying the copy');
    if (step.kind !== 'copied' || performance.now() - loggedAt < LOG_INTERVAL_MS) return;
    loggedAt = performance.now();
    log.write('info', 'copied', { rows: step.rows, bytes: step.bytes, to: step.next.replace(/\0$/, '') });
  };
}
