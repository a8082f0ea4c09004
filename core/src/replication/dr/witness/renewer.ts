/**
 * Renews a primary's write lease by rewriting the record at the witness with compare-and-swap, one call at a time (../DESIGN.md,
 * rule 1). Each write also stores the position: the WAL index that the secondary needs for a takeover, or `open` for none. A
 * stamp identifies one write, and the term counts the active nodes that have renewed. The record's `holder` is the primary that
 * renewed last, and a claim in it announces a promotion. A primary whose lease has lapsed is on probation: its writes count only
 * after one `ttl`.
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
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { Epoch } from '../../../storage/ledger/ledger.ts';
import type { LeaseRequest } from '../primary/session-view.ts';
import { PROMOTION_KEY, type Promotion } from '../rows.ts';
import { momentOf, remainingLeaseMs } from '../safety/quorum.ts';
import type { Arming } from './arming.ts';
import type { FoundRecord, WitnessClient, WitnessReadResult } from './client.ts';
import { proveActive } from './commit-check.ts';
import { Continuity } from './continuity.ts';
import type { WitnessParts } from './parts.ts';
import {
  type RenewalStatus,
  type RequiredPosition,
  renewalStatusOf,
  requiredPositionOf,
  type WitnessRecord,
} from './record.ts';
import type { FailoverSettings } from './settings.ts';
import { REASON } from './texts.ts';
import { advanceMs } from './timing.ts';

/** How many stamps are remembered. The secondary reports a write within a few polls. */
const STAMPS_MAX = 16;

export type RenewerDeps = WitnessParts & {
  readonly client: WitnessClient;
  readonly arming: Arming;
  readonly signal: Signal;
  readonly mayRenew: () => boolean;
  /**
   * Whether a renewal is needed: the secondaries' grants alone do not hold the lease, or may soon not; or the secondary cannot
   * reach the witness to withdraw a claim that a clone of it might make.
   */
  readonly mustRenew: () => boolean;
  readonly isUnfit: () => boolean;
  /** The highest WAL index that the designated secondary has confirmed. */
  readonly confirmed: () => number;
  readonly fence: (epoch: Epoch) => Promise<void>;
};

export class Renewer {
  readonly continuity: Continuity;
  readonly #deps: RenewerDeps;
  readonly #mutex = new Mutex();
  /** The stamps of the last writes, if all of them had a position. */
  #armedStamps: readonly string[] = [];
  #term: number | undefined;
  #renewal: LeaseRequest | undefined;
  #written: FoundRecord | undefined;
  #record: WitnessRecord | undefined;
  #error: string | undefined;
  /** Both are monotonic. */
  #advanceAt = 0;
  #sealingUntil = Number.NEGATIVE_INFINITY;

  constructor(deps: RenewerDeps) {
    this.#deps = deps;
    this.continuity = new Continuity(deps);
  }

