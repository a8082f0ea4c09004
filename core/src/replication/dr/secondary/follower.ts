/** How a DR secondary connects to its primary, and what each failure means for it. */

import { messageOf } from '@holdfast/api/values';
import type { Signal } from '../../../base/env.ts';
import { RECONNECT_REFUSED_MS } from '../../../base/limits.ts';
import { createScope, orAborted, type Scope } from '../../../base/scope.ts';
import { Divergence } from '../../../storage/ledger/ledger.ts';
import { Follower } from '../../skeleton/follower.ts';
import type { Next } from '../../skeleton/reconnect.ts';
import type { EntrySource } from '../../sync/intact-copies.ts';
import { NotConverging } from '../../sync/merkle-sync.ts';
import { DrRefusal } from '../protocol/dial.ts';
import { helloOf } from '../protocol/greeting.ts';
import { proven } from '../protocol/lineage-proof.ts';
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

  constructor({ link, saveLink, ...deps }: FollowerDeps) {
    super(deps.env, 'not connected to the primary');
    this.#context = {
      ...deps,
      log: deps.env.log.named('replication'),
      link: new StoredLink(link, saveLink),
      keyring: new KeyringReloader(deps.barrier),
      redial: new Redial(deps.env, deps.network),
      divergences: new Divergences(),
    };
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
  }

  /** The primary, while it is connected. */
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
    const hello = proven(barrier, helloOf(env, identity, link.current.secondaryId, 'follow', barrier.ledger));
    const helloMonotonic = env.clock.monotonic();
    const dialled = await redial.dial(link.current, hello, signal);
    return new WalReceiver(this.#context, dialled, helloMonotonic, signal);
  }

  protected override disconnected(error: unknown): Next {
    if (error instanceof NotConverging) return this.#halt(error);
    if (error instanceof Divergence) return this.#diverged(error);
    const { tracker, succeeded, redial } = this.#context;
    redial.disconnected(error);
    const refusal = error instanceof DrRefusal ? error : undefined;
    tracker.disconnected(error, refusedAs(refusal));
    if (refusal?.successor !== undefined) succeeded(refusal.successor);
    return refusal === undefined ? 'back-off' : { pauseMs: RECONNECT_REFUSED_MS };
  }

  /** The hello names the head, which must cover every WAL entry that was acknowledged: it may have to fence the primary (R8). */
  async #applyInbox(): Promise<void> {
    const { inbox } = this.#context.barrier.ledger;
    await inbox?.drain();
    inbox?.throwDivergence();
  }

  #diverged(error: Divergence): Next {
    const { env, log, tracker, divergences } = this.#context;
    divergences.add(env.clock.monotonic());
    if (divergences.tooMany) return this.#halt(error);
    log.write('error', 'this secondary has diverged from the primary; starting a Merkle sync', {
      error: error.message,
    });
    tracker.disconnected(error);
    return 'back-off';
  }

  #halt(error: unknown): Next {
    this.#context.log.write('error', 'replication from the primary has stopped', { error: messageOf(error) });
    this.#context.tracker.halted(error);
    return 'stop';
  }
}

/** A fenced primary serves nobody. */
function refusedAs(refusal: DrRefusal | undefined): SecondaryView['refused'] {
  if (refusal === undefined || refusal.code === 'fenced') return undefined;
  return refusal.code === 'busy' ? 'busy' : 'rejected';
}
