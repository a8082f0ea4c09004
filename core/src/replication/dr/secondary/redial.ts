/**
 * Makes a secondary reconnect early under automatic failover. When the primary's active node loses power, it closes no
 * connection. The primary's next active node soon needs this secondary to renew the write lease. So the secondary gives up a
 * silent connection early, and tries the primary's other addresses first.
 */
import type { Env, Signal } from '../../../base/env.ts';
import { LINK_SILENCE_MS_MAX } from '../../../base/limits.ts';
import { PeerSilent } from '../../link/frames/channel.ts';
import type { ReplicationNetwork } from '../../link/network.ts';
import { addressesOf } from '../../link/primary-link.ts';
import { type Dialled, dialPrimary } from '../protocol/dial.ts';
import type { Hello } from '../protocol/handshake.ts';
import type { Link } from '../rows.ts';
import type { FailoverSettings } from '../witness/settings.ts';
import { redialMs } from '../witness/timing.ts';

/** The connect timeout for the silent address while an election may be running, so that it does not delay the other addresses. */
const SILENT_CONNECT_MS_MAX = 1000;
/** If the same node responds again, the link was only slow, and the normal timeout applies for this long. */
const PATIENT_MS = 60_000;

export class Redial {
  readonly #env: Env;
  readonly #network: ReplicationNetwork;
  #last: Dialled | undefined;
  #isEarly = false;
  /** These two deadlines are monotonic: until when other addresses are tried first, and until when the normal timeout applies. */
  #searchUntil = Number.NEGATIVE_INFINITY;
  #patientUntil = Number.NEGATIVE_INFINITY;

  constructor(env: Env, network: ReplicationNetwork) {
    this.#env = env;
    this.#network = network;
  }

  /** Returns the silence timeout of the connection. Call it for each heartbeat reply. */
  silenceMsMax(settings: FailoverSettings | undefined): number {
    this.#isEarly = settings?.mode === 'on' && this.#now() >= this.#patientUntil;
    return settings && this.#isEarly ? redialMs(settings) : LINK_SILENCE_MS_MAX;
  }

  disconnected(error: unknown): void {
    if (this.#isEarly && error instanceof PeerSilent) this.#searchUntil = this.#now() + LINK_SILENCE_MS_MAX;
    this.#isEarly = false;
  }

  async dial(link: Link, hello: Hello, signal: Signal): Promise<Dialled> {
    const silent = this.#now() < this.#searchUntil ? this.#last : undefined;
    const others = addressesOf(link).filter((address) => address !== silent?.address);
    const network =
      silent && others.length > 0 ? withShortTimeoutFor(silent.address, this.#network) : this.#network;
    const addresses = silent ? [...others, silent.address] : others;
    const dialled = await dialPrimary(this.#env, network, link, hello, signal, addresses);
    const wasSlow =
      dialled.address === silent?.address && dialled.welcome.apiAddress === silent.welcome.apiAddress;
    this.#patientUntil = this.#now() + (wasSlow ? PATIENT_MS : 0);
    this.#searchUntil = Number.NEGATIVE_INFINITY;
    this.#last = dialled;
    return dialled;
  }

  #now(): number {
    return this.#env.clock.monotonic();
  }
}

function withShortTimeoutFor(silent: string, network: ReplicationNetwork): ReplicationNetwork {
  return {
    listen: (...args) => network.listen(...args),
    connect: (address, options, signal) =>
      network.connect(
        address,
        address === silent ? { ...options, timeoutMs: SILENT_CONNECT_MS_MAX } : options,
        signal,
      ),
  };
}
