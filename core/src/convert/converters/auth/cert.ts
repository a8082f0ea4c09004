/** Converts a cert auth mount from Vault or OpenBao. */
import { groupedSerials, putList } from '../../../backends/auth/cert/lists.ts';
import { ROLE_FIELDS } from '../../../backends/auth/cert/role.ts';
import { paceOf } from '../../../base/pace.ts';
import type { Converter, Item } from '../../contract/converter.ts';
import { requestOf } from '../../contract/fields.ts';
import { renewedByMetadata, tokenFields } from './token-fields.ts';

/** The stored names of the deprecated token fields. */
export const TWINS = {
  policies: 'Policies',
  ttl: 'TTL',
  max_ttl: 'MaxTTL',
  period: 'Period',
  bound_cidrs: 'BoundCIDRs',
};

export const certConverter: Converter = {
  sections: () => [
    { entries: 'config', path: 'config', convert: convertConfig },
    {
      entries: 'crls/',
      path: 'crls/',
      convert: convertList,
      ifExcluded: 'the certificates that it revokes can log in again',
    },
    { entries: 'cert/', path: 'certs/', convert: convertRole },
  ],
  // A renewal needs no internal data, because the metadata identifies the certificate by its serial number, common name and key
  // IDs.
  login: renewedByMetadata('certificate', 'subject_key_id', 'authority_key_id'),
};

async function convertConfig(item: Item): Promise<void> {
  // A cache size of 0 means unset, and no write accepts it.
  const chosen = Object.entries(item.stored().rest()).filter(([, value]) => value !== 0);
  await item.write('config', Object.fromEntries(chosen));
}

/** A fetched CRL keeps its serial numbers until it is fetched again. */
async function convertList(item: Item): Promise<void> {
  const stored = item.stored();
  const origin = stored.object('cdp');
  const list = {
    nextUpdate: origin.time('valid_until'),
    serials: await groupedSerials(stored.object('serials').names(), paceOf(item.env)),
  };
  await putList((work) => work(item.view), item.name, list, origin.text('url') || undefined);
}

async function convertRole(item: Item): Promise<void> {
  const stored = item.stored().ignore('Name');
  await item.write(`certs/${item.name}`, {
    ...requestOf(ROLE_FIELDS, stored),
    ...tokenFields(stored, TWINS),
  });
}
