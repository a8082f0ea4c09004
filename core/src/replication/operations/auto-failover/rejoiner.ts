/**
 * Runs `follow` on a primary that an automatic failover has replaced. The stored role and the journal say what is left to do,
 * so any node continues after an election or a restart.
 *
 *   fenced ─▶ asks its successor, with the agreed credentials ─▶ follow: stranded set, catch-up
 *
 * The successor decides. It refuses after a manual promotion, and once an operator has revoked this cluster there (R23).
 */

import type { RejoinStatus } from '@holdfast/api/auto-failover';
import type { Signal } from '../../../base/env.ts';
import { HEARTBEAT_MS, RECONNECT_REFUSED_MS } from '../../../base/limits.ts';
import { badRequest } from '../../../base/refusal.ts';
import { orAborted } from '../../../base/scope.ts';
import type { Dr } from '../../dr/dr.ts';
import { canCarryOver, presentConflict } from '../../dr/keys/lost-rekey.ts';
import { lostRekeyText } from '../../dr/keys/texts.ts';
import { askOver } from '../../dr/peer-rpc.ts';
import type { Link } from '../../dr/rows.ts';
import { agreedLink } from '../../dr/switchover-agreement.ts';
import { reasonOf } from '../../skeleton/words.ts';
import { primaryIn } from '../facts/peers.ts';
import { nameOf } from '../facts/words.ts';
import { Tasks } from '../tasks.ts';
import { readRuns, resumableRun } from '../workflows/journal.ts';
import { automaticRequest, type RunWorkflow } from '../workflows/request.ts';
import { follows } from '../workflows/steps.ts';
import { saveLastFailover } from './records.ts';

const BY_HAND = 'Run "holdfast operator dr follow" on this cluster, with a token of the new primary.';
const RUNNING: RejoinStatus = { state: 'running', reason: '' };

export class Rejoiner {
  readonly #dr: Dr;
  readonly #run: RunWorkflow;
  readonly #tasks: Tasks;
  #status = RUNNING;
  #backoffMs = 0;
  /** False once the journal is known to hold no unfinished rejoin. */
  #mayResume = true;

  constructor(dr: Dr, run: RunWorkflow) {
    this.#dr = dr;
    this.#run = run;
    this.#tasks = new Tasks(dr.deps.env);
  }

  start(sealed: Signal): void {
    this.#mayResume = true;
    this.#tasks.start(sealed);
    this.#tasks.every(HEARTBEAT_MS, {
      failure: ['debug', 'could not finish the rejoin; retrying'],
      // A seal waits for this task while it holds the command lock, for which a workflow may be waiting.
      run: (signal) => orAborted(this.#advance(signal), signal),
    });
  }

  stop(): Promise<void> {
    return this.#tasks.stop();
  }

  roleStarting(): void {
    this.#status = RUNNING;
    this.#backoffMs = 0;
  }

  status(): RejoinStatus | null {
    return this.#isFenced() ? this.#status : null;
  }

  async #advance(signal: Signal): Promise<void> {
    if (!this.#isFenced()) return this.#resume();
    const status = await this.#attempt(signal).catch((error: unknown) => this.#failed(error));
    if (!this.#isFenced()) return;
    this.#publish(status);
    this.#backoffMs = Math.min(2 * this.#backoffMs || HEARTBEAT_MS / 2, RECONNECT_REFUSED_MS);
    await this.#dr.deps.env.timers.sleep(this.#backoffMs, signal);
  }

  async #attempt(signal: Signal): Promise<RejoinStatus> {
    const dr = this.#dr;
    const link = await agreedLink(dr);
    if (link === undefined) return stopped(`This cluster has no credentials for the new primary. ${BY_HAND}`);
    const lostRekey = await this.#lostRekey();
    if (lostRekey !== undefined) return lostRekey;
    const response = await askOver(dr.deps, link, { kind: 'rejoin' }, signal);
    if ('refused' in response) return stopped(`${nameOf(primaryIn(link))} ${response.refused}. ${BY_HAND}`);
    await dr.deps.barrier.transact((tx) => saveLastFailover(dr, tx, response.failover));
    this.#mayResume = true;
    await this.#follow(link);
    return RUNNING;
  }

  async #failed(error: unknown): Promise<RejoinStatus> {
    const reason = `The last attempt failed: ${reasonOf(error)}.`;
    return (await this.#lostRekey()) ?? { state: 'retrying', reason };
  }

  /** Once an operator has chosen the key shares, the rejoin continues. */
  async #lostRekey(): Promise<RejoinStatus | undefined> {
    const conflict = await presentConflict(this.#dr);
    if (conflict?.state !== 'open') return undefined;
    const { reason, remedy } = lostRekeyText(conflict, canCarryOver(conflict));
    return stopped(`${reason} ${remedy}`);
  }

  /** A secondary catches up without the workflow. This finishes its report. */
  async #resume(): Promise<void> {
    const dr = this.#dr;
    if (!this.#mayResume || !follows(dr)) return;
    this.#mayResume = resumableRun(dr.deps.barrier.ledger, await readRuns(dr))?.automatic === true;
    if (this.#mayResume) await this.#follow(undefined);
  }

  async #follow(link: Link | undefined): Promise<void> {
    await this.#run({
      ...automaticRequest('follow', { link }),
      authorize: async () => {
        if (link === undefined ? !follows(this.#dr) : !this.#isFenced())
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

  #isFenced(): boolean {
    return this.#dr.state.role() === 'fenced';
  }
}

function stopped(reason: string): RejoinStatus {
  return { state: 'stopped', reason };
}
