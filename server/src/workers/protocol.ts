/**
 * The messages between the HTTP layers of the main thread and a request worker. Core has a port of its own. A worker hands over
 * each request that it cannot execute itself, but keeps the connection and relays its bytes.
 */
import type { IncomingHttpHeaders } from 'node:http';
import type { MessagePort } from 'node:worker_threads';
import type { LogLevel } from '@holdfast/core/base/env';
import type { SharedBudget } from '../http/budget.ts';
import type { PresentedChain } from '../http/client-certificates.ts';
import type { Ingress } from '../http/forward-protocol.ts';
import type { HttpSettings } from '../http/http-server.ts';
import type { RequestMemory } from '../process/capacity.ts';
import type { LogFields } from '../process/log-line.ts';
import type { Load } from './load-meter.ts';
import type { MetricsChannel } from './metrics-ring.ts';
import type { Offloaded, Outcome } from './offload.ts';

export type WorkerStart = {
  /** The worker's index, from 1, in `requestsInFlight`, which all threads share. */
  readonly thread: number;
  readonly listeners: readonly HttpSettings[];
  readonly requestMsMax: number;
  readonly requestsInFlight: SharedBudget;
  readonly memory: RequestMemory;
  /** The worker counts connections here, so that the main thread knows them at any moment, and after its death. */
  readonly counts: Int32Array;
  readonly metrics: MetricsChannel;
  readonly core: MessagePort;
};

/**
 * Indexes into `counts`: the connections that the worker has adopted, and those that it has closed. The counters wrap around, so
 * only differences are used.
 */
export const ADOPTED = 0;
export const CLOSED = 1;

/** The head of a request that is handed over, with the start of its body. */
export type HandedHead = {
  readonly listener: number;
  readonly ingress: Ingress;
  readonly method: string;
  readonly url: string;
  readonly httpVersion: string;
  readonly headers: IncomingHttpHeaders;
  readonly rawHeaders: string[];
} & BodyPart;

export type BodyPart = {
  /**
   * One character for each byte. A string fills the worker's young generation, so a collection frees the socket's buffers after
   * every 8 MB. Buffers alone would pile up to 70 MB or more in each worker.
   */
  readonly latin1: string;
  readonly isLast: boolean;
};

/** A worker's messages about one request that it has handed over. */
export type RequestMessage = { readonly id: number } & (
  | ({ readonly kind: 'request' } & HandedHead)
  | ({ readonly kind: 'body' } & BodyPart)
  /** The client has read the response so far. */
  | { readonly kind: 'drained' }
  | { readonly kind: 'client-gone' }
);

/** The main thread's messages about the response to such a request. */
export type ResponseMessage = { readonly id: number } & (
  | { readonly kind: 'read-body' }
  | { readonly kind: 'head'; readonly status: number; readonly headers: string[] }
  | { readonly kind: 'flush' }
  | { readonly kind: 'write'; readonly bytes: Uint8Array; readonly wantsDrained: boolean }
  | { readonly kind: 'end' }
  | { readonly kind: 'timeout'; readonly ms: number }
  | { readonly kind: 'cut' }
);

/** The message that the main thread sends to each worker periodically. */
export type Tick = {
  readonly nodeHeaders: Readonly<Record<string, string>>;
  /** Connections to close after their next response. */
  readonly moves: number;
  /** The process has reached its connection limit. */
  readonly isCrowded: boolean;
};

/** A worker's reply to a tick, with its load since the previous tick. */
export type Report = Load & {
  /** `counts[ADOPTED]` at that moment. */
  readonly adopted: number;
  readonly heapBytes: number;
};

/**
 * The messages from the main thread to a worker. `chains` carries the client certificate chains that resumed TLS sessions need,
 * and `outcome` is the result of an `offload`.
 */
export type ToWorker =
  | ResponseMessage
  | { readonly kind: 'connection'; readonly listener: number; readonly descriptor: number }
  | { readonly kind: 'chains'; readonly listener: number; readonly chains: readonly PresentedChain[] }
  | { readonly kind: 'reload'; readonly listeners: readonly HttpSettings[] }
  | ({ readonly kind: 'tick' } & Tick)
  | { readonly kind: 'outcome'; readonly id: number; readonly outcome: Outcome }
  | { readonly kind: 'drain'; readonly graceMs: number };

/** The messages from a worker to the main thread. `offload` asks it to run work on a helper thread. */
export type ToMain =
  | RequestMessage
  | { readonly kind: 'ready' }
  | ({ readonly kind: 'report' } & Report)
  | { readonly kind: 'offload'; readonly id: number; readonly work: Offloaded }
  | {
      readonly kind: 'log';
      readonly subsystem: string;
      readonly level: LogLevel;
      readonly message: string;
      readonly fields: LogFields | undefined;
    }
  /** The worker has closed its last connection. */
  | { readonly kind: 'idle' };

/** A `Worker`, or the `MessagePort` to its parent. */
type Port = { postMessage(value: unknown): void };

/** Sends the messages of one turn of the event loop as one list. */
export class Outbox<Message> {
  readonly #port: Port;
  #waiting: Message[] = [];

  constructor(port: Port) {
    this.#port = port;
  }

  add(message: Message): void {
    if (this.#waiting.push(message) === 1) setImmediate(() => this.flush());
  }

  /** Sends `message` immediately, after those that are queued. */
  send(message: Message): void {
    this.#waiting.push(message);
    this.flush();
  }

  flush(): void {
    const messages = this.#waiting;
    if (messages.length === 0) return;
    this.#waiting = [];
    this.#port.postMessage(messages);
  }
}
