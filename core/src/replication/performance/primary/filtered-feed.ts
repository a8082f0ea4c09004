/**
 * All data frames that a performance primary sends to one secondary, in the order of its `Shipper`. *Changes* are the writes that
 * pass the secondary's paths filter. A *check* carries the Merkle root under that filter. A *restart* says that the WAL does not
 * continue the secondary's position, so it needs a Merkle sync. The *offer* is the set of mounts that the secondary is sent:
 * those that pass the filter and that this primary holds.
 *
 * Invariants
 *   -    Nothing outside the secondary's filter is sent. The filter is read after the data, and a mount's entry in a filter is
 *        committed with the mount, so the filter knows every mount that the data belongs to.
 *   -    A check, and the entries of a copy, follow all changes up to the moment at which they were read.
 *   -    Changes, and a restart of the stream, wait for DR (`dr-durability.ts`). All other data follows them.
 *   -    Damaged data serves no copy. If its Merkle index is lost too, nothing is sent.
 */

import { assert } from '../../../base/assert.ts';
import type { Signal } from '../../../base/env.ts';
import { RECORD_OPS_MAX } from '../../../base/limits.ts';
import { Fault } from '../../../base/refusal.ts';
import {
  ALL_MOUNTS,
  heldMounts,
  intersection,
  type MountSet,
  sameMounts,
} from '../../../model/mounts/mount-set.ts';
import { findFilter } from '../../../model/mounts/paths-filter.ts';
import { ROOT_KEYS_KEY, SET_KEYRING_KEY, type StoredWrite } from '../../../storage/barrier/barrier.ts';
import { isSetKey } from '../../../storage/barrier/set-keys.ts';
import { unsupportedInSet } from '../../../storage/ledger/features.ts';
import type { EncodedRecord, Head, Position, Reading } from '../../../storage/ledger/ledger.ts';
import type { Selection } from '../../../storage/ledger/merkle/filtered-index.ts';
import { decodeRecord } from '../../../storage/ledger/wal/record.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import { tooOldText } from '../../link/program.ts';
import { KEY_ENTRIES, rootKeyIdFor } from '../../skeleton/root-key/entries.ts';
import type { Session } from '../../skeleton/session.ts';
import { type Batch, type Feed, locateInWal, Shipper } from '../../skeleton/shipper.ts';
import { REPLICATION_TEXT } from '../../skeleton/texts.ts';
import type { ScanRequest, TrieRequest, TrieResponse } from '../../sync/frames.ts';
import { serveScanRequest, serveTrieRequest } from '../../sync/server.ts';
import type { PerformanceDeps } from '../deps.ts';
import { scanSelection, selectionOf } from '../filters/selection.ts';
import type { Follow, Frame, Hello, Mark } from '../protocol/frames.ts';
import { loadEpochs } from '../rows.ts';
import { historyOf } from '../stranded/history.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';
import { awaitDrDurability, awaitService } from './dr-durability.ts';
import type { ChangeSource } from './source.ts';

/** Writes of several WAL entries in one frame. The secondary commits a frame at once. */
const BATCH_WRITES_MAX = RECORD_OPS_MAX / 2;

/** The mounts that were last announced to the secondary. */
type AnnouncedMounts = {
  readonly revision: string | undefined;
  readonly filter: MountSet;
  readonly held: MountSet;
  readonly mounts: MountSet;
  readonly selection: Selection;
};

export class FilteredFeed implements Feed<Frame> {
  readonly shipper: Shipper<Frame>;
  readonly #deps: PerformanceDeps;
  readonly #ledger: Reading;
  readonly #source: ChangeSource;
  readonly #session: Session<Frame>;
  readonly #hello: Hello;
  #offer: AnnouncedMounts | undefined;

