/** Exports a cert auth mount to Vault or OpenBao (the target). */
import { CONFIG, CONFIG_FIELDS, type Config, getConfig } from '../../../backends/auth/cert/config.ts';
import { LISTS, type Origin, SERIALS, serialsKey } from '../../../backends/auth/cert/lists.ts';
import { certificatesIn, getRole, ROLES } from '../../../backends/auth/cert/role.ts';
import { EMPTY, fromHex, toBase64 } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import { eachSerial } from '../../../base/x509/revocation-list.ts';
import { readInteger } from '../../../base/x509/values.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf, goTimeOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { entrySection } from '../entry-section.ts';
import { exportRole } from './cert-role-export.ts';

/** Larger CRLs are not read back for verification, because a read shows no more than 10,000 serial numbers. */
const VERIFIED_SERIALS_MAX = 1000;

export const certExporter: Exporter = {
  sections: () => [
    entrySection({ keys: CONFIG }, 'nothing', configFields),
    { keys: LISTS, path: 'crls/', export: exportList, ifLeftOut: 'mount' },
    { keys: SERIALS, skipped: 'exported with their CRL' },
    { keys: ROLES, path: 'certs/', export: exportRole, ifLeftOut: 'nothing' },
  ],
  login: async (item, { metadata }) => ({ internal_data: await identityOf(item, metadata) }),
};

function configFields(item: ExportItem): Json {
  return fieldsOf(item.json<Config>(), {
    ...decisionsOf(CONFIG_FIELDS),
    ...(item.target.product === 'openbao' && { roles: { omitted: 'OpenBao caches no roles' } }),
  });
}

/** Exports a CRL: its revoked serial numbers, which Holdfast stores in groups, and the URL from which it is fetched. */
async function exportList(item: ExportItem): Promise<void> {
  const origin = item.json<Origin>();
  const serials: Record<string, object> = {};
  const pace = paceOf(item.env);
  for (const group of origin.groups) {
    for (const serial of eachSerial((await item.view.get(serialsKey(group, item.name))) ?? EMPTY)) {
      serials[readInteger(serial).toString()] = {};
      await pace();
    }
  }
  const fields = fieldsOf(origin, {
    url: (url) => ({ cdp: url === undefined ? null : { url, valid_until: goTimeOf(origin.nextUpdate) } }),
    nextUpdate: { omitted: 'exported with the URL' },
    groups: () => ({ serials }),
  });
  item.put(`crls/${item.name}`, fields);
  if (Object.keys(serials).length <= VERIFIED_SERIALS_MAX) item.verify(`crls/${item.name}`);
}

/**
 * Returns the token data that identifies the login's certificate. At a renewal Vault compares the certificate's key IDs, and
 * OpenBao the whole certificate. Holdfast keeps only the key IDs.
 */
async function identityOf(item: ExportItem, metadata: Readonly<Record<string, string>>): Promise<Json> {
  const idOf = (name: string) => toBase64(fromHex((metadata[name] ?? '').replaceAll(':', '')) ?? EMPTY);
  const ids = { subject_key_id: idOf('subject_key_id'), authority_key_id: idOf('authority_key_id') };
  if (item.target.product === 'vault' || (await getConfig(item.view)).disableBinding) return ids;
  const role = await getRole(item.view, metadata['cert_name'] ?? '');
  const [pinned] = certificatesIn(role?.certificate ?? '');
  if (pinned === undefined || pinned.isAuthority || pinned.serial.toString() !== metadata['serial_number'])
    throw new Unconvertible(
      'OpenBao renews it only with the certificate of its login, which Holdfast does not store',
    );
  return { ...ids, certificate: toBase64(pinned.der) };
}
