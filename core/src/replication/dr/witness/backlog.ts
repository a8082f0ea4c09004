/**
 * Tracks, on a primary, the writes that its designated secondary (the one that may fail over automatically) has not confirmed.
 * The loss gate uses it to delay responses (../DESIGN.md, rule 3). A write is acknowledged while the oldest unconfirmed one is
 * younger than `max_loss`. A token or lease renewal is acknowledged once the secondary has every renewal that a promotion would
 * not make up for by extending the lifetime (R58).
 */
import { utf8 } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import { ASSUMED_RENEWALS_FEATURE, UNASSUMABLE_KEY } from '../../../model/tokens/assumed-renewal.ts';
import { featureKey } from '../../../storage/ledger/features.ts';
import { writesKey } from '../../../storage/ledger/wal/record.ts';
import { walBetween } from '../../sync/wal-range.ts';
import type { Moment } from '../primary/session-view.ts';
import { ageMs, momentOf } from '../safety/quorum.ts';
import type { WitnessParts } from './parts.ts';

/** Writes within this time are grouped into one span with the time of the first, which only makes them look older. */
const SPAN_MS = 50;
const SPANS_MAX = 4096;
/** Added to an inherited age: the former active node kept serving after it stored that age, and its clock may differ. */
const MARGIN_MS = 5000;
/** The storage keys whose writes mark a WAL entry that the secondary must have before a renewal is acknowledged. */
const MARKS: readonly string[] = [UNASSUMABLE_KEY, featureKey(ASSUMED_RENEWALS_FEATURE)];

/** The backlog state that the next active node inherits. `time` is Unix time in ms, and `scope` names the epoch and the secondary. */
export type BacklogSummary = Readonly<{ confirmed: number; oldestMs: number; time: number; scope: string }>;

export class Backlog {
  readonly clusterId: string;
  readonly #deps: WitnessParts['deps'];
  /** Oldest first. `since` is unknown for what was written before this role started, unless it is inherited. */
  readonly #spans: { lastIndex: number; since: Moment | undefined }[];
  #confirmed = -1;
  /** The last WAL entry with one of the `MARKS`. Any entry from before this role may have one, until `inherit` has read it. */
  #marked: number;

  constructor(deps: WitnessParts['deps'], clusterId: string) {
    this.clusterId = clusterId;
    this.#deps = deps;
    this.#marked = deps.barrier.ledger.head().index;
    this.#spans = [{ lastIndex: this.#marked, since: undefined }];
  }

  /** The highest index that the secondary has ever confirmed. */
  get confirmed(): number {
    return this.#confirmed;
  }

  /** Records that the WAL entries up to `index` are about to be acknowledged to a client. */
  add(index: number): void {
    const [last, { clock }] = [this.#spans.at(-1), this.#deps.env];
    if (index <= (last?.lastIndex ?? this.#confirmed)) return;
    if (last?.since && (this.#spans.length >= SPANS_MAX || ageMs(clock, last.since) < SPAN_MS))
      last.lastIndex = index;
    else this.#spans.push({ lastIndex: index, since: momentOf(clock) });
  }

  /** Notes whether a commit wrote one of the `MARKS`. Call it for every commit. */
  written(keys: readonly string[], index: number): void {
    if (MARKS.some((mark) => keys.includes(mark))) this.#marked = index;
  }

  /** Records that the secondary has the WAL up to `index`. */
  confirm(index: number): void {
    this.#confirmed = Math.max(this.#confirmed, index);
    while (this.#spans[0] !== undefined && this.#spans[0].lastIndex <= index) this.#spans.shift();
  }

  /** The age of the oldest unconfirmed write. An unknown age counts as too old. */
  oldestMs(): number {
    const [oldest] = this.#spans;
    return oldest === undefined ? 0 : ageMs(this.#deps.env.clock, oldest.since);
  }

  /**
   * Returns the WAL index that the secondary must have before the token or lease renewal at `index` is acknowledged. If a
   * promotion makes up for lost renewals, that is only the last entry with one of the `MARKS`.
   */
  requiredForRenewal(index: number): number {
    const isAssumed = this.#deps.barrier.ledger.features().includes(ASSUMED_RENEWALS_FEATURE);
    return isAssumed ? Math.min(index, this.#marked) : index;
  }

  /** Returns the state to store for the next active node. Undefined while the age of the oldest write is unknown. */
  summary(): BacklogSummary | undefined {
    const [oldestMs, time] = [Math.ceil(this.oldestMs()), this.#deps.env.clock.now()];
    if (!Number.isFinite(oldestMs)) return undefined;
    return { confirmed: this.#confirmed, oldestMs, time, scope: this.#scope() };
  }

  /**
   * Adopts the previous active node's summary. A slow clock can hide only the time between two active nodes, in which no write
   * was acknowledged.
   */
  async inherit({ confirmed, oldestMs, time, scope }: BacklogSummary): Promise<void> {
    const { env, barrier } = this.#deps;
    if (scope !== this.#scope()) return;
    this.confirm(confirmed);
    const [now, [oldest], last] = [momentOf(env.clock), this.#spans, this.#marked];
    const ms = oldestMs + Math.max(0, now.time - time) + MARGIN_MS;
    if (oldest !== undefined && now.time >= time - MARGIN_MS)
      oldest.since ??= { time: now.time - ms, monotonic: now.monotonic - ms };
    let [marked, unread] = [confirmed, last - confirmed];
    for await (const { index, bytes } of walBetween(barrier.ledger, confirmed + 1, last, paceOf(env))) {
      unread -= 1;
      if (MARKS.some((mark) => writesKey(bytes, utf8(mark)))) marked = index;
    }
    if (unread === 0 && this.#marked === last) this.#marked = marked;
  }

  #scope(): string {
    return `${this.#deps.barrier.ledger.epochs().at(-1)?.id} ${this.clusterId}`;
  }
}
