/**
 * Client load for fault scenarios: closed loop (the next request follows the response) and open loop (at a fixed rate, regardless
 * of responses).
 */

import type { Answer } from '../../tools/cluster/api.ts';
import { until } from '../../tools/cluster/node.ts';
import type { Cleanup, Site } from '../acceptance/site.ts';
import type { History, Outcome } from './history.ts';
import { Random } from './random.ts';
import { Wire } from './wire.ts';

/** The cluster that clients send to, and its client address. */
export type Target = {
  readonly name: string;
  readonly site: Site;
  readonly clients: { readonly address: string };
};

export type LoadOptions = {
  /** First part of every path; no two loads of a run share one. */
  readonly name: string;
  /** Closed-loop clients. */
  readonly clients?: number;
  /** Requests per second of one open-loop client besides; 0 is none. */
  readonly rate?: number;
  /** The maximum number of that client's requests in flight. */
  readonly waitingMax?: number;
  /** Share of tokens created and revoked among all requests. */
  readonly tokens?: number;
  /** Reads the head of the WAL before and after each request, so that its index is known. */
  readonly indexed?: boolean;
};

/** The maximum number of an open-loop client's requests in flight. */
const OPEN_LOOP_WAITING_MAX = 64;

/**
 * Returns what a response says about the request's effect. Refusals come before a commit. 500 and 502 mean that something failed,
 * possibly only the delivery of the response.
 */
export function outcomeOf(answer: Answer): Outcome {
  if (answer.status >= 200 && answer.status < 300) return 'acknowledged';
  return answer.status < 500 || answer.status === 503 ? 'refused' : 'unknown';
}

export class Load {
  readonly #place: Target;
  readonly #history: History;
  readonly #options: LoadOptions;
  readonly #random: Random;
  readonly #wire: Wire;
  readonly #tokens: string[] = [];
  readonly #running: Promise<void>[] = [];
  #count = 0;
  #acknowledged = 0;
  #failed = 0;
  #waiting = 0;
  #stopping = false;
  #wake: (() => void) | undefined;

  constructor(world: Cleanup, place: Target, history: History, seed: number, options: LoadOptions) {
    world.after(() => this.#abandon());
    this.#place = place;
    this.#history = history;
    this.#options = options;
    this.#random = new Random(seed);
    this.#wire = new Wire({
      address: place.clients.address,
      caFile: place.site.node.tls.caFile,
    });
  }

  get acknowledged(): number {
    return this.#acknowledged;
  }

  /** Requests that were refused or had no response. */
  get failed(): number {
    return this.#failed;
  }

  /** Requests that were sent and have no response yet. */
  get waiting(): number {
    return this.#waiting;
  }

  start(): this {
    for (let i = 0; i < (this.#options.clients ?? 2); i++) this.#running.push(this.#closedLoop());
    if ((this.#options.rate ?? 0) > 0) this.#running.push(this.#openLoop(this.#options.rate ?? 0));
    return this;
  }

  /** Waits for `more` further acknowledgements. */
  async reach(more: number): Promise<void> {
    const wanted = this.#acknowledged + more;
    await until(
      () =>
        `${wanted} acknowledgements of ${this.#options.name} (${this.#acknowledged}, ${this.#failed} failed)`,
      async () => this.#acknowledged >= wanted,
    );
  }

  /** Waits for `more` further requests that are refused or have no response. */
  async reachFailures(more: number): Promise<void> {
    const wanted = this.#failed + more;
    await until(
      () =>
        `${wanted} failures of ${this.#options.name} (${this.#failed}, ${this.#acknowledged} acknowledged)`,
      async () => this.#failed >= wanted,
    );
  }

  /** Stops the clients, and waits for their last responses. */
  async stop(): Promise<void> {
    this.#stopping = true;
    this.#wake?.();
    await Promise.all(this.#running);
    this.#wire.close();
  }

  /** Stops without waiting for responses: the server may be paused or unreachable. */
  async #abandon(): Promise<void> {
    this.#stopping = true;
    this.#wake?.();
    this.#wire.close();
    await Promise.all(this.#running);
  }

  async #closedLoop(): Promise<void> {
    while (!this.#stopping) {
      // Retry an unreachable server after a short pause.
      if (!(await this.#once())) await this.#pause(20);
    }
  }

  async #openLoop(rate: number): Promise<void> {
    const waiting = new Set<Promise<unknown>>();
    while (!this.#stopping) {
      if (waiting.size < (this.#options.waitingMax ?? OPEN_LOOP_WAITING_MAX)) {
        const asked = this.#once();
        waiting.add(asked);
        asked.finally(() => waiting.delete(asked));
      }
      await this.#pause(1000 / rate);
    }
    await Promise.all(waiting);
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms);
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  async #once(): Promise<boolean> {
    const dice = this.#random.next();
    const tokens = this.#options.tokens ?? 0;
    const number = this.#count++;
    if (dice < tokens / 2) return this.#makeToken();
    const victim = dice < tokens ? this.#tokens.shift() : undefined;
    if (victim !== undefined) return this.#revoke(victim);
    return this.#put(`${this.#options.name}/${number}`, `${this.#options.name} ${number} ${dice}`);
  }

  #put(path: string, value: string): Promise<boolean> {
    return this.#ask('put', path, value, () =>
      this.#wire.call('POST', `secret/data/${path}`, this.#place.site.rootToken, { data: { value } }),
    );
  }

  #makeToken(): Promise<boolean> {
    return this.#ask('token', '', '', () =>
      this.#wire.call('POST', 'auth/token/create', this.#place.site.rootToken, {
        policies: ['default'],
        ttl: '1h',
      }),
    );
  }

  #revoke(token: string): Promise<boolean> {
    return this.#ask('revoke', token, '', () =>
      this.#wire.call('POST', 'auth/token/revoke', this.#place.site.rootToken, { token }),
    );
  }

  async #ask(
    kind: 'put' | 'token' | 'revoke',
    subject: string,
    value: string,
    call: () => Promise<Answer>,
  ): Promise<boolean> {
    const after = await this.#head();
    this.#waiting += 1;
    const answer = await call().catch(() => undefined);
    this.#waiting -= 1;
    const outcome = answer === undefined ? 'unknown' : outcomeOf(answer);
    const made = kind === 'token' && outcome === 'acknowledged' ? answer?.json.auth.client_token : undefined;
    if (made !== undefined) this.#tokens.push(made);
    const upTo = outcome === 'acknowledged' ? await this.#head() : undefined;
    const place = this.#place.name;
    this.#history.add({ kind, subject: made ?? subject, value, place, outcome, after, upTo });
    if (outcome === 'acknowledged') this.#acknowledged += 1;
    else this.#failed += 1;
    return outcome === 'acknowledged';
  }

  async #head(): Promise<number | undefined> {
    if (this.#options.indexed !== true) return undefined;
    const answer = await this.#wire.call('GET', 'sys/replication/dr/status', '').catch(() => undefined);
    return answer?.status === 200 ? answer.json.data.last_wal : undefined;
  }
}
