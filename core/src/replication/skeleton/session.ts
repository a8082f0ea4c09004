/**
 * One connection between a primary and a secondary after the handshake, on either side. What its frames mean is up to the
 * sender or receiver that runs it.
 *
 * Invariants
 *   R20  One reader handles each frame before it reads the next, so TCP slows a faster peer down.
 *   -    A peer that sends no byte or reads none for `LINK_SILENCE_MS_MAX` is disconnected. A frame may take any time.
 *   -    A task that fails ends the session. No task and no request outlives `run`.
 */
import { AssertionError, assert } from '../../base/assert.ts';
import type { Env, Signal } from '../../base/env.ts';
import { CONNECT_MS_MAX, HEARTBEAT_MS, LINK_SILENCE_MS_MAX } from '../../base/limits.ts';
import { Fault } from '../../base/refusal.ts';
import { createScope, type Scope, withDeadline } from '../../base/scope.ts';
import { RefusedByPrimary } from '../link/dial.ts';
import type { FrameChannel } from '../link/frames/channel.ts';
import type { AnyFrame } from '../link/frames/codec.ts';
import type { Connection } from '../link/network.ts';
import { Requests } from '../link/requests.ts';

/** A peer that has missed this much of its heartbeats is probably gone, ms. */
export const SILENT_MS: number = 3 * HEARTBEAT_MS;

const PEERS = {
  primary: {
    responseMs: CONNECT_MS_MAX,
    late: 'the primary did not respond',
    gone: 'the connection to the primary ended',
  },
  secondary: {
    responseMs: LINK_SILENCE_MS_MAX,
    late: 'the secondary did not answer',
    gone: 'the secondary has disconnected',
  },
};

type Closable = { close(reason: Error): void };

/** `since` is monotonic time. */
type Reader = { readonly kind: 'new' | 'busy' } | { readonly kind: 'waiting'; readonly since: number };

export class Session<F extends AnyFrame> {
  readonly connection: Connection;
  /** Aborted at the end of the session. */
  readonly signal: Signal;
  /** Applies from the next frame on. */
  silenceMsMax: number = LINK_SILENCE_MS_MAX;
  readonly #env: Env;
  readonly #channel: FrameChannel<F>;
  readonly #peer: (typeof PEERS)['primary'];
  readonly #scope: Scope;
  readonly #requests = new Requests<F>();
  readonly #owned: Closable[] = [this.#requests];
  #reader: Reader = { kind: 'new' };
  #lastHeardMonotonic: number;
  #failure: unknown;

  constructor(env: Env, channel: FrameChannel<F>, peer: 'primary' | 'secondary', parent: Signal) {
    this.connection = channel.connection;
    this.#env = env;
    this.#channel = channel;
    this.#peer = PEERS[peer];
    this.#scope = createScope(parent);
    this.#lastHeardMonotonic = env.clock.monotonic();
    this.signal = this.#scope.signal;
    this.signal.addEventListener('abort', () => this.close(), { once: true });
  }

  get lastHeardMonotonic(): number {
    return this.#lastHeardMonotonic;
  }

  /** The time in which this side handles a frame does not count. */
  get isSilent(): boolean {
    return this.#reader.kind === 'waiting' && this.#env.clock.monotonic() - this.#reader.since > SILENT_MS;
  }

  /** Runs `begin`, then passes each frame to `take`. Resolves when either side closes the connection, or throws what ended it. */
  async run(take: (frame: F) => Promise<void> | void, begin?: () => Promise<void> | void): Promise<void> {
    assert(this.#reader.kind === 'new', 'a session has one reader');
    this.#reader = { kind: 'busy' };
    try {
      if (!this.signal.aborted) await begin?.();
      while (!this.signal.aborted) {
        const frame = await this.#receive();
        if (frame === undefined) break;
        await take(frame);
      }
    } catch (error) {
      // A task may have failed only because the peer hung up, and the peer's last frame says why.
      if (!(this.#failure instanceof AssertionError)) this.#failure = error;
    }
    this.close();
    const reason = this.#failure instanceof RefusedByPrimary ? this.#failure : new Fault(this.#peer.gone);
    for (const owned of this.#owned) owned.close(reason);
    await this.#scope.end();
    if (this.#failure !== undefined) throw this.#failure;
  }

  send(frame: F): Promise<void> {
    return this.#channel.sendWithin(frame, LINK_SILENCE_MS_MAX, 'silence');
  }

  /** For a response without an ID, which `take` passes to `deliver`. Throws Fault when it does not arrive in time. */
  request<K extends F['kind']>(frame: F, kind: K): Promise<Extract<F, { readonly kind: K }>> {
    const { responseMs, late } = this.#peer;
    return withDeadline(this.#env.timers, responseMs, late, () =>
      this.#requests.ask({ kind }, () => this.send(frame)),
    );
  }

  deliver(response: F): Promise<void> {
    return this.#requests.deliver(response);
  }

  /** Closes `owned` at the end, before the tasks that may wait for it are awaited. */
  own<T extends Closable>(owned: T): T {
    this.#owned.push(owned);
    return owned;
  }

  /** Runs `task` beside the reader. */
  spawn(task: (signal: Signal) => Promise<void>): void {
    this.#scope.run(task, (error) => this.fail(error));
  }

  /** Runs `beat` now, and again after each heartbeat interval. */
  heartbeat(beat: (sequence: number) => Promise<void>): void {
    this.spawn(async (signal) => {
      for (let sequence = 1; ; sequence++) {
        await beat(sequence);
        await this.#env.timers.sleep(HEARTBEAT_MS, signal);
      }
    });
  }

  /** `run` throws the first failure. Later ones follow from it or from the end, unless they are bugs. */
  fail(error: unknown): void {
    if (error instanceof AssertionError) this.#failure = error;
    else if (!this.signal.aborted) this.#failure ??= error;
    this.close();
  }

  close(): void {
    this.#channel.close();
  }

  async #receive(): Promise<F | undefined> {
    const { clock } = this.#env;
    this.#reader = { kind: 'waiting', since: clock.monotonic() };
    const frame = await this.#channel.receiveWithin(this.silenceMsMax, 'silence');
    this.#reader = { kind: 'busy' };
    if (frame !== undefined) this.#lastHeardMonotonic = clock.monotonic();
    return frame;
  }
}
