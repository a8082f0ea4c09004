/** The world beyond the clusters: a server on which an engine makes accounts. Nobody else is there. */
import type { Outside } from '@holdfast/core/base/outside';
import { Fault } from '@holdfast/core/base/refusal';
import type { Process } from './process.ts';
import type { Random } from './random.ts';
import type { Scheduler } from './scheduler.ts';

export type Order = {
  readonly verb: string;
  readonly user: string;
  /** The machine that gave it, and virtual ms when it was carried out. */
  readonly from: string;
  readonly time: number;
};

/** Of the orders that come while the world is in trouble, the parts that are refused, never answered, done in silence. */
const REFUSED = 0.1;
const IGNORED = 0.05;
const SILENT = 0.1;
const LATE = 0.08;

export class AccountServer {
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #carriedOut: (order: Order) => void;
  /** Answers everybody at once. */
  calm = false;
  readonly accounts: Set<string> = new Set();

  constructor(scheduler: Scheduler, random: Random, carriedOut: (order: Order) => void) {
    this.#scheduler = scheduler;
    this.#random = random;
    this.#carriedOut = carriedOut;
  }

  /** As `process` sees it. An order that has left goes on its way when the process dies. */
  seenFrom(process: Process): Outside {
    return {
      podFiles: async () => ({ caPem: undefined, token: undefined }),
      http: ({ url, body = '{}' }, signal) =>
        new Promise((resolve, reject) => {
          const late = () => reject(new Fault('accounts.test does not answer'));
          // The health check of another cluster is no order.
          if (url.endsWith('/v1/sys/health')) return late();
          signal.addEventListener('abort', late, { once: true });
          const { user } = JSON.parse(body) as { readonly user: string };
          this.#scheduler.after(this.#way(), () => {
            const status = this.#decide(new URL(url).pathname.slice(1), user, process.name);
            if (status === undefined) return;
            process.after(this.#way(), () => {
              signal.removeEventListener('abort', late);
              resolve({ status, headers: {}, body: new Uint8Array() });
            });
          });
        }),
    };
  }

  /** Mostly a moment; now and then a server has so much to do that an order waits for most of a minute. */
  #way(): number {
    const busy = !this.calm && this.#random.chance(LATE);
    return busy ? this.#random.between(1000, 50_000) : this.#random.between(0.5, 30);
  }

  /** The status of the answer; undefined when none comes. */
  #decide(verb: string, user: string, from: string): number | undefined {
    const luck = this.calm ? 1 : this.#random.between(0, 1);
    if (luck < REFUSED) return 503;
    if (luck < REFUSED + IGNORED) return undefined;
    if (verb === 'create') this.accounts.add(user);
    if (verb === 'drop') this.accounts.delete(user);
    this.#carriedOut({ verb, user, from, time: this.#scheduler.now });
    return luck < REFUSED + IGNORED + SILENT ? undefined : 200;
  }
}
