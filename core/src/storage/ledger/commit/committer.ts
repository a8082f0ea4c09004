/**
 * Group commit: one engine commit for all transactions that are waiting when it begins. They are validated in order, each against
 * everything committed since its reads, including the earlier transactions of its group. The accepted ones are collected in a
 * draft, which is then stored. Writes below `own/` are not replicated, and are in no WAL entry. The inbox holds WAL entries that
 * a secondary has received but not yet applied.
 */

import { assert } from '../../../base/assert.ts';
import { toHex } from '../../../base/bytes.ts';
import type { Clock } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { GROUP_COMMIT_TRANSACTIONS_MAX, RECORD_BYTES_MAX, RECORD_OPS_MAX } from '../../../base/limits.ts';
import { LARGE_BYTES, paceOf, type Steps } from '../../../base/pace.ts';
import { Fault, Refusal } from '../../../base/refusal.ts';
import type { Draft } from '../draft.ts';
import { EPOCHS_KEY, encodeEpochs, nextEpoch } from '../epochs.ts';
import { encodeLogRow, keyClassOf } from '../layout/rows.ts';
import { type CommitResult, Conflict, type Epoch, type Inbox, type Op } from '../ledger.ts';
import { DamagedPage } from '../pages/pages.ts';
import type { StateMachine } from '../state-machine.ts';
import { encodeRecord, opBytesMax } from '../wal/record.ts';
import { CommitDelay } from './commit-delay.ts';
import type { Transaction } from './transaction.ts';

/** Ops of a large WAL entry that are added to the draft before yielding: about 3 ms. */
const STEP_OPS = 64;
/** A Raft member holds several copies of a group until the log has it, and the log takes it in small parts anyway. */
const MEMBER_GROUP_BYTES_MAX: number = 2 * 1024 * 1024;

type Waiting = {
  readonly transaction: Transaction;
  /** The epoch that this transaction's WAL entry opens. */
  readonly epoch: Epoch | undefined;
  readonly passesFreeze: boolean;
  readonly resolve: (result: CommitResult) => void;
  readonly reject: (error: unknown) => void;
};

export class Committer {
  onFreeze: (() => void) | undefined;
  /** Gives the time of each WAL entry. */
  clock: Clock;
  readonly #machine: StateMachine;
  readonly #inbox: Inbox | undefined;
  readonly #commitDelay: CommitDelay | undefined;
  #queue: Waiting[] = [];
  #draining = false;
  #frozen: Error | undefined;

  constructor(machine: StateMachine, inbox: Inbox | undefined) {
    this.clock = machine.env.clock;
    this.#inbox = inbox;
    this.#machine = machine;
    this.#commitDelay = machine.membership && new CommitDelay(machine.env);
  }

