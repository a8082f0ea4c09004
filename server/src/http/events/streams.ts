/**
 * The subscriptions that this node serves or relays, as streams of frames.
 *
 * Invariants
 *   -    Nothing waits for a subscriber.
 *   -    A stream has no gap: one that cannot take an event ends, so that its client reads again what it caches.
 */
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
/** Between two checks that a relay still comes from the active node, ms. */
const LOOK_MS = 1_000;

type Relays = Map<HttpResponse, () => Promise<boolean>>;

export class EventStreams {
  readonly #log: Log;
  readonly #metrics: Metrics;
  readonly #direct = new Set<HttpResponse>();
  readonly #behind = new Set<HttpResponse>();
  /** By the cluster address that they come from. */
  readonly #relays = new Map<string, Relays>();
  /** An event goes to all its subscribers in a row, so only the last frame of each encoding is worth keeping. */
  readonly #last = new Map<Subscription['encoding'], { readonly event: Event; readonly frame: Buffer }>();

  constructor(log: Log, metrics: Metrics) {
    this.#log = log;
    this.#metrics = metrics;
  }

  /** One that another node relays takes no connection here. */
  hasRoom(way: Way, directMax: number): boolean {
    return way.believed !== undefined || this.#direct.size < directMax;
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
      isBehind: () => this.#behind.has(response),
      end: ({ kind, reason }) => end(CLOSE[kind], reason),
    });
    response.once('close', stop).on('drain', () => this.#behind.delete(response));
  }

  /** A node that has been deposed may not know it, and the client would take its silence for "no change". */
  watchRelay({ from }: Relayed, response: HttpResponse, way: Way): void {
    this.#add(response, way);
    if (from === undefined) return;
    const relays = this.#relays.get(from.address) ?? this.#watch(from.address);
    relays.set(response, from.isCurrent);
    response.once('close', () => relays.delete(response));
  }

  /** One check stands for all relays from that node. */
  #watch(address: string): Relays {
    const relays: Relays = new Map();
    this.#relays.set(address, relays);
    const look = setTimeout(async () => {
      const [isCurrent] = relays.values();
      if (isCurrent !== undefined && (await isCurrent().catch(() => false))) return void look.refresh();
      this.#relays.delete(address);
      for (const response of relays.keys()) response.destroy();
    }, LOOK_MS).unref();
    return relays;
  }

  #add(response: HttpResponse, way: Way): void {
    if (way.believed === undefined) this.#direct.add(response);
    response.once('close', () => {
      this.#direct.delete(response);
      this.#behind.delete(response);
    });
  }

  #frameOf(event: Event, encoding: Subscription['encoding']): Buffer {
    const last = this.#last.get(encoding);
    if (last?.event === event) return last.frame;
    const frame = frameOf(encoding === 'json' ? FRAME.text : FRAME.binary, encodeEvent(event, encoding));
    this.#last.set(encoding, { event, frame });
    return frame;
  }
}
