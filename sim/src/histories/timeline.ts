/** The states through which a history has gone, on both sides of its cut. */

import { applied, EMPTY, restored, type State } from './state.ts';
import type { Change, Event, Repair } from './steps.ts';

/** A change, and the state after it. `others` are the states if a restore has kept keys that were deleted before it. */
export type Moment = { readonly change?: Change; readonly state: State; readonly others?: readonly State[] };

export class Timeline {
  /** The moments up to the point of divergence, or all of them if the history has none. */
  readonly common: Moment[] = [{ state: EMPTY }];
  /** What the failover or restore lost. */
  readonly lost: Moment[] = [];
  /** What followed the failover or restore. */
  readonly since: Moment[] = [];
  readonly snapshots = new Map<number, Moment>();
  readonly repairs: Repair[] = [];
  cut: 'fail-over' | 'restore' | undefined;
  /** The restore was asked to undo the revocations too. */
  hasRevived = false;
  #current = this.common;

  get moment(): Moment {
    return this.#current.at(-1) ?? this.fork;
  }

  get state(): State {
    return this.moment.state;
  }

  get fork(): Moment {
    return this.common.at(-1) ?? { state: EMPTY };
  }

  /** The last state before the failover or restore. */
  get lostEnd(): State {
    return (this.lost.at(-1) ?? this.fork).state;
  }

  /** All moments, in chronological order. */
  get moments(): readonly Moment[] {
    return [...this.common, ...this.lost, ...this.since];
  }

  /** Applies a change. Returns false if it is impossible in the current state, or gives an issuer the name of one that may be kept. */
  change(change: Change): boolean {
    const state = applied(this.state, change);
    if (state === undefined || this.moment.others?.some((other) => hasIssuer(other, change))) return false;
    const others = (this.moment.others ?? []).map((other) => applied(other, change) ?? other);
    this.#current.push({ change, state, others });
    return true;
  }

  pass(event: Event): void {
    if (event.kind === 'snapshot') this.snapshots.set(event.id, this.moment);
    if (event.kind === 'diverge') this.#current = this.lost;
    if (event.kind === 'fail-over' || event.kind === 'restore') {
      this.cut = event.kind;
      this.#current = this.since;
    }
    if (event.kind !== 'restore') return;
    this.hasRevived = event.revivesCredentials === true;
    // A restore must keep the keys that it finds, and may keep those that were deleted before it.
    const states = this.lost.map(({ state }) => restored(this.fork.state, state, this.hasRevived));
    for (const [at, state] of states.entries()) this.since.push({ state, others: states.slice(0, at) });
  }
}

function hasIssuer({ mounts }: State, change: Change): boolean {
  if (change.kind !== 'write') return false;
  const mount = mounts.get(change.mount);
  return mount?.type === 'pki' && mount.entries.has(change.name);
}
