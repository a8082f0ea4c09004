/** Opens a database as a storage engine: connections, tables, engine. Waits for a database that is not reachable yet. */
import { setTimeout as sleep } from 'node:timers/promises';
import { backoffMs } from '@holdfast/api/retry';
import type { Env, Log } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import type { RowEngine } from '@holdfast/core/storage/engine/engine';
import type { PostgresqlConfig } from '../../config/database-stanza.ts';
import type { SharedStorage } from '../../open-node.ts';
import { Connection } from './connection.ts';
import { PostgresqlEngine } from './engine.ts';
import { postgresqlLeaser } from './leaser.ts';
import { type DatabaseProblem, statementProblem } from './problem.ts';
import { prepareTables } from './tables.ts';

/** The most read connections. Reads are batched and pipelined, so more would not help. */
const READING_MAX = 4;
/** Backoff while the database is unavailable, ms. It doubles from the minimum to the maximum. */
const PAUSE_MS_MIN = 15;
const PAUSE_MS_MAX = 5000;
/** How often to log that startup is waiting, ms. */
const LOG_INTERVAL_MS = 30_000;

export type OpenOptions = {
  readonly log?: Log;
  /** Called when startup has to wait for the database. */
  readonly waiting?: () => void;
  /** Called when the database has lost this engine's writes, because it was reverted to an older state. */
  readonly lost?: (reason: string) => void;
};

/** Opens the engine. Throws a Fault for the operator if waiting would not help, or the configured retries are used up. */
export async function openPostgresqlEngine(
  storage: PostgresqlConfig,
  options: OpenOptions = {},
): Promise<PostgresqlEngine> {
  const { address, table } = storage;
  const connect = () => new Connection(address, options.log);
  const writing = connect();
  try {
    await retryUntilReachable(storage, options, () => prepareTables(writing, storage, options.log));
  } catch (error) {
    await writing.close();
    throw error;
  }
  const reading = Array.from({ length: Math.min(storage.connections, READING_MAX) }, connect);
  return new PostgresqlEngine({ writing, reading }, { table, ...options });
}

/** Adds the leaser, which provides the leader lease, to an open engine. `alone` means that HA is not enabled. */
export function sharePostgresql(storage: PostgresqlConfig, engine: RowEngine, env: Env): SharedStorage {
  const leaser = postgresqlLeaser(storage, { clock: env.clock, log: env.log.named('storage') });
  const close = async (): Promise<void> => {
    await leaser.close();
    await engine.close();
  };
  return { engine, leaser, alone: storage.haTable === undefined, close };
}

async function retryUntilReachable(
  { connectRetriesMax }: PostgresqlConfig,
  { log, waiting }: OpenOptions,
  work: () => Promise<void>,
): Promise<void> {
  let loggedAt = Number.NEGATIVE_INFINITY;
  for (let tries = 1; ; tries++) {
    let problem: DatabaseProblem;
    try {
      return await work();
    } catch (error) {
      if (error instanceof Fault) throw error;
      problem = statementProblem(error);
    }
    const isTransient = problem.kind === 'unreached' || problem.kind === 'lost';
    if (!isTransient || (connectRetriesMax > 0 && tries > connectRetriesMax)) {
      throw new Fault(`cannot open the storage: ${problem.message}`, problem);
    }
    if (performance.now() - loggedAt > LOG_INTERVAL_MS) {
      waiting?.();
      log?.write('warn', 'waiting for the database', { reason: problem.message });
      loggedAt = performance.now();
    }
    await sleep(backoffMs(tries - 1, PAUSE_MS_MIN, PAUSE_MS_MAX));
  }
}
