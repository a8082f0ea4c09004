/**
 * The `Core` of a request worker: its own barrier, caches and audit broker, and calls for the state that the writer (the main
 * thread) owns. The grant is the worker's time-limited permission to serve.
 *
 * Invariant: whatever is not given here throws NeedsWriter. So code that accesses other state of the node hands its request over,
 * and never runs on a copy.
 */
import { createLockout, type Lockout } from '../../backends/auth/lockout/lockout.ts';
import type { Env, Log } from '../../base/env.ts';
import { Memory } from '../../base/memory.ts';
import { partial } from '../../base/partial.ts';
import { Fault, NotActive, needsWriter } from '../../base/refusal.ts';
import type { Relayed } from '../../model/audit/broker.ts';
import { NoShareLeft } from '../../model/audit/device.ts';
import { type AuditBrokerDeps, createAuditBroker } from '../../model/audit/devices.ts';
import type { Backend } from '../../model/logical/backend.ts';
import type { Mounts } from '../../model/logical/instance.ts';
import { mayBeKeyMaterial } from '../../replication/dr/keys/material.ts';
import { createBarrier } from '../../storage/barrier/aes-gcm-barrier.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import type { Store } from '../../storage/barrier/store.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import type { Core } from '../kernel/core.ts';
import type { SessionFacts, ToWriter } from './calls.ts';
import type { SharedState } from './shared-state.ts';
import type { WorkerLedger } from './worker-ledger.ts';

export type WorkerCoreDeps = {
  readonly env: Env;
  readonly backends: readonly Backend[];
  readonly loadRegex?: AuditBrokerDeps['loadRegex'];
  readonly writer: ToWriter;
  readonly state: SharedState;
  readonly facts: SessionFacts;
  readonly ledger: WorkerLedger;
  mounts(): Mounts;
  /** Reads the writer's latest changes, and returns whether the keys and settings in `facts` are still valid. */
  isCurrent(): boolean;
};

type Replication = Core['replication'];

/** After this many conflicts the writer takes over: only there can a transaction run alone. */
const ATTEMPTS_MAX = 3;

/** The writer's broker has the same devices, and logs what happens to them. */
const NO_LOG: Log = { write: () => undefined, named: () => NO_LOG };

/** Creates the worker's core, with a sealed barrier. */
export function createWorkerCore(deps: WorkerCoreDeps): Core {
  const { backends, writer, state, facts, ledger } = deps;
  const env = envOf(deps);
  const barrier = barrierOf(deps, env);
  const relay = new AuditRelay(writer, () => ledger.follow());
  const audit = createAuditBroker({
    env: { ...env, log: NO_LOG },
    store: barrier,
    loadRegex: deps.loadRegex,
    openDevice: needsWriter,
    openLocalRecord: undefined,
    relay: (deviceUuid, line) => relay.write(deviceUuid, line),
  });
  return withWriterFallback<Core>({
    env,
    config: facts.config,
    store: withFewAttempts(barrier),
    barrier,
    audit,
    backends,
    replication: replicationOf(deps),
    lockout: lockoutOf(writer, env),
    leaseQuotas: leaseQuotasOf(writer),
    memory: new Memory(),
    get mounts() {
      return deps.mounts();
    },
    ha: withWriterFallback<Core['ha']>({
      confirmLease: () => (state.isGranted(env.clock) ? undefined : writer.call('confirmServing', '', true)),
      commitFailure: (failure) => (facts.hasLeaderLease ? new NotActive() : failure),
    }),
    epochs: () => facts.epochs,
    identity: () => facts.identity,
    nodeState: () => facts.node,
    knownRole: () => undefined,
    servesReads: () => facts.node === 'standby',
  });
}

/** Builds a `T` from some of its properties. Reading any other throws NeedsWriter. */
export function withWriterFallback<T extends object>(properties: Partial<T>): T {
  return partial(properties, needsWriter);
}

/**
 * Builds the worker's `Env`. Its wall clock is never behind the writer's, so a system time that is set back revives no token here
 * either (R26).
 */
function envOf({ env, facts, state }: WorkerCoreDeps): Env {
  const { clock } = env;
  const { entryBytesMax } = facts;
  const now = () => Math.max(clock.now(), Math.floor(clock.monotonic() + state.get('clockOffset')));
  return {
    ...env,
    clock: {
      now,
      monotonic: () => clock.monotonic(),
      stepBack: () => [
        { offsetMs: state.get('stepBackOffset'), until: state.get('stepBackUntil') },
        { offsetMs: state.get('stepBackOffsetMax'), until: Number.POSITIVE_INFINITY },
      ],
    },
    ...(entryBytesMax !== undefined && { entryBytesMax }),
  };
}

function barrierOf({ ledger, state, backends }: WorkerCoreDeps, env: Env): BarrierControl {
  const barrier = createBarrier(
    withWriterFallback<Ledger>({
      head: () => ledger.head(),
      begin: () => ledger.begin(),
      validate: (transaction) => ledger.validate(transaction),
      commit: (transaction) => ledger.commit(transaction),
      // The barrier asks only whether the ledger has failed. Then the writer has withdrawn the grant.
      advanced: async () => undefined,
      // The barrier needs no WAL entries.
      onChange: (listener) => ledger.onChange((keys, head) => listener(keys, head, [])),
      onReplace: (listener) => ledger.onReplace(listener),
    }),
    env,
    () => state.countEncryption(),
  );
  // The writer must store new key material itself, so that it tracks its confirmation by the DR secondaries (R34).
  barrier.watchCommits((_, writes) => {
    for (const [key, value] of writes)
      if (value !== undefined && mayBeKeyMaterial(backends, key)) needsWriter();
    return undefined;
  });
  return barrier;
}

