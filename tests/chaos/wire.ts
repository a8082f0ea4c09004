/** An HTTPS client with keep-alive connections, for high request rates. */
import { readFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { type Answer, callApi } from '../../tools/cluster/api.ts';

export type WireOptions = {
  /** `host:port`. */
  readonly address: string;
  readonly caFile: string;
  /** The request timeout in ms. The default is longer than any machine needs. */
  readonly timeoutMs?: number;
  /** Further calls wait for a connection; 32 by default. */
  readonly socketsMax?: number;
  /** True by default. */
  readonly keepAlive?: boolean;
};

const ANSWER_MS_MAX = 120_000;

export class Wire {
  readonly #options: WireOptions;
  readonly #agent: Agent;

  constructor(options: WireOptions) {
    this.#options = options;
    this.#agent = new Agent({
      ca: readFileSync(options.caFile),
      keepAlive: options.keepAlive ?? true,
      maxSockets: options.socketsMax ?? 32,
    });
  }

  /** Sends a request. Rejects on a timeout. */
  call(method: string, path: string, token: string, body?: unknown): Promise<Answer> {
    const { address, caFile, timeoutMs = ANSWER_MS_MAX } = this.#options;
    // The signal also ends the wait for a connection.
    const limits = { timeoutMs, signal: AbortSignal.timeout(timeoutMs) };
    const to = { address: `https://${address}`, caFile, agent: this.#agent };
    return callApi({ ...to, ...limits, ...(token !== '' && { token }) }, method, path, body);
  }

  close(): void {
    this.#agent.destroy();
  }
}

export function wireTo(
  node: { readonly address: string; readonly tls: { readonly caFile: string } },
  timeoutMs: number = ANSWER_MS_MAX,
): Wire {
  return new Wire({ address: new URL(node.address).host, caFile: node.tls.caFile, timeoutMs });
}
