/** Converts a PKI mount's ACME accounts, their completed orders, and unused EAB keys from Vault or OpenBao. */

import { putExternalKey } from '../../../../backends/engines/pki/acme/external-accounts.ts';
import { clientKey } from '../../../../backends/engines/pki/acme/jws.ts';
import { putAccount, putOrder } from '../../../../backends/engines/pki/acme/records.ts';
import { withTimeTexts } from '../../../../base/as-migrated.ts';
import { toBase64Url } from '../../../../base/bytes.ts';
import type { Item, Section } from '../../../contract/converter.ts';
import { Unconvertible } from '../../../source/storage.ts';
import { jsonOf, Stored } from '../../../source/stored.ts';
import { serialOf } from './certificates.ts';
import { choiceOf } from './settings.ts';

const STATUSES = ['valid', 'deactivated', 'revoked'] as const;
const ACCOUNT_TIMES = ['account-created-date', 'account-max-cert-expiry', 'account-revoked-date'];

export const acmeSections: readonly Section[] = [
  { entries: 'acme/accounts/', convert: convertBelowAccount },
  { entries: 'acme/eab/', path: 'eab/', convert: convertExternalKey },
  { entries: 'acme/account-thumbprints/', skipped: 'an index of the accounts' },
  { entries: 'acme/validations/', skipped: 'the challenges of unfinished orders' },
];

async function convertBelowAccount(item: Item): Promise<void> {
  const [accountId = '', folder, id = ''] = item.name.split('/');
  const path = `acme/mgmt/account/keyid/${accountId}`;
  if (folder === undefined) await item.part(path, async () => convertAccount(item));
  else if (folder === 'orders')
    await item.part(`${path}/orders/${id}`, async () => convertOrder(item, accountId, id));
  // A completed order repeats what these two say.
  else if (folder !== 'authorizations' && folder !== 'certs')
    throw new Unconvertible('Holdfast does not know this entry of an ACME account');
}

function convertAccount(item: Item): void {
  const stored = item.stored().ignore('terms-of-service-agreed');
  const status = STATUSES.find((one) => one === stored.text('status'));
  if (status === undefined) throw new Unconvertible('Holdfast does not know its status');
  const { jwk, thumbprint } = clientKey(item.env, jsonOf(stored.bytes('jwk')));
  putAccount(item.view, {
    id: item.name,
    directory: stored.text('acme-directory'),
    jwk,
    thumbprint,
    status,
    contact: stored.texts('contact'),
    // OpenBao does not store the ID.
    externalId: stored.has('eab') ? new Stored(stored.raw('eab')).text('key-id') || 'unknown' : undefined,
    activeTime: Math.max(...ACCOUNT_TIMES.map((name) => stored.time(name) ?? 0)),
  });
}

/** Converts a completed order, which lets the account fetch and revoke its certificate. */
function convertOrder(item: Item, accountId: string, id: string): void {
  const stored = new Stored(jsonOf(item.value));
  const expireTime = stored.time('expires') ?? 0;
  const serial = stored.text('cert-serial-number');
  if (serial === '') {
    if (stored.text('status') !== 'invalid' && !item.hasPassed(expireTime))
      item.note('acme', 'unfinished orders are not converted; their clients must order again');
    return;
  }
  putOrder(item.view, {
    id,
    accountId,
    expireTime,
    authorizations: stored.objects('identifiers').map((one) => ({
      identifier: { type: one.text('type') === 'ip' ? 'ip' : 'dns', value: one.text('original_value') },
      token: '',
      status: 'valid',
    })),
    issued: {
      serial: serialOf(serial),
      notAfter: stored.time('cert-expiry') ?? 0,
      issuerId: stored.text('issuer-id'),
    },
  });
}

async function convertExternalKey(item: Item): Promise<void> {
  const stored = item.stored().ignore('key-id');
  choiceOf('key_type', stored.text('key-type'), ['hs']);
  const external = {
    key: toBase64Url(stored.bytes('private-bytes')),
    directory: stored.text('acme-directory'),
    time: stored.time('created-on') ?? 0,
  };
  putExternalKey(item.view, item.name, withTimeTexts(external, { time: stored.text('created-on') }));
}
