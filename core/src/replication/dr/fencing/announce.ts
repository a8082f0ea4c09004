/**
 * Announces a promotion to the former primary (R8), with the credentials that this cluster had there as a secondary. The former
 * primary fences itself before it answers.
 */

import type { Env, Log, Signal } from '../../../base/env.ts';
import {
  ANNOUNCE_MS,
  ANNOUNCEMENTS_MAX,
  RECONNECT_MS_MAX,
  RECONNECT_REFUSED_MS,
} from '../../../base/limits.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { Reading } from '../../../storage/ledger/ledger.ts';
import type { Identity } from '../../link/identity.ts';
import type { Connection, ReplicationNetwork } from '../../link/network.ts';
import { addressesOf } from '../../link/primary-link.ts';
import { type Dialled, DrRefusal, dialPrimary, greetOver } from '../protocol/dial.ts';
import { helloOf } from '../protocol/greeting.ts';
import type { Hello } from '../protocol/hello.ts';
import { isProven, proven } from '../protocol/lineage-proof.ts';
import type { Link, Peer } from '../rows.ts';
import { type Threat, threatOf } from './threat.ts';

export type AnnounceDeps = {
  readonly env: Env;
  readonly network: ReplicationNetwork;
  readonly barrier: BarrierControl;
  readonly identity: Identity;
  readonly link: Link;
  /** The threat that any answer of the other side implies. Undefined when its history decides. */
  readonly threat?: () => Threat | undefined;
  /** Called when the other side has the newer epoch. */
  readonly fence: (threat: Threat, from: Peer) => Promise<void>;
};

/**
 * Announces for as long as the role runs, because a fenced primary that is rolled back to an old disk has lost its fence.
 * Resolves when this side turns out to be the older one. An attempt may hang during a network partition, so further ones start
 * beside it: the former primary must be reached before its startup check times out.
 */
export async function announce(deps: AnnounceDeps, parent: Signal): Promise<void> {
  const scope = createScope(parent);
  const attempts = new Attempts(deps, scope);
  try {
    for (;;) {
      attempts.start();
      const pause = deps.env.timers.sleep(attempts.intervalMs(), scope.signal);
      pause.catch(() => undefined);
      if ((await Promise.race([attempts.fenced.promise, pause])) === true) return;
    }
  } finally {
    await scope.end();
  }
}

/** The overlapping attempts of one announcement. Their outcomes set the interval between them. */
class Attempts {
  /** Resolves when this side is fenced. */
  readonly fenced = Promise.withResolvers<true>();
  readonly #deps: AnnounceDeps;
  readonly #scope: Scope;
  readonly #log: Log;
  #running = 0;
  /** The former primary has reported that it is fenced. */
  #confirmed = false;
  #intervalMs: number = ANNOUNCE_MS;

  constructor(deps: AnnounceDeps, scope: Scope) {
    this.#deps = deps;
    this.#scope = scope;
    this.#log = deps.env.log.named('replication');
  }

  intervalMs(): number {
    return this.#intervalMs;
  }

  /** Does nothing while too many are running. */
  start(): void {
    if (this.#running >= ANNOUNCEMENTS_MAX) return;
    this.#scope.run(
      (signal) => this.#attempt(signal),
      (error) => this.#log.write('debug', 'the old primary was not reached', { error: String(error) }),
    );
  }

  async #attempt(signal: Signal): Promise<void> {
    this.#running += 1;
    try {
      if ((await announceToAll(this.#deps, signal)) === 'fenced') this.fenced.resolve(true);
      this.#intervalMs = ANNOUNCE_MS;
    } catch (error) {
      if (!(error instanceof DrRefusal)) {
        this.#intervalMs = this.#confirmed ? RECONNECT_MS_MAX : ANNOUNCE_MS;
        throw error;
      }
      // It is reachable, and is fenced already or rejects the announcement. The next attempt is not urgent.
      this.#intervalMs = RECONNECT_REFUSED_MS;
      if (error.code !== 'fenced') throw error;
      if (!this.#confirmed)
        this.#log.write(
          'info',
          'the old primary knows of the promotion and has stopped acknowledging writes',
        );
      this.#confirmed = true;
    } finally {
      this.#running -= 1;
    }
  }
}

/**
 * One attempt at all addresses in parallel, which ends with the first answer. A load balancer may lead back here by now, or
 * hang until the connect timeout, and the former primary must be reached before it serves.
 * Undefined when neither side is fenced. Throws DrRefusal, or the first Fault.
 */
async function announceToAll(deps: AnnounceDeps, parent: Signal): Promise<'fenced' | undefined> {
  const scope = createScope(parent);
  const answers = addressesOf(deps.link).map((address) =>
    announceTo(deps, address, scope.signal).catch((error: unknown) => {
      if (error instanceof DrRefusal) return error;
      throw error;
    }),
  );
  try {
    const answer = await Promise.any(answers);
    if (answer instanceof DrRefusal) throw answer;
    return answer;
  } catch (error) {
    throw error instanceof AggregateError ? error.errors[0] : error;
  } finally {
    await scope.end();
    await Promise.allSettled(answers);
  }
}

async function announceTo(
  deps: AnnounceDeps,
  address: string,
  signal: Signal,
): Promise<'fenced' | undefined> {
  const { env, network, link } = deps;
  return checkAnswer(deps, await dialPrimary(env, network, link, announcement(deps), signal, [address]));
}

/** Announces to a former primary that has called its own old address and reached this cluster. */
export async function answerCall(deps: AnnounceDeps, connection: Connection, signal: Signal): Promise<void> {
  const { env, link } = deps;
  const { remoteAddress } = connection;
  try {
    await checkAnswer(
      deps,
      await greetOver(env, link, announcement(deps), connection, remoteAddress, signal),
    );
  } catch (error) {
    // A refusal is how it reports that it is fenced.
    if (!(error instanceof DrRefusal)) throw error;
  }
}

function announcement({ env, barrier, identity, link }: AnnounceDeps): Hello {
  return proven(barrier, helloOf(env, identity, link.secondaryId, 'announce', barrier.ledger));
}

async function checkAnswer(deps: AnnounceDeps, { channel, welcome }: Dialled): Promise<'fenced' | undefined> {
  const { env, barrier, identity } = deps;
  channel.close();
  const threat =
    deps.threat?.() ??
    threatOf(historyOf(barrier.ledger), identity.clusterId, { ...welcome, announces: true });
  if (threat === undefined) return undefined;
  if (!isProven(barrier, welcome)) {
    const text = 'the old primary speaks of another one without proof that it is of this lineage';
    env.log.named('replication').write('warn', text);
    return undefined;
  }
  await deps.fence(threat, welcome);
  return 'fenced';
}

function historyOf(ledger: Reading) {
  return { epochs: ledger.epochs(), head: ledger.head() };
}
