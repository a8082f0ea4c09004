/** An in-memory witness, as seen from one site. */
import type { Signal } from '../../../../base/env.ts';
import { Fault } from '../../../../base/refusal.ts';
import { orAborted } from '../../../../base/scope.ts';
import type { Versioned, WitnessStore } from '../store.ts';

type Contents = { readonly records: Map<string, Versioned>; writes: number };

export class MemoryWitness implements WitnessStore {
  readonly type = 'memory';
  readonly location = 'memory';
  /** `silent` drops the requests, and `mute` the responses to swaps. */
  link: 'up' | 'down' | 'silent' | 'mute' | 'read-only' = 'up';
  readonly #contents: Contents;

  constructor(contents: Contents = { records: new Map(), writes: 0 }) {
    this.#contents = contents;
  }

  get records(): Map<string, Versioned> {
    return this.#contents.records;
  }

  /** Returns a client for the same records over another network link. */
  client(): MemoryWitness {
    return new MemoryWitness(this.#contents);
  }

  async read(name: string, signal: Signal): Promise<Versioned | undefined> {
    await this.#reach(signal);
    return this.records.get(name);
  }

  async swap(
    name: string,
    expected: string | undefined,
    value: string,
    signal: Signal,
  ): Promise<string | undefined> {
    await this.#reach(signal);
    if (this.link === 'read-only') throw new Fault('no space');
    const version =
      this.records.get(name)?.version === expected ? String(++this.#contents.writes) : undefined;
    if (version !== undefined) this.records.set(name, { value, version });
    return this.link === 'mute' ? silence(signal) : version;
  }

  async remove(name: string, signal: Signal): Promise<void> {
    await this.#reach(signal);
    this.records.delete(name);
  }

  async #reach(signal: Signal): Promise<void> {
    if (this.link === 'down') throw new Fault('connection refused');
    if (this.link === 'silent') await silence(signal);
  }
}

function silence(signal: Signal): Promise<never> {
  return orAborted(new Promise<never>(() => undefined), signal);
}
