/**
 * Keeps a performance secondary connected to its primary: dials it, creates a receiver for each connection, and decides when to
 * retry after a failure. `link` is the stored address and credentials for the primary, and is updated with the addresses that it
 * advertises.
 */

import type { Log, Signal } from '../../../base/env.ts';
import { RECONNECT_REFUSED_MS } from '../../../base/limits.ts';
import type { Scope } from '../../../base/scope.ts';
import { RefusedByPrimary } from '../../link/dial.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import { PERFORMANCE_ALPN } from '../../link/network.ts';
import { type PrimaryLink, withRenewalOf } from '../../link/primary-link.ts';
import { Follower } from '../../skeleton/follower.ts';
import type { RetryDecision } from '../../skeleton/reconnect.ts';
import { CredentialRenewer } from '../../skeleton/renewal/renewer.ts';
import { Session } from '../../skeleton/session.ts';
import { REPLICATION_TEXT } from '../../skeleton/texts.ts';
import { REMEASURE_MS, SyncTooLarge } from '../../sync/disk-space.ts';
import { NotConverging } from '../../sync/merkle-sync.ts';
import type { PerformanceDeps } from '../deps.ts';
import { isReplicatedToDr } from '../primary/dr-durability.ts';
import { BULK_KINDS, type EpochReport } from '../protocol/frames.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';
import { type Connected, connect, type FollowedPosition, type Member, PrimaryStopped } from './connect.ts';
import type { Contact, PerformanceReceiver } from './receiver.ts';
import { findSuccessor } from './successor-search.ts';

/** Pause after a sync that did not converge, ms. `recover` ends it. */
const NOT_CONVERGING_MS = 60_000;

export type FollowerParts<R = PerformanceReceiver> = {
  readonly deps: PerformanceDeps;
  followed(): Promise<FollowedPosition>;
  receiver(contact: Contact): R;
  storeLink(link: PrimaryLink): Promise<void>;
  /** Called when the primary reports that it is no longer the primary. */
  primaryStopped?(report: EpochReport): Promise<void>;
  /** Whether to give up, instead of retrying slowly, after a final refusal or a Merkle sync that does not converge. */
  readonly givesUp: boolean;
};

export class PerformanceFollower<R extends PerformanceReceiver = PerformanceReceiver> extends Follower<R> {
  readonly #parts: FollowerParts<R>;
  readonly #log: Log;
  #member: Member;
  #renewer: CredentialRenewer | undefined;
  /**
   * The address of a DR secondary that has replaced the primary. The next attempt dials only it, because the former primary could
   * respond first.
   */
  #successor: string | undefined;

  constructor(parts: FollowerParts<R>, member: Member) {
    super(parts.deps.env, 'no connection to the performance primary; retrying');
    this.#parts = parts;
    this.#member = member;
    this.#log = parts.deps.env.log.named('replication');
  }

  get link(): PrimaryLink {
    return this.#member.link;
  }

  override get problem(): string | undefined {
    const awaited = this.session?.awaitedRootKey;
    if (awaited !== undefined) return REPLICATION_TEXT.awaitsSeal(awaited);
    return this.session?.isPaused ? PERFORMANCE_TEXT.pausedByPrimary : super.problem;
  }

  /** Renews the credentials after each root key rotation, until `scope` ends. */
  startRenewals(scope: Scope): void {
    const { deps } = this.#parts;
    this.#renewer = new CredentialRenewer(deps, {
      alpn: PERFORMANCE_ALPN,
      instanceId: deps.identity(this.#member.setId).instanceId,
      link: () => this.link,
      store: (change) => this.#store({ ...this.link, ...change }),
      address: () => this.session?.connected.address,
      isInherited: () => isReplicatedToDr(deps),
    });
    this.#renewer.start(scope);
  }

  protected override async connect(signal: Signal): Promise<R> {
    const { deps } = this.#parts;
    const followed = await this.#parts.followed();
    const connected = await this.#dial(followed, signal);
    this.#log.write('info', 'connected to the performance primary', { primary: connected.address });
    const advertised = (addresses: readonly string[]) => this.#remember(connected, addresses);
    const { secondaryId } = this.link;
    const packageKey = () => this.link.packageKey;
    const session = new Session(deps.env, connected.channel, BULK_KINDS, 'primary', signal);
    const receiver = this.#parts.receiver({ deps, connected, session, secondaryId, packageKey, advertised });
    session.spawn(async (searching) => {
      const primary = await findSuccessor(deps, () => this.#member, followed, receiver, searching);
      this.#log.write('warn', 'a DR secondary has replaced the performance primary', { primary });
      this.#successor = primary;
      session.close();
    });
    this.#renewer?.connected();
    return receiver;
  }

  protected override async disconnected(error: unknown): Promise<RetryDecision> {
    // The report comes again with the next attempt.
    if (error instanceof PrimaryStopped)
      await this.#parts.primaryStopped?.(error.report).catch(() => undefined);
    if (error instanceof SyncTooLarge) return { pauseMs: REMEASURE_MS };
    const isRefused = error instanceof RefusedByPrimary && error.isFinal;
    if (!isRefused && !(error instanceof NotConverging)) return 'back-off';
    if (this.#parts.givesUp) throw error;
    return { pauseMs: isRefused ? RECONNECT_REFUSED_MS : NOT_CONVERGING_MS };
  }

  async #dial(followed: FollowedPosition, signal: Signal): Promise<Connected> {
    const only = this.#successor === undefined ? {} : { addresses: [this.#successor] };
    this.#successor = undefined;
    const { identity } = this.link;
    let isRevoked = false;
    const revoked = () => {
      // The refusal may be of credentials that were renewed meanwhile.
      isRevoked = identity === this.link.identity;
    };
    try {
      return await connect(this.#parts.deps, this.#member, followed, signal, { ...only, revoked });
    } catch (error) {
      if (isRevoked) await this.#store({ ...this.link, isRevoked });
      throw error;
    }
  }

  /** Stores the primary's addresses and names. The address that responded is dialled first from now on. */
  #remember({ address, welcome }: Connected, addresses: readonly string[]): Promise<void> {
    return this.#store({
      ...this.link,
      primaryAddress: address,
      knownAddresses: addresses.flatMap((advertised) => dialAddress(advertised) ?? []),
      primaryClusterId: welcome.clusterId,
      primaryApiAddress: welcome.apiAddress,
      primaryClusterName: welcome.clusterName,
    });
  }

  async #store(link: PrimaryLink): Promise<void> {
    if (JSON.stringify(link) === JSON.stringify(this.link)) return;
    await this.#parts.storeLink(link);
    this.#member = { ...this.#member, link: withRenewalOf(link, this.link) };
  }
}