  /** The stamp of this node's last write, until the record, the settings or the secondaries are known to have changed. */
  get stamp(): string | undefined {
    const written = this.#written;
    if (written?.record.secondaries.join() !== this.#deps.guard.promotable().join()) return undefined;
    return written.record.settings.revision === this.#deps.settings().revision ? written.stamp : undefined;
  }

  get armedStamps(): readonly string[] {
    return this.#armedStamps;
  }

  /** Whether the next poll has something to write. */
  get isDue(): boolean {
    const { arming, deps, mustRenew, isUnfit, confirmed } = this.#deps;
    const { required, unfit } = this.#written?.record ?? {};
    if (this.stamp === undefined || arming.intent !== 'armed' || typeof required !== 'number') return true;
    if (mustRenew() || isUnfit() || unfit) return true;
    return confirmed() > required && deps.env.clock.monotonic() >= this.#advanceAt;
  }

  /** The last valid record that it read. */
  get record(): WitnessRecord | undefined {
    return this.#record;
  }

  /** Why the last poll did not, or could not, renew. */
  get error(): string | undefined {
    return this.#error;
  }

  /** Whether the witness responds, but only `recreate` may overwrite its record. */
  get needsOperator(): boolean {
    const responds = this.#deps.client.view()?.state !== 'unreachable';
    return responds && this.#error !== undefined && this.#written === undefined;
  }

  /** Whether another node was just sealed. If that has cost the quorum, this node's leader lease ends meanwhile. */
  get isNodeSealing(): boolean {
    return this.#deps.deps.env.clock.monotonic() < this.#sealingUntil;
  }

  /** Disarms automatic failover for the duration of an election, because a node of this cluster is being sealed. */
  noteSeal(): void {
    const { env, leadership } = this.#deps.deps;
    this.#deps.arming.open();
    this.#sealingUntil = env.clock.monotonic() + (leadership?.electionMs() ?? 0);
  }

  /** Whether a renewal that was requested after the monotonic time `since` has succeeded. */
  hasRenewed(since: number): boolean {
    return (this.#renewal?.monotonic ?? since) > since;
  }

  /** The remaining time of the last renewal. */
  remainingMs(): number {
    const { deps, settings } = this.#deps;
    return remainingLeaseMs(deps.env.clock, this.#renewal, settings().ttlMs);
  }

  /** Reads the record, and renews if that is due. */
  poll(): Promise<void> {
    return this.#mutex.run(async () => {
      this.#error = await this.#poll();
    });
  }

  /**
   * Writes the record anew on an operator's command, unless it names a newer primary. `confirm` runs after the read, and proves
   * that every secondary still follows, so that no claim which this erases is in use. Resolves with the new ID of the record.
   */
  recreate(confirm: () => Promise<void>): Promise<string> {
    return this.#mutex.run(async () => {
      const { client, deps, settings, signal } = this.#deps;
      const from = await client.read(signal);
      if (from.kind === 'unreachable') throw badRequest(from.error);
      if (
        from.kind === 'ok' &&
        from.record.settings.mode === 'on' &&
        this.#renewalStatus(from) === 'superseded'
      )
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
    const { client, settings, clusterId, signal, mayRenew, fence } = this.#deps;
    const from = await client.read(signal);
    if (from.kind === 'unreachable') return from.error;
    if (from.kind !== 'ok' || from.stamp !== this.#written?.stamp) {
      this.#written = undefined;
      this.#armedStamps = [];
    }
    if (from.kind !== 'ok') return from.error;
    this.#record = from.record;
    const renewalStatus = this.#renewalStatus(from);
    if (renewalStatus === 'superseded' && settings().mode === 'on') await fence(from.record.epoch);
    if (renewalStatus !== 'renewable') return REASON[renewalStatus];
    if (settings().primaryClusterId !== clusterId() && from.record.holder !== clusterId()) return REASON.copy;
    if (!mayRenew() || !this.isDue) return undefined;
    const term = this.#term ?? (await this.#nextTerm(from));
    const error = await this.#write(from, { id: from.record.id, term, settings: settings() });
    return error ?? (this.#deps.guard.mayWrite() ? undefined : REASON.probation);
  }

  #renewalStatus({ record }: FoundRecord): RenewalStatus {
    const { deps, guard, clusterId } = this.#deps;
    return renewalStatusOf(record, {
      clusterId: clusterId(),
      epochs: deps.barrier.ledger.epochs(),
      term: this.#term,
      headIndex: guard.mayWrite() ? undefined : deps.barrier.ledger.head().index,
    });
  }

  async #nextTerm(from: WitnessReadResult): Promise<number> {
    // An election may follow a promotion before the first lease is stored.
    const assuredMs =
      from.kind === 'ok' && (await this.#isFirstAfterPromotion(from)) ? this.#deps.settings().ttlMs : 0;
    this.continuity.inherit(await proveActive(this.#deps, 'primary', this.#deps.signal, { assuredMs }));
    this.#term = undefined;
    return (from.kind === 'ok' ? from.record.term : 0) + 1;
  }

  /** A position holds only for the primary that wrote it, and under the same settings. */
  #positionIn(from: WitnessReadResult, { revision }: FailoverSettings): RequiredPosition {
    if (from.kind !== 'ok') return 'open';
    const { holder, settings } = from.record;
    return holder === this.#deps.clusterId() && settings.revision === revision
      ? requiredPositionOf(from.record)
      : 'open';
  }

  /** Whether this is the first renewal after a promotion, which has waited out the former lease or followed a demotion. */
  async #isFirstAfterPromotion({ record }: FoundRecord): Promise<boolean> {
    const { deps, clusterId, settings } = this.#deps;
    if (record.claims.at(-1)?.clusterId === clusterId()) return true;
    if (record.holder === clusterId() || !settings().rivals.includes(record.holder)) return false;
    return (await deps.barrier.read((tx) => getJson<Promotion>(tx, PROMOTION_KEY)))?.planned === true;
  }

  /** Writes the record. Resolves with the error, if any. */
  async #write(
    from: WitnessReadResult,
    fields: Pick<WitnessRecord, 'id' | 'term' | 'settings'>,
  ): Promise<string | undefined> {
    const { client, arming, deps, guard, clusterId, settings, confirmed, isUnfit, signal } = this.#deps;
    const isFirst =
      settings().mode !== 'on' || (from.kind === 'ok' && (await this.#isFirstAfterPromotion(from)));
    const epoch = deps.barrier.ledger.epochs().at(-1);
    assert(epoch !== undefined, 'a primary has an epoch');
    const ttlMs = fields.settings.mode === 'on' ? fields.settings.ttlMs : 0;
    // The write may land without a response, and a manual promotion then waits only for its `ttl`.
    this.#renewal &&= { ...this.#renewal, ttlMs: Math.min(this.#renewal.ttlMs, ttlMs) };
    this.#written = undefined;
    if (from.kind === 'ok' && from.record.sealing) this.noteSeal();
    const { position, landed } = arming.renewal(this.#positionIn(from, fields.settings), confirmed());
    if (position === 'open') this.#armedStamps = [];
    const run = this.continuity.begin(from.kind === 'ok' ? from.stamp : undefined, ttlMs);
    const counts = isFirst || run.counts;
    const requested = momentOf(deps.env.clock);
    const record = { ...fields, epoch, holder: clusterId(), secondaries: guard.promotable(), claims: [] };
    const result = await client.swap(
      from,
      {
        ...record,
        time: deps.env.clock.now(),
        required: position,
        unfit: isUnfit() || undefined,
        probation: !counts || undefined,
      },
      signal,
    );
    if (result.kind !== 'ok') return result.error;
    landed();
    run.landed(result.stamp);
    if (counts) this.#renewal = { ...requested, ttlMs };
    if (position !== 'open') this.#armedStamps = [result.stamp, ...this.#armedStamps].slice(0, STAMPS_MAX);
    this.#advanceAt = requested.monotonic + advanceMs(fields.settings);
    this.#term = fields.term;
    this.#written = result;
    this.#record = result.record;
    return undefined;
  }
}
