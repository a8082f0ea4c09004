/**
 * Handles one connection during the first phase of a new performance secondary's initial sync, which copies all entries in key
 * order into a staged ledger. To the primary it is an ordinary session, so paths filters, pauses and the wait for DR apply as
 * always. Streamed changes are not applied yet, and only advance the recorded position.
 *
 * Invariant: no copied entry is newer than that position, so the keyring at that position decrypts them all.
 */

import { type Bytes, EMPTY } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import type { PathsFilter } from '../../../model/mounts/paths-filter.ts';
import { SET_KEYRING_KEY, type StoredWrite } from '../../../storage/barrier/barrier.ts';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import { copyByRows } from '../../sync/by-rows.ts';
import type { SyncProgress } from '../../sync/progress.ts';
import { mountOfKey } from '../filters/selection.ts';
import type { Frame, Mark } from '../protocol/frames.ts';
import { NO_EPOCH, NO_PROGRESS, type SecondaryProgress } from '../rows.ts';
import { historyContains } from '../stranded/history.ts';
import { assertSharedEntries } from './applier.ts';
import type { FollowedPosition } from './connect.ts';
import { type Contact, PerformanceReceiver } from './receiver.ts';

/** The progress of the copy. It is kept across connections for as long as the copied entries are. */
export class RowCopyState {
  /** The UUIDs of the mounts of the copied entries. */
  readonly mounts: Set<string> = new Set();
  progress: SecondaryProgress = { ...NO_PROGRESS, partial: true };
  keyring: Bytes | undefined;
  /** The filter that this cluster last received. */
  filter: PathsFilter | undefined;
  /** The primary has lost some of the copied writes, and perhaps their encryption keys. */
  isLost = false;
  /** The primary rotated its root key during the copy. */
  isRotated = false;

  constructor(filter: PathsFilter | undefined) {
    this.filter = filter;
  }

  get followed(): FollowedPosition {
    return { epoch: this.progress.epoch ?? NO_EPOCH, position: this.progress.position, walEpoch: NO_EPOCH };
  }

  note(writes: readonly StoredWrite[]): void {
    for (const { key } of writes) {
      const uuid = mountOfKey(key);
      if (uuid !== undefined) this.mounts.add(uuid);
    }
  }
}

/**
 * The maximum `stagedIndex` tells the primary that this sync cannot finish without any given write: it ends only on a later
 * connection.
 */
const PING = { lagMs: undefined, root: undefined, encryptions: 0, stagedIndex: Number.MAX_SAFE_INTEGER };

export class RowReceiver extends PerformanceReceiver {
  readonly isVerified = false;
  isPaused = false;
  sync: SyncProgress | undefined;
  readonly #contact: Contact;
  readonly #ledger: Ledger;
  readonly #copied: RowCopyState;
  readonly #done: () => void;

  constructor(contact: Contact, ledger: Ledger, copied: RowCopyState, done: () => void) {
    super(contact);
    this.#contact = contact;
    this.#ledger = ledger;
    this.#copied = copied;
    this.#done = done;
  }

  run(): Promise<void> {
    const { session } = this.#contact;
    const { followed, filter } = this.#copied;
    const begin = async () => {
      const { position, epoch } = followed;
      const filters = { applied: filter, filters: [], mayLackFilter: false };
      await session.send({ kind: 'follow', position, epochId: epoch.id, keyring: EMPTY, ...filters });
      this.startPings(() => PING);
      session.spawn((signal) => this.#copy(signal).then(this.#done));
    };
    return session.run((frame) => this.take(frame), begin);
  }

  protected override async take(frame: Frame): Promise<void> {
    const copied = this.#copied;
    switch (frame.kind) {
      case 'mounts':
        copied.filter = frame.stored;
        this.isPaused = false;
        return;
      case 'restart': {
        const { epoch, position, lastShared: index } = copied.progress;
        copied.keyring = frame.keyring;
        if (
          !epoch ||
          !position ||
          historyContains(frame.history, { epoch, position: { ...position, index } })
        )
          return;
        copied.isLost = true;
        return this.#done();
      }
      case 'changes':
        copied.keyring = frame.writes.findLast(({ key }) => key === SET_KEYRING_KEY)?.value ?? copied.keyring;
        return this.#advance(frame);
      case 'rotation':
        copied.isRotated = true;
        return this.#done();
      case 'check':
        return this.#advance(frame);
      case 'stranded-request': {
        const { session } = this.#contact;
        return session.respond(() => session.send({ kind: 'stranded-answer', rows: [] }));
      }
      case 'entries-answer':
        assertSharedEntries(frame.entries);
        copied.note(frame.entries);
        break;
      case 'pong':
        this.isPaused = frame.isPaused;
    }
    return super.take(frame);
  }

  #advance({ position, lastShared }: Mark): void {
    this.#copied.progress = { position, lastShared, epoch: this.connected.welcome.epoch, partial: true };
  }

  async #copy(signal: Signal): Promise<void> {
    const disks = { ledger: this.#ledger, raft: this.#contact.deps.raft };
    const source = { ...this.newSource(), disks };
    this.sync = source.progress;
    await copyByRows(this.#contact.deps.env, source, this.#ledger, ['shared'], signal);
  }
}
