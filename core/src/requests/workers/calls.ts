/**
 * The calls between the writer (the main thread, which commits) and a request worker. Arguments and results are plain data. The
 * change ring is a shared buffer of the keys that the writer changes. A worker's grant is its time-limited permission to send
 * responses without asking the writer.
 */

import type { Attempt } from '../../backends/auth/lockout/lockout.ts';
import type { Bytes } from '../../base/bytes.ts';
import type { Relayed } from '../../model/audit/broker.ts';
import type { EpochStart } from '../../model/logical/context.ts';
import type { Json } from '../../model/logical/request.ts';
import type { DrMode } from '../../replication/control.ts';
import type { DurabilityDemand } from '../../replication/dr/safety/write-guard.ts';
import type { Key, Range } from '../../storage/engine/engine.ts';
import type { ReadRange } from '../../storage/ledger/commit/recent-writes.ts';
import type { Head } from '../../storage/ledger/ledger.ts';
import type { SharedIndex } from '../../storage/ledger/pages/shared-index.ts';
import type { Core, CoreConfig } from '../kernel/core.ts';
import type { NewLease } from '../kernel/quotas/lease-quotas.ts';
import type { Charge } from '../kernel/quotas/rate-counts.ts';
import type { RateDecision } from '../kernel/quotas/rate-limits.ts';
import type { RingMark } from './change-ring.ts';
import type { Channel } from './channel.ts';

/** The keys and settings that stay constant during a worker's session. The writer begins a new session when any of them changes. */
export type SessionFacts = {
  /** In shared memory, so that no message holds a copy that cannot be wiped. */
  readonly rootKey: Bytes;
  readonly node: 'active' | 'standby';
  /** Where the worker begins to read the change ring. */
  readonly start: RingMark;
  /** Whether the storage may be ahead of this node, as on a standby node with shared storage. */
  readonly trailsStorage: boolean;
  readonly config: CoreConfig;
  readonly entryBytesMax: number | undefined;
  readonly identity: ReturnType<Core['identity']>;
  readonly head: Head;
  readonly epochs: readonly EpochStart[];
  readonly drMode: DrMode;
  /** Whether every write needs the write lease or the confirmation of DR secondaries. */
  readonly guardsAll: boolean;
  readonly isSemiSynchronous: boolean;
  readonly performanceMode: ReturnType<Core['replication']['performance']['mode']>;
  readonly setId: string;
  /** Whether a failed commit ends this node's leadership. */
  readonly hasLeaderLease: boolean;
};

/** Writes with their values in one buffer. A length of -1 is a deletion. */
export type PackedWrites = readonly [keys: readonly Key[], lengths: readonly number[], values: Bytes];

/** The calls that a worker makes to the writer. */
export type WriterCalls = {
  /** Opens a session. Rejects with NeedsWriter unless `session` is the current one. */
  open(session: number): Promise<SessionFacts>;
  /** Renews the grant, or withdraws it. */
  renew(): Promise<void>;
  get(key: Key): Promise<Bytes | undefined>;
  /**
   * Returns the pages of the Merkle index, if the writer can share them. The worker then fetches rows with `getUnchecked`, and
   * verifies them itself.
   */
  sharedIndex(): Promise<SharedIndex | undefined>;
  getUnchecked(key: Key): Promise<Bytes | undefined>;
  /** The keys of `range`, as a transaction with `writes` sees them. */
  keys(range: Range, writes: PackedWrites): Promise<readonly Key[]>;
  /**
   * Validates and commits a transaction whose reads are valid as of commit number `sequence`. Only a Fault leaves the outcome
   * unknown.
   */
  commit(
    sequence: number,
    reads: readonly Key[],
    ranges: readonly ReadRange[],
    ...writes: PackedWrites
  ): Promise<void>;
  /** Resolves when the commit that is in progress has ended. */
  settled(): Promise<void>;
  /** For a worker whose grant has lapsed: rejects as the writer would before sending its own response. */
  confirmServing(path: string, hasCommitted: boolean): Promise<void>;
  /**
   * On a standby node: catches up with the active node for `cohort.reads` requests. Afterwards the ring has every change that
   * this has brought.
   */
  catchUp(cohort: { readonly reads: number }): Promise<void>;
  /** On a standby node: rejects if one of these storage keys may hold key material that the DR secondaries have not confirmed. */
  confirmRead(read: readonly Key[]): Promise<void>;
  /** With `trailsStorage`: resolves when the ring has every change that `keys` has shown. */
  follow(): Promise<void>;
  /** The value of X-Vault-Index for a write that has ended. */
  indexHeader(): Promise<string | undefined>;
  /** Writes lines to an audit device, and reports which of them it accepted. */
  audit(deviceUuid: string, lines: readonly string[]): Promise<Relayed>;
  countRequest(charges: readonly Charge[]): Promise<RateDecision>;
  /** Checks that the lease count quotas have free capacity, for leases that use none, such as batch tokens. */
  checkLeases(leases: readonly NewLease[], path: string): Promise<void>;
  hasFailedLogins(attempt: Attempt): Promise<boolean>;
  /** This call and the next forward to `WriteGuard`, which enforces write durability. */
  admit(demands: readonly DurabilityDemand[]): Promise<void>;
  confirm(demands: readonly DurabilityDemand[], isRepeatable?: boolean): Promise<string | undefined>;
  /**
   * Waits until the DR secondaries have confirmed any new key material among these storage keys. `unprotected` names what they
   * have not confirmed, without waiting.
   */
  beforeUse(read: readonly Key[], demand: DurabilityDemand): Promise<void>;
  unprotected(read: readonly Key[]): Promise<readonly string[]>;
};

/** The calls that the writer makes to a worker. */
export type WorkerCalls = {
  /** The first call. `inFlight` is this worker's own counter. */
  attach(state: SharedArrayBuffer, ring: SharedArrayBuffer, inFlight: SharedArrayBuffer): Promise<void>;
  /** Resolves when the worker's requests have ended, and it holds no key and no plaintext. */
  release(): Promise<void>;
  /** As sys/in-flight-req shows them. */
  inFlight(): Promise<Json>;
};

export type ToWriter = Pick<Channel<WorkerCalls, WriterCalls>, 'call' | 'nextMessage'>;

export function packWrites(writes: Iterable<readonly [Key, Bytes | undefined]>): PackedWrites {
  const all = [...writes];
  const values = new Uint8Array(all.reduce((bytes, [, value]) => bytes + (value?.length ?? 0), 0));
  let at = 0;
  for (const [, value] of all) {
    if (value === undefined) continue;
    values.set(value, at);
    at += value.length;
  }
  return [all.map(([key]) => key), all.map(([, value]) => value?.length ?? -1), values];
}

export function unpackWrites(
  [keys, lengths, values]: PackedWrites,
  into: { put(key: Key, value: Bytes): void; delete(key: Key): void },
): void {
  let at = 0;
  for (const [n, key] of keys.entries()) {
    const length = lengths[n] ?? -1;
    if (length < 0) into.delete(key);
    else into.put(key, values.subarray(at, at + length));
    at += Math.max(length, 0);
  }
}
