/**
 * The storage engine in PostgreSQL. A commit is one statement, which first moves on the row that says whose turn it is:
 * whatever happened to the database or to this process, a commit that does not build on the newest one writes nothing.
 *
 * When the connection ends before the answer, the very same commit is sent again. It finds either the row that it builds on,
 * then it had not happened; or the row that it would have left, then it had.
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
  AWAY_MS_MAX,
  type Changes,
  RemoteEngine,
  STILL_AWAY_MS_MAX,
  TAKE_OVERS_MAX,
  UNSURE_MS_MAX,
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
import type { Ask, Connection, Parameter, Row } from './connection.ts';
import { bytesArray, textArray } from './parameter-array.ts';
import { DatabaseProblem, passing, statementProblem } from './problem.ts';
import { readRange } from './range.ts';
import { readKey, readLongRow, storedKey, storedValue } from './row-key.ts';
import { SLICE_BYTES, type Statements, statementsFor } from './statements.ts';

const MIB = 1024 * 1024;

/** Time for one try, and for each MiB that it carries, ms. */
const TRY_MS_MAX = 10_000;
const MIB_MS_MAX = 1000;
const PAUSE_MS_MIN = 20;
const PAUSE_MS_MAX = 1000;
/** Tries of a statement that the database cancels or rolls back. */
const REFUSALS_MAX = 3;

export type EngineConnection = Pick<Connection, 'run' | 'onOpen' | 'close'>;

export type EngineConnections = {
  /** One for commits, so that no read holds them up. */
  readonly writing: EngineConnection;
  readonly reading: readonly EngineConnection[];
};

export type EngineOptions = {
  readonly table: string;
  readonly log?: Log;
  /** Told when the database lacks what this engine wrote, before any commit meets it. Reads fail until `retreat`. */
  readonly lost?: (reason: string) => void;
  /** The time in which it waits, for the simulation; otherwise that of this machine. */
  readonly time?: EngineTime;
};

export type EngineTime = {
  /** Monotonic, ms. */
  now(): number;
  /** Rejects when `signal` ends it. */
  sleep(ms: number, signal?: Signal): Promise<void>;
};

const REAL_TIME: EngineTime = {
  now: () => performance.now(),
  sleep: (ms, signal) => sleep(ms, undefined, signal && { signal: signal as AbortSignal }),
};

export class PostgresqlEngine extends RemoteEngine {
  readonly type = 'postgresql';
  readonly #connections: EngineConnections;
  readonly #statements: Statements;
  readonly #log: Log | undefined;
  readonly #lost: (reason: string) => void;
  readonly #time: EngineTime;
  /** Reads under way on each connection for reading. */
  readonly #busy: number[];
  /** Whose turn it is as far as this engine knows: its own. Undefined when it may not write. */
  #turn: WriterRow | undefined;
  /** Set when the database lacks what this engine wrote, until writing is given up or taken anew. */
  #behind: Fault | undefined;
  /** Why no writes are taken now, as the log was told. */
  #stopped: string | undefined;

