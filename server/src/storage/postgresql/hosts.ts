/**
 * Finds the writable host of a database. A dead machine sends nothing, not even a refusal, so attempts are staggered and no host
 * delays the others for long. All connections to one address share the result: they leave a replaced host together, without each
 * waiting for its own timeout.
 *
 * A former primary that returns unfenced is writable too, and lacks the writes since the failover. Each promotion begins a higher
 * timeline. So a process never moves to a lower one, and does not begin while two hosts are writable on different ones.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { hostPortText } from '../../config/address.ts';
import type { DatabaseAddress, DatabaseHost } from '../../config/database-address.ts';
import { connectProblem, DatabaseProblem } from './problem.ts';

/** The head start of a host over the next one, and the pause before a replica is tried again, ms. */
const STAGGER_MS = 500;

/** How long the first connection waits for the other hosts to show that they are writable too, ms. */
const RIVALS_MS_MAX = 1000;

/** The identifier that a server shares with its replicas, and the timeline on which it writes. */
export type History = { readonly system: string; readonly timeline: number };

/** An open session with one host. `history` is absent if there is only one host, or the server does not show it. */
export type HostSession = {
  readonly host: DatabaseHost;
  readonly readOnly: boolean;
  readonly history?: History | undefined;
  end(): void;
};

/** Makes one connection attempt. It rejects soon after `signal` is aborted. */
export type ConnectToHost<T> = (host: DatabaseHost, signal: AbortSignal) => Promise<T>;

export class Hosts {
  static readonly #known = new WeakMap<DatabaseAddress, Hosts>();
  /** The hosts, with the most recently writable one first. */
  #order: readonly DatabaseHost[];
  /** The most recently writable host. */
  #writable: Pick<HostSession, 'host' | 'history'> | undefined;
  readonly #sessions = new Set<HostSession>();

  private constructor(order: readonly DatabaseHost[]) {
    this.#order = order;
  }

  static of(address: DatabaseAddress): Hosts {
    return Hosts.#known.getOrInsertComputed(address, () => new Hosts(address.hosts));
  }

  /** Returns a session with a writable host, or else with one that is currently read-only. Rejects with DatabaseProblem. */
  async find<T extends HostSession>(connect: ConnectToHost<T>, signal: AbortSignal): Promise<T> {
    const found = await search(
      this.#order,
      (...to) => connect(...to).then((one) => this.#unlessReplaced(one)),
      signal,
    );
    if (!found.readOnly) {
      if (this.#writable === undefined) await mustBeSoleWriter(found, this.#order, connect, signal);
      this.#writable = { host: found.host, history: found.history };
      this.#order = [found.host, ...this.#order.filter((host) => host !== found.host)];
      for (const session of this.#sessions) if (session.host !== found.host) session.end();
    }
    this.#sessions.add(found);
    return found;
  }

  /** Stops tracking a session that has ended. */
  forget(session: HostSession): void {
    this.#sessions.delete(session);
  }

  /** Ends a session with a former primary, and throws DatabaseProblem. */
  #unlessReplaced<T extends HostSession>(session: T): T {
    const { host, history } = this.#writable ?? {};
    if (host === undefined || history === undefined || host === session.host) return session;
    if (session.history?.system !== history.system || session.history.timeline >= history.timeline)
      return session;
    session.end();
    throw new DatabaseProblem(
      'unreached',
      `the database at ${hostPortText(session.host)} was replaced by the one at ${hostPortText(host)}, and lacks its writes: stop it, or restart this node to use it anyway`,
    );
  }
}

/** Ends `found` and throws DatabaseProblem if another host is writable, with another history. Other nodes may be using either. */
async function mustBeSoleWriter(
  found: HostSession,
  hosts: readonly DatabaseHost[],
  connect: ConnectToHost<HostSession>,
  outer: AbortSignal,
): Promise<void> {
  if (found.history === undefined) return;
  const signal = AbortSignal.any([outer, AbortSignal.timeout(RIVALS_MS_MAX)]);
  const others = await Promise.all(
    hosts.filter((host) => host !== found.host).map((host) => connect(host, signal).catch(() => undefined)),
  );
  for (const other of others) other?.end();
  const rival = others.find(
    (other) => other?.history && !other.readOnly && !isDeepStrictEqual(other.history, found.history),
  );
  if (rival === undefined) return;
  found.end();
  throw new DatabaseProblem(
    'unreached',
    `the databases at ${hostPortText(found.host)} and ${hostPortText(rival.host)} are both writable: stop the former primary`,
  );
}

/** Tries the hosts until one is writable, or until each has had one complete attempt. */
async function search<T extends HostSession>(
  hosts: readonly DatabaseHost[],
  connect: ConnectToHost<T>,
  outer: AbortSignal,
): Promise<T> {
  const over = new AbortController();
  const signal = AbortSignal.any([outer, over.signal]);
  const pause = () => sleep(STAGGER_MS, undefined, { signal }).catch(() => undefined);
  const sessions: T[] = [];
  const problems = new Map<DatabaseHost, DatabaseProblem>();
  const untried = new Set(hosts);

  /** Returns whether a retry may succeed: a replica may be promoted while its primary is silent. */
  const attempt = async (host: DatabaseHost): Promise<boolean> => {
    try {
      sessions.push(await connect(host, signal));
      return false;
    } catch (error) {
      const problem = connectProblem(error);
      if (!signal.aborted) problems.set(host, problem);
      return problem.kind !== 'rejected';
    } finally {
      untried.delete(host);
      if (untried.size === 0 || sessions.some(({ readOnly }) => !readOnly)) over.abort();
    }
  };
  const persist = async (host: DatabaseHost, first: Promise<boolean>): Promise<void> => {
    for (let again = await first; again; again = !signal.aborted && (await attempt(host))) await pause();
  };

  const attempts: Promise<void>[] = [];
  for (const host of hosts) {
    if (signal.aborted) break;
    const first = attempt(host);
    attempts.push(persist(host, first));
    await Promise.race([first, pause()]);
  }
  await Promise.all(attempts);

  const best = sessions.find(({ readOnly }) => !readOnly) ?? sessions[0];
  for (const other of sessions) if (other !== best) other.end();
  if (best !== undefined) return best;
  throw mostInformative([...problems.values()]) ?? connectProblem(outer.reason);
}

/** Picks the problem to report: one that retrying cannot fix, or else the last. */
export function mostInformative(problems: readonly DatabaseProblem[]): DatabaseProblem | undefined {
  return problems.find(({ kind }) => kind === 'rejected') ?? problems.at(-1);
}
