/**
 * A performance replication set. Each region is a world of its own, a cluster with its DR secondaries, so the actors and checkers
 * of DR run on it unchanged. What this file says of a cluster is read from its disk.
 */

import type { Bytes } from '@holdfast/core/base/bytes';
import type { Request } from '@holdfast/core/model/logical/request';
import {
  ALL_MOUNTS,
  HELD_MOUNTS_KEY,
  type MountSet,
  membership,
} from '@holdfast/core/model/mounts/mount-set';
import { filterKey, type PathsFilter } from '@holdfast/core/model/mounts/paths-filter';
import type { EnrolledSecondary } from '@holdfast/core/replication/link/enroll/registry';
import type { RoleRow, SecondaryProgress, StoredEpoch } from '@holdfast/core/replication/performance/rows';
import { isSetKey } from '@holdfast/core/storage/barrier/set-keys';
import type { Checker, SetInvariant } from '../checkers/checker.ts';
import { Entries, type Version, versionsOf } from './entries.ts';
import type { Environment } from './environment.ts';
import type { Fact } from './history.ts';
import type { Machine } from './machine.ts';
import { World } from './world.ts';

/** docs/formats/performance-replication.md */
export const ROLE_KEY = 'local/replication/performance/role';
export const ABSENCES_KEY = 'local/replication/performance/absences';
export const MEMBERS_KEY = 'local/replication/performance/members';
export const PROGRESS_KEY = 'local/replication/performance/progress';
const ENROLLED_PREFIXES = ['secondaries/', 'former-secondaries/'].map(
  (name) => `local/replication/performance/${name}`,
);
export const SET_EPOCHS_KEY = 'shared/core/performance/epochs';

/** The shared KV mounts. The filtered region always gets `all`, never `eu`, and `flex` at times. */
export const SHARED_MOUNTS = ['all', 'eu', 'flex'] as const;
export type SharedMount = (typeof SHARED_MOUNTS)[number];

export type Region = {
  /** The name of its first cluster. It is also the ID of its activation tokens and of its filter. */
  readonly name: string;
  readonly world: World;
  isJoined: boolean;
  /** The ID of the set's epoch in which it got the activation token for its initial sync. */
  activatedIn?: string | undefined;
};

/** What the caller's policies allow: `create` only for a new secret, `granted` while the policy `grant` does. */
export type Right = 'always' | 'never' | 'create' | 'granted';

type Secret = { readonly mount: SharedMount; readonly subject: string };
export type SharedWrite = Secret & { readonly kind: 'write'; readonly value: string; readonly right: Right };
/** `follows` is the write of this secret that the same cluster has just acknowledged to the same client. */
export type SharedRead = Secret & { readonly kind: 'read'; readonly follows: SharedWrite | undefined };
export type Intent =
  | SharedWrite
  | SharedRead
  | { readonly kind: 'login' | 'delete' }
  /** A request with a service token of another region. */
  | { readonly kind: 'foreign-token' };
export type SetCall = Intent & { readonly machine: Machine; readonly invoked: number };

export class PerformanceSet {
  readonly environment: Environment;
  readonly regions: readonly Region[];
  readonly entries: Entries = new Entries();
  readonly uuids: Map<SharedMount, string> = new Map();
  /** By request ID. */
  readonly calls: Map<string, SetCall> = new Map();
  /** By the value that they write, which no other call does. */
  readonly writes: Map<string, SharedWrite & SetCall> = new Map();
  /** The entries of the set at the end of each region's initial sync. Its WAL has few of them, because they were copied by rows. */
  readonly synced: Map<Region, { readonly fact: Fact; readonly data: ReadonlyMap<string, Bytes> }> =
    new Map();
  readonly #checkers: Checker[] = [];

  /** `sizes` has the number of clusters of each region. */
  constructor(environment: Environment, sizes: readonly number[]) {
    this.environment = environment;
    const unused = [...'abcdefgh'];
    this.regions = sizes.map((size) => {
      const names = unused.splice(0, size);
      const [name = ''] = names;
      return { name, world: new World(environment, names, `${name}/`), isJoined: false };
    });
  }

