/**
 * Keeps a DR secondary connected to its primary, and decides after each failure whether to retry, run a Merkle sync or stop.
 * `link` holds the addresses and credentials for the primary, and its retired credentials are those from before a root key
 * rotation. The hello, a connection's first frame, states this cluster's epochs and WAL position.
 */

import { messageOf } from '@holdfast/api/values';
import type { Signal } from '../../../base/env.ts';
import { RECONNECT_REFUSED_MS } from '../../../base/limits.ts';
import { createScope, orAborted, type Scope } from '../../../base/scope.ts';
import { Divergence } from '../../../storage/ledger/ledger.ts';
import { retiredLinks, withRenewalOf } from '../../link/primary-link.ts';
import { Follower } from '../../skeleton/follower.ts';
import type { RetryDecision } from '../../skeleton/reconnect.ts';
import { CredentialRenewer } from '../../skeleton/renewal/renewer.ts';
import { REMEASURE_MS, SyncTooLarge } from '../../sync/disk-space.ts';
import type { EntrySource } from '../../sync/intact-copies.ts';
import { NotConverging } from '../../sync/merkle-sync.ts';
import { DrRefusal, dialPrimary, isUnknownLink } from '../protocol/dial.ts';
import { ALPN_DR } from '../protocol/frames.ts';
import { helloOf } from '../protocol/greeting.ts';
import type { Hello } from '../protocol/handshake.ts';
import { withLineageProof } from '../protocol/lineage-proof.ts';
import type { Link } from '../rows.ts';
import { Divergences } from './divergences.ts';
import type { FollowerContext, FollowerDeps } from './follower-context.ts';
import { KeyringReloader } from './keyring-reloader.ts';
import { Redial } from './redial.ts';
import { StoredLink } from './stored-link.ts';
import type { SecondaryView } from './view.ts';
import { WalReceiver } from './wal-receiver.ts';

export class DrFollower extends Follower<WalReceiver> {
  readonly #context: FollowerContext;
  readonly #scope: Scope = createScope();
  readonly #renewer: CredentialRenewer;
  /** The address of the latest session. */
  #address: string | undefined;

  constructor(link: Link, parts: FollowerDeps) {
    const { deps, store, identity } = parts;
    super(deps.env, 'not connected to the primary');
    this.#context = {
      ...parts,
      link: new StoredLink(link, (next) =>
        store.amend('secondary', (stored) => ({ ...stored, link: withRenewalOf(next, stored.link) })),
      ),
      keyring: new KeyringReloader(deps.barrier),
      redial: new Redial(deps.env, deps.network),
      divergences: new Divergences(),
    };
    this.#renewer = new CredentialRenewer(deps, {
      alpn: ALPN_DR,
      instanceId: identity.instanceId,
      link: () => this.#context.link.current,
      store: (change) => this.#context.link.renew(change),
      address: () => this.session && this.#address,
    });
  }

  start(): void {
    const { env, barrier } = this.#context;
    const unwatch = barrier.ledger.onChange((_, { index }) =>
      env.metrics.gauge('vault.replication.fsm.last_remote_wal', index),
    );
    this.#scope.signal.addEventListener('abort', unwatch, { once: true });
    this.#scope.run(
      (signal) => this.run(signal),
      (error) => this.#halt(error),
    );
    this.#renewer.start(this.#scope);
  }

  /** The primary as a source of entries, while it is connected. */
  entries(): EntrySource | undefined {
    return this.session?.primary;
  }

  async stop(): Promise<void> {
    this.#context.keyring.close();
    await this.#scope.end();
    this.#context.tracker.shutdown();
  }

  protected override async connect(signal: Signal): Promise<WalReceiver> {
    const { env, barrier, redial, identity, link, tracker } = this.#context;
    tracker.connecting();
    await orAborted(this.#applyInbox(), signal);
    const hello = withLineageProof(
      barrier,
      helloOf(env, identity, link.current.secondaryId, 'follow', barrier.ledger),
    );
    const helloMonotonic = env.clock.monotonic();
    const { current } = link;
    const dialled = await redial
      .dial(current, { ...hello, packageKey: current.packageKey.publicKey, interleaves: true }, signal)
      .catch(async (error: unknown) => {
        if (isUnknownLink(error) && current === link.current) await this.#greetOlderPrimary(hello, signal);
        const isRevoked = error instanceof DrRefusal && error.code === 'revoked';
        if (isRevoked && current === link.current && !current.isRevoked) await link.renew({ isRevoked });
        throw error;
      });
    this.#address = dialled.address;
    this.#renewer.connected();
    return new WalReceiver(this.#context, dialled, helloMonotonic, signal);
  }

  protected override disconnected(error: unknown): RetryDecision {
    if (error instanceof NotConverging) return this.#halt(error);
    if (error instanceof Divergence) return this.#diverged(error);
    const { tracker, succeeded, redial } = this.#context;
    redial.disconnected(error);
    const refusal = error instanceof DrRefusal ? error : undefined;
    tracker.disconnected(error, refusedAs(refusal));
    if (refusal?.successor !== undefined) succeeded(refusal.successor);
    if (error instanceof SyncTooLarge) return { pauseMs: REMEASURE_MS };
    return refusal === undefined ? 'back-off' : { pauseMs: RECONNECT_REFUSED_MS };
  }

  /**
   * Greets a primary that runs on an older disk and knows only retired credentials. The hello fences it if it lacks writes (R8).
   * No data is accepted from it.
   */
  async #greetOlderPrimary(hello: Hello, signal: Signal): Promise<void> {
    const { env, deps, link } = this.#context;
    const greet = async (older: Link) =>
      (await dialPrimary(env, deps.network, older, hello, signal)).channel.close();
    const greeted = await Promise.allSettled(retiredLinks(link.current).map(greet));
    if (greeted.some(({ status }) => status === 'fulfilled')) this.#renewer.forgotten();
  }

  /**
   * Applies the WAL entries that were acknowledged but are still queued in the inbox. The position in the hello must cover all of
   * them, because it may have to fence a primary that lacks some (R8).
   */
  async #applyInbox(): Promise<void> {
    const { inbox } = this.#context.barrier.ledger;
    await inbox?.drain();
    inbox?.throwDivergence();
  }

  #diverged(error: Divergence): RetryDecision {
    const { env, log, tracker, divergences } = this.#context;
    divergences.add(env.clock.monotonic());
    if (divergences.tooMany) return this.#halt(error);
    log.write('error', 'this secondary has diverged from the primary; starting a Merkle sync', {
      error: error.message,
    });
    tracker.disconnected(error);
    return 'back-off';
  }

  #halt(error: unknown): RetryDecision {
    this.#context.log.write('error', 'replication from the primary has stopped', { error: messageOf(error) });
    this.#context.tracker.halted(error);
    return 'stop';
  }
}

function refusedAs(refusal: DrRefusal | undefined): SecondaryView['refused'] {
  const code = refusal?.code;
  if (code === undefined || code === 'busy' || code === 'revoked') return code;
  if (code === 'version') return 'busy';
  return code === 'fenced' ? 'replaced' : 'rejected';
}
