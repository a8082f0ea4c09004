/**
 * A simulated database that the nodes of a cluster share. The real PostgreSQL storage engine runs against it. It executes that
 * engine's statements atomically, and models the faults of a database and its connections.
 */
import { type Bytes, text } from '@holdfast/core/base/bytes';
import type { Clock, Timers } from '@holdfast/core/base/env';
import { LEASE_MS } from '@holdfast/core/base/limits';
import { Mutex } from '@holdfast/core/base/mutex';
import { Fault } from '@holdfast/core/base/refusal';
import { sharedStorage } from '@holdfast/core/cluster/election/storage';
import type { Lease, Leaser } from '@holdfast/core/cluster/lease/lease';
import type { NodeInfo } from '@holdfast/core/model/ha/nodes';
import type { Write } from '@holdfast/core/storage/engine/engine';
import { entriesIn } from '@holdfast/core/storage/engine/memory';
import type { Parameter, Row, RunQuery } from '@holdfast/server/storage/postgresql/connection';
import { type EngineConnection, PostgresqlEngine } from '@holdfast/server/storage/postgresql/engine';
import { DatabaseProblem } from '@holdfast/server/storage/postgresql/problem';
import { statementsFor } from '@holdfast/server/storage/postgresql/statements';
import type { SimDisk } from './disk.ts';
import type { Process } from './process.ts';
import type { Random } from './random.ts';
import type { Scheduler } from './scheduler.ts';
import { type Opened, type Opening, SharedStore } from './shared-store.ts';

const TABLE = 'vault_kv_store';
/** Commits that a replica may lack when it takes over. */
const UNDO_MAX = 64;
const CONNECT_MS_MAX = 5000;
const LEASE_TRY_MS_MAX = 500;
const LEASE_ASK_MS_MAX = 2000;
const PAUSE_MS = 25;

type Held = { readonly identity: string; readonly info: NodeInfo; until: number };
type Undone = { readonly writer: Buffer | undefined; readonly writes: readonly Write[] };

export class SimDatabase extends SharedStore {
  readonly kind = 'postgresql';
  readonly #statements: ReadonlyMap<string, (values: readonly Parameter[]) => Promise<readonly Row[]>>;
  #writer: Buffer | undefined;
  /** The row lock on the writer's row, held by one transaction at a time. */
  readonly #row = new Mutex();
  #undo: Undone[] = [];
  #held: Held | undefined;
  readonly #echoes = new Map<string, { readonly info: NodeInfo; readonly at: number }>();

  constructor(disk: SimDisk, scheduler: Scheduler, random: Random) {
    super(disk, scheduler, random);
    this.#statements = this.#answers();
  }

  get now(): number {
    return this.scheduler.now + this.clockMs;
  }

  /** Fails over after `ms` to a replica that lacks the last `commits`. Returns how many it lacks. */
  async failOver(commits: number, ms: number): Promise<number> {
    this.up = false;
    this.start += 1;
    const lost = this.#undo.splice(Math.max(0, this.#undo.length - commits));
    const rows = this.disk.rows.clone();
    for (const { writer, writes } of lost.reverse()) {
      this.#writer = writer;
      for (const { key, value } of writes) {
        if (value === undefined) rows.delete(key);
        else rows.set(key, value);
      }
    }
    if (lost.length > 0) this.disk.restore({ rows, fence: 0 });
    await this.scheduler.sleep(ms);
    this.up = true;
    return lost.length;
  }

  async open({ node, id, process, env, lost }: Opening): Promise<Opened> {
    const { clock, timers } = env;
    const connect = () => new SimConnection(this, node, process, this.scheduler);
    const engine = new PostgresqlEngine(
      { writing: connect(), reading: [connect()] },
      { table: TABLE, time: { now: clock.monotonic, sleep: timers.sleep }, lost },
    );
    return { storage: sharedStorage(engine, env), leaser: leaserOf(connect(), id, { clock, timers }) };
  }

  async answer(asked: string, values: readonly Parameter[]): Promise<readonly Row[]> {
    const answers = this.#statements.get(asked);
    if (answers === undefined) throw new Error(`the simulated database does not know: ${asked}`);
    return answers(values);
  }

  /** Tries to acquire the lease, which is a table row. */
  take(identity: string, info: NodeInfo, process: string): boolean {
    this.#mustWrite();
    const held = this.#held;
    if (held !== undefined && held.until >= this.now && !held.identity.startsWith(process)) return false;
    this.#held = { identity, info, until: this.now + LEASE_MS };
    return true;
  }