  constructor(connections: EngineConnections, options: EngineOptions) {
    super();
    this.#connections = connections;
    this.#statements = statementsFor(options.table);
    this.#log = options.log;
    this.#lost = options.lost ?? (() => undefined);
    this.#time = options.time ?? REAL_TIME;
    this.#busy = connections.reading.map(() => 0);
    for (const connection of connections.reading) connection.onOpen((ask) => this.#compare(ask));
  }

  override retreat(): void {
    super.retreat();
    this.#turn = undefined;
    this.#behind = undefined;
  }

  override async close(): Promise<void> {
    await super.close();
    const { writing, reading } = this.#connections;
    await Promise.all([writing, ...reading].map((connection) => connection.close()));
  }

  protected readRange(range: Range): Promise<readonly Entry[]> {
    return readRange(range, this.#statements, (asked, values) => this.#readRows(asked, values));
  }

  protected prepare(changes: Changes, fence: FencingToken): () => Promise<void> {
    const values = commitValues(changes);
    return () => this.#commit(values, fence);
  }

  protected async takeOver(): Promise<WriterRow> {
    const { writer, makeWriter, takeOver } = this.#statements;
    const write = (asked: string, ...values: readonly Parameter[]) =>
      this.#patiently(() => this.#connections.writing.run(asked, values, TRY_MS_MAX));
    let mine: WriterRow | undefined;
    for (let i = 0; i < TAKE_OVERS_MAX; i++) {
      const [row] = await write(writer);
      if (row === undefined) {
        await write(makeWriter, encodeWriterRow(INITIAL_WRITER_ROW));
        continue;
      }
      const found = decodeWriterRow(row[0] as Bytes);
      // The answer to the last try was lost, and it had happened.
      if (mine !== undefined && isSameWriterRow(found, mine)) break;
      mine = afterTakeOver(found);
      const [taken] = await write(takeOver, encodeWriterRow(found), encodeWriterRow(mine));
      if (taken !== undefined) break;
    }
    if (mine === undefined) throw new Fault('other nodes keep taking over the storage');
    this.#turn = mine;
    this.#behind = undefined;
    return mine;
  }

  async #commit(values: CommitValues, fence: FencingToken): Promise<void> {
    const turn = this.#turn;
    if (turn === undefined || turn.fence !== fence.token)
      throw fenced('another writer has taken over the storage');
    const next = afterCommit(turn);
    const { retreated } = this;
    const begun = this.#time.now();
    const msMax = TRY_MS_MAX + (values.bytes / MIB) * MIB_MS_MAX;
    /** Whether an answer was lost. */
    let unsure = false;
    let refusals = 0;
    for (let retry = 0; ; retry++) {
      try {
        const parameters = [
          encodeWriterRow(turn),
          encodeWriterRow(next),
          values.deleted,
          values.keys,
          values.values,
        ];
        const [row] = await this.#connections.writing.run(this.#statements.commit, parameters, msMax);
        if (row?.[0] !== 1) await this.#confirm(turn, next, unsure);
        this.#turn = next;
        this.#goesOn();
        return;
      } catch (error) {
        if (error instanceof FencedError || error instanceof Fault) {
          this.#turn = undefined;
          throw error;
        }
        const problem = statementProblem(error);
        unsure ||= problem.kind === 'lost';
        refusals += problem.kind === 'refused' ? 1 : 0;
        const waited = this.#time.now() - begun;
        if (unsure && (retreated.aborted || waited > UNSURE_MS_MAX)) {
          this.#turn = undefined;
          throw new Fault(
            `the database did not confirm whether it stored the last writes: ${problem.message}`,
            problem,
          );
        }
        if (!unsure && (retreated.aborted || this.#isFinal(problem, refusals, waited)))
          throw this.#stop(problem);
      }
      await this.#time.sleep(backoffMs(retry, PAUSE_MS_MIN, PAUSE_MS_MAX), retreated).catch(() => undefined);
    }
  }

  /**
   * Resolves when the commit from `turn` to `next` had happened, after a try that did not find `turn`. The question writes
   * the row, so that it waits for other sessions that hold it, and for the replicas that a commit waits for.
   */
  async #confirm(turn: WriterRow, next: WriterRow, unsure: boolean): Promise<void> {
    const [row] = await this.#connections.writing.run(this.#statements.confirm, [], TRY_MS_MAX);
    const found = row === undefined ? INITIAL_WRITER_ROW : decodeWriterRow(row[0] as Bytes);
    if (isSameWriterRow(found, next)) return;
    if (isSameWriterRow(found, turn))
      throw new DatabaseProblem('refused', 'the writer row was locked by another session');
    // A standby may have seen an unanswered commit before the database lost it, and then writes it again.
    if (found.commits < turn.commits) throw new (unsure ? Fault : FencedError)(revertedMessage(turn, found));
    if (unsure) throw new Fault('another writer took over the storage; the last writes may have been stored');
    throw fenced('another writer has taken over the storage');
  }

  /** Whether nothing is gained by waiting longer. Nothing was written so far. */
  #isFinal(problem: DatabaseProblem, refusals: number, waited: number): boolean {
    if (problem.kind === 'refused') return refusals >= REFUSALS_MAX || problem.state === '53100';
    return waited > (this.#stopped === undefined ? AWAY_MS_MAX : STILL_AWAY_MS_MAX);
  }

  /** Says that no write is taken now, in the log only once. */
  #stop(problem: DatabaseProblem): NoFreeSpace {
    const reason = passing(problem) ?? problem.message;
    if (this.#stopped !== reason) {
      this.#log?.write('error', 'the storage is read-only until the database is writable again', { reason });
    }
    this.#stopped = reason;
    return new NoFreeSpace(reason, 'the database is writable again');
  }

  #goesOn(): void {
    if (this.#stopped !== undefined) this.#log?.write('info', 'the database is writable again');
    this.#stopped = undefined;
  }

  /**
   * A new connection may lead to a database that lacks what this engine wrote: a replica that took over. Then it may
   * show nothing as if it were the newest.
   */
  async #compare(ask: Ask): Promise<void> {
    const turn = this.#turn;
    if (turn === undefined) return;
    const [row] = await ask(this.#statements.writer, []);
    const found = row === undefined ? INITIAL_WRITER_ROW : decodeWriterRow(row[0] as Bytes);
    if (found.commits >= turn.commits || this.#behind !== undefined) return;
    this.#behind = new Fault(revertedMessage(turn, found));
    this.#turn = undefined;
    this.#lost(this.#behind.message);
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

  /** Rows with whole values. When one is replaced while its slices are read, all are read again: they show one moment. */
  async #readRows(asked: string, values: readonly Parameter[]): Promise<readonly Row[]> {
    for (;;) {
      const found = await this.#read(asked, values);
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

  /** A large value; undefined when the row is another version now. */
  async #readSlices(key: string, version: string, size: number): Promise<Bytes | undefined> {
    const whole = new Uint8Array(size);
    for (let at = 0; at < size; at += SLICE_BYTES) {
      const [row] = await this.#read(this.#statements.slice, [key, version, at + 1]);
      if (row === undefined) return undefined;
      whole.set(row[0] as Bytes, at);
    }
    return whole;
  }

  /** Reads on the connection that has the least to do. */
  async #read(asked: string, values: readonly Parameter[]): Promise<readonly Row[]> {
    return this.#patiently(async () => {
      if (this.#behind !== undefined) throw this.#behind;
      const least = this.#busy.indexOf(Math.min(...this.#busy));
      const connection = this.#connections.reading[least] as EngineConnection;
      this.#busy[least] = (this.#busy[least] ?? 0) + 1;
      try {
        const rows = await connection.run(asked, values, TRY_MS_MAX);
        if (this.#behind !== undefined) throw this.#behind;
        return rows;
      } finally {
        this.#busy[least] = (this.#busy[least] ?? 1) - 1;
      }
    });
  }

  /** Does what may be done twice again while the database is away. */
  async #patiently<T>(work: () => Promise<T>): Promise<T> {
    const begun = this.#time.now();
    for (let retry = 0; ; retry++) {
      try {
        return await work();
      } catch (error) {
        if (error instanceof Fault) throw error;
        const problem = statementProblem(error);
        const passes = problem.kind !== 'refused' || passing(problem) !== undefined;
        if (!passes || this.isClosed || this.#time.now() - begun > AWAY_MS_MAX) {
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

/** The values are copied here: they are the caller's. */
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

function fenced(why: string): FencedError {
  return new FencedError(why);
}
