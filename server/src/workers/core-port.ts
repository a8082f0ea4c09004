/** Core's port between the writer and a worker, over a `MessageChannel`. */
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

  /** Delivers what the other side has sent first: the audit lines of a worker that died are still written. */
  close(): void {
    for (const message of waitingMessages(this.#port)) this.#receive?.(message);
    this.#port.close();
  }
}