  renew(identity: string): boolean {
    this.#mustWrite();
    if (this.#held?.identity !== identity) return false;
    this.#held.until = this.now + LEASE_MS;
    return true;
  }

  release(identity: string): void {
    this.#mustWrite();
    if (this.#held?.identity === identity) this.#held = undefined;
  }

  holder(): NodeInfo | undefined {
    return this.#held !== undefined && this.#held.until >= this.now ? this.#held.info : undefined;
  }

  echo(info: NodeInfo): void {
    this.#mustWrite();
    this.#echoes.set(info.id, { info, at: this.now });
  }

  members(): Awaited<ReturnType<Leaser['members']>> {
    const active = this.holder()?.id;
    return [...this.#echoes.values()].map(({ info, at }) => ({
      ...info,
      active: info.id === active,
      lastEchoAgoMs: this.now - at,
    }));
  }

  #mustWrite(): void {
    if (this.readOnly)
      throw new DatabaseProblem('refused', 'cannot execute in a read-only transaction', '25006');
  }

  #answers(): ReadonlyMap<string, (values: readonly Parameter[]) => Promise<readonly Row[]>> {
    const statements = statementsFor(TABLE);
    const answers = new Map<string, (values: readonly Parameter[]) => Promise<readonly Row[]>>();
    const when = (asked: string, does: (values: readonly Parameter[]) => Promise<readonly Row[]>) =>
      answers.set(asked, does);
    const row = (): readonly Row[] => (this.#writer === undefined ? [] : [[this.#writer]]);
    when(statements.writer, async () => row());
    when(statements.confirm, () => this.#locked(async () => row()));
    when(statements.makeWriter, ([first]) =>
      this.#locked(async () => {
        this.#writer ??= first as Buffer;
        return [];
      }),
    );
    when(statements.takeOver, ([before, after]) =>
      this.#locked(async () => ((await this.#write(before, after, [])) ? [[true]] : [])),
    );
    when(statements.commit, ([before, after, deleted, keys, values]) =>
      this.#locked(async () => {
        const contents = itemsOf(values);
        const kept = itemsOf(keys).map((key, i) => ({ key: text(key), value: contents[i] }));
        const gone = itemsOf(deleted).map((key) => ({ key: text(key), value: undefined }));
        return [[(await this.#write(before, after, [...gone, ...kept])) ? 1 : 0]];
      }),
    );
    when(statements.get, async ([keys]) =>
      itemsOf(keys).flatMap((bytes) => {
        const key = text(bytes);
        const value = this.disk.rows.get(key);
        return value === undefined ? [] : [[key, Buffer.from(value)]];
      }),
    );
    for (const bits of [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15]) {
      const [ends, reverse, keysOnly, bounded] = [1, 2, 4, 8].map((bit) => (bits & bit) !== 0) as [
        boolean,
        boolean,
        boolean,
        boolean,
      ];
      when(statements.range({ ends, reverse, keysOnly, bounded }), async ([from, limit, ...rest]) => {
        const to = ends ? String(rest.shift()) : undefined;
        const found = entriesIn(this.disk.rows, {
          from: String(from),
          limit: Number(limit),
          reverse,
          keysOnly,
          ...(to !== undefined && { to }),
          ...(bounded && { bytesMax: Number(rest.shift()) }),
        });
        return found.map(({ key, value }) => (keysOnly ? [key] : [key, Buffer.from(value)]));
      });
    }
    return answers;
  }

  /** Runs `work` under the lock on the writer's row. */
  #locked<T>(work: () => Promise<T>): Promise<T> {
    const { start } = this;
    return this.#row.run(() => {
      if (start !== this.start) throw new DatabaseProblem('lost', 'the server closed the connection');
      this.#mustWrite();
      return work();
    });
  }

  /** Writes if the row is still `before`, and returns whether it was. */
  async #write(
    before: Parameter | undefined,
    after: Parameter | undefined,
    writes: readonly Write[],
  ): Promise<boolean> {
    if (this.#writer === undefined || !this.#writer.equals(before as Buffer)) return false;
    const { start } = this;
    await this.scheduler.sleep(this.disk.commitTime());
    if (start !== this.start) throw new DatabaseProblem('lost', 'the server closed the connection');
    const were = writes.map(({ key }) => ({ key, value: this.disk.rows.get(key) }));
    this.#undo.push({ writer: this.#writer, writes: were });
    if (this.#undo.length > UNDO_MAX) this.#undo.shift();
    this.#writer = after as Buffer;
    if (writes.length > 0) this.disk.store(writes);
    return true;
  }
}

/** One node's connection to the database. It reconnects after a loss. */
class SimConnection implements EngineConnection {
  readonly database: SimDatabase;
  readonly #node: string;
  readonly #process: Process;
  readonly #scheduler: Scheduler;
  #opened: (ask: RunQuery) => Promise<void> = async () => undefined;
  #session: Promise<string> | undefined;

  constructor(database: SimDatabase, node: string, process: Process, scheduler: Scheduler) {
    this.database = database;
    this.#node = node;
    this.#process = process;
    this.#scheduler = scheduler;
  }

  onOpen(opened: (ask: RunQuery) => Promise<void>): void {
    this.#opened = opened;
  }

  run(asked: string, values: readonly Parameter[], msMax: number): Promise<readonly Row[]> {
    return this.do(() => this.database.answer(asked, values), msMax);
  }

  async close(): Promise<void> {
    this.#session = undefined;
  }

  /** Runs `work` at the database. Rejects with DatabaseProblem, and drops the connection after `msMax`. */
  async do<T>(work: () => T | Promise<T>, msMax: number): Promise<T> {
    if (this.#session === undefined) {
      const opening = this.#open();
      this.#session = opening;
      opening.catch(() => {
        if (this.#session === opening) this.#session = undefined;
      });
    }
    const session = this.#session;
    const id = await session;
    try {
      return await this.#trip(id, work, msMax);
    } catch (error) {
      const isLost = error instanceof DatabaseProblem && error.kind === 'lost';
      if (isLost && this.#session === session) this.#session = undefined;
      throw error;
    }
  }

  async #open(): Promise<string> {
    const id = await this.#trip(undefined, () => this.database.session(this.#node), CONNECT_MS_MAX);
    await this.#opened((asked, values) =>
      this.#trip(id, () => this.database.answer(asked, values), CONNECT_MS_MAX),
    );
    return id;
  }

  /** One round trip. If it fails without a session, nothing was sent to the database. */
  #trip<T>(session: string | undefined, work: () => T | Promise<T>, msMax: number): Promise<T> {
    const { database } = this;
    const kind = session === undefined ? 'unreached' : 'lost';
    return new Promise((resolve, reject) => {
      const fail = (why: string) => reject(new DatabaseProblem(kind, why));
      let givenUp = false;
      const timer = this.#process.after(msMax, () => {
        givenUp = true;
        fail('no answer in time');
      });
      const back = (act: () => void) =>
        database.travel(this.#node, () =>
          this.#process.deliver(() => {
            this.#scheduler.cancel(timer);
            act();
          }),
        );
      const isThere = () =>
        database.up && (session === undefined || session === database.session(this.#node));
      database.travel(this.#node, () => {
        if (givenUp && !database.arrivesAfterTimeout()) return;
        if (!isThere()) return back(() => fail('the connection was reset'));
        Promise.resolve()
          .then(work)
          .then(
            (done) => back(() => (isThere() ? resolve(done) : fail('the connection was reset'))),
            (error: unknown) => back(() => reject(error)),
          );
      });
    });
  }
}

