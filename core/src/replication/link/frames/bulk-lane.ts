/**
 * Keeps large frames from holding up the small ones of the same connection, such as heartbeats and lease grants. The
 * network gets only as many of their bytes (the window) as it delivers in a round trip and `QUEUE_MS`. The rest waits here, where
 * other frames can overtake it.
 *
 * The receiver reports how many bytes it has read (`credit`). A frame that does not fit the window is sent as `part` frames. Bulk
 * frames keep their order. The reader must never wait for `send`, because it handles the credits.
 */
import { type Bytes, concat } from '../../../base/bytes.ts';
import type { Env, Signal } from '../../../base/env.ts';
import { LINK_SILENCE_MS_MAX } from '../../../base/limits.ts';
import { Mutex } from '../../../base/mutex.ts';
import { FOREVER, Wakeup } from '../../../base/wakeup.ts';
import { Meter } from '../meter.ts';
import type { FrameChannel } from './channel.ts';
import type { AnyFrame } from './codec.ts';
import { bytes, flag, frame, number, type Of, optional, struct } from './fields.ts';
import { MalformedFrame } from './wire.ts';

const PART = frame(33, 'part', { bytes, isLast: flag });
/** The total of all frames that the sender of this one has read. */
const CREDIT = frame(34, 'credit', { total: number });
export const LANE_FRAMES = [PART, CREDIT] as const;
export type LaneFrame = Of<(typeof LANE_FRAMES)[number]>;

/** The throughput of a link, in bytes per second. */
export type Throughput = {
  /** The rate while data last waited for the link, or the current rate if that is higher. Undefined until data has waited. */
  readonly capacity: number | undefined;
  /** Data has been waiting for it for `METER_MS`. */
  readonly isSaturated: boolean;
};

/**
 * The load of a link, as the primary reports it in each heartbeat reply: the `Throughput` towards the secondary, and the bytes
 * per second that the primary writes for it.
 */
export const LINK_LOAD = struct({ writeRate: number, capacity: optional(number), isSaturated: flag });
export type LinkLoad = Of<typeof LINK_LOAD>;

/** The receiver sends a credit after this many bytes, and only the last part is smaller. */
const CREDIT_BYTES = 16 * 1024;
/** Uncredited bytes stay below `CREDIT_BYTES`, so this always leaves space for a part. */
const WINDOW_BYTES_MIN = 2 * CREDIT_BYTES;
/** Only a whole frame is credited, so with one in flight the link would be idle for each round trip. */
const PARTS_IN_WINDOW = 8;
const QUEUE_MS = 250;
/** Also used as the round trip until that is measured. */
const ROUND_TRIP_MS_MAX = 1000;
export const METER_MS = 5000;
/** A sender that has not waited for this long has caught up. */
const IDLE_MS = 1000;

export class BulkLane<F extends AnyFrame> {
  /** Bytes of the parts read so far. It distinguishes a large response in transit from one that never arrives. */
  partBytesRead = 0;
  readonly #env: Env;
  readonly #channel: FrameChannel<F | LaneFrame>;
  readonly #frameBytesMax: number;
  readonly #signal: Signal;
  readonly #mutex = new Mutex();
  readonly #credits: Wakeup;
  readonly #delivered: Meter;
  /** Totals: how many of our bytes the peer has read, and how many of its bytes we have reported as read. */
  #credited = 0;
  #reported = 0;
  #parts: Bytes[] = [];
  #partsBytes = 0;
  #roundTripMs = ROUND_TRIP_MS_MAX;
  /** The send whose credit will measure the round trip. Times are monotonic. */
  #probe: { readonly total: number; readonly sent: number } | undefined;
  #waited: { readonly since: number; readonly until: number } | undefined;
  #capacity: number | undefined;

  /** `frameBytesMax` limits what the peer may send in parts. */
  constructor(env: Env, channel: FrameChannel<F | LaneFrame>, frameBytesMax: number, signal: Signal) {
    this.#env = env;
    this.#frameBytesMax = frameBytesMax;
    this.#channel = channel;
    this.#signal = signal;
    this.#credits = new Wakeup(env.timers);
    this.#delivered = new Meter(env.clock, METER_MS);
  }

