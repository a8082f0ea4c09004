/** The client load of every test: clients that run while something happens to the servers, and the count of what they were told. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Answer } from './api.ts';
import { until } from './node.ts';

/**
 *   acknowledged  the server said it was done
 *   refused       the server said it was not done
 *   unknown       no response, or one that says neither
 */
export type Outcome = 'acknowledged' | 'refused' | 'unknown';

/** Without a response, `error` says why. */
export type Told = { readonly outcome: Outcome; readonly answer?: Answer; readonly error?: unknown };

type Connection = { close(): void };

export class Load {
  acknowledged = 0;
  /** Requests that were refused or had no response. */
  failed = 0;
  /** Requests that were sent and have no response yet. */
  waiting = 0;
  /** The longest time before an acknowledgement. */
  longestPauseMs = 0;
  #acknowledgedAt = performance.now();
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>[] = [];
  readonly #errors: unknown[] = [];
  readonly #connections: readonly Connection[];

  /** When `owner` ends, `connections` are closed without waiting for responses: the server may be paused or unreachable. */
  constructor(owner?: { after(end: () => Promise<void>): void }, connections: readonly Connection[] = []) {
    this.#connections = connections;
    owner?.after(async () => {
      this.#stopping.abort();
      this.#hangUp();
      await Promise.all(this.#running);
    });
  }

  get isStopped(): boolean {
    return this.#stopping.signal.aborted;
  }

  /** Starts closed-loop clients: the next turn of each follows its last. A turn that throws stops the load. */
  repeat(turn: (client: number, count: number) => Promise<unknown>, clients = 1): this {
    const loop = async (client: number) => {
      for (let count = 0; !this.isStopped; count++) await turn(client, count);
    };
    for (let client = 0; client < clients; client++) this.#watch(loop(client));
    return this;
  }

  /** Starts an open-loop client: a turn that hangs delays no other, until `underWayMax` of them hang. */
  every(intervalMs: number, turn: (count: number) => Promise<unknown>, underWayMax = Infinity): this {
    let underWay = 0;
    return this.repeat((_, count) => {
      if (underWay < underWayMax) {
        underWay += 1;
        this.#watch(turn(count).finally(() => underWay--));
      }
      return this.rest(intervalMs);
    });
  }

  /** A pause that ends when the load stops. */
  rest(ms: number): Promise<void> {
    return sleep(ms, undefined, { signal: this.#stopping.signal }).catch(() => undefined);
  }

  /** Waits for the outcome of a request, and counts it. */
  async ask(request: Promise<Answer>): Promise<Told> {
    this.waiting += 1;
    const told = await request.then(
      (answer): Told => ({ outcome: outcomeOf(answer), answer }),
      (error: unknown): Told => ({ outcome: 'unknown', error }),
    );
    this.waiting -= 1;
    if (told.outcome === 'acknowledged') {
      const now = performance.now();
      this.acknowledged += 1;
      this.longestPauseMs = Math.max(this.longestPauseMs, Math.round(now - this.#acknowledgedAt));
      this.#acknowledgedAt = now;
    } else this.failed += 1;
    return told;
  }

  /** Waits for `more` further requests that are acknowledged, or that fail. */
  async reach(more: number, count: 'acknowledged' | 'failed' = 'acknowledged'): Promise<void> {
    const wanted = this[count] + more;
    await until(
      () => `${wanted} requests are ${count} (${this.acknowledged} acknowledged, ${this.failed} failed)`,
      () => {
        this.#throwFirstError();
        return this[count] >= wanted;
      },
    );
  }

  /** Stops the clients, and waits for their last responses. Throws the first error of a turn. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#running);
    this.#hangUp();
    this.#throwFirstError();
  }

  #watch(work: Promise<unknown>): void {
    const stopAt = (error: unknown) => {
      this.#errors.push(error);
      this.#stopping.abort();
    };
    this.#running.push(work.then(() => undefined, stopAt));
  }

  #hangUp(): void {
    for (const connection of this.#connections) connection.close();
  }

  #throwFirstError(): void {
    if (this.#errors.length > 0) throw this.#errors[0];
  }
}

/** Does `work` for every item, with `clients` at a time. */
export async function inParallel<T>(
  items: readonly T[],
  clients: number,
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  const left = items.values();
  const client = async () => {
    for (const item of left) await work(item);
  };
  await Promise.all(Array.from({ length: clients }, client));
}

/** Refusals come before a commit. 500 and 502 mean that something failed, possibly only the delivery of the response. */
function outcomeOf({ status }: Answer): Outcome {
  if (status >= 200 && status < 300) return 'acknowledged';
  return status < 500 || status === 503 ? 'refused' : 'unknown';
}
