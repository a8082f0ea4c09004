/**
 * The storage engine in PostgreSQL. A commit is one statement, which first advances the writer row by compare-and-swap. That row
 * holds the writer's fencing token and a count of commits. Whatever happened to the database or to this process, a commit that is
 * not based on the newest one writes nothing.
 *
 * If the connection ends before the response, the same commit is sent again. It finds either the row that it is based on, and is
 * applied, or the row that it would have written, and was applied before. Such a problem has the kind 'lost', whereas after
 * 'refused' nothing was written.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { backoffMs } from '@holdfast/api/retry';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Log, Signal } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import {
  type Entry,
  FencedError,
  type FencingToken,
  type Key,
  NoFreeSpace,
  type Range,
} from '@holdfast/core/storage/engine/engine';
import {
  type Changes,
  OUTAGE_WAIT_MS_MAX,
  READ_ONLY_WAIT_MS_MAX,
  RemoteEngine,
  TAKE_OVERS_MAX,
  UNKNOWN_OUTCOME_MS_MAX,
} from '../remote-engine.ts';
import {
  afterCommit,
  afterTakeOver,
  decodeWriterRow,
  encodeWriterRow,
  INITIAL_WRITER_ROW,
  isSameWriterRow,
  revertedMessage,
  type WriterRow,
} from '../writer-row.ts';
import type { Connection, Parameter, Row, RunQuery } from './connection.ts';
import { DatabaseProblem, statementProblem, transientReason } from './problem.ts';
import { readRange } from './range.ts';
import { readKey, readLongRow, storedKey, storedValue } from './row-key.ts';
import { SLICE_BYTES, type Statements, statementsFor } from './statements.ts';

const MIB = 1024 * 1024;

/** Timeout of one attempt, and the extra time for each MiB that it sends, ms. */
const ATTEMPT_MS_MAX = 10_000;
const MIB_MS_MAX = 1000;
const PAUSE_MS_MIN = 20;
const PAUSE_MS_MAX = 1000;
/** Attempts of a statement that the database cancels or rolls back. */
const REFUSALS_MAX = 3;

export type EngineConnection = Pick<Connection, 'run' | 'onOpen' | 'close'>;

export type EngineConnections = {
  /** A dedicated connection for commits, so that no read delays them. */
  readonly writing: EngineConnection;
  readonly reading: readonly EngineConnection[];
};

export type EngineOptions = {
  readonly table: string;
  readonly log?: Log;
  /** Called when the database has lost this engine's writes, before any commit detects it. Reads then fail until `retreat`. */
  readonly lost?: (reason: string) => void;
  /** The clock and timers, for the simulation. Defaults to real time. */
  readonly time?: EngineTime;
};

export type EngineTime = {
  /** Monotonic, ms. */
  now(): number;
  /** Rejects when `signal` is aborted. */
  sleep(ms: number, signal?: Signal): Promise<void>;
};

const REAL_TIME: EngineTime = {
  now: () => performance.now(),
  sleep: (ms, signal) => sleep(ms, undefined, signal && { signal: signal as AbortSignal }),
};

// Encodes array parameters in PostgreSQL's binary format, so that bytes are sent as they are rather than in hex.

const TEXT = 25;
const BYTEA = 17;
const HEADER_BYTES = 20;

function textArray(items: readonly string[]): Buffer {
  return array(
    TEXT,
    items.map((item) => Buffer.from(item)),
  );
}

function bytesArray(items: readonly Bytes[]): Buffer {
  return array(BYTEA, items);
}

/** Encodes a one-dimensional array: a header, then each item preceded by its length. */
function array(type: number, items: readonly Bytes[]): Buffer {
  const bytes = items.reduce((sum, item) => sum + 4 + item.length, HEADER_BYTES);
  const out = Buffer.allocUnsafe(bytes);
  const dimensions = items.length === 0 ? 0 : 1;
  // Dimensions, whether there are nulls, type, count, first index.
  for (const [index, value] of [dimensions, 0, type, items.length, 1].entries())
    out.writeInt32BE(value, 4 * index);
  let at = HEADER_BYTES;
  for (const item of items) {
    out.writeInt32BE(item.length, at);
    out.set(item, at + 4);
    at += 4 + item.length;
  }
  return dimensions === 0 ? out.subarray(0, 12) : out;
}