  /**
   * Queues `transaction`, and resolves when it is durable. With `epoch`, its WAL entry opens that epoch. With `passesFreeze`, it
   * commits even after `freeze`.
   */
  commit(
    transaction: Transaction,
    epoch?: Epoch,
    passesFreeze: boolean = epoch !== undefined,
  ): Promise<CommitResult> {
    assert(transaction.machine === this.#machine, 'commit: the transaction is of another ledger');
    return new Promise((resolve, reject) => {
      this.#queue.push({ transaction, epoch, passesFreeze, resolve, reject });
      this.#commitDelay?.arrived(this.#queue.length);
      if (!this.#draining) void this.#drain();
    });
  }

  /** Makes transactions with replicated writes fail with `reason` from now on. Resolves when none is in progress. */
  freeze(reason: Error): Promise<void> {
    this.#frozen = reason;
    this.onFreeze?.();
    return this.#machine.settled();
  }

  /** Ends a `freeze`. */
  resume(): void {
    this.#frozen = undefined;
  }

  frozen(): boolean {
    return this.#frozen !== undefined;
  }

  async #drain(): Promise<void> {
    this.#draining = true;
    while (this.#queue.length > 0) {
      try {
        await this.#machine.exclusive(() => this.#commitGroup());
      } catch (error) {
        // The group's transactions have been rejected. If the ledger can no longer write, the waiting ones get the same error.
        if (this.#machine.failure !== undefined) this.#rejectAll(error);
      }
    }
    this.#draining = false;
  }

  async #commitGroup(): Promise<void> {
    const gathered = this.#commitDelay?.wait(this.#queue.length);
    if (gathered !== undefined) await gathered;
    const { clock } = this.#machine.env;
    const begun = clock.monotonic();
    const draft = this.#machine.draft();
    const accepted: { readonly waiting: Waiting; readonly result: CommitResult }[] = [];
    const refused: { readonly waiting: Waiting; readonly error: unknown }[] = [];
    const pace = paceOf(this.#machine.env, begun);
    let dequeued = 0;
    while (dequeued < this.#queue.length && accepted.length < GROUP_COMMIT_TRANSACTIONS_MAX) {
      const waiting = this.#queue[dequeued] as Waiting;
      if (accepted.length > 0 && !this.#fits(waiting, draft)) break;
      dequeued += 1;
      try {
        // Not `runPaced`: a small transaction never yields, and is added without an await.
        const steps = this.#addToDraft(waiting, draft);
        let step = steps.next();
        for (; !step.done; step = steps.next()) await pace();
        accepted.push({ waiting, result: step.value });
      } catch (error) {
        refused.push({ waiting, error });
        if (!(error instanceof DamagedPage)) continue;
        // A part of this transaction may be in the draft.
        for (const before of accepted.splice(0)) refused.push({ waiting: before.waiting, error });
        break;
      }
    }
    this.#queue = this.#queue.slice(dequeued);
    // Wait for a larger group next time only if this one emptied the queue and had no refusals. Otherwise it would not fit, or
    // would only have more conflicts.
    const mayGrow = this.#queue.length === 0 && refused.length === 0;
    try {
      if (accepted.length > 0 && draft.entries.size > 0) await this.#machine.write(draft, 'noted');
      if (mayGrow) this.#commitDelay?.committed(dequeued + this.#queue.length, clock.monotonic() - begun);
      for (const { waiting, result } of accepted) waiting.resolve(result);
    } catch (error) {
      for (const { waiting } of accepted) waiting.reject(error);
      throw error;
    } finally {
      // Rejected only now, because a transaction that conflicts with its own group would otherwise retry too early.
      for (const { waiting, error } of refused) waiting.reject(error);
    }
  }

  /** Adds one transaction to the draft. Any error except DamagedPage is thrown before the draft changes. */
  *#addToDraft({ transaction, epoch, passesFreeze }: Waiting, draft: Draft): Steps<CommitResult> {
    const machine = this.#machine;
    const writes = [...transaction.writes];
    const own: typeof writes = [];
    const replicated: typeof writes = [];
    let examined = 0;
    for (const write of writes) {
      const [key, value] = write;
      if (keyClassOf(key) === 'own') own.push(write);
      else if (value !== undefined || draft.has(key)) replicated.push(write);
      if (++examined % STEP_OPS === 0) yield;
    }
    assert(!transaction.writes.has(EPOCHS_KEY), 'only openEpoch writes the history of epochs');
    if (transaction.conflicts()) throw new Conflict('something that was read has changed');
    assertSize(writes, own.length);
    if (replicated.length > 0 || epoch !== undefined) {
      if (this.#frozen !== undefined && !passesFreeze) throw this.#frozen;
      if (machine.content.repairing) throw new Refusal(503, 'the data of this cluster is being synchronized');
      if (this.#inbox?.lastIndex !== undefined)
        throw new Refusal(503, 'this cluster has yet to apply WAL entries of its primary');
    }
    if (epoch !== undefined) assertFollows(epoch, draft);
    // Nothing to write. Take no sequence number: without an engine commit, it would make all later reads count as changed.
    if (own.length + replicated.length === 0 && epoch === undefined) {
      return { position: draft.position, appended: false };
    }
    const sequence = machine.nextSequence();
    for (const [key, value] of own) draft.write(key, value);
    const opened = epoch ?? (replicated.length > 0 ? this.#firstEpoch(draft) : undefined);
    if (opened !== undefined) replicated.push([EPOCHS_KEY, encodeEpochs([...draft.epochs, opened])]);
    if (replicated.length > 0) yield* this.#append(replicated, draft);
    for (const [key] of [...own, ...replicated]) machine.recent.note(sequence, key);
    return { position: draft.position, appended: replicated.length > 0 };
  }

  *#append(writes: readonly (readonly [string, Op['value']])[], draft: Draft): Steps<void> {
    const { index, hash } = draft.position;
    const ops: Op[] = [];
    for (const [key, value] of writes) {
      ops.push({ key, value, was: draft.write(key, value) });
      if (ops.length % STEP_OPS === 0 || (value?.length ?? 0) >= LARGE_BYTES) yield;
    }
    const epoch = draft.epochs.at(-1);
    assert(epoch !== undefined, 'commit: no epoch is open');
    const record = {
      epoch: { counter: epoch.counter, id: epoch.id },
      index: index + 1,
      time: this.clock.now(),
      previousHash: hash,
      ops,
    };
    const bytes = encodeRecord(record);
    const isLarge = ops.length > STEP_OPS || bytes.length > LARGE_BYTES;
    if (isLarge) yield;
    const digest = this.#machine.sha256(bytes);
    const encoded = { index: record.index, hash: toHex(digest), bytes };
    draft.advance({ encoded, record, row: encodeLogRow(bytes, digest) });
    if (isLarge) yield;
  }

  /** A ledger's first WAL entry opens its first epoch, unless the caller does so. */
  #firstEpoch(draft: Draft): Epoch | undefined {
    if (draft.epochs.length > 0) return undefined;
    const { entropy, clock } = this.#machine.env;
    return nextEpoch([], draft.position, uuid(entropy), { entropy, now: clock.now() });
  }

  #fits({ transaction }: Waiting, draft: Draft): boolean {
    const { engine, membership } = this.#machine;
    const limits = membership ? { ...engine.limits, batchBytesMax: MEMBER_GROUP_BYTES_MAX } : engine.limits;
    return draft.hasCapacity(limits, transaction.writes.size, bytesMaxOf([...transaction.writes]));
  }

  #rejectAll(error: unknown): void {
    const queue = this.#queue;
    this.#queue = [];
    for (const waiting of queue) waiting.reject(error);
  }
}

function bytesMaxOf(writes: readonly (readonly [string, Op['value']])[]): number {
  return writes.reduce((sum, [key, value]) => sum + opBytesMax({ key, value }), 0);
}

/** Entries below `own/` count separately: they are in no WAL entry, and the barrier adds its count of encryptions to some commits. */
function assertSize(writes: readonly (readonly [string, Op['value']])[], own: number): void {
  if (Math.max(own, writes.length - own) > RECORD_OPS_MAX)
    throw new Refusal(413, 'the request writes too many entries');
  if (bytesMaxOf(writes) > RECORD_BYTES_MAX) throw new Refusal(413, 'the request writes too many bytes');
}

function assertFollows(epoch: Epoch, draft: Draft): void {
  const { index, hash } = draft.position;
  if (epoch.fromIndex !== index + 1 || epoch.fromHash !== hash) {
    throw new Conflict('the head has moved since the epoch was made');
  }
  const last = draft.epochs.at(-1)?.counter ?? 0;
  if (epoch.counter <= last) throw new Fault(`epoch ${epoch.counter} is not above epoch ${last}`);
}
