/**
 * Rejoins a cluster after an automatic failover, by running the `follow` workflow. It runs on the replaced primary and on that
 * primary's other secondaries. The successor is the promoted cluster, and a link holds the addresses and credentials for
 * connecting to a primary. The replaced primary received credentials for its successor before the failover (the agreed
 * credentials). The stored role and the workflow journal say what is left to do, so any node continues after an election or a
 * restart.
 *
 *   fenced primary ─▶ asks its successor, with the agreed credentials ──────────┬▶ follow: stranded set, catch-up
 *   secondary ─▶ finds the successor ─▶ asks it for credentials (readmission.ts) ┘
 *
 * The successor decides. It refuses after a manual promotion, and once an operator has revoked this cluster there: a revoked
 * secondary receives nothing more (R23).
 */

import type { RejoinStatus } from '@holdfast/api/auto-failover';
import { Backoff } from '../../../base/backoff.ts';
import type { Signal } from '../../../base/env.ts';
import { Jobs } from '../../../base/jobs.ts';
import { HEARTBEAT_MS, RECONNECT_REFUSED_MS } from '../../../base/limits.ts';
import { badRequest } from '../../../base/refusal.ts';
import { orAborted } from '../../../base/scope.ts';
import type { Dr } from '../../dr/dr.ts';
import { hasReachedEpoch } from '../../dr/fencing/threat.ts';
import { canCarryOver, currentConflict } from '../../dr/keys/lost-rekey.ts';
import { lostRekeyText } from '../../dr/keys/texts.ts';
import { callPrimary } from '../../dr/peer-rpc.ts';
import { failoverIn, type Link, type SecondaryRow } from '../../dr/rows.ts';
import { agreedLink } from '../../dr/switchover-agreement.ts';
import { addressesOf } from '../../link/primary-link.ts';
import { reasonOf } from '../../skeleton/words.ts';
import type { PeerRegistry } from '../facts/peer-registry.ts';
import { primaryIn } from '../facts/peers.ts';
import { clusterNameOf } from '../facts/words.ts';
import { addressesToTry } from '../workflows/join.ts';
import { readRuns, resumableRun } from '../workflows/journal.ts';
import { automaticRequest, type RunWorkflow } from '../workflows/request.ts';
import { isFollowingPrimary } from '../workflows/steps.ts';
import { type Readmission, requestReadmission } from './readmission.ts';
import { saveLastFailover } from './records.ts';
import { deliverRevocations } from './revocations.ts';

const BY_HAND = 'Run "holdfast operator dr follow" on this cluster, with a token of the new primary.';
const RUNNING: RejoinStatus = { state: 'running', reason: '' };
const SEEKING: RejoinStatus = {
  state: 'retrying',
  reason:
    'The witness names a newer primary, which this cluster has not reached. Check the route to its cluster port, or run "holdfast operator dr follow" here.',
};

export class Rejoiner {
  readonly #dr: Dr;
  readonly #peers: PeerRegistry;
  readonly #run: RunWorkflow;
  readonly #jobs: Jobs;
  #status = RUNNING;
  readonly #backoff = new Backoff(HEARTBEAT_MS / 2, RECONNECT_REFUSED_MS);
  /** False once the journal is known to hold no unfinished rejoin. */
  #mayResume = true;
  /**
   * When to next send the new primary the secondaries that this cluster had revoked, monotonic. The object is replaced at each
   * role change, so that a late response from the previous role cannot change it.
   */
  #delivery = { dueAt: Number.NEGATIVE_INFINITY };

  constructor(dr: Dr, peers: PeerRegistry, run: RunWorkflow) {
    this.#dr = dr;
    this.#peers = peers;
    this.#run = run;
    this.#jobs = new Jobs(dr.deps.env, 'replication');
  }

