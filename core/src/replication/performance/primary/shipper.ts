/**
 * Everything with data in it that a primary sends to one secondary, in one order.
 *
 * Invariants
 *   -    Nothing outside the secondary's filter is sent. The filter is read after the data, and a mount's entry in a filter is
 *        committed with the mount, so the filter knows every mount that the data belongs to.
 *   -    A check, and the entries of a repair, follow all changes up to the moment at which they were read.
 *   -    Changes, and a restart of the stream, wait for DR (`dr-cover.ts`). All other data follows them.
 *   -    Damaged data serves no repair. If its Merkle index is lost too, nothing is sent.
 */

import { assert } from '../../../base/assert.ts';
import type { Signal } from '../../../base/env.ts';
import { LINK_SILENCE_MS_MAX, RECORD_OPS_MAX, SHIP_BYTES_MAX } from '../../../base/limits.ts';
import { Mutex } from '../../../base/mutex.ts';
import { paceOf } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import {
  ALL_MOUNTS,
  heldMounts,
  intersection,
  type MountSet,
  sameMounts,
} from '../../../model/mounts/mount-set.ts';
import { findFilter } from '../../../model/mounts/paths-filter.ts';
import { SET_KEYRING_KEY, type StoredWrite } from '../../../storage/barrier/barrier.ts';
import { unsupportedInSet } from '../../../storage/ledger/features.ts';
import type { Head, Position, Reading } from '../../../storage/ledger/ledger.ts';
import type { Selection } from '../../../storage/ledger/merkle/partial-index.ts';
import { decodeRecord } from '../../../storage/ledger/wal/record.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import { tooOldText } from '../../link/program.ts';
import { REPLICATION_TEXT } from '../../skeleton/texts.ts';
import { hashAt } from '../../sync/fork.ts';
import type { TrieRequest, TrieResponse } from '../../sync/frames.ts';
import { serveTrieRequest } from '../../sync/server.ts';
import type { PerformanceDeps } from '../deps.ts';
import type { Channel, Frame, Hello, Mark } from '../frames.ts';
import { loadEpochs } from '../rows.ts';
import { selectionOf } from '../selection.ts';
import { historyOf } from '../stranded/history.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';
import { awaitDrCover, awaitService } from './dr-cover.ts';
import type { Source } from './source.ts';

/** Writes of several WAL entries in one frame. The secondary commits a frame at once. */
const BATCH_WRITES_MAX = RECORD_OPS_MAX / 2;

/** What the secondary was last told that it gets. */
type Offer = {
  readonly revision: string | undefined;
  readonly filter: MountSet;
  readonly held: MountSet;
  readonly mounts: MountSet;
  readonly selection: Selection;
};

export class Shipper {
  readonly #deps: PerformanceDeps;
  readonly #ledger: Reading;
  readonly #source: Source;
  readonly #channel: Channel;
  readonly #hello: Hello;
  readonly #signal: Signal;
  readonly #order = new Mutex();
  /** Undefined until the first check, when the WAL does not continue the secondary's position. */
  #through: Position | undefined;
  #offer: Offer | undefined;
  /** The secondary has entries of the current WAL epoch that this cluster has lost, as after a reset to an old disk. */
  #isRolledBack = false;

  constructor(deps: PerformanceDeps, source: Source, channel: Channel, hello: Hello, signal: Signal) {
    this.#deps = deps;
    this.#ledger = deps.barrier.ledger;
    this.#source = source;
    this.#channel = channel;
    this.#hello = hello;
    this.#signal = signal;
  }