  /** The region that has a filter. It is never promoted. */
  get filtered(): Region {
    return this.#region(this.regions.at(-1));
  }

  async build(): Promise<void> {
    for (const { world } of this.regions) await world.build();
    this.observe(this.entries);
    this.observe({
      switched: (machine, _from, to) => {
        const [region, fact] = [this.regionOf(machine), this.factOf(to.head.hash)];
        if (fact?.origin === machine.name && this.modeOn(machine) === 'secondary' && !this.synced.has(region))
          this.synced.set(region, { fact, data: this.dataOn(machine) });
      },
    });
  }

  /** Shows `checker` the events of all regions. */
  observe(checker: Checker): void {
    for (const { world } of this.regions) world.observe(checker);
  }

  watch(invariants: readonly SetInvariant[]): void {
    for (const { watch } of invariants) {
      const checker = watch(this);
      this.#checkers.push(checker);
      this.observe(checker);
    }
  }

  async endPhase(): Promise<void> {
    const { violations, phase } = this.environment;
    for (const checker of this.#checkers) if (violations.length === 0) await checker.phaseEnded?.(phase);
    for (const { world } of this.regions) await world.endPhase();
  }

  regionOf(machine: { readonly name: string }): Region {
    return this.#region(
      this.regions.find(({ world }) => world.machines.some(({ name }) => name === machine.name)),
    );
  }

  machine(name: string): Machine {
    return this.regionOf({ name }).world.machine(name);
  }

  /** The cluster that serves the clients of `region`. In a split brain it is the one with the newer DR epoch. */
  activeIn({ world }: Region): Machine | undefined {
    const epochOf = ({ name }: Machine) => world.history.standing(name)?.head.epoch.counter ?? 0;
    return world.machines
      .filter(({ vault }) => vault?.core.nodeState() === 'active')
      .sort((x, y) => epochOf(y) - epochOf(x))[0];
  }

  callOf(request: Request): SetCall | undefined {
    return this.calls.get(request.id);
  }

  /** The WAL entry with this hash, in whichever region it was written. */
  factOf(hash: string): Fact | undefined {
    return this.regions.map(({ world }) => world.history.records.get(hash)).find(Boolean);
  }

  keyOf({ mount, subject }: Secret): string {
    return `shared/logical/${this.uuids.get(mount)}/v1/${subject}`;
  }

  /** The one of `SHARED_MOUNTS` that stores `key`. */
  mountOf(key: string): SharedMount | undefined {
    return SHARED_MOUNTS.find((mount) => key.startsWith(`shared/logical/${this.uuids.get(mount)}/`));
  }

  /** The entries of the replication set on the disk of `machine`. */
  dataOn(machine: Machine): Map<string, Bytes> {
    const prefix = this.#dataPrefix(machine);
    const found = new Map<string, Bytes>();
    for (const [row, value] of machine.disk.rows.entries(`${prefix}shared/`, `${prefix}shared0`)) {
      const key = row.slice(prefix.length);
      if (isSetKey(key)) found.set(key, value);
    }
    return found;
  }

  /** Every value that `key` has had in the data of `machine`, the oldest first. */
  versionsOn(machine: { readonly name: string }, key: string): readonly Version[] {
    const region = this.regionOf(machine);
    return this.versionsAt(region, region.world.history.standing(machine.name)?.head.hash ?? '', key);
  }

  /** The values that `key` has had on the machine of `call` since the call began. */
  valuesDuring({ machine, invoked }: SetCall, key: string): readonly (Bytes | undefined)[] {
    const versions = this.versionsOn(machine, key);
    const first = versions.findLast(({ fact }) => fact.time < invoked)?.value;
    return [first, ...versions.filter(({ fact }) => fact.time >= invoked).map(({ value }) => value)];
  }

  /** The document at `key` as of the WAL entry `fact`. */
  documentAt<T>(fact: Fact, key: string): T | undefined {
    const region = this.regionOf({ name: fact.origin });
    return this.entries.document<T>(this.versionsAt(region, fact.hash, key).at(-1)?.value);
  }

