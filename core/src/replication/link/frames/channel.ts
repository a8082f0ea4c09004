/** A connection that carries the frames of one protocol. */
import type { Bytes } from '../../../base/bytes.ts';
import type { Env, Signal, Timers } from '../../../base/env.ts';
import { Fault } from '../../../base/refusal.ts';
import { createScope, ScopeEnded } from '../../../base/scope.ts';
import type { Connection } from '../network.ts';
import type { Crc32 } from './checksum.ts';
import type { AnyFrame, FrameCodec } from './codec.ts';
import { MalformedFrame } from './wire.ts';

export type ChannelEnv = Pick<Env, 'timers' | 'crypto'>;

export class PeerSilent extends Fault {}

/** What a deadline bounds: the whole frame, as in a handshake, or a time in which none of its bytes move. */
export type DeadlineKind = 'frame' | 'silence';

/** How many times the byte count is checked within the deadline. */
const CHECKS_PER_DEADLINE = 4;

export class FrameChannel<F extends AnyFrame> {
  readonly connection: Connection;
  /** Bytes of the frames that were given to the connection, and taken from it. */
  readonly totals = { sent: 0, read: 0 };
  readonly #codec: FrameCodec<F>;
  readonly #timers: Timers;
  readonly #crc32: Crc32;

  constructor(connection: Connection, codec: FrameCodec<F>, { timers, crypto }: ChannelEnv) {
    this.connection = connection;
    this.#codec = codec;
    this.#timers = timers;
    this.#crc32 = (bytes) => crypto.crc32(bytes);
  }

  encode(frame: F): Bytes {
    return this.#codec.encode(frame, this.#crc32, this.connection.buffers);
  }

  /** Throws MalformedFrame. */
  decode(bytes: Bytes): F {
    return this.#codec.decode(bytes, this.#crc32);
  }

  /** Sends a frame, which may already be encoded. Resolves when the connection can accept another. */
  send(frame: F | Bytes): Promise<void> {
    const bytes = frame instanceof Uint8Array ? frame : this.encode(frame);
    this.totals.sent += bytes.length;
    return this.connection.send(bytes);
  }

  /** Like `send`, but closes the connection and throws Fault when the peer does not read for `ms`. */
  async sendWithin(frame: F | Bytes, ms: number, bound: DeadlineKind = 'frame'): Promise<void> {
    const moved = () => (bound === 'silence' ? this.connection.bytesSent : 0);
    const { outcome, timedOut } = await this.#withDeadline(ms, moved, () => this.send(frame));
    if (timedOut) throw new Fault(`the peer read nothing for ${ms} ms`);
    if (outcome.status === 'rejected') throw outcome.reason;
  }

  /**
   * The next frame, or undefined when the connection has ended. Closes the connection and throws Fault when nothing
   * arrives within `ms`, or MalformedFrame when the bytes do not decode.
   */
  async receiveWithin(ms: number, bound: DeadlineKind = 'frame'): Promise<F | undefined> {
    const moved = () => (bound === 'silence' ? this.connection.bytesReceived : 0);
    const { outcome, timedOut } = await this.#withDeadline(ms, moved, () => this.#receive());
    if (outcome.status === 'rejected') throw outcome.reason;
    if (outcome.value === undefined && timedOut)
      throw new PeerSilent(`the peer sent nothing for ${Math.round(ms)} ms`);
    return outcome.value;
  }

  close(): void {
    this.connection.close();
  }

  async #receive(): Promise<F | undefined> {
    const bytes = await this.connection.receive();
    if (bytes === undefined) return undefined;
    this.totals.read += bytes.length;
    try {
      return this.decode(bytes);
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** Runs `work`, and ends it by closing the connection when the count of `moved` has not changed for `ms`. */
  async #withDeadline<T>(
    ms: number,
    moved: () => number,
    work: () => Promise<T>,
  ): Promise<{ readonly outcome: PromiseSettledResult<T>; readonly timedOut: boolean }> {
    const scope = createScope();
    const deadline = untilStalled(this.#timers, ms, moved, scope.signal).then(
      () => {
        this.close();
        return true;
      },
      (error: unknown) => {
        if (!(error instanceof ScopeEnded)) throw error;
        return false;
      },
    );
    const [outcome] = await Promise.allSettled([work()]);
    await scope.end();
    return { outcome, timedOut: await deadline };
  }
}

/** Resolves when the count of `moved` has not changed for `ms`. */
export async function untilStalled(
  timers: Timers,
  ms: number,
  moved: () => number,
  signal: Signal,
): Promise<void> {
  for (let idleChecks = 0; idleChecks < CHECKS_PER_DEADLINE;) {
    const before = moved();
    await timers.sleep(ms / CHECKS_PER_DEADLINE, signal);
    idleChecks = moved() === before ? idleChecks + 1 : 0;
  }
}

/** Narrows `frame` to `kind`. Throws Fault when the connection has ended, and MalformedFrame for any other kind. */
export function expectFrame<F extends AnyFrame, K extends F['kind']>(
  frame: F | undefined,
  kind: K,
): Extract<F, { readonly kind: K }> {
  if (frame === undefined) throw new Fault('the peer closed the connection');
  if (frame.kind !== kind) throw new MalformedFrame(`expected ${kind}, got ${frame.kind}`);
  // `kind` was compared on the line above.
  return frame as Extract<F, { readonly kind: K }>;
}