  /** Must end before any other method is called. */
  async begin(position: Position | undefined): Promise<void> {
    const ledger = this.#ledger;
    const hash = position && (await hashAt(ledger, position.index));
    const isRetained = position !== undefined && position.index + 1 >= ledger.unbrokenFrom();
    if (isRetained && hash === position.hash) {
      this.#through = position;
      await this.#currentOffer();
      return;
    }
    this.#isRolledBack = isRetained && position.epoch.id === ledger.head().epoch.id;
    while (this.#through === undefined) await this.check();
  }

  /** Sends changes as they are committed, until `signal` is aborted. */
  async stream(signal: Signal): Promise<void> {
    for (;;) {
      await this.#source.lastShared.reached((this.#through?.index ?? 0) + 1, signal);
      await this.#order.run(() => this.#shipUntil(this.#ledger.head()));
    }
  }

  /** Sends the Merkle root under the filter, unless the filter changes meanwhile. */
  async check(): Promise<void> {
    await awaitService(this.#deps, this.#signal);
    // Deriving an index may take long, and must not hold up the changes.
    await this.#snapshot(await this.#order.run(() => this.#currentOffer()));
    await this.#order.run(async () => {
      const offer = await this.#currentOffer();
      const whole = await this.#source.indexOf(offer.held).snapshot();
      const { head, root } = await this.#snapshot(offer);
      const unfilteredRoot = this.#source.lastShared.value <= whole.head.index ? whole.root : undefined;
      if (this.#through === undefined) await this.#restartAt(head);
      else await this.#shipUntil(head);
      if (this.#offer === offer)
        await this.#send({ kind: 'check', ...this.#markAt(head), root, unfilteredRoot });
    });
  }

  async serve(request: TrieRequest): Promise<void> {
    if (request.class !== 'shared') throw new MalformedFrame('only shared entries are replicated');
    if (this.#ledger.integrity.isDamaged) return this.#refuseDamaged();
    const snapshot = await this.#snapshot(await this.#order.run(() => this.#currentOffer()));
    const source = {
      node: (_: unknown, path: string) => snapshot.node(path),
      fetch: (_: unknown, keyHashes: readonly string[]) => this.#ledger.fetch('shared', keyHashes),
    };
    await serveTrieRequest(source, request, (response) => this.#order.run(() => this.#respond(response)));
  }

  async #respond(response: TrieResponse): Promise<void> {
    if (response.kind === 'nodes-answer') return this.#send(response);
    await this.#shipUntil(this.#ledger.head());
    const { selection } = await this.#currentOffer();
    return this.#send({
      ...response,
      entries: response.entries.filter(({ key }) => selection.includes(key)),
    });
  }

  async #refuseDamaged(): Promise<never> {
    await this.#channel.sendWithin(
      { kind: 'refuse', isFinal: false, reason: REPLICATION_TEXT.primaryDamaged },
      LINK_SILENCE_MS_MAX,
    );
    throw new Fault(REPLICATION_TEXT.primaryDamaged);
  }

  async #restartAt(head: Position): Promise<void> {
    // Changes after a restart leave the secondary partially synced until its repair.
    if (this.#ledger.integrity.isDamaged) return this.#refuseDamaged();
    const keyring = await this.#ledger.begin().get(SET_KEYRING_KEY);
    assert(keyring !== undefined, 'a performance primary has a set keyring');
    await awaitDrCover(this.#deps, undefined, this.#ledger.head(), this.#signal);
    const lastCommon = this.#isRolledBack ? this.#source.startIndex : head.index;
    const history = historyOf(await this.#deps.barrier.read(loadEpochs), this.#ledger.epochs(), lastCommon);
    await this.#send({ kind: 'restart', keyring, history });
    this.#through = head;
  }

  async #shipUntil(target: Position): Promise<void> {
    const pace = paceOf(this.#deps.env);
    for (let through = this.#through; through !== undefined && through.index < target.index; ) {
      const isQuiet = this.#source.lastShared.value <= through.index;
      through = isQuiet ? target : await this.#shipBatch(through, target.index);
      this.#through = through;
      await pace();
    }
  }

  /** Sends one frame of the WAL entries after `after`, and returns the position of its last. */
  async #shipBatch(after: Position, indexMax: number): Promise<Position> {
    const records = await this.#ledger.read(after.index + 1, SHIP_BYTES_MAX);
    if (records.length === 0) throw new Fault('the WAL that this secondary needs is no longer retained');
    const { selection } = await this.#currentOffer();
    const writes: StoredWrite[] = [];
    let position = after;
    let lastWrite: Pick<Head, 'index' | 'time'> | undefined;
    for (const { index, hash, bytes } of records) {
      const { epoch, ops, time } = decodeRecord(bytes);
      const passing = ops.filter(({ key }) => selection.includes(key));
      if (index > indexMax || (writes.length > 0 && writes.length + passing.length > BATCH_WRITES_MAX)) break;
      writes.push(...passing);
      position = { epoch, index, hash };
      if (passing.length > 0) lastWrite = { index, time };
    }
    if (lastWrite !== undefined)
      await awaitDrCover(
        this.#deps,
        writes.map(({ key }) => key),
        lastWrite,
        this.#signal,
      );
    await this.#send({ kind: 'changes', ...this.#markAt(position), writes });
    return position;
  }

  /** Reads the filter, and announces it if it has changed. The caller holds the order. */
  async #currentOffer(): Promise<Offer> {
    const { stored, held } = await this.#deps.barrier.read(async (tx) => ({
      stored: await findFilter(tx, this.#hello.secondaryId),
      held: await heldMounts(tx),
    }));
    // The secondary reconnects, and its next session waits.
    if (stored?.undecided?.pause) throw new Fault(PERFORMANCE_TEXT.pausedByPrimary);
    const { mounts: filter = ALL_MOUNTS, revision } = stored ?? {};
    const last = this.#offer;
    const isSame = last !== undefined && sameMounts(last.filter, filter) && sameMounts(last.held, held);
    if (isSame && last.revision === revision) return last;
    const mounts = intersection(filter, held);
    const offer = { revision, filter, held, mounts, selection: selectionOf(mounts) };
    this.#offer = offer;
    await this.#send({ kind: 'mounts', filter, held, stored });
    return offer;
  }

  #snapshot({ mounts }: Offer) {
    return this.#source.indexOf(mounts).snapshot();
  }

  #markAt({ epoch, index, hash }: Position): Mark {
    return { position: { epoch, index, hash }, lastShared: Math.min(index, this.#source.lastShared.value) };
  }

  #send(frame: Frame): Promise<void> {
    // The feature may have come into use since the handshake, and the frame may hold its data.
    const lacking = unsupportedInSet(this.#ledger.features(), this.#hello.features);
    if (lacking.length > 0) return Promise.reject(new Fault(tooOldText('the secondary', lacking)));
    if (this.#ledger.integrity.isIndexLost) return this.#refuseDamaged();
    return this.#channel.sendWithin(frame, LINK_SILENCE_MS_MAX);
  }
}
