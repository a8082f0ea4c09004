/** acme/mgmt/account/keyid: operators list, read and revoke the accounts of ACME clients. */

import { pkiAcmeAccount, pkiAcmeAccounts } from '@holdfast/api/endpoints/pki-acme';
import { badRequest } from '../../../../base/refusal.ts';
import { rfc3339 } from '../../../../base/time.ts';
import { type Route, routes } from '../../../../model/logical/context.ts';
import { namesIn } from '../../../../model/logical/page.ts';
import { NO_CONTENT, type Response } from '../../../../model/logical/request.ts';
import { withColons } from '../encoding.ts';
import { type Call, warningsOf } from '../settings.ts';
import { orderStatus } from './orders.ts';
import { ACCOUNT_PREFIX, type Account, getAccount, getOrder, ORDER_PREFIX, putAccount } from './records.ts';

export const accountManagementRoutes: readonly Route[] = [
  ...routes(pkiAcmeAccounts, () => ({ list: namesIn(ACCOUNT_PREFIX) })),
  ...routes(pkiAcmeAccount, () => ({ read, update })),
];

type AccountCall = Call<typeof pkiAcmeAccount>;

const ORDERS_SHOWN_MAX = 1000;

async function named({ view, fields: { keyid = '' } }: AccountCall): Promise<Account> {
  const account = await getAccount(view, keyid);
  if (account === undefined) throw badRequest(`ACME key id ${keyid} did not exist`);
  return account;
}

async function read(call: AccountCall): Promise<Response> {
  const { view, env } = call;
  const { id, status, contact, directory, externalId } = await named(call);
  const ids = await view.list(`${ORDER_PREFIX}${id}/`, { limit: ORDERS_SHOWN_MAX });
  const orders = (await Promise.all(ids.map((one) => getOrder(view, id, one)))).filter(
    (one) => one !== undefined,
  );
  return {
    data: {
      key_id: id,
      status,
      contacts: contact,
      directory,
      ...(externalId !== undefined && { eab: { eab_id: externalId } }),
      orders: orders.map((order) => ({
        order_id: order.id,
        status: orderStatus(env, order),
        identifiers: order.authorizations.map(({ identifier }) => identifier),
        order_expiry: rfc3339(order.expireTime),
        cert_serial_number: order.issued ? withColons(order.issued.serial) : '',
        cert_expiry: order.issued ? rfc3339(order.issued.notAfter) : '',
      })),
    },
    warnings: warningsOf(ids.length === ORDERS_SHOWN_MAX && `At most ${ORDERS_SHOWN_MAX} orders are shown.`),
  };
}

async function update(call: AccountCall): Promise<Response> {
  const { view, env, fields } = call;
  const account = await named(call);
  const status = fields.status?.toLowerCase();
  if (status !== 'valid' && status !== 'revoked') throw badRequest('status must be "valid" or "revoked"');
  if (status !== account.status)
    putAccount(view, { ...account, status, activeTime: Math.max(account.activeTime, env.clock.now()) });
  return NO_CONTENT;
}
