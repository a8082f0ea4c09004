/** Exports a PKI mount's ACME accounts, their completed orders, and unused EAB keys to Vault or OpenBao (the target). */

import type { ExternalKey } from '../../../../backends/engines/pki/acme/external-accounts.ts';
import { orderStatus } from '../../../../backends/engines/pki/acme/orders.ts';
import {
  ACCOUNT_PREFIX,
  type Account,
  type Authorization,
  ORDER_PREFIX,
  type Order,
} from '../../../../backends/engines/pki/acme/records.ts';
import { UNPROVEN_PREFIX } from '../../../../backends/engines/pki/acme/unproven.ts';
import { displayTime } from '../../../../base/as-migrated.ts';
import { fromBase64, toBase64, utf8 } from '../../../../base/bytes.ts';
import type { Json } from '../../../../model/logical/request.ts';
import type { ExportItem, ExportSection } from '../../../contract/exporter.ts';
import { asTime, fieldsOf, goTimeOf } from '../../../contract/fields.ts';
import { Unconvertible } from '../../../source/storage.ts';
import { withHyphens } from './certificates.ts';

const accountPath = (id: string) => `acme/mgmt/account/keyid/${id}`;

export const acmeExports: readonly ExportSection[] = [
  { keys: ACCOUNT_PREFIX, path: accountPath, export: exportAccount, ifLeftOut: 'nothing' },
  { keys: ORDER_PREFIX, export: exportOrder, ifLeftOut: 'nothing' },
  { keys: 'acme/eab/', path: () => 'eab', export: exportExternalKey, ifLeftOut: 'nothing' },
  { keys: 'acme/thumbprint/', skipped: 'an index of the accounts' },
  { keys: 'acme/issued/', skipped: 'an index of the completed orders' },
  { keys: UNPROVEN_PREFIX, skipped: 'a count of the accounts and orders without a validation' },
];

async function exportAccount(item: ExportItem): Promise<void> {
  const account = item.json<Account>();
  const { directory, status } = account;
  const created = goTimeOf(Math.min(account.activeTime, item.now));
  const fields = fieldsOf(account, {
    id: { omitted: 'in the key' },
    directory: 'acme-directory',
    jwk: (jwk) => ({ jwk: toBase64(utf8(JSON.stringify(jwk))) }),
    thumbprint: { omitted: 'in the key of the index' },
    status: 'status',
    contact: 'contact',
    // Its secret is spent, and only its presence counts.
    externalId: (id) => ({
      eab:
        id === undefined
          ? null
          : { 'key-id': id, 'key-type': 'hs', 'acme-directory': directory, 'created-on': created },
    }),
    isValidated: { omitted: 'the target does not limit accounts without a validation' },
    activeTime: (time) => ({
      'account-created-date': created,
      'account-max-cert-expiry': goTimeOf(time),
      'account-revoked-date': goTimeOf(status === 'valid' ? undefined : time),
    }),
  });
  item.put(`acme/accounts/${item.name}`, { ...fields, 'terms-of-service-agreed': true });
  // The target has one index for all directories. Clients name their account by its ID, so each account of a shared key still works.
  item.put(`acme/account-thumbprints/${account.thumbprint}`, { kid: item.name });
  if (item.target.product === 'vault') item.verify(accountPath(item.name), { except: ['orders'] });
}

/** Exports a completed order, which lets the account fetch and revoke its certificate. */
async function exportOrder(item: ExportItem): Promise<void> {
  const order = item.json<Order>();
  const { id, accountId, issued } = order;
  if (issued === undefined) {
    if (orderStatus(item.env, order) !== 'invalid')
      item.report('note', 'unfinished orders are not exported; their clients must order again', 'acme');
    return;
  }
  await item.part(`${accountPath(accountId)}/orders/${id}`, async () => {
    const fields = fieldsOf(order, {
      id: { omitted: 'in the key' },
      accountId: 'account-id',
      expireTime: asTime('expires'),
      authorizations: (all) => ({ identifiers: all.map(identifierOf), 'authorization-ids': [] }),
      issued: () =>
        fieldsOf(issued, {
          serial: (serial) => ({ 'cert-serial-number': withHyphens(serial) }),
          notAfter: asTime('cert-expiry'),
          issuerId: 'issuer-id',
        }),
    });
    item.put(`acme/accounts/${accountId}/orders/${id}`, { ...fields, status: 'valid' });
    item.put(`acme/accounts/${accountId}/certs/${withHyphens(issued.serial)}`, { order: id });
  });
}

function identifierOf({ identifier: { type, value } }: Authorization): Json {
  return {
    type,
    value: value.replace(/^\*\./, ''),
    original_value: value,
    is_wildcard: value.startsWith('*.'),
  };
}

async function exportExternalKey(item: ExportItem): Promise<void> {
  const external = item.json<ExternalKey>();
  const secret = fromBase64(external.key);
  if (secret === undefined) throw new Unconvertible('an EAB key is not base64');
  const fields = fieldsOf(external, {
    key: () => ({ 'key-type': 'hs', 'private-bytes': toBase64(secret) }),
    directory: 'acme-directory',
    time: () => ({ 'created-on': displayTime(external, 'time') }),
    asMigrated: { omitted: 'in created-on' },
  });
  item.put(`acme/eab/${item.name}`, { ...fields, 'key-id': item.name });
}
