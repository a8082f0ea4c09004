/** Mending many lost changes: a transaction each, so that one conflict stops no other, and as durable as a client's write. */

import { paceOf } from '../../../../base/pace.ts';
import { badRequest, Refusal } from '../../../../base/refusal.ts';
import type { Caller } from '../../../../model/logical/context.ts';
import type { Response } from '../../../../model/logical/request.ts';
import type { Tx } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';
import { DURABILITY_HEADER } from '../../../kernel/durability/await-secondaries.ts';
import { demandOfMount } from '../../../kernel/durability/mount-demands.ts';
import type { Owner } from './lost-changes.ts';

export type Outcome = {
  readonly result: string;
  readonly reason: string;
  /** It waits for another change, which the same request may make. No `cas` overrides that. */
  readonly waits?: true;
};

/** The marks of the writes that are applied in the same transaction. */
export type Together = ReadonlySet<string | undefined>;

/** An empty reason means success. */
type Mend<T> = (tx: Tx, item: T, together: Together) => Promise<Outcome>;

/** Transactions that share a commit, or a turn of the disk. */
const TOGETHER = 16;
const ROUNDS_MAX = 32;
const CYCLE_MAX = 64;
const ROLLBACK = new Error('rolled back');

/** Refusal 400 unless a request names some things or asks for all. */
export function mustChoose(field: string, named: number, all: boolean): void {
  if (named > 0 === all) throw badRequest(`give either "${field}" or all=true`);
}

/** Applying a lost write does the work of a request to its path, so an explicit deny on that path holds. */
export function deniedTo(caller: Caller | undefined, path: string): Outcome | undefined {
  return caller?.acl.denies({ path })
    ? { result: 'failed', reason: `permission denied: a policy of this token denies ${path}` }
    : undefined;
}

/** `markOf` gives the mark of an item that others may wait for. */
export async function mendEach<T extends { readonly owner: Owner; readonly item?: unknown }>(
  core: Core,
  items: readonly T[],
  mend: Mend<T>,
  markOf: (item: T) => string | undefined,
): Promise<{
  readonly outcomes: readonly (Outcome & { readonly item: T })[];
  readonly headers: NonNullable<Response['headers']>;
}> {
  const { env, store } = core;
  const { guard } = core.replication;
  const demands = [...new Set(items.map(({ owner }) => owner.mount))].map((mount) =>
    demandOfMount(core, mount),
  );
  await guard.admit(demands);
  const outcomes = new Map<T, Outcome & { readonly item: T }>();
  // One change may need another: a secret its mount, a group its members.
  for (let open = items, round = 0; open.length > 0 && round < ROUNDS_MAX; round++) {
    const attempt = async (item: T) => ({
      item,
      ...(await store.transact((tx) => mend(tx, item, new Set())).catch(failed)),
    });
    const tried: (Outcome & { readonly item: T })[] = [];
    // Items of a collection share their entry, and others depend on them: they go first, one by one.
    for (const one of open.filter(({ item }) => item !== undefined)) tried.push(await attempt(one));
    for (const outcome of await inBatches(
      env,
      open.filter(({ item }) => item === undefined),
      attempt,
    ))
      tried.push(outcome);
    for (const outcome of tried) outcomes.set(outcome.item, outcome);
    const left = tried.filter(({ result, waits }) => result === 'failed' || waits).map(({ item }) => item);
    if (left.length < open.length) {
      open = left;
      continue;
    }
    const waiting = left.filter((one) => outcomes.get(one)?.waits && !one.item && markOf(one) !== undefined);
    const together = await mendTogether(core, waiting.slice(0, CYCLE_MAX), mend, markOf);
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
 * Two items that were changed in turn wait for each other, and are safe only in one commit. Applies the largest such group among
 * `waiting`.
 */
async function mendTogether<T>(
  { store }: Core,
  waiting: readonly T[],
  mend: Mend<T>,
  markOf: (item: T) => string | undefined,
): Promise<readonly (Outcome & { readonly item: T })[]> {
  for (let group = waiting; group.length > 1; ) {
    const marks = new Set(group.map(markOf));
    const members = group;
    try {
      return await store.transact(async (tx) => {
        const tried: (Outcome & { readonly item: T })[] = [];
        for (const item of members) tried.push({ item, ...(await mend(tx, item, marks).catch(failed)) });
        group = tried.filter(({ reason }) => reason === '').map(({ item }) => item);
        if (group.length < members.length) throw ROLLBACK;
        return tried;
      });
    } catch (error) {
      if (error instanceof Refusal) break;
      if (error !== ROLLBACK) throw error;
    }
  }
  return [];
}

export async function inBatches<T, U>(
  env: Core['env'],
  items: readonly T[],
  work: (item: T) => Promise<U>,
): Promise<readonly U[]> {
  const pace = paceOf(env);
  const results: U[] = [];
  for (let at = 0; at < items.length; at += TOGETHER) {
    results.push(...(await Promise.all(items.slice(at, at + TOGETHER).map(work))));
    await pace();
  }
  return results;
}

function failed(error: unknown): Outcome {
  if (!(error instanceof Refusal)) throw error;
  return { result: 'failed', reason: error.message };
}
