/**
 * Sends measurements to one collector, in packets. While the collector is unavailable, its measurements are dropped and nothing
 * else is affected.
 */
import { messageOf } from '@holdfast/api/values';
import type { Env } from '@holdfast/core/base/env';
import type { Measurement } from '../metrics.ts';
import type { Format } from './lines.ts';
import type { OpenTransport, Transport } from './transports.ts';

/** Fits an Ethernet frame; go-metrics has the same. */
const PACKET_BYTES_MAX = 1400;
const RETRY_MS = 2000;
/** After this long the collector's name is resolved again, because UDP does not notice that it has moved. */
const REOPEN_MS = 60_000;
const WARNING_MS = 10 * 60_000;

export type Collector = {
  /** For the log. */
  readonly address: string;
  readonly format: Format;
  readonly open: OpenTransport;
};

export class Sink {
  readonly #collector: Collector;
  readonly #env: Pick<Env, 'clock' | 'log'>;
  #transport: Transport | undefined;
  /** When to open the next transport; never while one is being opened. */
  #openAt = 0;
  #warnAt = 0;
  #isClosed = false;
  #packet = '';
  #packetBytes = 0;

  constructor(collector: Collector, env: Pick<Env, 'clock' | 'log'>) {
    this.#collector = collector;
    this.#env = env;
  }

  add(measurement: Measurement): void {
    if (this.#transport === undefined) return;
    const line = this.#collector.format(measurement);
    const bytes = Buffer.byteLength(line);
    if (this.#packetBytes + bytes > PACKET_BYTES_MAX) this.#flush();
    this.#packet += line;
    this.#packetBytes += bytes;
  }

  /** Sends the buffered measurements, and opens a transport when one is due. Never throws. */
  async tick(): Promise<void> {
    this.#flush();
    const { clock } = this.#env;
    if (this.#isClosed || clock.monotonic() < this.#openAt) return;
    this.#openAt = Number.POSITIVE_INFINITY;
    try {
      const transport: Transport = await this.#collector.open((error) => this.#lost(transport, error));
      this.#use(transport);
      this.#openAt = clock.monotonic() + REOPEN_MS;
      if (this.#isClosed) this.close();
    } catch (error) {
      this.#retryAfter(error);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#use(undefined);
  }

  #use(transport: Transport | undefined): void {
    this.#flush();
    this.#transport?.close();
    this.#transport = transport;
  }

  #flush(): void {
    const packet = this.#packet;
    this.#packet = '';
    this.#packetBytes = 0;
    if (packet !== '') this.#transport?.send(packet);
  }

  #lost(transport: Transport, error: unknown): void {
    if (transport !== this.#transport) return;
    this.#use(undefined);
    this.#retryAfter(error);
  }

  #retryAfter(error: unknown): void {
    const { clock, log } = this.#env;
    const now = clock.monotonic();
    this.#openAt = now + RETRY_MS;
    if (now < this.#warnAt) return;
    this.#warnAt = now + WARNING_MS;
    const { address } = this.#collector;
    log.write('warn', 'could not send metrics; they are dropped until the collector is back', {
      address,
      error: messageOf(error),
    });
  }
}
