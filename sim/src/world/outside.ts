/** A simulated external service in which a secrets engine creates accounts. */
import type { Outside } from '@holdfast/core/base/outside';
import { Fault } from '@holdfast/core/base/refusal';
import type { Process } from './process.ts';
import type { Random } from './random.ts';
import type { Scheduler } from './scheduler.ts';

/** A command that the external service has executed. */
export type AccountCommand = {
  readonly verb: string;
  readonly user: string;
  /** The machine that sent it, and the virtual ms at which it was executed. */
  readonly from: string;
  readonly time: number;
};

/** The shares of the commands that, during faults, are refused, are ignored, or are executed without a response. */
const REFUSED = 0.1;
const IGNORED = 0.05;
const SILENT = 0.1;
const LATE = 0.08;

export class AccountServer {
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #carriedOut: (order: AccountCommand) => void;
  /** When set, every request gets a prompt response. */
  calm = false;
  readonly accounts: Set<string> = new Set();

  constructor(scheduler: Scheduler, random: Random, carriedOut: (order: AccountCommand) => void) {
    this.#scheduler = scheduler;
    this.#random = random;
    this.#carriedOut = carriedOut;
  }

  /** Returns the service as `process` sees it. A command that was sent still arrives if the process dies. */
  seenFrom(process: Process): Outside {
    return {
      podFiles: async () => ({ caPem: undefined, token: undefined }),
      http: ({ url, body = '{}' }, signal) =>
        new Promise((resolve, reject) => {
          const late = () => reject(new Fault('accounts.test does not answer'));
          // The health check of another cluster is not a command.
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

  /** Draws a latency: usually short, but occasionally most of a minute, as on an overloaded server. */
  #way(): number {
    const busy = !this.calm && this.#random.chance(LATE);
    return busy ? this.#random.between(1000, 50_000) : this.#random.between(0.5, 30);
  }

  /** Returns the status of the response, or undefined if there is none. */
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
