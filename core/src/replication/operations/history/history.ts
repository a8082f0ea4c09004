/**
 * The history of one kind of replication on this cluster: events, and the lag for each minute. It is stored under `own/`, so a secondary still
 * has it when its primary is gone. Memory holds only what is not stored yet. No command or request waits for a history write.
 */

import type { Env, Signal } from '../../../base/env.ts';
import { Jobs } from '../../../base/jobs.ts';
import { HEARTBEAT_MS, IDLE_SAVE_MS } from '../../../base/limits.ts';
import { paceOf } from '../../../base/pace.ts';
import type { ReadTx, Store } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import {
  type Change,
  type ClusterEvent,
  EVENT_CHARACTERS_MAX,
  EVENTS_MAX,
  type EventLevel,
  readEvents,
  saveEvents,
} from './events.ts';
import { HOUR_MS, type LagPoint, MINUTE_MS, readHour, saveLag, stepOf, worstBy } from './lag.ts';

/** An event as subscribers receive it. `details` are not stored. */
export type Notice = Omit<ClusterEvent, 'time'> & {
  readonly details?: Readonly<Record<string, string>> | undefined;
};

export interface ClusterHistory {
  /** Records an event, and never throws. `text` is a sentence that callers without a token may read. */
  record(kind: string, level: EventLevel, text: string, details?: Notice['details']): void;
  /** Notifies the watchers without storing anything, for events that are too frequent to keep or need a token. */
  announce(notice: Notice): void;
  /** Passes each event to `watcher` until the returned function is called. */
  watch(watcher: (notice: Notice) => void): () => void;
  /** Records the lag, and an event for each change since the last sample. */
  sample(): void;
  /** Oldest first. */
  events(): Promise<readonly ClusterEvent[]>;
  /** The highest lag of each step between two times. `stepMs` divides an hour. */
  lag(from: number, to: number, stepMs: number): Promise<readonly LagPoint[]>;
}

export type Sample = {
  readonly role: string;
  /** The IDs of a primary's connected secondaries. */
  readonly secondaries: readonly string[];
  /** A primary has one for each secondary, a secondary its own. */
  readonly lags: readonly LagPoint[];
};

/** What the recorder needs to observe one kind of replication. */
export type HistorySource<Observation> = {
  /** The storage prefix of its rows. */
  readonly prefix: string;
  /** `last` is undefined at a start. */
  observe(last: Observation | undefined): Observation;
  /** Returns the changes, except secondaries that connect or disconnect, which the recorder reports itself. */
  changesBetween(before: Observation, now: Observation): readonly Change[];
  atStart?(first: Observation): readonly Change[];
};

const SAVE_INTERVAL_MS = 5000;
/**
 * The largest lag of an up-to-date secondary. It learns that it is current with each heartbeat, and shows the time since then as
 * its lag.
 */
const IDLE_LAG_SECONDS_MAX = (2 * HEARTBEAT_MS) / 1000;
/** One hour of this many secondaries is a row of 200 KB. */
const SECONDARIES_SAMPLED_MAX = 32;
/** While the storage accepts no writes, the oldest points are dropped. */
const UNSAVED_POINTS_MAX = 1000;

export class HistoryRecorder<Observation extends Sample> implements ClusterHistory {
  readonly #env: Env;
  readonly #store: Store;
  readonly #observed: HistorySource<Observation>;
  readonly #jobs: Jobs;
  readonly #watchers = new Set<(notice: Notice) => void>();
  #unsavedEvents: readonly ClusterEvent[] = [];
  #unsavedPoints: readonly LagPoint[] = [];
  /** Undefined on a sealed or standby node. */
  #lastSample: Observation | undefined;

  constructor(env: Env, store: Store, observed: HistorySource<Observation>) {
    this.#env = env;
    this.#store = store;
    this.#observed = observed;
    this.#jobs = new Jobs(env, 'replication');
  }

