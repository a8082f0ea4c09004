/**
 * The subscriptions that this node serves or relays, as streams of frames. A standby node relays the stream of the active node to
 * its own client. `ingress.believed` is defined only for a request that another node has forwarded.
 *
 * Invariants
 *   -    Nothing waits for a subscriber.
 *   -    A stream has no gap: one that cannot accept an event ends, so that its client refreshes its cache.
 */
import type { Log, Metrics } from '@holdfast/core/base/env';
import type { Event, Subscription } from '@holdfast/core/model/events/event';
import { encode } from '../../libraries/protobuf.ts';
import type { Ingress } from '../forward-protocol.ts';
import type { HttpResponse } from '../messages.ts';
import type { Relayed } from '../run-request.ts';
import { CLOSE, closeFrame, FRAME, frameOf } from './frames.ts';

/** The backlog limit of one subscriber: several thousand events, which one commit can produce. */
const BACKLOG_BYTES_MAX = 4 * 1024 * 1024;
/** The limit of all backlogs together, shared evenly by the subscribers that are behind. */
const BACKLOGS_BYTES_MAX = 64 * 1024 * 1024;
/** Time for the client to read the rest of a stream that has ended, ms. */
const FLUSH_MS_MAX = 10_000;
/** The interval between checks that a relay still comes from the active node, ms. */
const CHECK_INTERVAL_MS = 1_000;

type Relays = Map<HttpResponse, () => Promise<boolean>>;

/** `google.protobuf.Struct`, with strings as its only values. */
const VALUE = { string_value: [3, 'string'] } as const;
const ENTRY = { key: [1, 'string'], value: [2, () => VALUE] } as const;
const STRUCT = { fields: [1, () => ENTRY, 'repeated'] } as const;

/** The numbers are those of Vault's sdk/logical/event.proto. */
const EVENT_DATA = { id: [1, 'string'], metadata: [2, () => STRUCT] } as const;
const PLUGIN_INFO = {
  mount_class: [1, 'string'],
  mount_accessor: [2, 'string'],
  mount_path: [3, 'string'],
  plugin: [4, 'string'],
  version: [6, 'string'],
} as const;
const EVENT_RECEIVED = {
  event: [1, () => EVENT_DATA],
  namespace: [2, 'string'],
  event_type: [3, 'string'],
  plugin_info: [4, () => PLUGIN_INFO],
} as const;

/** An event as Vault sends it: the protobuf message `EventReceived`, or the same in a CloudEvents 1.0 envelope. */
export function encodeEvent(event: Event, encoding: Subscription['encoding']): Buffer {
  const keys = Object.keys(event.metadata).sort();
  if (encoding === 'protobuf') {
    const fields = keys.map((key) => ({ key, value: { string_value: event.metadata[key] } }));
    return encode(EVENT_RECEIVED, received(event, { fields }));
  }
  const metadata: Record<string, string | undefined> = {};
  for (const key of keys) metadata[key] = event.metadata[key];
  const envelope = {
    id: event.id,
    source: event.source,
    specversion: '1.0',
    type: '*',
    data: received(event, metadata),
    // Vault's spelling.
    datacontentype: 'application/cloudevents',
    time: new Date(event.time).toISOString(),
  };
  // Vault's command line prints messages as they come, and adds no line end.
  return Buffer.from(`${JSON.stringify(envelope)}\n`);
}

/** Both encodings omit empty fields. */
function received<Metadata>({ id, namespace, type, plugin }: Event, metadata: Metadata) {
  return {
    event: { id, metadata },
    namespace: namespace || undefined,
    event_type: type,
    plugin_info: plugin && {
      mount_class: plugin.mountClass,
      mount_accessor: plugin.mountAccessor,
      mount_path: plugin.mountPath,
      plugin: plugin.plugin,
      version: plugin.version || undefined,
    },
  };
}

export class EventStreams {
  readonly #log: Log;
  readonly #metrics: Metrics;
  readonly #direct = new Set<HttpResponse>();
  readonly #behind = new Set<HttpResponse>();
  /** The relayed streams, by the cluster address of the node that they come from. */
  readonly #relays = new Map<string, Relays>();
  /** An event goes to all its subscribers in a row, so only the last frame of each encoding is worth keeping. */
  readonly #last = new Map<Subscription['encoding'], { readonly event: Event; readonly frame: Buffer }>();

  constructor(log: Log, metrics: Metrics) {
    this.#log = log;
    this.#metrics = metrics;
  }

  /** Whether another subscription is allowed. One that another node relays uses no connection here, and is always allowed. */
  hasCapacity(ingress: Ingress, directMax: number): boolean {
    return ingress.believed !== undefined || this.#direct.size < directMax;
  }

  /**
   * Streams a subscription. Call it in the same tick that writes the response headers, so that the client misses nothing after
   * its handshake.
   */
  serve(subscription: Subscription, response: HttpResponse, ingress: Ingress): void {
    if (response.destroyed) return;
    this.#add(response, ingress);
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
        client: ingress.client.address,
      });
    };
    const stop = subscription.open({
      take: (event) => write(this.#frameOf(event, subscription.encoding)),
      isBehind: () => this.#behind.has(response),
      end: ({ kind, reason }) => end(CLOSE[kind], reason),
    });
    response.once('close', stop).on('drain', () => this.#behind.delete(response));
  }

  /**
   * Ends a relayed stream when its source is no longer the active node. A deposed node may not know it, and the client would read
   * its silence as "no change".
   */
  watchRelay({ from }: Relayed, response: HttpResponse, ingress: Ingress): void {
    this.#add(response, ingress);
    if (from === undefined) return;
    const relays = this.#relays.get(from.address) ?? this.#watch(from.address);
    relays.set(response, from.isCurrent);
    response.once('close', () => relays.delete(response));
  }

  /** Starts the periodic check of a node, which covers all relays from it. */
  #watch(address: string): Relays {
    const relays: Relays = new Map();
    this.#relays.set(address, relays);
    const timer = setTimeout(async () => {
      const [isCurrent] = relays.values();
      if (isCurrent !== undefined && (await isCurrent().catch(() => false))) return void timer.refresh();
      this.#relays.delete(address);
      for (const response of relays.keys()) response.destroy();
    }, CHECK_INTERVAL_MS).unref();
    return relays;
  }

  #add(response: HttpResponse, ingress: Ingress): void {
    if (ingress.believed === undefined) this.#direct.add(response);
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
