/**
 * Copies all of the primary's entries in key order into an empty ledger: there is nothing to compare, and both disks work
 * sequentially. The result is a partial sync like any other, and the same replay and Merkle root check complete it.
 */
import type { Env, Signal } from '../../base/env.ts';
import type { Filling } from '../../storage/ledger/ledger.ts';
import { REPLICATED_CLASSES } from '../../storage/ledger/merkle/classes.ts';
import { type EntriesAnswer, SCAN_BYTES_MAX } from './frames.ts';
import type { SyncOptions } from './options.ts';

export class FirstCopy {
  readonly #env: Env;
  readonly #options: SyncOptions;
  readonly #filling: Filling;
  readonly #signal: Signal;
  /** The last key received, and the number of entries up to it. */
  #position = { key: '', entries: 0 };

  constructor(env: Env, options: SyncOptions, filling: Filling, signal: Signal) {
    this.#env = env;
    this.#options = options;
    this.#filling = filling;
    this.#signal = signal;
  }

  /** Continues after whatever the filling already holds. */
  async run(): Promise<void> {
    const { primary, progress } = this.#options;
    for (const keyClass of REPLICATED_CLASSES) {
      const { nodes } = await primary.ask({ kind: 'nodes-request', class: keyClass, paths: [''] });
      progress.total += nodes[0]?.count ?? 0;
    }
    progress.phase = 'sync';
    this.#position = await this.#filling.last();
    for (let more = !this.#filling.isFull; more; ) more = await this.#scan();
    await this.#filling.finish((indexed) => this.#report(indexed));
  }

  /** Makes one scan-request, then throttles. Returns whether there may be more entries. */
  async #scan(): Promise<boolean> {
    const { clock, metrics, timers } = this.#env;
    const { primary, progress, bytesPerSecond } = this.#options;
    const bytes = Math.min(Math.ceil(bytesPerSecond) || SCAN_BYTES_MAX, SCAN_BYTES_MAX);
    const started = clock.monotonic();
    const before = progress.bytes;
    const last = await primary.ask({ kind: 'scan-request', after: this.#position.key, bytes }, (part) =>
      this.#add(part),
    );
    await this.#add(last);
    metrics.sample('vault.replication.fetchRemoteKeys', clock.monotonic() - started);
    if (bytesPerSecond > 0)
      await timers.sleep(((progress.bytes - before) * 1000) / bytesPerSecond, this.#signal);
    return last.entries.length > 0;
  }

  async #add({ entries }: EntriesAnswer): Promise<void> {
    await this.#filling.add(entries);
    const before = this.#position;
    this.#position = { key: entries.at(-1)?.key ?? before.key, entries: before.entries + entries.length };
    for (const { key, value } of entries) this.#options.progress.bytes += key.length + value.length;
    this.#report(0);
  }

  /** An entry counts half when it is received, and fully when it is in the sync index. */
  #report(indexed: number): void {
    if (this.#signal.aborted) throw this.#signal.reason;
    const { progress } = this.#options;
    progress.total = Math.max(progress.total, this.#position.entries);
    progress.done = Math.floor((this.#position.entries + indexed) / 2);
  }
}
