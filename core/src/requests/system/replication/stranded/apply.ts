/**
 * Applies many lost changes, as durably as a client's write. Each has its own transaction, so that one conflict does not stop the
 * others. A change is identified by its mark, the storage key that records that it was applied.
 */

import { paceOf } from '../../../../base/pace.ts';
import { badRequest, Refusal } from '../../../../base/refusal.ts';
import type { Caller } from '../../../../model/logical/context.ts';
import type { Response } from '../../../../model/logical/request.ts';
import type { Tx } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';
import { DURABILITY_HEADER } from '../../../kernel/durability/await-secondaries.ts';
import { demandOfMount } from '../../../kernel/durability/mount-demands.ts';
import type { KeyOwner } from './lost-changes.ts';

export type ApplyOutcome = {
  readonly result: string;
  readonly reason: string;
  /** It waits for another change, which the same request may make. No `cas` overrides that. */
  readonly waits?: true;
  /** A restore undid it, so it is applied only if its path is named. That needs no `cas`. */
  readonly undone?: true;
};

type OutcomeOf<T> = ApplyOutcome & { readonly item: T };

/** The marks of the writes that are applied in the same transaction. */
export type CommitMarks = ReadonlySet<string | undefined>;

/** Applies one item. An empty reason means success. */
type Apply<T> = (tx: Tx, item: T, together: CommitMarks) => Promise<ApplyOutcome>;

/** The number of concurrent transactions, which share a commit or a disk access. */
const BATCH_SIZE = 16;
const ROUNDS_MAX = 32;
const CYCLE_MAX = 64;
const ROLLBACK = new Error('rolled back');

/** Throws Refusal 400 unless a request either names items or asks for all. */
export function mustChoose(field: string, named: number, all: boolean): void {
  if (named > 0 === all) throw badRequest(`give either "${field}" or all=true`);
}

/**
 * Returns a failed outcome if the caller's policies explicitly deny the path. Applying a lost write has the effect of a request
 * to that path.
 */
export function deniedTo(caller: Caller | undefined, path: string): ApplyOutcome | undefined {
  return caller?.acl.denies({ path })
    ? { result: 'failed', reason: `permission denied: a policy of this token denies ${path}` }
    : undefined;
}

/** Applies each item, and retries those that wait for others. `markOf` returns the mark of an item that others may wait for. */
export async function applyEach<T extends { readonly owner: KeyOwner; readonly item?: unknown }>(
  core: Core,
  items: readonly T[],
  apply: Apply<T>,
  markOf: (item: T) => string | undefined,
): Promise<{
  readonly outcomes: readonly OutcomeOf<T>[];
  readonly headers: NonNullable<Response['headers']>;
}> {
  const { env, store } = core;
  const { guard } = core.replication;
  const demands = [...new Set(items.map(({ owner }) => owner.mount))].map((mount) =>
    demandOfMount(core, mount),
  );
  await guard.admit(demands);
  const attempt = async (item: T) => ({
    item,
    ...(await store.transact((tx) => apply(tx, item, new Set())).catch(failed)),
  });
  const outcomes = new Map<T, OutcomeOf<T>>();
  // One change may need another: a secret its mount, a group its members.
  for (let open = items, round = 0; open.length > 0 && round < ROUNDS_MAX; round++) {
    const tried: OutcomeOf<T>[] = [];
    // A change of one item in a shared entry, such as a mount in a mount table, conflicts with others of that entry, and other
    // changes depend on it. So those are applied first, one by one.
    for (const one of open.filter(({ item }) => item !== undefined)) tried.push(await attempt(one));
    const others = open.filter(({ item }) => item === undefined);
    for (const outcome of await inBatches(env, others, attempt)) tried.push(outcome);
    for (const outcome of tried) outcomes.set(outcome.item, outcome);
    const left = tried.filter(({ result, waits }) => result === 'failed' || waits).map(({ item }) => item);
    if (left.length < open.length) {
      open = left;
      continue;
    }
    const waiting = left.filter((one) => outcomes.get(one)?.waits && !one.item && markOf(one) !== undefined);
    const together = await applyTogether(core, waiting.slice(0, CYCLE_MAX), apply, markOf);
    for (const outcome of together) outcomes.set(outcome.item, outcome);
    open = together.length > 0 ? left.filter((one) => outcomes.get(one)?.reason !== '') : [];
  }
  const durability = await guard.confirm(demands);
  return {
    outcomes: [...outcomes.values()],
    headers: durability === undefined ? {} : { [DURABILITY_HEADER]: durability },
  };
}

/**
 * Two items that were changed alternately wait for each other, and are safe only in one commit. Applies the largest such group
 * among `waiting`.
 */
async function applyTogether<T>(
  { store }: Core,
  waiting: readonly T[],
  apply: Apply<T>,
  markOf: (item: T) => string | undefined,
): Promise<readonly OutcomeOf<T>[]> {
  for (let group = waiting; group.length > 1;) {
    const marks = new Set(group.map(markOf));
    const attempted = group;
    try {
      return await store.transact(async (tx) => {
        const tried: OutcomeOf<T>[] = [];
        for (const item of attempted) tried.push({ item, ...(await apply(tx, item, marks).catch(failed)) });
        group = tried.filter(({ reason }) => reason === '').map(({ item }) => item);
        if (group.length < attempted.length) throw ROLLBACK;
        return tried;
      });
    } catch (error) {
      if (error instanceof Refusal) break;
      if (error !== ROLLBACK) throw error;
    }
  }
  return [];
}

/** Maps `items` with `work`, `BATCH_SIZE` at a time, and yields to other work between batches. */
export async function inBatches<T, U>(
  env: Core['env'],
  items: readonly T[],
  work: (item: T) => Promise<U>,
): Promise<readonly U[]> {
  const pace = paceOf(env);
  const results: U[] = [];
  for (let at = 0; at < items.length; at += BATCH_SIZE) {
    results.push(...(await Promise.all(items.slice(at, at + BATCH_SIZE).map(work))));
    await pace();
  }
  return results;
}

function failed(error: unknown): ApplyOutcome {
  if (!(error instanceof Refusal)) throw error;
  return { result: 'failed', reason: error.message };
}