export class PostgresqlEngine extends RemoteEngine {
  readonly type = 'postgresql';
  readonly #connections: EngineConnections;
  readonly #statements: Statements;
  readonly #log: Log | undefined;
  readonly #lost: (reason: string) => void;
  readonly #time: EngineTime;
  /** The number of reads in progress on each read connection. */
  readonly #busy: number[];
  /** The writer row that this engine wrote last. Undefined while it may not write. */
  #writerRow: WriterRow | undefined;
  /** Set when the database has lost this engine's writes, until the engine stops writing or takes over again. */
  #reverted: Fault | undefined;
  /** Why writes are currently refused, as last logged. */
  #readOnlyReason: string | undefined;

  constructor(connections: EngineConnections, options: EngineOptions) {
    super();
    this.#connections = connections;
    this.#statements = statementsFor(options.table);
    this.#log = options.log;
    this.#lost = options.lost ?? (() => undefined);
    this.#time = options.time ?? REAL_TIME;
    this.#busy = connections.reading.map(() => 0);
    for (const connection of connections.reading) connection.onOpen((query) => this.#checkNotReverted(query));
  }

  /** Gives up the writer's role, and stops waiting for pending commits. */
  override retreat(): void {
    super.retreat();
    this.#writerRow = undefined;
    this.#reverted = undefined;
  }

  override async close(): Promise<void> {
    await super.close();
    const { writing, reading } = this.#connections;
    await Promise.all([writing, ...reading].map((connection) => connection.close()));
  }

  protected readRange(range: Range): Promise<readonly Entry[]> {
    return readRange(range, this.#statements, (sql, values) => this.#readRows(sql, values));
  }

  protected prepare(changes: Changes, fence: FencingToken): () => Promise<void> {
    const values = commitValues(changes);
    return () => this.#commit(values, fence);
  }

  protected async takeOver(): Promise<WriterRow> {
    const { writer, makeWriter, takeOver } = this.#statements;
    const write = (sql: string, ...values: readonly Parameter[]) =>
      this.#withRetries(() => this.#connections.writing.run(sql, values, ATTEMPT_MS_MAX));
    let mine: WriterRow | undefined;
    let isTaken = false;
    for (let i = 0; i < TAKE_OVERS_MAX && !isTaken; i++) {
      const [row] = await write(writer);
      if (row === undefined) {
        await write(makeWriter, encodeWriterRow(INITIAL_WRITER_ROW));
        continue;
      }
      const found = decodeWriterRow(row[0] as Bytes);
      // The last attempt was applied, but its response was lost.
      isTaken = mine !== undefined && isSameWriterRow(found, mine);
      if (isTaken) break;
      mine = afterTakeOver(found);
      const [taken] = await write(takeOver, encodeWriterRow(found), encodeWriterRow(mine));
      isTaken = taken !== undefined;
    }
    if (mine === undefined || !isTaken) throw new Fault('other nodes keep taking over the storage');
    this.#writerRow = mine;
    this.#reverted = undefined;
    return mine;
  }

  async #commit(values: CommitValues, fence: FencingToken): Promise<void> {
    const current = this.#writerRow;
    if (current === undefined || current.fence !== fence.token)
      throw new FencedError('another writer has taken over the storage');
    const next = afterCommit(current);
    const { retreated } = this;
    const begun = this.#time.now();
    const msMax = ATTEMPT_MS_MAX + (values.bytes / MIB) * MIB_MS_MAX;
    /** Whether a response was lost. */
    let unsure = false;
    let refusals = 0;
    for (let retry = 0; ; retry++) {
      try {
        const parameters = [
          encodeWriterRow(current),
          encodeWriterRow(next),
          values.deleted,
          values.keys,
          values.values,
        ];
        const [row] = await this.#connections.writing.run(this.#statements.commit, parameters, msMax);
        if (row?.[0] !== 1) await this.#confirm(current, next, unsure);
        this.#writerRow = next;
        this.#markWritable();
        return;
      } catch (error) {
        if (error instanceof FencedError || error instanceof Fault) {
          this.#writerRow = undefined;
          throw error;
        }
        const problem = statementProblem(error);
        unsure ||= problem.kind === 'lost';
        refusals += problem.kind === 'refused' ? 1 : 0;
        const waited = this.#time.now() - begun;
        if (unsure && (retreated.aborted || waited > UNKNOWN_OUTCOME_MS_MAX)) {
          this.#writerRow = undefined;
          throw new Fault(
            `the database did not confirm whether it stored the last writes: ${problem.message}`,
            problem,
          );
        }
        if (!unsure && (retreated.aborted || this.#isFinal(problem, refusals, waited)))
          throw this.#refuseWrites(problem);
      }
      await this.#time.sleep(backoffMs(retry, PAUSE_MS_MIN, PAUSE_MS_MAX), retreated).catch(() => undefined);
    }
  }

  /**
   * Resolves if the commit from `current` to `next` was already applied, after an attempt that did not find `current`. The query
   * rewrites the row, so that it waits for other sessions that hold it, and for the replicas that a commit waits for.
   */
  async #confirm(current: WriterRow, next: WriterRow, unsure: boolean): Promise<void> {
    const [row] = await this.#connections.writing.run(this.#statements.confirm, [], ATTEMPT_MS_MAX);
    const found = row === undefined ? INITIAL_WRITER_ROW : decodeWriterRow(row[0] as Bytes);
    if (isSameWriterRow(found, next)) return;
    if (isSameWriterRow(found, current))
      throw new DatabaseProblem('refused', 'the writer row was locked by another session');
    // A standby node may have seen an unanswered commit before the database lost it, and then writes it again.
    if (found.commits < current.commits)
      throw new (unsure ? Fault : FencedError)(revertedMessage(current, found));
    if (unsure) throw new Fault('another writer took over the storage; the last writes may have been stored');
    throw new FencedError('another writer has taken over the storage');
  }

  /** Whether further retries are pointless. Nothing has been written so far. */
  #isFinal(problem: DatabaseProblem, refusals: number, waited: number): boolean {
    if (problem.kind === 'refused') return refusals >= REFUSALS_MAX || problem.state === '53100';
    return waited > (this.#readOnlyReason === undefined ? OUTAGE_WAIT_MS_MAX : READ_ONLY_WAIT_MS_MAX);
  }

  /** Marks the storage read-only and returns the error to throw. Logs each reason only once. */
  #refuseWrites(problem: DatabaseProblem): NoFreeSpace {
    const reason = transientReason(problem) ?? problem.message;
    if (this.#readOnlyReason !== reason) {
      this.#log?.write('error', 'the storage is read-only until the database is writable again', { reason });
    }
    this.#readOnlyReason = reason;
    return new NoFreeSpace(reason, 'the database is writable again');
  }

  #markWritable(): void {
    if (this.#readOnlyReason !== undefined) this.#log?.write('info', 'the database is writable again');
    this.#readOnlyReason = undefined;
  }

  /**
   * Checks the writer row on each new read connection. It may lead to a promoted replica that lacks this engine's writes, whose
   * stale data must not be served as current.
   */
  async #checkNotReverted(query: RunQuery): Promise<void> {
    const current = this.#writerRow;
    if (current === undefined) return;
    const [row] = await query(this.#statements.writer, []);
    const found = row === undefined ? INITIAL_WRITER_ROW : decodeWriterRow(row[0] as Bytes);
    if (found.commits >= current.commits || this.#reverted !== undefined) return;
    this.#reverted = new Fault(revertedMessage(current, found));
    this.#writerRow = undefined;
    this.#lost(this.#reverted.message);
  }

  protected async readMany(keys: readonly Key[]): Promise<readonly (Bytes | undefined)[]> {
    const rows = await this.#readRows(this.#statements.get, [textArray(keys.map(storedKey))]);
    const found = new Map<Key, Bytes>();
    for (const row of rows) {
      const [stored, value] = row as readonly [string, Bytes];
      const read = readKey(stored);
      const entry = 'key' in read ? { key: read.key, value } : readLongRow(value);
      found.set(entry.key, entry.value);
    }
    return keys.map((key) => found.get(key));
  }

  /**
   * Reads rows with their complete values. If a row is replaced while its slices are read, all rows are read again, so that they
   * show one point in time.
   */
  async #readRows(sql: string, values: readonly Parameter[]): Promise<readonly Row[]> {
    for (;;) {
      const found = await this.#read(sql, values);
      const rows: Row[] = [];
      for (const row of found) {
        const [key, value, size, version] = row as readonly [
          string,
          Bytes | null | undefined,
          number,
          string,
        ];
        const whole = value === null ? await this.#readSlices(key, version, size) : value;
        if (value === null && whole === undefined) break;
        rows.push([key, whole]);
      }
      if (rows.length === found.length) return rows;
    }
  }

  /** Reads a large value in slices. Returns undefined if the row has changed to another version. */
  async #readSlices(key: string, version: string, size: number): Promise<Bytes | undefined> {
    const whole = new Uint8Array(size);
    for (let at = 0; at < size; at += SLICE_BYTES) {
      const [row] = await this.#read(this.#statements.slice, [key, version, at + 1]);
      if (row === undefined) return undefined;
      whole.set(row[0] as Bytes, at);
    }
    return whole;
  }

