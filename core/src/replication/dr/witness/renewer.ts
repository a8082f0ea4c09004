/**
 * A primary's reads and writes of the record (rule 1), one at a time.
 *
 * Invariants
 *   -  A renewal lasts from its request, and no longer than the `ttl` in the record.
 *   -  A node takes the next term only with a commit between its read and its swap. A deposed node cannot commit, so it never
 *      writes over its successor. No counter is stored, which a database that loses commits would repeat.
 *   -  Only an operator's write creates the record, or replaces an invalid one.
 */
import { assert } from '../../../base/assert.ts';
import type { Signal } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { Mutex } from '../../../base/mutex.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Epoch } from '../../../storage/ledger/ledger.ts';
import type { LeaseAsked } from '../primary/session-view.ts';
import { leftMs, momentOf } from '../safety/quorum.ts';
import type { Arming } from './arming.ts';
import type { Found, Reading, WitnessClient } from './client.ts';
import { proveActive } from './commit-check.ts';
import type { WitnessParts } from './parts.ts';
import { type Standing, standingOf, type WitnessRecord } from './record.ts';
import type { FailoverSettings } from './settings.ts';
import { REASON } from './texts.ts';

export type RenewerDeps = WitnessParts & {
  readonly client: WitnessClient;
  readonly arming: Arming;
  readonly signal: Signal;
  readonly mayRenew: () => boolean;
  readonly fence: (epoch: Epoch) => Promise<void>;
};

export class Renewer {
  readonly #deps: RenewerDeps;
  readonly #mutex = new Mutex();
  #term: number | undefined;
  #renewal: LeaseAsked | undefined;
  #written: Found | undefined;
  #record: WitnessRecord | undefined;
  #error: string | undefined;
  /** Monotonic. */
  #sealingUntil = Number.NEGATIVE_INFINITY;

  constructor(deps: RenewerDeps) {
    this.#deps = deps;
  }

