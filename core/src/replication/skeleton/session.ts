/**
 * One connection between a primary and a secondary after the handshake, on either side. What its frames mean is up to the sender
 * or receiver that runs it.
 *
 * Invariants
 *   R20  One reader handles each frame before it reads the next, so TCP slows a faster peer down.
 *   -    A peer that sends no byte or reads none for `LINK_SILENCE_MS_MAX` is disconnected. A frame may take any time.
 *   -    No heartbeat waits for a response that `respond` runs, nor behind a bulk frame.
 *   -    A task that fails ends the session. No task and no request outlives `run`.
 */
import { AssertionError, assert } from '../../base/assert.ts';
import type { Env, Signal } from '../../base/env.ts';
import {
  CONNECT_MS_MAX,
  FRAME_BYTES_MAX,
  HEARTBEAT_MS,
  LINK_SILENCE_MS_MAX,
  REQUEST_FRAME_BYTES_MAX,
} from '../../base/limits.ts';
import { Mutex } from '../../base/mutex.ts';
import { Fault } from '../../base/refusal.ts';
import { createScope, type Scope } from '../../base/scope.ts';
import { RefusedByPrimary } from '../link/dial.ts';
import { BulkLane, type LaneFrame, type Throughput } from '../link/frames/bulk-lane.ts';
import { type FrameChannel, untilStalled } from '../link/frames/channel.ts';
import type { AnyFrame } from '../link/frames/codec.ts';
import { MalformedFrame } from '../link/frames/wire.ts';
import type { Connection } from '../link/network.ts';
import { Requests } from '../link/requests.ts';

/** A peer that has been silent for this many ms is probably gone. */
export const SILENT_MS: number = 3 * HEARTBEAT_MS;

/** The most queued requests. A file copy has the most in flight. */
const RESPONSES_MAX = 32;

const PEERS = {
  primary: {
    frameBytesMax: FRAME_BYTES_MAX,
    responseMs: CONNECT_MS_MAX,
    late: 'the primary did not respond',
    gone: 'the connection to the primary ended',
  },
  secondary: {
    frameBytesMax: REQUEST_FRAME_BYTES_MAX,
    responseMs: LINK_SILENCE_MS_MAX,
    late: 'the secondary did not answer',
    gone: 'the secondary has disconnected',
  },
};

type Closable = { close(reason: Error): void };

/** `since` is the monotonic time at which the connection was first seen to have received `bytes`. */
type Reader =
  | { readonly kind: 'new' | 'busy' }
  | { readonly kind: 'waiting'; readonly since: number; readonly bytes: number };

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
  readonly #responses = new Mutex();
  #responding = 0;
  readonly #lane: BulkLane<F>;
  readonly #bulkKinds: ReadonlySet<F['kind']>;
  #reader: Reader = { kind: 'new' };
  #lastHeardMonotonic: number;
  #failure: unknown;

  /** The bulk lane sends frames of `bulkKinds` in parts, so that others can overtake them. `take` also gets the `LANE_FRAMES`. */
  constructor(
    env: Env,
    channel: FrameChannel<F>,
    bulkKinds: ReadonlySet<F['kind']>,
    peer: 'primary' | 'secondary',
    parent: Signal,
  ) {
    this.connection = channel.connection;
    this.#env = env;
    this.#channel = channel;
    this.#peer = PEERS[peer];
    this.#scope = createScope(parent);
    this.#lastHeardMonotonic = env.clock.monotonic();
    this.signal = this.#scope.signal;
    this.#bulkKinds = bulkKinds;
    // Every protocol of a session has the lane's frames.
    const withLane = channel as FrameChannel<F | LaneFrame>;
    this.#lane = new BulkLane<F>(env, withLane, this.#peer.frameBytesMax, this.signal);
    this.signal.addEventListener('abort', () => this.close(), { once: true });
  }

  get lastHeardMonotonic(): number {
    return this.#lastHeardMonotonic;
  }

  /** Whether the peer is silent. Time that this side spends handling a frame, or receiving a large one, does not count. */
  get isSilent(): boolean {
    this.#noteBytes();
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

  /** The throughput towards the peer. */
  throughput(): Throughput {
    return this.#lane.throughput();
  }

  /** Sends a frame. The reader must not wait for a bulk frame to be sent, and uses `respond` instead. */
  send(frame: F): Promise<void> {
    if (this.#bulkKinds.has(frame.kind)) return this.#lane.send(frame);
    return this.#channel.sendWithin(frame, LINK_SILENCE_MS_MAX, 'silence');
  }

  /**
   * Sends a request whose response has no ID, and which `take` passes to `deliver`. Throws Fault when no part of it arrives in
   * time.
   */
  request<K extends F['kind']>(frame: F, kind: K): Promise<Extract<F, { readonly kind: K }>> {
    const { responseMs, late } = this.#peer;
    const wait = createScope();
    const silence = untilStalled(this.#env.timers, responseMs, () => this.#lane.partBytesRead, wait.signal);
    return Promise.race([
      this.#requests.request({ kind }, () => this.send(frame)),
      silence.then(() => Promise.reject(new Fault(late))),
    ]).finally(() => void wait.end());
  }

  /** For the reader: runs `work` concurrently, in the order of the requests. Throws MalformedFrame if the peer floods it. */
  async respond(work: () => Promise<void>): Promise<void> {
    if (this.#responding >= RESPONSES_MAX) throw new MalformedFrame('too many requests at once');
    this.#responding += 1;
    const done = this.#responses
      .run(async () => (this.signal.aborted ? undefined : work()))
      .finally(() => this.#responding--);
    this.spawn(() => done);
  }

  /** Passes a received response to the `request` that waits for it. */
  deliver(response: F): Promise<void> {
    return this.#requests.deliver(response);
  }

  /** Closes `owned` at the end, before the tasks that may wait for it are awaited. */
  own<T extends Closable>(owned: T): T {
    this.#owned.push(owned);
    return owned;
  }

  /** Runs `task` concurrently with the reader. */
  spawn(task: (signal: Signal) => Promise<void>): void {
    this.#scope.run(task, (error) => this.fail(error));
  }

  /** Runs `beat` now, and again after each heartbeat interval. */
  heartbeat(beat: (sequence: number) => Promise<void>): void {
    this.spawn(async (signal) => {
      for (let sequence = 1; ; sequence++) {
        this.#noteBytes();
        await beat(sequence);
        await this.#env.timers.sleep(HEARTBEAT_MS, signal);
      }
    });
  }

  /**
   * Ends the session with `error`. `run` throws the first failure. Later ones follow from it or from the end, unless they are
   * bugs.
   */
  fail(error: unknown): void {
    if (error instanceof AssertionError) this.#failure = error;
    else if (!this.signal.aborted) this.#failure ??= error;
    this.close();
  }

  close(): void {
    this.#channel.close();
  }

  #noteBytes(): void {
    const bytes = this.connection.bytesReceived;
    if (this.#reader.kind === 'waiting' && this.#reader.bytes !== bytes)
      this.#reader = { kind: 'waiting', since: this.#env.clock.monotonic(), bytes };
  }

  async #receive(): Promise<F | undefined> {
    const { clock } = this.#env;
    this.#reader = { kind: 'waiting', since: clock.monotonic(), bytes: this.connection.bytesReceived };
    const frame = await this.#channel.receiveWithin(this.silenceMsMax, 'silence');
    this.#reader = { kind: 'busy' };
    if (frame === undefined) return undefined;
    this.#lastHeardMonotonic = clock.monotonic();
    // As in the constructor.
    return this.#lane.take(frame) as F;
  }
}
