/** A commit log in memory: one for the cluster, and a handle with its own faults for each node. */

import { assert } from '../../../base/assert.ts';
import type { Bytes } from '../../../base/bytes.ts';
import { Fault } from '../../../base/refusal.ts';
import { createScope, orAborted } from '../../../base/scope.ts';
import { FencedError, type FencingToken, type Need, NoRoom } from '../../../storage/engine.ts';
import type { CommitLog, LogConsistency, LogPage } from '../commit-log.ts';

export type LogState = { readonly oldest: number; readonly commits: readonly Bytes[] };

/** After each of these the writer cannot know the outcome. A 'late' append waits for `deliverLate`. */
export type AppendFault = 'request-lost' | 'answer-lost' | 'late';

export class MemoryLog {
  /** Never changed in place, so a node can keep an earlier one. */
  state: LogState = { oldest: 1, commits: [] };
  writer = 0;
  /** It refuses ordinary commits. */
  isFull = false;
  readonly late: (() => void)[] = [];

  get last(): number {
    return lastOf(this.state);
  }

  handle(): MemoryLogHandle {
    return new MemoryLogHandle(this);
  }

  /** The late appends arrive. They take effect unless there is a new writer. */
  deliverLate(): void {
    for (const deliver of this.late.splice(0)) deliver();
  }
}

export class MemoryLogHandle implements CommitLog {
  /** One for each of the next appends. */
  readonly appendFaults: AppendFault[] = [];
  readonly damageReports: string[] = [];
  /** What local reads show, if not the current state. */
  localState: LogState | undefined;
  /** Awaited before each call takes effect, and again before it answers. */
  transit: (call: keyof CommitLog, leg: 'request' | 'answer') => Promise<void> | void = () => undefined;
  readonly #log: MemoryLog;
  #hasQuorum = true;
  #writing = createScope();
  #token: number | undefined;

  constructor(log: MemoryLog) {
    this.#log = log;
  }

  /** Without a quorum only local reads succeed, and they show the state of now. */
  setQuorum(hasQuorum: boolean): void {
    this.#hasQuorum = hasQuorum;
    this.localState = hasQuorum ? undefined : (this.localState ?? this.#log.state);
  }

  async takeOver(): Promise<FencingToken> {
    this.#token = await this.#write('takeOver', () => ++this.#log.writer);
    return { token: this.#token };
  }

  async append(sequence: number, commit: Bytes, { token }: FencingToken, need: Need): Promise<void> {
    if (token !== this.#token) throw new FencedError('the fence is spent');
    const log = this.#log;
    const kept = Uint8Array.from(commit);
    const store = () => {
      if (token !== log.writer) return;
      assert(sequence === log.last + 1, `commit ${sequence} does not follow ${log.last}`);
      log.state = { ...log.state, commits: [...log.state.commits, kept] };
    };
    try {
      await this.#write('append', () => {
        this.#checkWriter(token);
        if (log.isFull && need === 'ordinary') throw new NoRoom('the Raft log is full');
        const fault = this.appendFaults.shift();
        if (fault === 'late') log.late.push(store);
        else if (fault !== 'request-lost') store();
        if (fault !== undefined) throw new Fault('the outcome of the commit is unknown');
      });
    } catch (error) {
      if (!(error instanceof NoRoom) && this.#token === token) this.#token = undefined;
      throw error;
    }
  }

  async read(from: number, bytesMax: number, consistency: LogConsistency): Promise<LogPage> {
    await this.transit('read', 'request');
    if (consistency === 'latest') this.#checkQuorum();
    const state = (consistency === 'local' ? this.localState : undefined) ?? this.#log.state;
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
    return this.#hasQuorum;
  }

  reportDamage(reason: string): void {
    this.damageReports.push(reason);
  }

  /** A request that is under way still takes effect after `retreat`. */
  async #write<T>(call: keyof CommitLog, effect: () => T): Promise<T> {
    const { signal } = this.#writing;
    const send = async () => {
      await this.transit(call, 'request');
      this.#checkQuorum();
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

  #checkQuorum(): void {
    if (!this.#hasQuorum) throw new Fault('the Raft cluster has no quorum');
  }

  #checkWriter(token: number): void {
    if (token !== this.#log.writer) throw new FencedError('another node writes the log');
  }
}

function lastOf({ oldest, commits }: LogState): number {
  return oldest + commits.length - 1;
}