  /** Of this node's last write, until the record, the settings or the secondaries are known to have changed. */
  get stamp(): string | undefined {
    const written = this.#written;
    if (written?.record.secondaries.join() !== this.#deps.guard.promotable().join()) return undefined;
    return written.record.settings.revision === this.#deps.settings().revision ? written.stamp : undefined;
  }

  /** The last valid one that it saw. */
  get record(): WitnessRecord | undefined {
    return this.#record;
  }

  /** Why the last poll did not, or could not, renew. */
  get error(): string | undefined {
    return this.#error;
  }

  /** The witness responds, but only `recreate` may write over what it has. */
  get needsOperator(): boolean {
    return (
      this.#error !== undefined &&
      this.#written === undefined &&
      this.#deps.client.view()?.state !== 'unreachable'
    );
  }

  /** Another node was just sealed. If that has cost the quorum, the leader lease of this one ends meanwhile. */
  get isNodeSealing(): boolean {
    return this.#deps.deps.env.clock.monotonic() < this.#sealingUntil;
  }

  noteSeal(): void {
    const { env, leadership } = this.#deps.deps;
    this.#sealingUntil = env.clock.monotonic() + (leadership?.electionMs() ?? 0);
  }

  /** Whether a renewal that was requested after the monotonic time `since` has landed. */
  hasRenewed(since: number): boolean {
    return (this.#renewal?.monotonic ?? since) > since;
  }

  remainingMs(): number {
    const { deps, settings } = this.#deps;
    return leftMs(deps.env.clock, this.#renewal, settings().ttlMs);
  }

  /** Reads the record, and renews unless a permit rests on it. */
  poll(): Promise<void> {
    return this.#mutex.run(async () => {
      this.#error = await this.#poll();
    });
  }

  /**
   * An operator's write, over anything but a newer primary. `confirm` proves after the read that every secondary still follows,
   * so that no claim which this erases is in use. Resolves with the new ID of the record.
   */
  recreate(confirm: () => Promise<void>): Promise<string> {
    return this.#mutex.run(async () => {
      const { client, deps, settings, signal } = this.#deps;
      const from = await client.read(signal);
      if (from.kind === 'unreachable') throw badRequest(from.error);
      if (from.kind === 'ok' && from.record.settings.mode === 'on' && this.#standing(from) === 'superseded')
        throw badRequest(REASON.superseded);
      await confirm();
      const id = uuid(deps.env.entropy);
      this.#error = await this.#write(from, { id, term: await this.#nextTerm(from), settings: settings() });
      if (this.#error !== undefined) throw badRequest(this.#error);
      return id;
    });
  }

  /** Renews under the `next` settings before `store` makes them count, so that the lease is held from the first moment. */
  renewBefore(next: FailoverSettings, store: () => Promise<void>): Promise<void> {
    return this.#mutex.run(async () => {
      const from = this.#written;
      if (from === undefined) throw badRequest(this.#error ?? REASON.conflict);
      this.#error = await this.#write(from, { ...from.record, settings: next });
      if (this.#error !== undefined) throw badRequest(this.#error);
      await store();
    });
  }

  async #poll(): Promise<string | undefined> {
    const { client, arming, settings, clusterId, signal, mayRenew, fence } = this.#deps;
    const from = await client.read(signal);
    if (from.kind === 'unreachable') return from.error;
    if (from.kind !== 'ok' || from.stamp !== this.#written?.stamp) this.#written = undefined;
    if (from.kind !== 'ok') return from.error;
    this.#record = from.record;
    const standing = this.#standing(from);
    if (standing === 'superseded' && settings().mode === 'on') await fence(from.record.epoch);
    if (standing !== 'renewable') return REASON[standing];
    if (settings().primaryClusterId !== clusterId() && from.record.holder !== clusterId()) return REASON.copy;
    if (!mayRenew() || (arming.isEngaged && this.stamp !== undefined)) return undefined;
    const term = this.#term ?? (await this.#nextTerm(from));
    return this.#write(from, { id: from.record.id, term, settings: settings() });
  }

  #standing({ record }: Found): Standing {
    const { deps, clusterId } = this.#deps;
    return standingOf(record, {
      clusterId: clusterId(),
      epochs: deps.barrier.ledger.epochs(),
      term: this.#term,
    });
  }

  async #nextTerm(from: Reading): Promise<number> {
    await proveActive(this.#deps, 'primary', this.#deps.signal);
    this.#term = undefined;
    return (from.kind === 'ok' ? from.record.term : 0) + 1;
  }

  /** Resolves with the error, if any. */
  async #write(
    from: Reading,
    fields: Pick<WitnessRecord, 'id' | 'term' | 'settings'>,
  ): Promise<string | undefined> {
    const { client, arming, deps, guard, clusterId, signal } = this.#deps;
    const epoch = deps.barrier.ledger.epochs().at(-1);
    assert(epoch !== undefined, 'a primary has an epoch');
    const ttlMs = fields.settings.mode === 'on' ? fields.settings.ttlMs : 0;
    // The write may land without a response, and a manual promotion then waits only for its `ttl`.
    this.#renewal &&= { ...this.#renewal, ttlMs: Math.min(this.#renewal.ttlMs, ttlMs) };
    this.#written = undefined;
    if (from.kind === 'ok' && from.record.sealing) this.noteSeal();
    arming.beginRenewal();
    const requested = momentOf(deps.env.clock);
    const record = { ...fields, epoch, holder: clusterId(), secondaries: guard.promotable(), claims: [] };
    const result = await client.swap(from, record, signal);
    arming.endRenewal(result.kind === 'ok');
    if (result.kind !== 'ok') return result.error;
    this.#renewal = { ...requested, ttlMs };
    this.#term = fields.term;
    this.#written = result;
    this.#record = result.record;
    return undefined;
  }
}
