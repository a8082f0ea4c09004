/** Exports a cert auth mount to Vault or OpenBao (the target). */

import { CONFIG, CONFIG_FIELDS, type Config, getConfig } from '../../../backends/auth/cert/config.ts';
import { LISTS, type Origin, SERIALS, serialsKey } from '../../../backends/auth/cert/lists.ts';
import {
  certificatesIn,
  getRole,
  type OcspRules,
  ROLE_FIELDS,
  ROLES,
  type Role,
} from '../../../backends/auth/cert/role.ts';
import { EMPTY, fromHex, toBase64 } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import { eachSerial } from '../../../base/x509/revocation-list.ts';
import { readInteger } from '../../../base/x509/values.ts';
import { shownFields } from '../../../model/logical/field-table.ts';
import type { Json } from '../../../model/logical/request.ts';
import { eachKey } from '../../../storage/barrier/listing.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf, goTimeOf, refused } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { entrySection } from '../entry-section.ts';
import { TWINS } from './cert.ts';
import { rewritten, strictCertificates } from './pem-export.ts';
import { fieldsWithToken } from './token-fields-export.ts';

const PAGE_KEYS = 64;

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

async function exportRole(item: ExportItem): Promise<void> {
  const role = item.json<Role>();
  const isVault = item.target.product === 'vault';
  checkEnforced(role, isVault);
  const [certificate, authorities] = [trusted(role.certificate), trusted(role.ocsp.authorities)];
  const failOpen = await mayFailOpen(item, role.ocsp);
  const exported: Role = { ...role, certificate, ocsp: { ...role.ocsp, authorities, failOpen } };
  const fields = await fieldsWithToken(item, exported, TWINS, {
    ...decisionsOf(ROLE_FIELDS),
    allowed: (allowed) => allowedFields(allowed, isVault),
    ocsp: (ocsp) => ocspFields(ocsp, isVault),
  });
  item.put(`cert/${item.name}`, { Name: item.name, ...fields });
  if (role.allowed.uris?.length)
    item.report('note', 'the target refuses a certificate without a common name, such as a SPIFFE SVID');
  item.verify(item.path, {
    except: rewritten(shownFields(ROLE_FIELDS, role), shownFields(ROLE_FIELDS, exported)),
  });
}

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

/** Throws Unconvertible if the target would ignore a restriction of the role. */
function checkEnforced({ certificate, ocsp, requiredExtensions }: Role, isVault: boolean): void {
  const [first, issuer] = certificatesIn(certificate);
  if (ocsp.enabled && first?.isAuthority === false && issuer === undefined)
    throw new Unconvertible(
      'the target skips OCSP for a role that holds only the client certificate; append its issuer to certificate',
    );
  if (!isVault && requiredExtensions?.some((required) => required.startsWith('hex:')))
    throw new Unconvertible('OpenBao has no hex: values in required_extensions');
}

/** Returns the certificates in `text` as PEM that Go can read. */
function trusted(text: string): string {
  const blocks = certificatesIn(text).map(({ der }) => ({ label: 'CERTIFICATE', base64: toBase64(der) }));
  return strictCertificates(text, blocks);
}

function allowedFields(allowed: Role['allowed'], isVault: boolean): Json {
  const organizations = refused('OpenBao has no allowed_organizations; restrict the role by other names');
  return fieldsOf(allowed, { ...decisionsOf(ROLE_FIELDS.allowed), ...(!isVault && { organizations }) });
}

function ocspFields(ocsp: OcspRules, isVault: boolean): Json {
  const ageMsMax = ocsp.enabled
    ? refused('OpenBao has no ocsp_this_update_max_age; set it to 0')
    : { omitted: 'OCSP is disabled' };
  const retriesMax = { omitted: 'OpenBao has a fixed number of retries' };
  return fieldsOf(ocsp, { ...decisionsOf(ROLE_FIELDS.ocsp), ...(!isVault && { ageMsMax, retriesMax }) });
}

/**
 * Returns the `ocsp_fail_open` to export. It is cleared if any role of the mount fails closed: for a login that names no role,
 * the target applies one role's setting to all.
 */
async function mayFailOpen(item: ExportItem, { enabled, failOpen }: OcspRules): Promise<boolean> {
  if (!enabled || !failOpen || !(await item.once('fails closed', () => hasClosedRole(item)))) return failOpen;
  item.report(
    'loss',
    'ocsp_fail_open is cleared, because the target would also apply it to the other roles; move the role to a mount of its own',
  );
  return false;
}

async function hasClosedRole({ view, env }: ExportItem): Promise<boolean> {
  const pace = paceOf(env);
  for await (const key of eachKey(view, ROLES, PAGE_KEYS)) {
    const role = await getRole(view, key.slice(ROLES.length));
    if (role?.ocsp.enabled && !role.ocsp.failOpen) return true;
    await pace();
  }
  return false;
}