  /** Reads on the least busy connection. */
  async #read(sql: string, values: readonly Parameter[]): Promise<readonly Row[]> {
    return this.#withRetries(async () => {
      if (this.#reverted !== undefined) throw this.#reverted;
      const least = this.#busy.indexOf(Math.min(...this.#busy));
      const connection = this.#connections.reading[least] as EngineConnection;
      this.#busy[least] = (this.#busy[least] ?? 0) + 1;
      try {
        const rows = await connection.run(sql, values, ATTEMPT_MS_MAX);
        if (this.#reverted !== undefined) throw this.#reverted;
        return rows;
      } finally {
        this.#busy[least] = (this.#busy[least] ?? 1) - 1;
      }
    });
  }

  /** Retries idempotent work while the database is unavailable. */
  async #withRetries<T>(work: () => Promise<T>): Promise<T> {
    const begun = this.#time.now();
    for (let retry = 0; ; retry++) {
      try {
        return await work();
      } catch (error) {
        if (error instanceof Fault) throw error;
        const problem = statementProblem(error);
        const isTransient = problem.kind !== 'refused' || transientReason(problem) !== undefined;
        if (!isTransient || this.isClosed || this.#time.now() - begun > OUTAGE_WAIT_MS_MAX) {
          throw new Fault(`the database did not respond: ${problem.message}`, problem);
        }
      }
      await this.#time.sleep(backoffMs(retry, PAUSE_MS_MIN, PAUSE_MS_MAX));
    }
  }
}

type CommitValues = {
  readonly deleted: Buffer;
  readonly keys: Buffer;
  readonly values: Buffer;
  readonly bytes: number;
};

/** Encodes a commit as statement parameters. The values are copied, because the caller owns them. */
function commitValues(changes: Changes): CommitValues {
  const deleted: string[] = [];
  const keys: string[] = [];
  const values: Bytes[] = [];
  for (const [key, value] of changes) {
    if (value === undefined) deleted.push(storedKey(key));
    else {
      keys.push(storedKey(key));
      values.push(storedValue(key, value));
    }
  }
  const packed = { deleted: textArray(deleted), keys: textArray(keys), values: bytesArray(values) };
  return { ...packed, bytes: packed.deleted.length + packed.keys.length + packed.values.length };
}
