/** Accounts and orders in storage. An order holds its authorizations, so one entry holds its whole state. */

import { EMPTY } from '../../../../base/bytes.ts';
import type { Jwk } from '../../../../base/keys.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { getJson, putJson } from '../../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import { isPlainName } from '../settings.ts';

export type Account = {
  readonly id: string;
  /** The directory's path relative to the mount, such as `roles/web/acme/`. An account exists only in this directory. */
  readonly directory: string;
  readonly jwk: Jwk;
  /** RFC 7638. */
  readonly thumbprint: string;
  readonly status: 'valid' | 'deactivated' | 'revoked';
  readonly contact: readonly string[];
  /** Id of the external account key that admitted it. */
  readonly externalId: string | undefined;
  /** It has no binding, and has completed a challenge. */
  readonly isValidated?: true;
  /** The time of its creation, its latest status change, or the expiry of its latest certificate. Tidy counts from here. */
  readonly activeTime: number;
};

export type Identifier = { readonly type: 'dns' | 'ip'; readonly value: string };

export type ChallengeType = 'http-01' | 'dns-01' | 'tls-alpn-01';

export type Authorization = {
  /** As it was ordered: that of a wildcard begins with "*.". */
  readonly identifier: Identifier;
  readonly token: string;
  readonly status: 'pending' | 'valid' | 'invalid' | 'deactivated';
  /** The challenge that the client chose, with its latest attempt. */
  readonly attempt?: {
    readonly type: ChallengeType;
    readonly count: number;
    readonly time: number;
    readonly error?: Json;
  };
};

export type Order = {
  readonly id: string;
  readonly accountId: string;
  readonly expireTime: number;
  readonly authorizations: readonly Authorization[];
  readonly issued?: { readonly serial: string; readonly notAfter: number; readonly issuerId: string };
};

/** How long an order may stay unfinished. */
export const ORDER_MS: number = 24 * 3_600_000;

export const ACCOUNT_PREFIX = 'acme/account/';
export const ORDER_PREFIX = 'acme/order/';

type AccountKey = Pick<Account, 'directory' | 'thumbprint'>;

function thumbprintKey({ directory, thumbprint }: AccountKey): string {
  return `acme/thumbprint/${directory}${thumbprint}`;
}

/** Returns the key of the entry that records that an account ordered a certificate. */
export function ownerKey(accountId: string, serial: string): string {
  return `acme/issued/${accountId}/${serial}`;
}

export async function getAccount(view: ReadTx, id: string): Promise<Account | undefined> {
  return isPlainName(id) ? getJson<Account>(view, ACCOUNT_PREFIX + id) : undefined;
}

export async function accountWithKey(view: ReadTx, key: AccountKey): Promise<Account | undefined> {
  return getAccount(view, (await getJson<string>(view, thumbprintKey(key))) ?? '');
}

export function putAccount(view: Tx, account: Account): void {
  putJson(view, ACCOUNT_PREFIX + account.id, account);
  putJson(view, thumbprintKey(account), account.id);
}

export function deleteAccount(view: Tx, account: Account): void {
  view.delete(ACCOUNT_PREFIX + account.id);
  view.delete(thumbprintKey(account));
}

export function getOrder(view: ReadTx, accountId: string, id: string): Promise<Order | undefined> {
  return getJson<Order>(view, `${ORDER_PREFIX}${accountId}/${id}`);
}

export function putOrder(view: Tx, order: Order): void {
  putJson(view, `${ORDER_PREFIX}${order.accountId}/${order.id}`, order);
  if (order.issued) view.put(ownerKey(order.accountId, order.issued.serial), EMPTY);
}

export function deleteOrder(view: Tx, order: Order): void {
  view.delete(`${ORDER_PREFIX}${order.accountId}/${order.id}`);
  if (order.issued) view.delete(ownerKey(order.accountId, order.issued.serial));
}
