/**
 * The subscriptions that this node serves or relays, as streams of frames.
 *
 * Invariants
 *   -    Nothing waits for a subscriber.
 *   -    A stream has no gap: one that cannot take an event ends, so that its client reads again what it caches.
 */
import { EMPTY } from '@holdfast/core/base/bytes';
import type { Log, Metrics } from '@holdfast/core/base/env';
import type { Event, Subscription } from '@holdfast/core/model/events/event';
import type { Way } from '../forward-protocol.ts';
import type { HttpResponse } from '../messages.ts';
import type { Relayed } from '../run-request.ts';
import { encodeEvent } from './encodings.ts';
import { CLOSE, closeFrame, FRAME, frameOf } from './frames.ts';

/** What may wait for one subscriber: several thousand events, as one commit can have. */
const BACKLOG_BYTES_MAX = 4 * 1024 * 1024;
/** Shared evenly by the subscribers that are behind. */
const BACKLOGS_BYTES_MAX = 64 * 1024 * 1024;
/** For the client to take the rest of a stream that has ended, ms. */
const FLUSH_MS_MAX = 10_000;
/** Between the heartbeats to a node that relays, ms. It gives up after three. */
export const HEARTBEAT_MS = 5_000;
/** Between two checks that a relay still comes from the active node, ms. */
const LOOK_MS = 1_000;

export type SubscribersMax = {
  /** On the listeners of this node. */
  readonly direct: number;
  /** With those that other nodes relay. */
  readonly total: number;
};

export class EventStreams {
  readonly #log: Log;
  readonly #metrics: Metrics;
  readonly #open = new Set<HttpResponse>();
  readonly #direct = new Set<HttpResponse>();
  readonly #behind = new Set<HttpResponse>();
  readonly #frames = { json: new WeakMap<Event, Buffer>(), protobuf: new WeakMap<Event, Buffer>() };

  constructor(log: Log, metrics: Metrics) {
    this.#log = log;
    this.#metrics = metrics;
  }

  hasRoom(way: Way, { direct, total }: SubscribersMax): boolean {
    return this.#open.size < total && (way.believed !== undefined || this.#direct.size < direct);
  }

  /** To be called in the turn that writes the head, so that the client misses nothing after its handshake. */
  serve(subscription: Subscription, response: HttpResponse, way: Way): void {
    if (response.destroyed) return;
    this.#add(response, way);
    const isOpen = (): boolean => !response.writableEnded && !response.destroyed;
    const end = (code: number, reason: string): void => {
      if (!isOpen()) return;
      response.end(closeFrame(code, reason));
      const cut = setTimeout(() => response.destroy(), FLUSH_MS_MAX).unref();
      response.once('close', () => clearTimeout(cut));
    };
    const write = (frame: Buffer): void => {
      if (!isOpen() || response.write(frame)) return;
      this.#behind.add(response);
      if (response.writableLength <= Math.min(BACKLOG_BYTES_MAX, BACKLOGS_BYTES_MAX / this.#behind.size))
        return;
      response.off('close', stop);
      stop();
      end(CLOSE.slow, 'the subscriber reads too slowly');
      this.#metrics.increment('vault.events.dropped');
      this.#log.write('warn', 'dropped an event subscriber that reads too slowly', {
        client: way.client.address,
      });
    };
    const stop = subscription.open({
      take: (event) => write(this.#frameOf(event, subscription.encoding)),
      end: ({ kind, reason }) => end(CLOSE[kind], reason),
    });
    response.once('close', stop).on('drain', () => this.#behind.delete(response));
    if (way.believed === undefined) return;
    const heartbeats = setInterval(write, HEARTBEAT_MS, frameOf(FRAME.heartbeat, EMPTY)).unref();
    response.once('close', () => clearInterval(heartbeats));
  }

  /** A node that is paused or cut off closes nothing, and the client would take its silence for "no change". */
  watchRelay({ relayed, isCurrent }: Relayed, response: HttpResponse, way: Way): void {
    this.#add(response, way);
    const silence = setTimeout(() => response.destroy(), 3 * HEARTBEAT_MS).unref();
    relayed.on('data', () => silence.refresh());
    response.once('close', () => clearTimeout(silence));
    if (isCurrent === undefined) return;
    const look = setTimeout(async () => {
      if (!response.destroyed && (await isCurrent().catch(() => false))) look.refresh();
      else response.destroy();
    }, LOOK_MS).unref();
  }

  #add(response: HttpResponse, way: Way): void {
    if (way.believed === undefined) this.#direct.add(response);
    this.#open.add(response);
    response.once('close', () => {
      this.#open.delete(response);
      this.#direct.delete(response);
      this.#behind.delete(response);
    });
  }

  #frameOf(event: Event, encoding: Subscription['encoding']): Buffer {
    const known = this.#frames[encoding].get(event);
    if (known !== undefined) return known;
    const frame = frameOf(encoding === 'json' ? FRAME.text : FRAME.binary, encodeEvent(event, encoding));
    this.#frames[encoding].set(event, frame);
    return frame;
  }
}