  /** Sends a bulk frame. It waits for as long as the session lasts, because a peer with a slow disk still sends heartbeats. */
  send(whole: F): Promise<void> {
    const encoded = this.#channel.encode(whole);
    return this.#mutex.run(async () => {
      for (let offset = 0; offset < encoded.length;) {
        const partBytes = await this.#awaitCredit(encoded.length - offset);
        const bytes = encoded.subarray(offset, offset + partBytes);
        offset += partBytes;
        const isLast = offset >= encoded.length;
        const isWhole = bytes.length === encoded.length;
        const sending = this.#channel.sendWithin(
          isWhole ? encoded : { kind: 'part', bytes, isLast },
          LINK_SILENCE_MS_MAX,
          'silence',
        );
        this.#probe ??= { total: this.#channel.totals.sent, sent: this.#now() };
        await sending;
      }
    });
  }

  /** Call it for every frame that is read. Returns the frame that it completes, or else the frame itself. */
  take(read: F | LaneFrame): F | LaneFrame {
    const total = this.#channel.totals.read;
    if (total - this.#reported >= CREDIT_BYTES) {
      this.#reported = total;
      // Two readers that waited for a link which is full both ways would deadlock.
      this.#channel
        .sendWithin({ kind: 'credit', total }, LINK_SILENCE_MS_MAX, 'silence')
        .catch(() => this.#channel.close());
    }
    if (!isLaneFrame(read)) return read;
    if (read.kind === 'part') return this.#join(read) ?? read;
    this.#credit(read.total);
    return read;
  }

  throughput(): Throughput {
    const capacity = this.#capacity && Math.max(this.#capacity, this.#delivered.perSecond());
    return { capacity, isSaturated: this.#isSaturated() };
  }

  async #awaitCredit(wanted: number): Promise<number> {
    const least = Math.min(wanted, CREDIT_BYTES);
    if (this.#availableCredit() < least) {
      const [before, now] = [this.#waited, this.#now()];
      const since = before !== undefined && now - before.until < IDLE_MS ? before.since : now;
      this.#waited = { since, until: FOREVER };
      await this.#credits.until(() => this.#availableCredit() >= least, FOREVER, this.#signal);
      this.#waited = { since, until: this.#now() };
    }
    return Math.max(Math.min(this.#availableCredit(), Math.floor(this.#window() / PARTS_IN_WINDOW)), least);
  }

  #availableCredit(): number {
    return this.#window() - (this.#channel.totals.sent - this.#credited);
  }

  #window(): number {
    return WINDOW_BYTES_MIN + this.#delivered.within(this.#roundTripMs + QUEUE_MS);
  }

  #credit(reported: number): void {
    const total = Math.min(reported, this.#channel.totals.sent);
    if (total <= this.#credited) return;
    this.#delivered.add(total - this.#credited);
    this.#credited = total;
    if (this.#probe !== undefined && total >= this.#probe.total) {
      this.#roundTripMs = Math.min(this.#roundTripMs, this.#now() - this.#probe.sent);
      this.#probe = undefined;
    }
    if (this.#isSaturated()) this.#capacity = this.#delivered.perSecond();
    this.#credits.wake();
  }

  #isSaturated(): boolean {
    const [waited, now] = [this.#waited, this.#now()];
    return waited !== undefined && now - waited.since >= METER_MS && now - waited.until < IDLE_MS;
  }

  #join({ bytes, isLast }: Of<typeof PART>): F | LaneFrame | undefined {
    this.#parts.push(bytes);
    this.#partsBytes += bytes.length;
    this.partBytesRead += bytes.length;
    if (this.#partsBytes > this.#frameBytesMax)
      throw new MalformedFrame('the parts of a frame are too large');
    if (!isLast && bytes.length < CREDIT_BYTES) throw new MalformedFrame('a part of a frame is too small');
    if (!isLast) return undefined;
    const whole = this.#channel.decode(concat(...this.#parts));
    [this.#parts, this.#partsBytes] = [[], 0];
    if (isLaneFrame(whole)) throw new MalformedFrame(`a ${whole.kind} came in parts`);
    return whole;
  }

  #now(): number {
    return this.#env.clock.monotonic();
  }
}

export function isLaneFrame(read: AnyFrame): read is LaneFrame {
  return read.kind === 'part' || read.kind === 'credit';
}
