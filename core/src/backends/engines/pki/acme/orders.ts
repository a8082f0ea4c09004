/** new-order, orders and order/{order_id} (RFC 8555, section 7.4). */

import { objectOf } from '@holdfast/api/values';
import { toBase64Url } from '../../../../base/bytes.ts';
import { addressBytes } from '../../../../base/cidr.ts';
import type { Env } from '../../../../base/env.ts';
import { uuid } from '../../../../base/ids.ts';
import { type StepMeter, stepMeter } from '../../../../base/step-meter.ts';
import { rfc3339 } from '../../../../base/time.ts';
import type { Json, Response } from '../../../../model/logical/request.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import { allowsAddress, allowsName, asciiHost } from '../allowed-names.ts';
import type { Role } from '../role.ts';
import { wholeSeconds } from '../settings.ts';
import { textAt } from './jws.ts';
import { asAccount, type Exchange, type Message } from './message.ts';
import { problem } from './problem.ts';
import {
  type Account,
  getOrder,
  type Identifier,
  ORDER_MS,
  ORDER_PREFIX,
  type Order,
  putOrder,
} from './records.ts';
import { countOrder } from './unproven.ts';

/** The same limit as Let's Encrypt. */
const IDENTIFIERS_MAX = 100;
const LISTED_MAX = 1000;

export function orderStatus({ clock }: Env, order: Order): 'pending' | 'ready' | 'valid' | 'invalid' {
  if (order.issued) return 'valid';
  const statuses = order.authorizations.map(({ status }) => status);
  if (clock.now() > order.expireTime || statuses.includes('invalid') || statuses.includes('deactivated'))
    return 'invalid';
  return statuses.includes('pending') ? 'pending' : 'ready';
}

export function orderResponse({ external, directory }: Exchange, order: Order, status = 200): Response {
  const location = `${directory.url}order/${order.id}`;
  return {
    status,
    headers: { location },
    bare: {
      status: orderStatus(external.env, order),
      expires: rfc3339(order.expireTime),
      identifiers: order.authorizations.map(({ identifier }) => identifier),
      authorizations: order.authorizations.map((_, at) => `${directory.url}authorization/${order.id}.${at}`),
      finalize: `${location}/finalize`,
      ...(order.issued && { certificate: `${location}/cert` }),
    },
  };
}

export async function ownOrder(view: ReadTx, account: Account, id = ''): Promise<Order> {
  const order = await getOrder(view, account.id, id);
  if (order === undefined) throw problem('malformed', 'the account has no such order', 404);
  return order;
}

function identifierIn(role: Role, given: Json, spend: StepMeter): Identifier {
  const { type } = given;
  const value = textAt(given, 'value').toLowerCase();
  if (type !== 'dns' && type !== 'ip')
    throw problem('unsupportedIdentifier', 'the type of an identifier is "dns" or "ip"');
  // URL parsers read 010.0.0.1 as octal and 0x7f.1 as an address. Refuse such forms, so that the host that is validated is the
  // one that is certified.
  const address = addressBytes(value);
  const isWellFormed =
    type === 'ip'
      ? address?.length === 16 || address?.join('.') === value
      : asciiHost(value) === value && !/(?:^|\.)(?:\d*|0x[\da-f]*)$/.test(value);
  if (!isWellFormed)
    throw problem('malformed', `${JSON.stringify(value.slice(0, 256))} is not an identifier of type ${type}`);
  if (!(type === 'ip' ? address && allowsAddress(role, address, spend) : allowsName(role, value, spend)))
    throw problem('rejectedIdentifier', `the role will not issue a certificate for ${value}`);
  return { type, value };
}

export function newOrder(message: Message): Promise<Response> {
  const {
    external: { env },
    directory,
    payload = {},
  } = message;
  return asAccount(message, async (view, account) => {
    const { identifiers, notBefore, notAfter } = payload;
    if (notBefore || notAfter) throw problem('malformed', 'NotBefore and NotAfter are not supported');
    if (!Array.isArray(identifiers) || identifiers.length === 0 || identifiers.length > IDENTIFIERS_MAX)
      throw problem('malformed', `an order has 1 to ${IDENTIFIERS_MAX} identifiers`);
    const spend = stepMeter(message.charge);
    const distinct = new Map(
      identifiers
        .map((one) => identifierIn(directory.role, objectOf(one), spend))
        .map((one) => [one.value, one]),
    );
    const order: Order = {
      id: uuid(env.entropy),
      accountId: account.id,
      expireTime: 1000 * wholeSeconds(env.clock.now() + ORDER_MS),
      authorizations: [...distinct.values()].map((identifier) => ({
        identifier,
        token: toBase64Url(env.entropy.bytes(32)),
        status: 'pending',
      })),
    };
    await countOrder(view, message, account, order);
    putOrder(view, order);
    return orderResponse(message, order, 201);
  });
}

export function listOrders(message: Message): Promise<Response> {
  return asAccount(message, async (view, account) => {
    const ids = await view.list(`${ORDER_PREFIX}${account.id}/`, { limit: LISTED_MAX });
    return { bare: { orders: ids.map((id) => `${message.directory.url}order/${id}`) } };
  });
}
