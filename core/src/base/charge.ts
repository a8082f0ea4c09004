/**
 * What a request costs beyond its slot (docs/decisions/0094-shares.md): the memory of its body, its reads and its response, and
 * its steps of evaluation. Each has an allowance that is not counted, a bound for one request, and a budget that callers share.
 *
 * Invariants
 *   -   Memory stays charged until both the request's work and its response have ended, whichever its client waits for.
 *   -   A refusal is final: `confirm` repeats it, so a handler that catches it cannot go on to commit.
 */
import { callerNetwork } from './cidr.ts';
import type { Clock } from './env.ts';
import { Refusal } from './refusal.ts';
import { OverShare, type Owner, Shares } from './shares.ts';

/** The request slots bound the memory of requests up to this size. */
export const FREE_BYTES: number = 32 * 1024;
/** A byte of a body or entry is held in several forms at once, such as bytes, text and ciphertext. */
export const COPIES = 4;
/** The part of the memory that one request may use. A caller in a deeply nested namespace still has as much on an idle node. */
const REQUEST_FRACTION = 0.3;

/** A step is about one comparison of short strings, 20 to 50 ns. */
const FREE_STEPS = 10_000;
export const REQUEST_STEPS_MAX = 5_000_000;
/** The steps that all requests of a thread may take within a window. */
const WINDOW_STEPS_MAX = 20_000_000;
const WINDOW_MS = 1000;

/** The parts of a request that are counted once, however often it is parsed or its transaction runs. */
export type Part = 'head' | 'body' | 'values' | 'reads' | 'document' | 'response';

/**
 * The owner of requests without a valid token. All of them are one tenant, and each use has a share of its own, so that a flood of
 * bodies leaves room for CRLs and the Web UI.
 */
export function anonymous(use: 'bodies' | 'pipelined' | 'responses', address: string): Owner {
  return ['anonymous', use, callerNetwork(address)];
}

/** The budgets of one thread. */
export class Charges {
  readonly memory: Shares;
  readonly requestBytesMax: number;
  readonly #clock: Pick<Clock, 'monotonic'>;
  #steps = new Shares(WINDOW_STEPS_MAX);
  #windowEnd = 0;

  /** A request worker gets only `threadBytes`, and hands what does not fit to the main thread. */
  constructor(clock: Pick<Clock, 'monotonic'>, nodeBytes: number, threadBytes: number = nodeBytes) {
    this.#clock = clock;
    this.memory = new Shares(threadBytes);
    this.requestBytesMax = nodeBytes * REQUEST_FRACTION;
  }

  /** The steps of the current window. */
  steps(): Shares {
    const now = this.#clock.monotonic();
    if (now >= this.#windowEnd) {
      this.#steps = new Shares(WINDOW_STEPS_MAX);
      this.#windowEnd = now + WINDOW_MS;
    }
    return this.#steps;
  }
}

/** The account of one request. */
export class Charge {
  readonly #charges: Charges;
  readonly #parts: Record<Part, number> = { head: 0, body: 0, values: 0, reads: 0, document: 0, response: 0 };
  readonly #address: string;
  #owner: Owner | undefined;
  #isIdentified = false;
  #isEnforced = true;
  #bytes = 0;
  #steps = 0;
  /** Memory counts only while somebody holds the charge. */
  #holders = 0;
  #refusal: Refusal | undefined;

  /** Until `identify`, memory counts for the anonymous callers and is not refused, because the caller may be another. */
  constructor(charges: Charges, address: string) {
    this.#charges = charges;
    this.#address = address;
  }

  get owner(): Owner {
    this.#owner ??= anonymous('bodies', this.#address);
    return this.#owner;
  }

  get isIdentified(): boolean {
    return this.#isIdentified;
  }

  /** Whether the request needs a share of the memory, with `more` bytes. */
  isLarge(more = 0): boolean {
    return this.#bytes + more > FREE_BYTES;
  }

  /** Moves the charge to the share of `owner`. Throws like `add`. */
  identify(owner: Owner): void {
    const bytes = this.#bytes;
    this.#set(0);
    this.#owner = owner;
    this.#isIdentified = true;
    this.add(bytes);
  }

  /** Charges memory that the request is about to hold, or returns some. Throws Refusal 413 over the bound, and OverShare 503 over the share. */
  add(bytes: number): void {
    const total = this.#bytes + bytes;
    if (bytes > 0 && total > FREE_BYTES && this.#isIdentified && this.#isEnforced && this.#holders > 0) {
      const { memory, requestBytesMax } = this.#charges;
      if (total > requestBytesMax) this.#refuse(new Refusal(413, tooLarge(requestBytesMax)));
      if (counted(total) - counted(this.#bytes) > memory.available(this.owner))
        this.#refuse(new OverShare('request_bodies', 503, overShare('memory for requests and responses')));
    }
    this.#set(total);
  }

  /** Raises the charge for `part` to `bytes`. Throws like `add`. */
  raise(part: Part, bytes: number): void {
    const more = bytes - this.#parts[part];
    if (more <= 0) return;
    this.add(more);
    this.#parts[part] = bytes;
  }

  /** Charges synchronous work before it is done. Throws Refusal 413 over the bound, and OverShare 429 over the share. */
  spend(steps: number): void {
    const due = Math.min(steps, this.#steps + steps - FREE_STEPS);
    this.#steps += steps;
    if (due <= 0) return;
    if (this.#steps > REQUEST_STEPS_MAX) this.#refuse(new Refusal(413, TOO_MANY_STEPS));
    const window = this.#charges.steps();
    if (this.#isEnforced && due > window.available(this.owner))
      this.#refuse(new OverShare('steps', 429, overShare('time for evaluating policies and patterns')));
    window.change(this.owner, due);
  }

  /** Counts the steps for the bound anew, because each transaction of a request repeats its evaluation. */
  restartSteps(): void {
    this.#steps = 0;
  }

  /** Throws the refusal again, if there was one. */
  confirm(): void {
    if (this.#refusal !== undefined) throw this.#refusal;
  }

  /** From now on the request is charged even beyond its share, because it may have had an effect that its client must learn of. */
  commit(): void {
    this.#isEnforced = false;
  }

  /** The work has ended, and only the request's headers and the unsent response remain. Never refuses. */
  settle(responseBytes: number): void {
    this.#set(this.#parts.head + responseBytes);
  }

  /** Keeps the charge until `release` is called as often. */
  hold(): void {
    this.#holders += 1;
  }

  release(): void {
    if (this.#holders === 1) this.#set(0);
    this.#holders -= 1;
  }

  #set(bytes: number): void {
    if (this.#holders === 0) return;
    const change = counted(bytes) - counted(this.#bytes);
    this.#bytes = bytes;
    if (change !== 0) this.#charges.memory.change(this.owner, change);
  }

  #refuse(refusal: Refusal): never {
    this.#refusal = refusal;
    throw refusal;
  }
}

function counted(bytes: number): number {
  return Math.max(0, Math.ceil(bytes) - FREE_BYTES);
}

export const TOO_MANY_STEPS =
  'the request needs too many steps of evaluation: send fewer values, or use fewer patterns in its policies and roles';

function tooLarge(bytesMax: number): string {
  const mebibytes = Math.floor(bytesMax / (1024 * 1024));
  return `the request or its response needs more than the ${mebibytes} MiB of memory that this node gives one request: send less at once, or list with "limit" and "after"`;
}

function overShare(resource: string): string {
  return `this caller or its namespace has used its share of ${resource}; try again`;
}
