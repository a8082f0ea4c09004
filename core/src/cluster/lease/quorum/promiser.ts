/**
 * A node's promise to support no other leader lease for a time. It is kept in memory only. A term identifies one lease. `isSole`
 * in a request means that all earlier leases have ended, and `isVacant` in the state that the newest one has ended too.
 *
 * Invariants
 *   -    A promise ends early only when its lease is known to have ended.
 *   -    Nothing is promised to a term once a newer one is known.
 */
import type { Clock, Env } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import type { NodeInfo } from '../../../model/ha/nodes.ts';
import { isAfter, type LeaseRequest, NO_TERM, type PromiserState, type Term } from './ports.ts';

type GivenPromise = {
  readonly term: Term;
  readonly at: number;
  readonly ms: number;
  readonly holder: NodeInfo | undefined;
};

export class Promiser {
  readonly #clock: Clock;
  readonly #process: string;
  readonly #started: number;
  #newest = NO_TERM;
  /** Set when the newest term has been released. */
  #released: { readonly isSole: boolean } | undefined;
  #given: GivenPromise | undefined;

  constructor({ clock, entropy }: Pick<Env, 'clock' | 'entropy'>) {
    this.#clock = clock;
    this.#process = uuid(entropy);
    this.#started = clock.monotonic();
  }

  state(): PromiserState {
    const now = this.#clock.monotonic();
    const given = this.#current(now);
    return {
      process: this.#process,
      uptimeMs: now - this.#started,
      newest: this.#newest,
      isVacant: this.#released?.isSole === true,
      promise: given && {
        term: given.term,
        leftMs: given.at + given.ms - now,
        ageMs: now - given.at,
        holder: given.holder,
      },
    };
  }

  /** Whether the lease of `term` has been replaced or released. */
  isOver(term: Term): boolean {
    return term.id === this.#newest.id ? this.#released !== undefined : isAfter(this.#newest, term);
  }

  /** Records that `term` exists, if it is newer than every known term. */
  learn(term: Term): void {
    if (isAfter(term, this.#newest)) [this.#newest, this.#released] = [term, undefined];
  }

  /** Applies a request: gives or renews a promise, or ends it after a release. */
  take(request: LeaseRequest): void {
    if (request.kind === 'status') return;
    const { term, isSole } = request;
    const now = this.#clock.monotonic();
    this.learn(term);
    const given = this.#current(now);
    const isFree = given === undefined || given.term.id === term.id || (isSole && isAfter(term, given.term));
    if (request.kind === 'release') {
      if (isFree) this.#given = undefined;
      if (term.id === this.#newest.id) this.#released = { isSole };
    } else if (isFree && !this.isOver(term)) {
      this.#given = { term, at: now, ms: request.ms, holder: request.holder };
    }
  }

  #current(now: number): GivenPromise | undefined {
    const given = this.#given;
    return given !== undefined && now < given.at + given.ms ? given : undefined;
  }
}
