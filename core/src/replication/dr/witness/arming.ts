/**
 * The arming state of automatic failover, on the primary (DESIGN.md, rules 2 to 5). Pure. While the pair is `armed`, the
 * designated secondary may take over, and the loss gate delays writes that a takeover could lose. While it is `open` (disarmed),
 * no takeover can happen, and writes do not wait. This class tracks the intent that the primary sends to the witness and to that
 * secondary, and what they are known to have stored. A grant is the secondary's response to a heartbeat. A renewal is the
 * primary's write to its record at the witness.
 *
 *   unchanged → open ⇄ armed          a new active node leaves everything as it is, and may also arm directly
 */
import type { RequiredPosition } from './record.ts';

export type ArmingIntent = 'unchanged' | 'open' | 'armed';

export class Arming {
  #intent: ArmingIntent = 'unchanged';
  /** While arming: writes up to this WAL index may have been acknowledged without the loss gate. */
  #from: number | undefined;
  #isOpenAtWitness = false;
  #atSecondary: ArmingIntent = 'unchanged';
  #changes = 0;

  get intent(): ArmingIntent {
    return this.#intent;
  }

  /** Whether the witness or the secondary rules out a takeover, so that the loss gate is open. */
  get isFree(): boolean {
    const isOpen = this.#isOpenAtWitness || this.#atSecondary === 'open';
    return isOpen && this.#intent === 'open' && this.#from === undefined;
  }

  get isStoredAtSecondary(): boolean {
    return this.#atSecondary === 'armed';
  }

  /** Starts arming, and closes the loss gate. */
  arm(headIndex: number): void {
    if (this.#intent !== 'armed') this.#from ??= headIndex;
  }

  /** Abandons an unfinished arming. An armed pair stays armed. */
  stopArming(): void {
    this.#from = undefined;
  }

  /** Starts disarming. The loss gate opens only once the witness or the secondary has stored that. */
  open(): void {
    this.#become('open');
  }

  /**
   * Returns the intent for a heartbeat to the designated secondary, which has the WAL up to `durable` and once confirmed
   * `confirmed`. Call `answered` when its grant arrives.
   */
  heartbeat(durable: number, confirmed: number): { readonly intent: ArmingIntent; answered?(): void } {
    if (this.#from !== undefined && durable >= this.#from) this.#become('armed');
    const [intent, changes] = [this.#intent, this.#changes];
    // The secondary stores this intent. From here on, only a later write to the witness counts as ruling out a takeover.
    if (intent === 'armed') this.#isOpenAtWitness = false;
    if (intent === 'armed' && durable < confirmed) return { intent: 'unchanged' };
    return {
      intent,
      answered: () => {
        if (this.#changes === changes) this.#atSecondary = intent;
      },
    };
  }

  /**
   * Returns the WAL position that the next renewal at the witness writes over `stored`: what a secondary needs in order to take
   * over. Call `landed` if the write succeeds.
   */
  renewal(
    stored: RequiredPosition,
    confirmed: number,
  ): { readonly position: RequiredPosition; landed(): void } {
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

  #become(intent: ArmingIntent): void {
    this.#from = undefined;
    if (intent === this.#intent) return;
    this.#intent = intent;
    this.#atSecondary = 'unchanged';
    this.#changes += 1;
  }
}
