/**
 * The primary's data while a new secondary stages it beside its own. It copies files where both sides can. If that fails, or
 * is interrupted too often, later attempts use the logical copy, and each continues with what is already staged (R18).
 */
import type { Env, Signal } from '../../../base/env.ts';
import { Fault } from '../../../base/refusal.ts';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import type { SyncClient } from '../../sync/client.ts';
import { FileCopyInterrupted, type FileCopyOptions, fetchCheckpoint } from '../../sync/file-copy.ts';
import { runSync } from '../../sync/run.ts';
import { FILE_COPY_VERSION, SCAN_VERSION } from '../protocol/frames.ts';

type Source = Omit<FileCopyOptions, 'copies'> & {
  readonly primary: SyncClient;
  /** Of the protocol on this connection. */
  readonly version: number;
};

/** A logical copy counts as verified, since its index is made of its entries. */
type State =
  | { readonly kind: 'empty'; readonly fileCopiesLeft: number }
  | { readonly kind: 'files' | 'verified'; readonly staged: Ledger };

/** A file copy cannot resume, but three are still faster than one logical copy. */
const FILE_COPIES_MAX = 3;
const EMPTY: State = { kind: 'empty', fileCopiesLeft: 0 };

export class StagedData {
  readonly #env: Env;
  readonly #live: Ledger;
  #state: State = { kind: 'empty', fileCopiesLeft: FILE_COPIES_MAX };

  constructor(env: Env, live: Ledger) {
    this.#env = env;
    this.#live = live;
  }

  /** Only the index of a file copy has been checked. A later Merkle sync trusts that index, and so changes nothing about this. */
  get isUnverified(): boolean {
    return this.#state.kind === 'files';
  }

  /** Brings the staged ledger to a state of the primary. */
  async fill({ version, ...source }: Source, signal: Signal): Promise<Ledger> {
    const copies = this.#live.fileCopies();
    if (
      this.#state.kind === 'empty' &&
      this.#state.fileCopiesLeft > 0 &&
      copies &&
      version >= FILE_COPY_VERSION
    ) {
      const fileCopiesLeft = this.#state.fileCopiesLeft - 1;
      this.#state = EMPTY;
      const staged = await fetchCheckpoint(this.#env, { ...source, copies }, signal).catch(
        (error: unknown) => {
          if (error instanceof FileCopyInterrupted) this.#state = { kind: 'empty', fileCopiesLeft };
          throw error;
        },
      );
      if (staged !== undefined) {
        this.#state = { kind: 'files', staged };
        if (this.#live.epochs()[0]?.id === staged.epochs()[0]?.id) await this.#verify(staged, signal);
        return staged;
      }
    }
    if (this.#state.kind === 'empty') this.#state = { kind: 'verified', staged: await this.#live.stage() };
    const { staged } = this.#state;
    await runSync(this.#env, { ...source, ledger: staged, scans: version >= SCAN_VERSION }, signal);
    return staged;
  }

  /** Makes `staged`, the result of `fill`, the data of this cluster. */
  async adopt(staged: Ledger): Promise<void> {
    await this.#live.adopt(staged);
    this.#state = EMPTY;
  }

  async discard(): Promise<void> {
    const state = this.#state;
    this.#state = EMPTY;
    if (state.kind !== 'empty') await this.#live.discard(state.staged);
  }

  /** A former member of the set may hold the only intact copy, so it gives its data up only for a verified one. */
  async #verify(staged: Ledger, signal: Signal): Promise<void> {
    const stopWhenAborted = async () => {
      if (signal.aborted) throw signal.reason;
    };
    try {
      if (!(await staged.isIntact(stopWhenAborted)))
        throw new Fault("the file copy failed, so the logical copy is used: the primary's data is damaged");
      this.#state = { kind: 'verified', staged };
    } catch (error) {
      await this.discard();
      throw error;
    }
  }
}
