/**
 * The initial sync of a DR secondary. It builds a staged copy of the primary's data beside this cluster's own, and one commit
 * then swaps the two. It copies the files of the embedded store where both sides can. If that fails, or has to start again too
 * often, later attempts copy entry by entry.
 *
 * Invariant: this cluster's writes that the primary lacks are saved as a stranded set before the swap (R14).
 */

import type { Bytes } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { Fault, Refusal } from '../../../base/refusal.ts';
import { createScope } from '../../../base/scope.ts';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import type { Identity } from '../../link/identity.ts';
import { Bootstrap, type Swap } from '../../skeleton/bootstrap.ts';
import { logStranded } from '../../skeleton/stranded/save.ts';
import { FileCopy, type FileCopyOptions } from '../../sync/by-files.ts';
import { runSync } from '../../sync/merkle-sync.ts';
import type { DrParts } from '../parts.ts';
import { dialPrimary } from '../protocol/dial.ts';
import { helloOf, NO_HEAD } from '../protocol/greeting.ts';
import type { BootstrapRow, Link } from '../rows.ts';
import { saveOwnWrites } from '../stranded/own-writes.ts';
import { TEXT } from '../texts.ts';
import { abandonBootstrap, finishBootstrap, type RunCommand } from './end-bootstrap.ts';
import { fetchPackage } from './fetch-package.ts';
import { type FrameHandler, PrimaryConnection } from './primary-connection.ts';
import { SecondaryTracker } from './tracker.ts';
import type { SecondaryView } from './view.ts';

export class DrBootstrap extends Bootstrap {
  readonly #parts: DrParts;
  readonly #identity: Identity;
  readonly #link: Link;
  readonly #command: RunCommand;
  readonly #tracker: SecondaryTracker;
  readonly #fileCopy: FileCopy;
  /** Only the Merkle index of a file copy has been checked. A later Merkle sync trusts that index, and so verifies nothing. */
  #isUnverified = false;

  constructor(parts: DrParts, row: BootstrapRow, rootKey: Bytes | undefined, command: RunCommand) {
    super(parts.deps, createScope(parts.state.signal()), rootKey);
    this.#parts = parts;
    this.#identity = parts.self.identity(row.setId);
    this.#link = row.link;
    this.#command = command;
    this.#tracker = new SecondaryTracker(parts.deps.env.clock);
    this.#fileCopy = new FileCopy(parts.deps.env);
  }

  override async start(): Promise<void> {
    await this.#parts.deps.barrier.ledger.freeze(new Refusal(400, TEXT.pathDisabled));
    await this.#parts.keys.begin();
    await super.start();
  }

  override async stop(): Promise<void> {
    await super.stop();
    await this.#fileCopy.abandon();
  }

  view(): Readonly<SecondaryView> {
    return this.#tracker.snapshot();
  }

  protected override async fetchRootKey(signal: Signal): Promise<Bytes> {
    const { env, network, barrier } = this.#parts.deps;
    return (await fetchPackage(env, network, this.#identity, this.#link, barrier.ledger, signal)).rootKey;
  }

  protected override async copy(signal: Signal): Promise<Ledger> {
    const { env, barrier, network, config, raft } = this.#parts.deps;
    const [identity, tracker] = [this.#identity, this.#tracker];
    tracker.connecting();
    const hello = helloOf(env, identity, this.#link.secondaryId, 'follow', undefined);
    const { channel, welcome } = await dialPrimary(
      env,
      network,
      this.#link,
      { ...hello, interleaves: true },
      signal,
    );
    const connection = new PrimaryConnection(env, channel, handlerOf(identity, tracker), signal);
    try {
      tracker.connected({ primaryClusterId: welcome.clusterId });
      tracker.recordBootstrapContact(welcome.head);
      connection.start();
      const [{ buffers }, primary] = [channel.connection, connection.sync];
      const source = {
        primary,
        buffers,
        disks: { ledger: barrier.ledger, raft },
        progress: tracker.syncing(),
        bytesPerSecond: config.syncBytesPerSecond ?? 0,
      };
      let staged = await this.#copyFiles(source, signal);
      if (staged === undefined) {
        await this.#fileCopy.abandon();
        staged = this.staged.ledger ?? this.staged.hold(await barrier.ledger.stage());
        const disks = { ledger: staged, raft };
        await runSync(env, { ...source, ledger: staged, disks }, signal);
      }
      // This cluster has written nothing since it began to join, so what is saved now is complete.
      const { setId } = identity;
      const kept = await saveOwnWrites({ barrier, staged, primary, setId, now: env.clock.now() });
      if (kept !== undefined) logStranded(this.#parts.log, kept.set);
      tracker.synced();
      return staged;
    } finally {
      await connection.close();
    }
  }

  protected override finish(swap: Swap): Promise<void> {
    return this.#command((change) => finishBootstrap(this.#parts, change, swap, this.#isUnverified));
  }

  protected override abandon(reason: string, isDue: () => boolean): Promise<void> {
    return this.#command((change) => abandonBootstrap(this.#parts, change, reason, isDue));
  }

  protected override failed(error: unknown): void {
    this.#tracker.disconnected(error);
  }

  /** Copies the primary's files, and returns the staged ledger. Undefined when this attempt copies no files. */
  async #copyFiles(source: Omit<FileCopyOptions, 'copies'>, signal: Signal): Promise<Ledger | undefined> {
    const { barrier } = this.#parts.deps;
    const copies = barrier.ledger.fileCopies();
    if (copies === undefined || this.staged.ledger !== undefined) return undefined;
    const staged = await this.#fileCopy.run({ ...source, copies }, signal);
    if (staged === undefined) return undefined;
    this.staged.hold(staged);
    if (barrier.ledger.epochs()[0]?.id === staged.epochs()[0]?.id) await this.#verify(staged, signal);
    else this.#isUnverified = true;
    return staged;
  }

  /**
   * Verifies the staged copy. A former member of the replication set may hold the only intact data, so it replaces that only with
   * a verified copy.
   */
  async #verify(staged: Ledger, signal: Signal): Promise<void> {
    const stopWhenAborted = async () => {
      if (signal.aborted) throw signal.reason;
    };
    try {
      if (!(await staged.isIntact(stopWhenAborted)))
        throw new Fault("the file copy failed, so the logical copy is used: the primary's data is damaged");
    } catch (error) {
      await this.staged.discard();
      throw error;
    }
  }
}

/**
 * Returns the frame handler for the initial sync. Until the staged data is adopted this cluster has none of the replication set's
 * data, so it accepts no WAL entries and grants no write lease.
 */
function handlerOf(identity: Identity, tracker: SecondaryTracker): FrameHandler {
  return {
    pingFacts() {
      const { clockSkewMs, roundTripMs } = tracker.snapshot();
      const { apiAddress, clusterAddresses } = identity;
      const empty = { head: NO_HEAD, syncing: true, canaryAgeMs: 0, strandedRecords: 0 };
      return { ...empty, clockSkewMs, roundTripMs, apiAddress, clusterAddresses };
    },
    onBytes: (bytesReceived) => tracker.received(bytesReceived),
    async onPong(pong, roundTripMs) {
      tracker.measured(roundTripMs, pong);
      tracker.recordBootstrapContact(pong.head);
      return false;
    },
    onRecords: () => Promise.reject(new MalformedFrame('unsolicited records')),
    onRotation: () => Promise.reject(new MalformedFrame('unsolicited rotation')),
    onSealed: async () => undefined,
    strandedRows: async () => [],
    entries: { node: () => undefined, fetch: async () => [] },
  };
}
