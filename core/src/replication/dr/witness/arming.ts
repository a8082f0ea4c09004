/**
 * What a primary tells the witness and its designated secondary, and what it knows that they have stored (rules 2 to 5). Pure.
 *
 *   unchanged → open ⇄ armed          a new active node leaves everything as it is, and may also arm directly
 */
import type { Position } from './record.ts';

export type Intent = 'unchanged' | 'open' | 'armed';

export class Arming {
  #intent: Intent = 'unchanged';
  /** While arming: writes up to this WAL index may have been acknowledged without the loss gate. */
  #from: number | undefined;
  #isOpenAtWitness = false;
  #atSecondary: Intent = 'unchanged';
  #changes = 0;

  get intent(): Intent {
    return this.#intent;
  }

  /** The witness or the secondary rules out a takeover, so the loss gate is open. */
  get isFree(): boolean {
    const isOpen = this.#isOpenAtWitness || this.#atSecondary === 'open';
    return isOpen && this.#intent === 'open' && this.#from === undefined;
  }

  get isStoredAtSecondary(): boolean {
    return this.#atSecondary === 'armed';
  }

  /** Closes the loss gate. */
  arm(headIndex: number): void {
    if (this.#intent !== 'armed') this.#from ??= headIndex;
  }

  /** Leaves an armed pair armed. */
  stopArming(): void {
    this.#from = undefined;
  }

  /** This alone frees nothing. */
  open(): void {
    this.#become('open');
  }

  /** For a heartbeat to the designated secondary, which has the WAL up to `durable` and once had `confirmed`. Call `answered` at its grant. */
  heartbeat(durable: number, confirmed: number): { readonly intent: Intent; answered?(): void } {
    if (this.#from !== undefined && durable >= this.#from) this.#become('armed');
    const [intent, changes] = [this.#intent, this.#changes];
    // A secondary of 0.3.0 takes over on its permit alone, until the next write.
    if (intent === 'armed') this.#isOpenAtWitness = false;
    if (intent === 'armed' && durable < confirmed) return { intent: 'unchanged' };
    return {
      intent,
      answered: () => {
        if (this.#changes === changes) this.#atSecondary = intent;
      },
    };
  }

  /** For a write over the position `stored`. Call `landed` if it succeeds. */
  renewal(stored: Position, confirmed: number): { readonly position: Position; landed(): void } {
    if (this.#intent === 'unchanged' && stored === 'open') this.open();
    const position = { unchanged: stored, open: 'open' as const, armed: confirmed }[this.#intent];
    if (position !== 'open' || stored !== 'open') this.#isOpenAtWitness = false;
    return {
      position,
      landed: () => {
        this.#isOpenAtWitness = position === 'open';
      },
    };
  }

  #become(intent: Intent): void {
    this.#from = undefined;
    if (intent === this.#intent) return;
    this.#intent = intent;
    this.#atSecondary = 'unchanged';
    this.#changes += 1;
  }
}
