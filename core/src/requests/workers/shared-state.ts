/**
 * The shared memory through which the writer (the main thread) publishes state to its request workers without a message. The
 * grant is the workers' time-limited permission to serve. Workers write only their count of encryptions.
 */
import type { Clock } from '../../base/env.ts';

/** The slots, of 8 bytes each. Workers write only the last, which has a cache line of its own. */
const SLOTS = {
  /** Workers serve until this time of the monotonic clock, which all threads share. 0 while the writer grants nothing. */
  grantedUntil: 0,
  /** The same on the wall clock, because the monotonic clock stops while the machine is suspended. */
  grantedUntilWall: 4,
  /** The writer's wall clock minus the monotonic clock, so that a worker's time is never behind the writer's. */
  clockOffset: 5,
  /**
   * The writer's `StepBack`, which tracks a system clock that was set back: the first offset, when it ends, and the largest
   * offset for later times. All are 0 if there is none.
   */
  stepBackOffset: 6,
  stepBackUntil: 7,
  stepBackOffsetMax: 8,
  /** The number of the current session. It is raised whenever the keys or settings that workers have loaded may have changed. */
  session: 1,
  /** 1 while there is key material that the DR secondaries have not confirmed. */
  hasUnconfirmedKeys: 2,
  headIndex: 3,
  /** Encryptions by workers that the writer has not counted yet. */
  encryptions: 16,
} as const;

type Slot = Exclude<keyof typeof SLOTS, 'encryptions'>;

export class SharedState {
  readonly buffer: SharedArrayBuffer;
  readonly #slots: BigInt64Array;

  constructor(buffer: SharedArrayBuffer = new SharedArrayBuffer(8 * (SLOTS.encryptions + 1))) {
    this.buffer = buffer;
    this.#slots = new BigInt64Array(buffer);
  }

  get(slot: Slot): number {
    return Number(Atomics.load(this.#slots, SLOTS[slot]));
  }

  /** A fraction is rounded down. */
  set(slot: Slot, value: number): void {
    Atomics.store(this.#slots, SLOTS[slot], BigInt(Math.floor(value)));
  }

  isGranted(clock: Clock): boolean {
    return clock.monotonic() < this.get('grantedUntil') && clock.now() < this.get('grantedUntilWall');
  }

  /** A grant that is not withdrawn may still have lapsed, because the writer was too busy to renew it. */
  isWithdrawn(): boolean {
    return this.get('grantedUntil') === 0;
  }

  countEncryption(): void {
    Atomics.add(this.#slots, SLOTS.encryptions, 1n);
  }

  takeEncryptions(): number {
    return Number(Atomics.exchange(this.#slots, SLOTS.encryptions, 0n));
  }
}
