/** The witness at a third site. Its compare-and-swap is linearizable; faults affect only the request or the response in transit. */
import { toHex, utf8 } from '@holdfast/core/base/bytes';
import type { Signal } from '@holdfast/core/base/env';
import type { Versioned, WitnessStore } from '@holdfast/core/replication/dr/witness/store';
import { sha256 } from '@holdfast/server/crypto/symmetric';
import type { Environment } from './environment.ts';
import type { Process } from './process.ts';
import type { Random } from './random.ts';

/** One direction of one call. */
export type Leg = {
  readonly site: string;
  readonly node: string;
  /** `check` is a cluster's test write, which a story must not take for a renewal or a claim. */
  readonly verb: 'read' | 'swap' | 'check';
  readonly way: 'request' | 'reply';
};

/** A fault in a message's path. The message continues when the promise resolves. If it rejects, the call fails. */
export type Obstacle = () => Promise<unknown>;

export const LOST: Obstacle = () => new Promise(() => undefined);
export const REFUSED: Obstacle = () => Promise.reject(new Error('no route'));

/** How long the protocol assumes a restore to take. */
export const RESTORE_MS = 6000;

type Rule = { readonly legs: Partial<Leg>; readonly obstacle: Obstacle };

const ONE_WAY_MS_MAX = 10;
const OPEN = '"required":"open"';

export class SimWitness {
  /** The sites that had not read of a disarming when a restore undid it. */
  readonly misled: Set<string> = new Set();
  readonly #environment: Environment;
  readonly #random: Random;
  readonly #records = new Map<string, Versioned>();
  readonly #rules = new Set<Rule>();
  /** By site: whether the record was open in the last response that reached it. */
  readonly #sawOpen = new Map<string, boolean>();
  #swaps = 0;

  constructor(environment: Environment, random: Random) {
    this.#environment = environment;
    this.#random = random;
  }

  /** Puts `obstacle` in the way of every message that matches `legs`. The returned function removes it. */
  obstruct(legs: Partial<Leg>, obstacle: Obstacle = LOST): () => void {
    const rule = { legs, obstacle };
    this.#rules.add(rule);
    return () => void this.#rules.delete(rule);
  }

  wipe(): void {
    this.#records.clear();
  }

  /** Takes a backup of the witness. The returned function restores it. */
  backUp(): () => void {
    const backup = [...this.#records];
    return () => {
      this.#environment.note('fault', 'the witness is restored from a backup');
      for (const [site, sawOpen] of this.#sawOpen) if (this.#has(OPEN) && !sawOpen) this.misled.add(site);
      this.wipe();
      for (const [name, stored] of backup) this.#records.set(name, stored);
    };
  }

  get isClaimed(): boolean {
    return this.#has('"attempt"');
  }

  isReachable(site: string, node: string): boolean {
    return ![...this.#rules].some(({ legs }) => (legs.site ?? site) === site && (legs.node ?? node) === node);
  }

  calm(): void {
    this.#rules.clear();
  }

  seenFrom(site: string, process: Process): WitnessStore {
    const call = <T>(verb: Leg['verb'], signal: Signal, run: () => T) =>
      this.#call({ site, node: process.name, verb }, process, signal, run);
    return {
      type: 's3',
      location: 'witness.sim',
      read: async (name, signal) => {
        const stored = await call('read', signal, () => this.#records.get(name));
        if (stored?.value.includes('"required"')) this.#sawOpen.set(site, stored.value.includes(OPEN));
        return stored;
      },
      swap: (name, expected, value, signal) =>
        call(name.startsWith('check-') ? 'check' : 'swap', signal, () =>
          this.#swap(process.name, name, expected, value),
        ),
    };
  }

  #has(text: string): boolean {
    return [...this.#records.values()].some(({ value }) => value.includes(text));
  }

  /** A version is a hash of the content, as on S3: the weakest kind, since it repeats when the content does. */
  #swap(node: string, name: string, expected: string | undefined, value: string): string | undefined {
    const wins = this.#records.get(name)?.version === expected;
    this.#environment.note('witness', `swap ${++this.#swaps} of ${node} ${wins ? 'wins' : 'conflicts'}`);
    if (!wins) return undefined;
    const version = toHex(sha256(utf8(value))).slice(0, 16);
    this.#records.set(name, { value, version });
    return version;
  }

  /** A request that has left takes effect even if its sender gives up or dies. */
  #call<T>(call: Omit<Leg, 'way'>, process: Process, signal: Signal, run: () => T): Promise<T> {
    return new Promise((resolve, reject) => {
      if (signal.aborted) return reject(signal.reason);
      const abort = () => reject(signal.reason);
      const settle = (how: () => void) =>
        process.deliver(() => {
          signal.removeEventListener('abort', abort);
          how();
        });
      signal.addEventListener('abort', abort, { once: true });
      this.#travel({ ...call, way: 'request' })
        .then(run)
        .then((result) => this.#travel({ ...call, way: 'reply' }).then(() => result))
        .then(
          (result) => settle(() => resolve(result)),
          (error: unknown) => settle(() => reject(error)),
        );
    });
  }

  async #travel(leg: Leg): Promise<void> {
    const rules = [...this.#rules].filter(({ legs }) => matches(legs, leg));
    await this.#environment.scheduler.sleep(this.#random.between(1, ONE_WAY_MS_MAX));
    for (const { obstacle } of rules) await obstacle();
  }
}

function matches(legs: Partial<Leg>, leg: Leg): boolean {
  return (['site', 'node', 'verb', 'way'] as const).every(
    (field) => (legs[field] ?? leg[field]) === leg[field],
  );
}
