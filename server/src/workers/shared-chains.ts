/** The client certificate chains of one listener, known to every thread: a TLS session may resume on any of them. */
import { BroadcastChannel } from 'node:worker_threads';
import { type PresentedChain, RecentChains } from '../http/client-certificates.ts';
import { waitingMessages } from './waiting-messages.ts';

export class SharedChains extends RecentChains {
  readonly #channel: BroadcastChannel;

  constructor(listener: number) {
    super();
    this.#channel = new BroadcastChannel(`client chains of listener ${listener}`).unref();
    this.#channel.onmessage = ({ data }) => this.learn(data);
  }

  override remember(chain: PresentedChain): void {
    this.learn(chain);
    this.#channel.postMessage(chain);
  }

  /** Stores a chain without broadcasting it, such as one that another thread has seen. */
  learn(chain: PresentedChain): void {
    super.remember(chain);
  }

  override find(own: Uint8Array): PresentedChain | undefined {
    this.#catchUp();
    return super.find(own);
  }

  override all(): readonly PresentedChain[] {
    this.#catchUp();
    return super.all();
  }

  close(): void {
    this.#channel.close();
  }

  /** A client can be back before this thread's event loop has delivered the message about its first connection. */
  #catchUp(): void {
    for (const chain of waitingMessages<PresentedChain>(this.#channel)) this.learn(chain);
  }
}
