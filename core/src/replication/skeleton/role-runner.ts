/**
 * Runs the roles of one kind of replication, one after another. The role machine of that kind decides which role, and when.
 *
 *   closed ── open ──▶ idle ── start ──▶ running ── stop ──▶ stopping ──▶ idle ── close ──▶ closed
 *
 * Invariants
 *   C14  One command runs at a time.
 *   -    A role starts only when the one before it has stopped, and never after `abort`.
 *   -    When `close` returns, no role and no task of the scope runs.
 */
import { assert } from '../../base/assert.ts';
import { Mutex } from '../../base/mutex.ts';
import { createScope, type Scope } from '../../base/scope.ts';

interface Role {
  readonly kind: string;
  /** Resolves when every task of the role has ended. It is called after a start that failed, too. */
  stop(): Promise<void>;
}

/** `last` is the state that the previous role left for the next one, and for the status until then. */
type State<R, Last> =
  | { readonly kind: 'closed' | 'idle'; readonly role?: undefined; readonly last: Last | undefined }
  | { readonly kind: 'running' | 'stopping'; readonly role: R; readonly last?: undefined };

type StateKind = State<never, never>['kind'];

export class RoleRunner<R extends Role, Last> {
  readonly #commands = new Mutex();
  readonly #lastOf: (stopped: R) => Last | undefined;
  #state: State<R, Last> = { kind: 'closed', last: undefined };
  #scope: Scope = createScope();

  constructor(lastOf: (stopped: R) => Last | undefined) {
    this.#lastOf = lastOf;
  }

  get state(): State<R, Last> {
    return this.#state;
  }

  /** Lasts from `open` to `abort` or `close`. */
  get scope(): Scope {
    return this.#scope;
  }

  /** The role from its start until it has stopped, if it is of this kind. */
  role<K extends R['kind']>(kind: K): Extract<R, { kind: K }> | undefined {
    const { role } = this.#state;
    // The compiler does not narrow a type parameter by its tag.
    return role?.kind === kind ? (role as Extract<R, { kind: K }>) : undefined;
  }

  /** Runs `work` when no other command runs. */
  command<T>(work: () => Promise<T>): Promise<T> {
    return this.#commands.run(work);
  }

  open(): void {
    this.#move('closed', { kind: 'idle', last: this.#state.last });
    this.#scope = createScope();
  }

  /** Replaces the state that is passed to the next role. */
  remember(last: Last | undefined): void {
    const { kind } = this.#state;
    assert(kind === 'closed' || kind === 'idle', 'a role that runs has its own state');
    this.#state = { kind, last };
  }

  /** Starts `role`. It counts as running from now on, even if `begin` fails: its `stop` ends whatever has begun. */
  async start(role: R, begin: () => Promise<void>): Promise<void> {
    assert(!this.#scope.signal.aborted, 'no role starts after an abort');
    this.#move('idle', { kind: 'running', role });
    await begin();
  }

  /** Does nothing when no role runs. */
  async stop(): Promise<void> {
    const { role } = this.#state;
    if (role === undefined) return;
    this.#move('running', { kind: 'stopping', role });
    try {
      await role.stop();
    } finally {
      this.#move('stopping', { kind: 'idle', last: this.#lastOf(role) });
    }
  }

  /** Call it before `close`: it ends the waits of a running command. */
  abort(): void {
    void this.#scope.end();
  }

  /** Idempotent. */
  async close(): Promise<void> {
    this.abort();
    try {
      await this.stop();
    } finally {
      await this.#scope.end();
      if (this.#state.kind !== 'closed') this.#move('idle', { kind: 'closed', last: this.#state.last });
    }
  }

  #move(from: StateKind, to: State<R, Last>): void {
    assert(this.#state.kind === from, `replication cannot go from ${this.#state.kind} to ${to.kind}`);
    this.#state = to;
  }
}
