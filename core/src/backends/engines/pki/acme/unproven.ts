/**
 * Bounds what ACME clients store before they have proven anything. Without an external account binding, anybody can create
 * accounts and orders. They are counted until one of their challenges is validated.
 *
 * Invariants
 *   -   The count is stored in shards, by the random ID of each item. So a request reads no more than two entries for it, and
 *       concurrent requests rarely conflict.
 *   -   A proven account is never refused or deleted here, and neither is an order that has not expired.
 *   -   An item is deleted only to make room, because clients register long before their first order.
 */
import { callerNetwork } from '../../../../base/cidr.ts';
import type { Env } from '../../../../base/env.ts';
import { RefusalWithHeaders } from '../../../../base/refusal.ts';
import { availableShare } from '../../../../base/shares.ts';
import { hasElapsed } from '../../../../base/steady-clock.ts';
import { getJson, putJson } from '../../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import { problem } from './problem.ts';
import {
  type Account,
  deleteAccount,
  deleteOrder,
  getAccount,
  getOrder,
  ORDER_MS,
  type Order,
  ownerKey,
  putAccount,
} from './records.ts';

export const UNPROVEN_PREFIX = 'acme/unproven/';

/** An account, or with `orderId` one of its orders. `source` is the client's network, and `time` that of the latest use. */
type Item = {
  readonly accountId: string;
  readonly orderId?: string;
  readonly source: string;
  readonly units: number;
  readonly time: number;
};

type Caller = { readonly external: { readonly env: Pick<Env, 'clock'> }; readonly remoteAddress: string };

type Name = Pick<Item, 'accountId' | 'orderId'>;

/** For each of 256 shards. One source gets half of what the others leave, which is room for over 10,000 hosts at once. */
const SHARD_UNITS_MAX = 256;
/** A source that holds less may delete the idle accounts of others. So a flood from one source deletes only its own. */
const SMALL_SOURCE_UNITS = SHARD_UNITS_MAX / 4;
const UNIT_CHARACTERS = 4096;
/** An authorization takes up to a quarter of a unit, with the error of its latest attempt. */
const UNIT_AUTHORIZATIONS = 4;
/** Any validation frees room, so a client need not wait for an expiry. */
const RETRY_SECONDS = 60;

/** Counts an account that is about to be created. Throws `rateLimited` if there is no room. */
export async function countNewAccount(view: Tx, caller: Caller, account: Account): Promise<void> {
  if (account.externalId === undefined)
    await count(view, caller, { accountId: account.id }, unitsOf(account));
}

/** Counts the new size of a counted account, and records that it is in use. Throws `rateLimited` if it grows without room. */
export async function recountAccount(view: Tx, caller: Caller, account: Account): Promise<void> {
  const name = { accountId: account.id };
  if (await isProven(view, account)) return;
  if ((await shardOf(view, name)).some((item) => isSame(item, name)))
    await count(view, caller, name, unitsOf(account));
}

/** Counts an order that is about to be created. Throws `rateLimited` if there is no room. */
export async function countOrder(
  view: Tx,
  caller: Caller,
  account: Account,
  { id, authorizations }: Order,
): Promise<void> {
  if (await isProven(view, account)) return;
  await recountAccount(view, caller, account);
  const units = Math.ceil(authorizations.length / UNIT_AUTHORIZATIONS);
  await count(view, caller, { accountId: account.id, orderId: id }, units);
}

/** Records that a challenge of `order` was validated, which ends the count of the order and of its account. */
export async function markProven(view: Tx, account: Account, order: Order): Promise<void> {
  if (account.externalId !== undefined) return;
  await release(view, { accountId: account.id, orderId: order.id });
  if (account.isValidated) return;
  putAccount(view, { ...account, isValidated: true });
  await release(view, { accountId: account.id });
}

/** An account that was converted, or that an earlier release validated, has only its certificates to show. */
async function isProven(view: ReadTx, { id, externalId, isValidated }: Account): Promise<boolean> {
  return isValidated ?? (externalId !== undefined || (await view.scan(ownerKey(id, ''), 1)).length > 0);
}

async function count(view: Tx, caller: Caller, name: Name, units: number): Promise<void> {
  const now = caller.external.env.clock.now();
  const stored = await shardOf(view, name);
  const old = stored.find((item) => isSame(item, name));
  const source = old?.source ?? callerNetwork(caller.remoteAddress);
  let items = stored.filter((item) => item !== old);
  while (units > (old?.units ?? 0)) {
    const held = total(items.filter((item) => item.source === source));
    if (units <= availableShare(SHARD_UNITS_MAX - total(items), [held])) break;
    const idle = items.filter(({ time }) => hasElapsed(time, ORDER_MS, now));
    const oldest =
      idle.find((item) => item.orderId !== undefined) ??
      idle.find((item) => item.source === source) ??
      (held < SMALL_SOURCE_UNITS ? idle[0] : undefined);
    if (oldest === undefined) throw rateLimited();
    await deleteUnlessProven(view, oldest);
    items = items.filter((item) => item !== oldest);
  }
  putJson(view, shardKey(name), [...items, { ...name, source, units, time: now }]);
}

async function release(view: Tx, name: Name): Promise<void> {
  const stored = await shardOf(view, name);
  const items = stored.filter((item) => !isSame(item, name));
  if (items.length === stored.length) return;
  if (items.length === 0) view.delete(shardKey(name));
  else putJson(view, shardKey(name), items);
}

/** Tidy may have deleted the item, and an earlier release may have validated it. */
async function deleteUnlessProven(view: Tx, { accountId, orderId }: Name): Promise<void> {
  if (orderId === undefined) {
    const account = await getAccount(view, accountId);
    if (account !== undefined && !(await isProven(view, account))) deleteAccount(view, account);
  } else {
    const order = await getOrder(view, accountId, orderId);
    if (order !== undefined && order.issued === undefined) deleteOrder(view, order);
  }
}

/** The items of the shard in which `name` belongs, the least recently used first. */
async function shardOf(view: ReadTx, name: Name): Promise<readonly Item[]> {
  return (await getJson<readonly Item[]>(view, shardKey(name))) ?? [];
}

function shardKey({ accountId, orderId }: Name): string {
  return UNPROVEN_PREFIX + (orderId ?? accountId).slice(0, 2);
}

function isSame(one: Name, other: Name): boolean {
  return one.accountId === other.accountId && one.orderId === other.orderId;
}

function total(items: readonly Item[]): number {
  return items.reduce((sum, { units }) => sum + units, 0);
}

function unitsOf(account: Account): number {
  return Math.ceil(JSON.stringify(account).length / UNIT_CHARACTERS);
}

function rateLimited(): RefusalWithHeaders {
  const { status, message, body } = problem(
    'rateLimited',
    'too many accounts and orders await their first validation: try again later, or use an external account binding',
  );
  return new RefusalWithHeaders(status, message, { 'retry-after': String(RETRY_SECONDS) }, body);
}
