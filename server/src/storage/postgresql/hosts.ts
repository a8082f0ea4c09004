/**
 * Finds the host of a database that takes writes. A machine that has died answers nothing, not even a refusal, so no host
 * holds up the others for long. All connections to one address share what one of them finds: they leave a replaced host
 * together, before each has waited for an answer of its own.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { DatabaseAddress, DatabaseHost } from '../../config/database-address.ts';
import { connectProblem, type DatabaseProblem } from './problem.ts';

/** The lead of a host over the next one, and the pause before a replica is asked again, ms. */
const LEAD_MS = 500;

export type Reached = { readonly host: DatabaseHost; readonly readOnly: boolean; end(): void };

/** One try. It rejects soon after `signal` has ended it. */
export type Reach<T> = (host: DatabaseHost, signal: AbortSignal) => Promise<T>;

export class Hosts {
  static readonly #known = new WeakMap<DatabaseAddress, Hosts>();
  /** The one that took writes last comes first. */
  #order: readonly DatabaseHost[];
  readonly #sessions = new Set<Reached>();

  private constructor(order: readonly DatabaseHost[]) {
    this.#order = order;
  }

  static of(address: DatabaseAddress): Hosts {
    const hosts = Hosts.#known.get(address) ?? new Hosts(address.hosts);
    Hosts.#known.set(address, hosts);
    return hosts;
  }

  /** A session with a host that takes writes; else with one that is read-only for now. Rejects with DatabaseProblem. */
  async find<T extends Reached>(reach: Reach<T>, signal: AbortSignal): Promise<T> {
    const found = await search(this.#order, reach, signal);
    if (!found.readOnly) {
      this.#order = [found.host, ...this.#order.filter((host) => host !== found.host)];
      for (const session of this.#sessions) if (session.host !== found.host) session.end();
    }
    this.#sessions.add(found);
    return found;
  }

  /** For a session that has ended. */
  forget(session: Reached): void {
    this.#sessions.delete(session);
  }
}

/** Ends at the first host that takes writes, or when each has had one whole try. */
async function search<T extends Reached>(
  hosts: readonly DatabaseHost[],
  reach: Reach<T>,
  outer: AbortSignal,
): Promise<T> {
  const over = new AbortController();
  const signal = AbortSignal.any([outer, over.signal]);
  const pause = () => sleep(LEAD_MS, undefined, { signal }).catch(() => undefined);
  const reached: T[] = [];
  const problems = new Map<DatabaseHost, DatabaseProblem>();
  const untried = new Set(hosts);

  /** Tells whether another try may end better: a replica may be promoted while its primary is silent. */
  const attempt = async (host: DatabaseHost): Promise<boolean> => {
    try {
      reached.push(await reach(host, signal));
      return false;
    } catch (error) {
      const problem = connectProblem(error);
      if (!signal.aborted) problems.set(host, problem);
      return problem.kind !== 'rejected';
    } finally {
      untried.delete(host);
      if (untried.size === 0 || reached.some(({ readOnly }) => !readOnly)) over.abort();
    }
  };
  const persist = async (host: DatabaseHost, first: Promise<boolean>): Promise<void> => {
    for (let again = await first; again; again = !signal.aborted && (await attempt(host))) await pause();
  };

  const asking: Promise<void>[] = [];
  for (const host of hosts) {
    if (signal.aborted) break;
    const first = attempt(host);
    asking.push(persist(host, first));
    await Promise.race([first, pause()]);
  }
  await Promise.all(asking);

  const best = reached.find(({ readOnly }) => !readOnly) ?? reached[0];
  for (const other of reached) if (other !== best) other.end();
  if (best !== undefined) return best;
  throw mostTelling([...problems.values()]) ?? connectProblem(outer.reason);
}

/** A problem that waiting does not mend, or else the last. */
export function mostTelling(problems: readonly DatabaseProblem[]): DatabaseProblem | undefined {
  return problems.find(({ kind }) => kind === 'rejected') ?? problems.at(-1);
}
