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

/** Transactions that share a commit, or a turn of the disk. */
const TOGETHER = 16;
const ROUNDS_MAX = 8;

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

export async function mendEach<T extends { readonly owner: Owner; readonly item?: unknown }>(
  core: Core,
  items: readonly T[],
  mend: (tx: Tx, item: T) => Promise<Outcome>,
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
      ...(await store.transact((tx) => mend(tx, item)).catch(failed)),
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
    open = left.length < open.length ? left : [];
  }
  const durability = await guard.confirm(demands);
  return {
    outcomes: [...outcomes.values()],
    headers: durability === undefined ? {} : { [DURABILITY_HEADER]: durability },
  };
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