  constructor(deps: PerformanceDeps, source: ChangeSource, session: Session<Frame>, hello: Hello) {
    this.#deps = deps;
    this.#ledger = deps.barrier.ledger;
    this.#source = source;
    this.#session = session;
    this.#hello = hello;
    this.shipper = new Shipper(deps.env, this.#ledger, this, session.signal);
  }

  /** Starts the shipper at `position`, or with a restart when the WAL does not continue it. Must end before any other call. */
  async begin({ position, rootKeyIds }: Follow): Promise<void> {
    const ledger = this.#ledger;
    if (position !== undefined && (await locateInWal(ledger, position)) === 'following') {
      await this.#currentOffer();
      return this.shipper.startAfter(position.index);
    }
    // The secondary has WAL entries of the current epoch that this cluster has lost, as after a reset to an old disk.
    const isRolledBack =
      position?.epoch.id === ledger.head().epoch.id && position.index + 1 >= ledger.unbrokenFrom();
    const ids = { mine: this.#deps.barrier.rootKeyInfo().id, theirs: rootKeyIds?.[0] };
    await this.check((head) =>
      this.#restartAt(head, isRolledBack ? this.#source.startIndex : head.index, ids),
    );
  }

  lastIndex(): number {
    return this.#source.lastShared.value;
  }

  includes(key: string): boolean {
    return this.#offer?.selection.includes(key) === true;
  }

  advanced(index: number, signal: Signal): Promise<void> {
    return this.#source.lastShared.reached(index + 1, signal);
  }

  async batchOf(entries: readonly EncodedRecord[], _index: number, rotates: boolean): Promise<Batch<Frame>> {
    const { selection } = await this.#currentOffer();
    const writes: StoredWrite[] = [];
    let position: Position | undefined;
    let lastWrite: Pick<Head, 'index' | 'time'> | undefined;
    for (const { index, hash, bytes } of entries) {
      const { epoch, ops, time } = decodeRecord(bytes);
      const passing = ops.filter(({ key }) => selection.includes(key));
      if (writes.length > 0 && writes.length + passing.length > BATCH_WRITES_MAX) break;
      writes.push(...passing);
      position = { epoch, index, hash };
      if (passing.length > 0) lastWrite = { index, time };
    }
    assert(position !== undefined, 'the first WAL entry always fits');
    const keys = writes.map(({ key }) => key);
    if (lastWrite !== undefined) await awaitDrDurability(this.#deps, keys, lastWrite, this.#session.signal);
    return {
      frame: { kind: rotates ? 'rotation' : 'changes', ...this.#markAt(position), writes },
      index: position.index,
    };
  }

  send(frame: Frame): Promise<void> {
    // The feature may have come into use since the handshake, and the frame may hold its data.
    const lacking = unsupportedInSet(this.#ledger.features(), this.#hello.features);
    if (lacking.length > 0) return Promise.reject(new Fault(tooOldText('the secondary', lacking)));
    if (this.#ledger.integrity.isIndexLost) return this.#refuseDamaged();
    return this.#session.send(frame);
  }

  /**
   * Sends a check, unless the filter changes meanwhile. It first sends all earlier changes, or calls `restartAt` instead if that
   * is given.
   */
  async check(restartAt?: (head: Position) => Promise<void>): Promise<void> {
    await awaitService(this.#deps, this.#session.signal);
    // Deriving a Merkle index may take long, and must not hold up the changes.
    await this.#snapshot(await this.shipper.inOrder(() => this.#currentOffer()));
    await this.shipper.inOrder(async (shipUntil) => {
      const offer = await this.#currentOffer();
      const whole = await this.#source.indexOf(offer.held).snapshot();
      const { head, root } = await this.#snapshot(offer);
      const unfilteredRoot = this.lastIndex() <= whole.head.index ? whole.root : undefined;
      await (restartAt?.(head) ?? shipUntil(head.index));
      if (this.#offer === offer)
        await this.send({ kind: 'check', ...this.#markAt(head), root, unfilteredRoot });
    });
  }

  /** Responds to a secondary's request for Merkle index nodes or entries, during a sync. */
  async serve(request: TrieRequest | ScanRequest): Promise<void> {
    if (this.#ledger.integrity.isDamaged) return this.#refuseDamaged();
    const offer = () => this.shipper.inOrder(() => this.#currentOffer());
    if (request.kind === 'scan-request') {
      const scan = async (after: string, bytesMax: number) =>
        scanSelection(this.#ledger, (await offer()).selection, after, bytesMax);
      return serveScanRequest({ scan }, request, (response) => this.#respond(response));
    }
    if (request.class !== 'shared') throw new MalformedFrame('only shared entries are replicated');
    const offered = await offer();
    const snapshot = await this.#snapshot(offered);
    const source = {
      node: (_: unknown, path: string) => snapshot.node(path),
      fetch: async (_: unknown, keyHashes: readonly string[]) => {
        const entries = await this.#ledger.fetch('shared', keyHashes);
        // `#respond` filters the entries that are sent.
        return request.kind === 'size-request'
          ? entries.filter(({ key }) => offered.selection.includes(key))
          : entries;
      },
    };
    await serveTrieRequest(source, request, (response) => this.#respond(response));
  }

  #respond(response: TrieResponse): Promise<void> {
    return this.shipper.inOrder(async (shipUntil) => {
      if (response.kind !== 'entries-answer') return this.send(response);
      await shipUntil(this.#ledger.head().index);
      const { selection } = await this.#currentOffer();
      return this.send({
        ...response,
        entries: response.entries.filter(({ key }) => selection.includes(key)),
      });
    });
  }

  async #refuseDamaged(): Promise<never> {
    await this.#session.send({ kind: 'refuse', isFinal: false, reason: REPLICATION_TEXT.primaryDamaged });
    throw new Fault(REPLICATION_TEXT.primaryDamaged);
  }

  /**
   * Sends a restart, and continues the stream after `head`. `ids` are the root key IDs of both clusters, from before `head` was
   * read.
   */
  async #restartAt(
    head: Position,
    lastCommon: number,
    ids: { readonly mine: string; readonly theirs: string | undefined },
  ): Promise<void> {
    // Only a Merkle sync completes the changes after a restart.
    if (this.#ledger.integrity.isDamaged) return this.#refuseDamaged();
    const writes = await this.#keyEntries();
    const stored = (name: string) => writes.find(({ key }) => key === name)?.value;
    // The stream after `head` would have keyrings under an older root key than these entries.
    if (rootKeyIdFor(this.#deps.barrier, stored(ROOT_KEYS_KEY)) !== ids.mine)
      throw new Fault(REPLICATION_TEXT.rotatedMeanwhile);
    const keyring = stored(SET_KEYRING_KEY);
    assert(keyring !== undefined, 'a performance primary has a set keyring');
    await awaitDrDurability(this.#deps, undefined, this.#ledger.head(), this.#session.signal);
    const history = historyOf(await this.#deps.barrier.read(loadEpochs), this.#ledger.epochs(), lastCommon);
    await this.send({ kind: 'restart', keyring, history });
    this.shipper.startAfter(head.index);
    if (ids.theirs !== undefined && ids.theirs !== ids.mine)
      await this.shipper.sendRotation({ kind: 'rotation', ...this.#markAt(head), writes });
  }

  /** Reads the key entries as stored, from one consistent state. */
  async #keyEntries(): Promise<readonly StoredWrite[]> {
    const tx = this.#ledger.begin();
    const entries: StoredWrite[] = [];
    for (const key of KEY_ENTRIES.filter(isSetKey)) entries.push({ key, value: await tx.get(key) });
    await this.#deps.barrier.ledger.validate(tx);
    return entries;
  }

  /** Reads the filter, and announces it if it has changed. The caller runs inside `shipper.inOrder`. */
  async #currentOffer(): Promise<AnnouncedMounts> {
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
    await this.send({ kind: 'mounts', filter, held, stored });
    return offer;
  }

  #snapshot({ mounts }: AnnouncedMounts) {
    return this.#source.indexOf(mounts).snapshot();
  }

  #markAt({ epoch, index, hash }: Position): Mark {
    return { position: { epoch, index, hash }, lastShared: Math.min(index, this.lastIndex()) };
  }
}