  roleOn(machine: Machine): RoleRow {
    return this.#documentOn<RoleRow>(machine, ROLE_KEY) ?? { mode: 'disabled' };
  }

  modeOn(machine: Machine): RoleRow['mode'] {
    return this.roleOn(machine).mode;
  }

  /** The secondaries that `machine` has as a primary, or had when it was one. */
  enrolledOn(machine: Machine): readonly EnrolledSecondary[] {
    return ENROLLED_PREFIXES.flatMap((prefix) => this.storedBelow(machine, prefix)).flatMap(
      ([, stored]) => this.entries.document<EnrolledSecondary>(stored) ?? [],
    );
  }

  progressOn(machine: Machine): SecondaryProgress | undefined {
    return this.#documentOn<SecondaryProgress>(machine, PROGRESS_KEY);
  }

  epochOn(machine: Machine): StoredEpoch | undefined {
    return this.#documentOn<readonly StoredEpoch[]>(machine, SET_EPOCHS_KEY)?.at(-1);
  }

  /** Whether `mount` is among the held mounts `stored`. */
  isHeld(stored: Bytes | undefined, mount: SharedMount): boolean {
    return membership(this.entries.document<MountSet>(stored) ?? ALL_MOUNTS)(this.uuids.get(mount) ?? '');
  }

  /** Whether the machine of `call` held `mount`, for each state that it has had since the call began. */
  heldDuring(call: SetCall, mount: SharedMount): readonly boolean[] {
    return this.valuesDuring(call, HELD_MOUNTS_KEY).map((stored) => this.isHeld(stored, mount));
  }

  /** The WAL entry since which the filter on `primary` keeps `mount` from `region`; undefined while it does not. */
  withheldSince(primary: { readonly name: string }, region: Region, mount: SharedMount): Fact | undefined {
    const versions = this.versionsOn(primary, filterKey(region.name));
    const lastPassing = versions.findLastIndex(({ value }) => {
      const filter = this.entries.document<PathsFilter>(value);
      return filter === undefined || filter.paths.includes(`${mount}/`) === (filter.mode === 'allow');
    });
    return versions[lastPassing + 1]?.fact;
  }

  /** Rows of the disk, in key order. */
  storedBelow(machine: Machine, prefix: string): readonly (readonly [string, Bytes])[] {
    const from = this.#dataPrefix(machine) + prefix;
    return [...machine.disk.rows.entries(from, `${from}~`)];
  }

  stored(machine: Machine, key: string): Bytes | undefined {
    return machine.disk.rows.get(this.#dataPrefix(machine) + key);
  }

  /** Every value of `key` up to the WAL entry `hash`. That of the initial sync, which is in no WAL entry, comes first. */
  versionsAt(region: Region, hash: string, key: string): readonly Version[] {
    const written = versionsOf(region.world.history, hash, key);
    const synced = this.synced.get(region);
    const value = synced?.data.get(key);
    if (synced === undefined || value === undefined) return written;
    return [{ fact: synced.fact, value }, ...written.filter(({ fact }) => fact.index > synced.fact.index)];
  }

  #documentOn<T>(machine: Machine, key: string): T | undefined {
    return this.entries.document<T>(this.stored(machine, key));
  }

  #dataPrefix(machine: Machine): string {
    return `g/${this.regionOf(machine).world.history.standing(machine.name)?.generation}/data/`;
  }

  #region(found: Region | undefined): Region {
    if (found === undefined) throw new Error('there is no such region');
    return found;
  }
}

/** A key at which two sets of entries differ, among those that `isCompared`. */
export function differenceOf(
  one: ReadonlyMap<string, Bytes>,
  other: ReadonlyMap<string, Bytes>,
  isCompared: (key: string) => boolean,
): string | undefined {
  return [...one.keys(), ...other.keys()].find((key) => {
    const [x, y] = [one.get(key), other.get(key)];
    return (x === undefined || y === undefined || Buffer.compare(x, y) !== 0) && isCompared(key);
  });
}