  start(sealed: Signal): void {
    this.#lastSample = this.#observed.observe(undefined);
    for (const change of this.#observed.atStart?.(this.#lastSample) ?? []) this.#add(...change);
    this.#jobs.start(sealed);
    this.#jobs.every(HEARTBEAT_MS, {
      name: 'sample the replication state',
      failure: ['error', 'could not sample the replication state; retrying'],
      run: async () => this.sample(),
    });
    this.#jobs.every(SAVE_INTERVAL_MS, {
      name: 'store the replication history',
      failure: ['error', 'could not store the replication history; retrying'],
      run: async () => this.#isSaveDue() && this.#save(),
    });
  }

  async stop(): Promise<void> {
    await this.#jobs.stop();
    // The node may be stopping because it has lost its storage.
    await this.#save().catch(() => undefined);
    this.#lastSample = undefined;
  }

  sample(): void {
    if (this.#lastSample === undefined) return;
    const now = this.#observed.observe(this.#lastSample);
    for (const change of this.#observed.changesBetween(this.#lastSample, now)) this.#add(...change);
    for (const change of secondaryChangeEvents(this.#lastSample, now)) this.#add(...change);
    const points = [...this.#unsavedPoints, ...now.lags.slice(0, SECONDARIES_SAMPLED_MAX)];
    this.#unsavedPoints = worstBy(MINUTE_MS, points).slice(-UNSAVED_POINTS_MAX);
    this.#lastSample = now;
  }

  record(kind: string, level: EventLevel, text: string, details?: Notice['details']): void {
    // Changes that happened earlier come first.
    this.sample();
    this.#add(kind, level, text, details);
  }

  announce(notice: Notice): void {
    for (const watcher of this.#watchers) watcher(notice);
  }

  watch(watcher: (notice: Notice) => void): () => void {
    this.sample();
    this.#watchers.add(watcher);
    return () => this.#watchers.delete(watcher);
  }

  events(): Promise<readonly ClusterEvent[]> {
    this.sample();
    const unsaved = this.#unsavedEvents;
    return this.#store.read((tx) => readEvents(this.#viewOf(tx), unsaved));
  }

  async lag(from: number, to: number, stepMs: number): Promise<readonly LagPoint[]> {
    this.sample();
    const unsaved = this.#unsavedPoints;
    const pace = paceOf(this.#env);
    const found: LagPoint[] = [];
    for (let hour = stepOf(from, HOUR_MS); hour <= to; hour += HOUR_MS) {
      found.push(
        ...worstBy(stepMs, await this.#store.read((tx) => readHour(this.#viewOf(tx), hour, unsaved))),
      );
      await pace();
    }
    return found.filter(({ time }) => time + stepMs > from && time <= to);
  }

  #viewOf(tx: ReadTx): ReadTx {
    return viewOf(tx, this.#observed.prefix);
  }

  #add(kind: string, level: EventLevel, text: string, details?: Notice['details']): void {
    const event = {
      time: Math.floor(this.#env.clock.now()),
      kind,
      level,
      text: text.slice(0, EVENT_CHARACTERS_MAX),
    };
    this.#unsavedEvents = [...this.#unsavedEvents, event].slice(-EVENTS_MAX);
    this.announce({ ...event, details });
  }

  /** Minutes without lag are stored several at once. */
  #isSaveDue(): boolean {
    const oldest = this.#env.clock.now() - IDLE_SAVE_MS;
    const mayWait = ({ time, connected, records, seconds }: LagPoint) =>
      time > oldest && connected && (records ?? 0) === 0 && (seconds ?? 0) <= IDLE_LAG_SECONDS_MAX;
    const isCrowded = 2 * this.#unsavedPoints.length > UNSAVED_POINTS_MAX;
    return this.#unsavedEvents.length > 0 || isCrowded || !this.#unsavedPoints.every(mayWait);
  }

  /** Stores the events and every completed minute. After a failure they wait for the next call. */
  async #save(): Promise<void> {
    const minute = stepOf(this.#env.clock.now(), MINUTE_MS);
    const events = this.#unsavedEvents;
    const points = this.#unsavedPoints.filter(({ time }) => time < minute);
    // An initial sync ends with a swap of all data, which would discard a late write.
    if (this.#lastSample?.role === 'bootstrapping' || events.length + points.length === 0) return;
    await this.#store.transact(async (tx) => {
      await saveEvents(viewOf(tx, this.#observed.prefix), events);
      await saveLag(viewOf(tx, this.#observed.prefix), points);
    });
    this.#unsavedEvents = this.#unsavedEvents.filter((event) => !events.includes(event));
    this.#unsavedPoints = this.#unsavedPoints.filter(({ time }) => time >= minute);
  }
}

function secondaryChangeEvents(before: Sample, now: Sample): readonly Change[] {
  if (now.role !== 'primary') return [];
  const [were, are] = [before.secondaries, now.secondaries];
  return [
    ...are
      .filter((id) => !were.includes(id))
      .map((id): Change => ['secondary-connected', 'info', `The secondary "${id}" connected.`]),
    ...were
      .filter((id) => !are.includes(id))
      .map((id): Change => ['secondary-silent', 'warn', `The secondary "${id}" disconnected.`]),
  ];
}
