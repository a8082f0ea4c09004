/**
 * Rules 2 and 3: when a primary sends permits, and when it knows that none is valid. Pure.
 *
 *   renewing ⇄ disarmed → arming → armed          `disarm` leads back from the last two
 */

type State =
  | { readonly kind: 'disarmed' | 'renewing' }
  /** Writes up to the WAL index `from` may have been acknowledged without the loss gate. */
  | { readonly kind: 'arming' | 'armed'; readonly stamp: string; readonly from: number };

export class Arming {
  #state: State = { kind: 'disarmed' };
  /** An earlier process, or another node, may have sent a permit. */
  #isFree = false;
  #permitsSent = 0;

  get kind(): State['kind'] {
    return this.#state.kind;
  }

  /** From `arm` until `disarm`. */
  get isEngaged(): boolean {
    return 'stamp' in this.#state;
  }

  /** No permit is valid, and none is about to be sent. So the loss gate is open. */
  get isFree(): boolean {
    return this.#isFree && !this.isEngaged;
  }

  /** Closes the loss gate. Does nothing while a renewal is awaited. */
  arm(stamp: string, headIndex: number): void {
    if (this.#state.kind === 'disarmed') this.#state = { kind: 'arming', stamp, from: headIndex };
  }

  /** This frees nothing: the secondary still has its permit. */
  disarm(): void {
    if (this.isEngaged) this.#state = { kind: 'disarmed' };
  }

  /** For a heartbeat to the designated secondary, which has the WAL up to `durable`. Call `answered` at its grant. */
  heartbeat(durable: number): { readonly permit?: string; answered?(): void } {
    const state = this.#state;
    if ('stamp' in state && durable >= state.from) {
      this.#state = { ...state, kind: 'armed' };
      this.#isFree = false;
      this.#permitsSent += 1;
      return { permit: state.stamp };
    }
    const sentBefore = this.#permitsSent;
    return {
      answered: () => {
        if (this.#permitsSent === sentBefore) this.#isFree = true;
      },
    };
  }

  beginRenewal(): void {
    this.#state = { kind: 'renewing' };
  }

  endRenewal(hasLanded: boolean): void {
    this.#state = { kind: 'disarmed' };
    if (hasLanded) this.#isFree = true;
  }
}
