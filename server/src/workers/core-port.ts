/** Implements core's `Port` over a `MessageChannel`, between the main thread (the only writer) and a request worker. */
import type { MessagePort } from 'node:worker_threads';
import type { Port } from '@holdfast/core/requests/workers/port';
import { waitingMessages } from './waiting-messages.ts';

export class CorePort implements Port {
  readonly #port: MessagePort;
  readonly later: Port['later'];
  #receive: ((message: unknown) => void) | undefined;

  constructor(port: MessagePort, later: Port['later']) {
    this.#port = port;
    this.later = later;
  }

  send(message: unknown): void {
    this.#port.postMessage(message);
  }

  listen(receive: (message: unknown) => void): void {
    this.#receive = receive;
    this.#port.on('message', receive);
  }

  /** Delivers the pending messages and then closes the port, so that the audit entries of a worker that died are still written. */
  close(): void {
    for (const message of waitingMessages(this.#port)) this.#receive?.(message);
    this.#port.close();
  }
}
