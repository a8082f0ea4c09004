/**
 * A worker's measurements on their way to the registry of the main thread, through a ring in shared memory.
 *
 * Invariants
 *   -    `drain` gives every measurement that was made before it, exactly once, also after the worker has died.
 *   -    A worker never waits: what does not fit into the ring is sent as a message.
 */
import { MessageChannel, type MessagePort } from 'node:worker_threads';
import type { Labels, Metrics } from '@holdfast/core/base/env';
import { CHOSEN_SERIES_MAX, chooserOf, isTooLong, METRICS_SERIES_MAX } from '../process/series-budget.ts';
import { waitingMessages } from './waiting-messages.ts';

export type MetricsChannel = {
  /** Each entry is a series' number, a value and a count. */
  readonly ring: Float64Array;
  readonly positions: Int32Array;
  readonly port: MessagePort;
};

/** A power of two, so that positions may wrap around. A request makes about ten measurements. */
const RING_ENTRIES = 16_384;
/** The worker wakes the main thread after this many entries. */
const WAKE_ENTRIES = RING_ENTRIES / 4;
const ENTRY_NUMBERS = 3;
const WRITTEN = 0;
const READ = 1;

type Series = {
  readonly kind: 'increment' | 'sample';
  readonly name: string;
  readonly labels: Labels | undefined;
};

/**
 * A measurement that is sent through the port instead of the ring. With `isNew`, it also registers its series under the next
 * number.
 */
type Message = Series & { readonly value: number; readonly count: number; readonly isNew: boolean };

export class MetricsReader {
  /** For the worker; its port has to be transferred. */
  readonly channel: MetricsChannel;
  readonly #port: MessagePort;
  readonly #metrics: Metrics;
  readonly #series: Series[] = [];

  constructor(metrics: Metrics) {
    const { port1, port2 } = new MessageChannel();
    this.#port = port1;
    this.#metrics = metrics;
    this.channel = {
      ring: new Float64Array(
        new SharedArrayBuffer(ENTRY_NUMBERS * RING_ENTRIES * Float64Array.BYTES_PER_ELEMENT),
      ),
      positions: new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT)),
      port: port2,
    };
    port1.on('message', (message: Message) => {
      this.#receive(message);
      this.drain();
    });
  }

  drain(): void {
    const { ring, positions } = this.channel;
    // Read this before the port: a series is announced there before its number appears in the ring.
    const written = Atomics.load(positions, WRITTEN);
    for (const message of waitingMessages<Message>(this.#port)) this.#receive(message);
    for (let read = Atomics.load(positions, READ); read !== written; read = (read + 1) | 0) {
      const at = ENTRY_NUMBERS * (read & (RING_ENTRIES - 1));
      const series = this.#series[ring[at] ?? -1];
      if (series !== undefined)
        this.#metrics[series.kind](series.name, ring[at + 1] ?? 0, series.labels, ring[at + 2]);
    }
    Atomics.store(positions, READ, written);
  }

  close(): void {
    this.drain();
    this.#port.close();
  }

  #receive(message: Message): void {
    // Cloning has unfrozen the labels, and the registry finds frozen ones without reading them.
    if (message.isNew) this.#series.push({ ...message, labels: Object.freeze(message.labels) });
    this.#metrics[message.kind](message.name, message.value, message.labels, message.count);
  }
}

export class MetricsWriter implements Metrics {
  readonly #channel: MetricsChannel;
  readonly #numbers = { increment: new Map<string, number>(), sample: new Map<string, number>() };
  #written = 0;
  #wakeIn = WAKE_ENTRIES;

  constructor(channel: MetricsChannel) {
    this.#channel = channel;
  }

  increment(name: string, by = 1, labels?: Labels): void {
    this.#record('increment', name, by, labels);
  }

  sample(name: string, value: number, labels?: Labels, count?: number): void {
    this.#record('sample', name, value, labels, count);
  }

  gauge(): void {
    // A gauge describes the whole process, so only the main thread sets it.
  }

  withdraw(): void {
    // A worker sets no gauges, so there is nothing to withdraw.
  }

  #record(kind: Series['kind'], name: string, value: number, labels: Labels | undefined, count = 1): void {
    const { ring, positions, port } = this.#channel;
    const key = labels === undefined ? name : name + JSON.stringify(labels);
    const number = this.#numbers[kind].get(key);
    const isFull = ((this.#written - Atomics.load(positions, READ)) | 0) === RING_ENTRIES;
    this.#wakeIn -= 1;
    if (number === undefined || isFull || this.#wakeIn === 0) {
      const known = this.#numbers.increment.size + this.#numbers.sample.size;
      const knownMax = chooserOf(name, labels) === undefined ? METRICS_SERIES_MAX : CHOSEN_SERIES_MAX;
      const isNew = number === undefined && known < knownMax && !isTooLong(name, labels);
      if (isNew) this.#numbers[kind].set(key, known);
      this.#wakeIn = WAKE_ENTRIES;
      port.postMessage({ kind, name, labels, value, count, isNew } satisfies Message);
      return;
    }
    const at = ENTRY_NUMBERS * (this.#written & (RING_ENTRIES - 1));
    ring[at] = number;
    ring[at + 1] = value;
    ring[at + 2] = count;
    this.#written = (this.#written + 1) | 0;
    Atomics.store(positions, WRITTEN, this.#written);
  }
}
