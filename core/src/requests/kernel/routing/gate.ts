/**
 * The gate holds ordinary requests while the node changes its role. A request is "inside" from `enter` until it leaves, and
 * "aside" while it does long work that a change need not wait for. A change waits for the requests that are inside, then runs
 * alone. New requests wait too, so clients see a pause instead of an error.
 */
import { assert } from '../../../base/assert.ts';
import { Mutex } from '../../../base/mutex.ts';
import type { StoppedState } from '../../../model/ha/drain.ts';

/** Runs `work` outside the gate, so a role change may happen meanwhile. Returns when none is in progress. */
export type StepAside = <T>(work: () => Promise<T>) => Promise<T>;

export class Gate {
  /** The number of requests that are inside the gate, and of those that have stepped aside. */
  #inside = 0;
  #aside = 0;
  /** Calls of `exclusively`, and of `drained` and `refuse`, that have not ended. */
  #closed = 0;
  #draining = 0;
  readonly #refusals: StoppedState[] = [];
  readonly #changes = new Mutex();
  readonly #closing = new Condition();
  readonly #reopened = new Condition();
  readonly #noneInside = new Condition();
  readonly #noneAtAll = new Condition();

  /** A change is running, or waits for the requests that are inside. */
  get isClosed(): boolean {
    return this.#closed > 0;
  }

  /** During a stop: the state whose error new requests get, although the node has not reached it yet. */
  get refusesAs(): StoppedState | undefined {
    return this.#refusals.at(-1);
  }

  /**
   * Waits until no change is running, then enters the gate. The returned function leaves it. `check` runs whenever the wait is
   * interrupted, and may end it by throwing.
   */
  async enter(check?: () => void): Promise<() => void> {
    while (this.#closed + this.#draining > 0) {
      await this.#reopened.wait();
      check?.();
    }
    this.#inside += 1;
    let left = false;
    return () => {
      assert(!left, 'a request left the gate twice');
      left = true;
      this.#countOut();
    };
  }

  /** Resolves when a change is waiting for the gate. For a caller that stays inside until it has to leave. */
  async closing(): Promise<void> {
    if (this.#closed + this.#draining === 0) await this.#closing.wait();
  }

  /** Leaves the gate while `work` runs, so that no change waits for it. The caller re-enters when no change is running. */
  async aside<T>(work: () => Promise<T>): Promise<T> {
    this.#aside += 1;
    this.#countOut();
    try {
      return await work();
    } finally {
      while (this.#closed > 0) await this.#reopened.wait();
      this.#aside -= 1;
      this.#inside += 1;
    }
  }

  /** Holds new requests, and runs `work` when none is inside or aside any more, or at `deadline`. */
  async drained<T>(deadline: Promise<unknown>, work: () => Promise<T>): Promise<T> {
    this.#draining += 1;
    this.#closing.notify();
    try {
      if (this.#inside + this.#aside > 0) await Promise.race([deadline, this.#noneAtAll.wait()]);
      return await work();
    } finally {
      this.#draining -= 1;
      this.#reopened.notify();
    }
  }

  /** Refuses new requests, and sets `refusesAs`, until the returned function is called. Requests that are inside or aside go on. */
  refuse(as: StoppedState): () => void {
    this.#refusals.push(as);
    this.#draining += 1;
    this.#closing.notify();
    this.#reopened.notify();
    return () => {
      this.#refusals.splice(this.#refusals.indexOf(as), 1);
      this.#draining -= 1;
      this.#reopened.notify();
    };
  }

  /** Runs `change` while no request is inside. Changes run one after the other. */
  exclusively<T>(change: () => Promise<T>): Promise<T> {
    this.#closed += 1;
    this.#closing.notify();
    return this.#changes.run(async () => {
      if (this.#inside > 0) await this.#noneInside.wait();
      assert(this.#inside === 0, 'a request entered the closed gate');
      try {
        return await change();
      } finally {
        this.#closed -= 1;
        if (this.#closed === 0) this.#reopened.notify();
      }
    });
  }

  #countOut(): void {
    this.#inside -= 1;
    if (this.#inside > 0) return;
    this.#noneInside.notify();
    if (this.#aside === 0) this.#noneAtAll.notify();
  }
}

class Condition {
  readonly #waiting: (() => void)[] = [];

  wait(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  notify(): void {
    if (this.#waiting.length === 0) return;
    for (const resume of this.#waiting.splice(0)) resume();
  }
}