function withFewAttempts(store: Store): Store {
  function limited<A, T>(work: (tx: A) => Promise<T>): (tx: A) => Promise<T> {
    let attempts = 0;
    return (tx) => (++attempts > ATTEMPTS_MAX ? needsWriter() : work(tx));
  }
  return {
    transact: (work, beforeEffect) => store.transact(limited(work), beforeEffect),
    read: (work) => store.read(limited(work)),
  };
}

function replicationOf({ writer, state, facts, backends, isCurrent }: WorkerCoreDeps): Replication {
  const material = (keys: readonly string[] = []) => keys.filter((key) => mayBeKeyMaterial(backends, key));
  return withWriterFallback<Replication>({
    // The grant ends before any of these three changes.
    fenced: () => false,
    settled: () => undefined,
    isOutOfService: () => false,
    drMode: () => facts.drMode,
    performance: withWriterFallback<Replication['performance']>({
      mode: () => facts.performanceMode,
      setId: () => facts.setId,
      // The session ends before the data becomes partial.
      isPartial: () => (isCurrent() ? false : needsWriter()),
      // As on a standby node, the stored progress substitutes for that of the running role.
      roles: withWriterFallback<Replication['performance']['roles']>({ running: () => undefined }),
    }),
    guard: withWriterFallback<Replication['guard']>({
      guardsAll: facts.guardsAll,
      isSemiSynchronous: facts.isSemiSynchronous,
      // The grant of the workers ends with the write lease.
      guardsReads: false,
      admit: (demands) => writer.call('admit', demands),
      confirm: (demands, isRepeatable) => writer.call('confirm', demands, isRepeatable),
    }),
    keys: withWriterFallback<Replication['keys']>({
      get isIdle() {
        return state.get('hasUnconfirmedKeys') === 0;
      },
      // A worker writes no key material.
      afterWrite: async () => undefined,
      async beforeUse(read, demand) {
        const keys = material(read);
        if (keys.length > 0) await writer.call('beforeUse', keys, demand);
      },
      async unprotectedAmong(read) {
        const keys = material(read);
        return keys.length === 0 ? [] : writer.call('unprotected', keys);
      },
    }),
  });
}

/** Only the writer counts failed logins, so it also gets every login of a user who has any. */
function lockoutOf(writer: ToWriter, env: Env): Lockout {
  const stored = createLockout(env);
  return withWriterFallback<Lockout>({
    isLocked: async (tx, attempt) =>
      (await writer.call('hasFailedLogins', attempt)) ? needsWriter() : stored.isLocked(tx, attempt),
    succeeded: stored.succeeded,
  });
}

/** The writer reserves the leases of a commit itself, so a worker that dies holds none. A batch token has no commit. */
function leaseQuotasOf(writer: ToWriter): Core['leaseQuotas'] {
  return withWriterFallback<Core['leaseQuotas']>({
    async reserve(leases, _before, path) {
      const uncounted = leases.filter(({ isUncounted }) => isUncounted);
      if (uncounted.length > 0) await writer.call('checkLeases', uncounted, path);
    },
    release: () => undefined,
  });
}

type Batch = { readonly lines: string[]; readonly isTaken: Promise<Relayed> };

/**
 * Sends a request worker's audit lines to the audit devices of the writer, the main thread. Lines that are queued for the same
 * channel message share one call and one write per device.
 */
class AuditRelay {
  readonly #writer: ToWriter;
  readonly #deviceGone: () => void;
  /** The lines by device. They are in the channel's next message, whose number is `#message`. */
  readonly #batches = new Map<string, Batch>();
  #message = 0;

  /** `deviceGone` is called before a line reports that its device was disabled. */
  constructor(writer: ToWriter, deviceGone: () => void) {
    this.#writer = writer;
    this.#deviceGone = deviceGone;
  }

  /** Writes a line. Returns false if the device is no longer in the table, and rejects if it fails. */
  async write(deviceUuid: string, line: string): Promise<boolean> {
    if (this.#message !== this.#writer.nextMessage) this.#batches.clear();
    this.#message = this.#writer.nextMessage;
    const batch = this.#batches.get(deviceUuid) ?? this.#begin(deviceUuid);
    const at = batch.lines.push(line) - 1;
    const accepted = await batch.isTaken;
    if (typeof accepted === 'boolean') return accepted;
    if (accepted[at] === 'no-share-left') throw new NoShareLeft('no share of the audit device is left');
    if (accepted[at] !== 'written') throw new Fault('the audit device did not take the entry');
    return true;
  }

  #begin(deviceUuid: string): Batch {
    const lines: string[] = [];
    const isTaken = this.#writer.call('audit', deviceUuid, lines).then((accepted) => {
      if (!accepted) this.#deviceGone();
      return accepted;
    });
    const batch = { lines, isTaken };
    this.#batches.set(deviceUuid, batch);
    return batch;
  }
}