/** Returns one process's client of the lease in the database. */
function leaserOf(
  connection: SimConnection,
  id: string,
  { clock, timers }: { readonly clock: Clock; readonly timers: Timers },
): Leaser {
  const { database } = connection;
  let leases = 0;
  const ask = <T>(work: () => T, msMax = LEASE_ASK_MS_MAX): Promise<T> =>
    connection.do(work, msMax).catch((error: unknown) => {
      throw new Fault(`the database gave no answer about the lease: ${error}`);
    });
  const leaseFrom = (identity: string, won: number): Lease => {
    let until = won + LEASE_MS;
    let ended = false;
    return {
      until: () => (ended ? Number.NEGATIVE_INFINITY : until),
      async renew() {
        for (let first = true; !ended && (first || clock.monotonic() < until); first = false) {
          const asked = clock.monotonic();
          const renewed = await ask(() => database.renew(identity), LEASE_TRY_MS_MAX).catch(() => undefined);
          if (renewed === undefined) {
            await timers.sleep(PAUSE_MS);
            continue;
          }
          if (renewed) until = asked + LEASE_MS;
          else ended = true;
          return renewed;
        }
        return false;
      },
      async release() {
        if (ended) return;
        ended = true;
        await ask(() => database.release(identity));
      },
    };
  };
  return {
    async acquire(info) {
      leases += 1;
      const identity = `${id}/${leases}`;
      const asked = clock.monotonic();
      const won = await ask(() => database.take(identity, info, `${id}/`));
      return won ? leaseFrom(identity, asked) : undefined;
    },
    holder: () => ask(() => database.holder()),
    echo: (info) => ask(() => database.echo(info)),
    members: () => ask(() => database.members()),
  };
}

/** The items of an array as the engine sends it. */
function itemsOf(parameter: Parameter | undefined): readonly Bytes[] {
  const array = parameter as Buffer;
  const items: Bytes[] = [];
  if (array.readInt32BE(0) === 0) return items;
  const count = array.readInt32BE(12);
  for (let at = 20; items.length < count;) {
    const length = array.readInt32BE(at);
    items.push(new Uint8Array(array.subarray(at + 4, at + 4 + length)));
    at += 4 + length;
  }
  return items;
}
