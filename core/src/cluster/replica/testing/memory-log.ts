/** A commit log in memory: one for the cluster, and a handle with its own faults for each node. */

import { assert } from '../../../base/assert.ts';
import type { Bytes } from '../../../base/bytes.ts';
import { Fault } from '../../../base/refusal.ts';
import { createScope, orAborted } from '../../../base/scope.ts';
import { FencedError, type FencingToken } from '../../../storage/engine/engine.ts';
import type { CommitLog, LogPage } from '../commit-log.ts';

export type LogState = { readonly oldest: number; readonly commits: readonly Bytes[] };

export class MemoryLog {
  /** Never changed in place, so a test can keep an earlier one. */
  state: LogState = { oldest: 1, commits: [] };
  writer = 0;

  get last(): number {
    return lastOf(this.state);
  }

  handle(): MemoryLogHandle {
    return new MemoryLogHandle(this);
  }
}

export class MemoryLogHandle implements CommitLog {
  /** Awaited before each call takes effect, and again before it answers. It may throw Fault. */
  transit: (call: keyof CommitLog, leg: 'request' | 'answer') => Promise<void> | void = () => undefined;
  readonly #log: MemoryLog;
  #writing = createScope();
  #token: number | undefined;

  constructor(log: MemoryLog) {
    this.#log = log;
  }

  async takeOver(): Promise<FencingToken> {
    this.#token = await this.#write('takeOver', () => ++this.#log.writer);
    return { token: this.#token };
  }

  async append(sequence: number, commit: Bytes, { token }: FencingToken): Promise<void> {
    if (token !== this.#token) throw new FencedError('the fence is spent');
    const log = this.#log;
    const kept = Uint8Array.from(commit);
    try {
      await this.#write('append', () => {
        this.#checkWriter(token);
        assert(sequence === log.last + 1, `commit ${sequence} does not follow ${log.last}`);
        log.state = { ...log.state, commits: [...log.state.commits, kept] };
      });
    } catch (error) {
      if (this.#token === token) this.#token = undefined;
      throw error;
    }
  }

  async read(from: number, bytesMax: number): Promise<LogPage> {
    await this.transit('read', 'request');
    const { state } = this.#log;
    const commits: Bytes[] = [];
    let bytes = 0;
    for (const commit of from < state.oldest ? [] : state.commits.slice(from - state.oldest)) {
      commits.push(commit.slice());
      bytes += commit.length;
      if (bytes >= bytesMax) break;
    }
    await this.transit('read', 'answer');
    return { commits, oldest: state.oldest, last: lastOf(state) };
  }

  trim(sequence: number, { token }: FencingToken): Promise<void> {
    return this.#write('trim', () => {
      this.#checkWriter(token);
      assert(sequence <= this.#log.last + 1, 'a trim past the end of the log');
      const { oldest, commits } = this.#log.state;
      if (sequence > oldest)
        this.#log.state = { oldest: sequence, commits: commits.slice(sequence - oldest) };
    });
  }

  retreat(): void {
    this.#token = undefined;
    void this.#writing.end();
    this.#writing = createScope();
  }

  async compact(): Promise<boolean> {
    return true;
  }

  reportDamage(reason: string): void {
    assert(false, `a log in memory is never damaged: ${reason}`);
  }

  /** A request that is under way still takes effect after `retreat`. */
  async #write<T>(call: keyof CommitLog, effect: () => T): Promise<T> {
    const { signal } = this.#writing;
    const send = async () => {
      await this.transit(call, 'request');
      const result = effect();
      await this.transit(call, 'answer');
      return result;
    };
    try {
      return await orAborted(send(), signal);
    } catch (error) {
      throw error === signal.reason ? new Fault('this node has given up writing') : error;
    }
  }

  #checkWriter(token: number): void {
    if (token !== this.#log.writer) throw new FencedError('another node writes the log');
  }
}

function lastOf({ oldest, commits }: LogState): number {
  return oldest + commits.length - 1;
}