  start(sealed: Signal): void {
    this.#mayResume = true;
    this.#jobs.start(sealed);
    this.#jobs.every(HEARTBEAT_MS, {
      name: 'finish the rejoin',
      failure: ['debug', 'could not finish the rejoin; retrying'],
      // A seal waits for this task while it holds the command lock, for which a workflow may be waiting.
      run: (signal) => orAborted(this.#advance(signal), signal),
    });
  }

  stop(): Promise<void> {
    return this.#jobs.stop();
  }

  roleStarting(): void {
    this.#status = RUNNING;
    this.#backoff.reset();
    this.#delivery = { dueAt: Number.NEGATIVE_INFINITY };
  }

  /** Returns the state of the automatic rejoin, or null if this cluster does not need one. */
  status(): RejoinStatus | null {
    if (this.#isReplaced()) return this.#status;
    return this.#isBehindWitness() ? SEEKING : null;
  }

  async #advance(signal: Signal): Promise<void> {
    const row = this.#dr.state.row();
    if (this.#dr.deps.witness === undefined && failoverIn(row) === undefined) return;
    if (row.mode === 'secondary' && row.link && isFollowingPrimary(this.#dr))
      await this.#deliver(row.link, signal);
    if (!this.#isReplaced()) await this.#seekSuccessor();
    if (!this.#isReplaced()) return this.#resume();
    const status = await this.#attempt(signal).catch((error: unknown) => this.#failed(error));
    if (!this.#isReplaced()) return;
    this.#publish(status);
    await this.#dr.deps.env.timers.sleep(this.#backoff.next(), signal);
  }

  async #attempt(signal: Signal): Promise<RejoinStatus> {
    const dr = this.#dr;
    const former = this.#secondaryRow()?.link;
    const credentials = former ?? (await agreedLink(dr));
    if (credentials === undefined)
      return stopped(`This cluster has no credentials for the new primary. ${BY_HAND}`);
    if (former?.isRevoked)
      return stopped(`The former primary has rejected this cluster as revoked. ${BY_HAND}`);
    if (former === undefined) await this.#deliver(credentials, signal);
    const lostRekey = await this.#lostRekey();
    if (lostRekey !== undefined) return lostRekey;
    const response = await (former
      ? requestReadmission(dr, former, this.#peers.known(), signal)
      : this.#requestReadmission(credentials, signal));
    if ('refused' in response)
      return stopped(`${clusterNameOf(response.primary)} ${response.refused}. ${BY_HAND}`);
    const { link, failover } = response;
    await dr.deps.barrier.transact((tx) => saveLastFailover(dr, tx, failover));
    this.#mayResume = true;
    await this.#follow(link);
    return RUNNING;
  }

  /**
   * Tells the new primary which secondaries this cluster had revoked, because the failover may have lost that. A failure does not
   * delay the rejoin, which the new primary may need for its write lease.
   */
  async #deliver(link: Link, signal: Signal): Promise<void> {
    const { clock } = this.#dr.deps.env;
    const delivery = this.#delivery;
    if (clock.monotonic() < delivery.dueAt) return;
    try {
      await deliverRevocations(this.#dr, link, signal);
      delivery.dueAt = Number.POSITIVE_INFINITY;
    } catch (error) {
      delivery.dueAt = clock.monotonic() + RECONNECT_REFUSED_MS;
      this.#dr.log.write('debug', 'could not deliver revocations to the new primary; retrying', {
        error: reasonOf(error),
      });
    }
  }

  async #requestReadmission(link: Link, signal: Signal): Promise<Readmission> {
    const response = await callPrimary(this.#dr.deps, link, { kind: 'rejoin' }, signal);
    return { ...response, link, primary: primaryIn(link) };
  }

  /**
   * Searches the known peers for the successor. The secondary role itself asks only some nodes of the other secondaries, and only
   * while it is disconnected. That is not enough: any node may be active, a second failover leads back to the first site, and a
   * replaced primary may stay connected.
   */
  async #seekSuccessor(): Promise<void> {
    const dr = this.#dr;
    const row = this.#secondaryRow();
    if (row?.link === undefined) return;
    const { link } = row;
    const peers = this.#peers.known();
    if (
      link.successorsAt === undefined &&
      peers.every(({ clusterId }) => clusterId === link.primaryClusterId)
    )
      return;
    const isLinked = dr.state.view().connection === 'ready';
    if (isLinked && dr.witness.view().witness?.state === 'ok' && !this.#isBehindWitness()) return;
    const skipped = isLinked ? addressesOf(link) : (link.successorsAt ?? []);
    await dr.roles
      .secondary()
      ?.askSiblings(addressesToTry(row, peers).filter((one) => !skipped.includes(one)));
  }

  async #failed(error: unknown): Promise<RejoinStatus> {
    const reason = `The last attempt failed: ${reasonOf(error)}.`;
    return (await this.#lostRekey()) ?? { state: 'retrying', reason };
  }

  /**
   * Returns the `stopped` status if this cluster has a rekey that the new primary lacks. The rejoin continues once an operator
   * has chosen which key shares to keep.
   */
  async #lostRekey(): Promise<RejoinStatus | undefined> {
    const conflict = await currentConflict(this.#dr);
    if (conflict?.state !== 'open') return undefined;
    const { reason, remedy } = lostRekeyText(conflict, canCarryOver(conflict));
    return stopped(`${reason} ${remedy}`);
  }

  /** Resumes an interrupted automatic `follow`. The secondary catches up without it, but the workflow's report must be finished. */
  async #resume(): Promise<void> {
    const dr = this.#dr;
    if (!this.#mayResume || !isFollowingPrimary(dr)) return;
    this.#mayResume = resumableRun(dr.deps.barrier.ledger, await readRuns(dr))?.automatic === true;
    if (this.#mayResume) await this.#follow(undefined);
  }

  async #follow(link: Link | undefined): Promise<void> {
    await this.#run({
      ...automaticRequest('follow', { link }),
      authorize: async () => {
        if (link === undefined ? !isFollowingPrimary(this.#dr) : !this.#isReplaced())
          throw badRequest('the role of this cluster or its link has changed meanwhile');
      },
    });
  }

  #publish(status: RejoinStatus): void {
    const isNew = status.state !== this.#status.state;
    this.#status = status;
    if (!isNew || status.state !== 'stopped') return;
    const text = `This cluster does not rejoin by itself. ${status.reason}`;
    this.#dr.log.write('warn', text);
    this.#dr.observer.event('rejoin-stopped', 'warn', text);
  }

  /** Whether this cluster or its primary was replaced. A secondary that is in a Merkle sync finishes it first, if it can. */
  #isReplaced(): boolean {
    const { state, deps } = this.#dr;
    if (state.role() === 'fenced') return deps.witness !== undefined;
    const epoch = this.#secondaryRow()?.succession?.epoch;
    return (
      epoch !== undefined &&
      !hasReachedEpoch(deps.barrier.ledger.epochs(), epoch) &&
      !isFollowingPrimary(this.#dr)
    );
  }

  #isBehindWitness(): boolean {
    const { witness, deps } = this.#dr;
    const link = this.#secondaryRow()?.link;
    if (link === undefined) return false;
    const { epoch = 0, holder } = witness.view().witness ?? {};
    return epoch > deps.barrier.ledger.head().epoch.counter && holder !== link.primaryClusterId;
  }

  /**
   * The role row, if this is a secondary whose primary uses automatic failover. It may have missed the change from `observe` to
   * `on`.
   */
  #secondaryRow(): SecondaryRow | undefined {
    const row = this.#dr.state.row();
    const isConfigured = (failoverIn(row)?.mode ?? 'off') !== 'off';
    return row.mode === 'secondary' && row.link !== undefined && isConfigured ? row : undefined;
  }
}

function stopped(reason: string): RejoinStatus {
  return { state: 'stopped', reason };
}
