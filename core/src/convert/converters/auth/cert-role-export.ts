/** Exports a role of the cert auth method to Vault or OpenBao (the target). */
import {
  certificatesIn,
  getRole,
  type OcspRules,
  ROLES,
  type Role,
} from '../../../backends/auth/cert/role.ts';
import { toBase64 } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import type { Json } from '../../../model/logical/request.ts';
import { eachKey } from '../../../storage/barrier/listing.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { asDuration, fieldsOf, refused } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { ROLE_FIELDS as NAMES, TWINS } from './cert.ts';
import { rewritten, strictCertificates } from './pem-export.ts';
import { IN_TOKEN_FIELDS, storedTokenFields } from './token-fields-export.ts';

const PAGE_KEYS = 64;

export async function exportRole(item: ExportItem): Promise<void> {
  const role = item.json<Role>();
  const path = `certs/${item.name}`;
  const isVault = item.target.product === 'vault';
  checkEnforced(role, isVault);
  const [certificate, authorities] = [trusted(role.certificate), trusted(role.ocsp.authorities)];
  const failOpen = await mayFailOpen(item, role.ocsp);
  item.put(`cert/${item.name}`, {
    Name: item.name,
    ...fieldsOf(role, {
      certificate: () => ({ [NAMES.certificate]: certificate }),
      displayName: NAMES.display_name,
      allowed: (allowed) => allowedFields(allowed, isVault),
      requiredExtensions: NAMES.required_extensions,
      metadataExtensions: NAMES.allowed_metadata_extensions,
      ocsp: (ocsp) => ocspFields({ ...ocsp, authorities, failOpen }, isVault),
      token: IN_TOKEN_FIELDS,
      oldNames: IN_TOKEN_FIELDS,
    }),
    ...(await storedTokenFields(item, path, role, TWINS)),
  });
  if (role.allowed.uris?.length)
    item.report('note', 'the target refuses a certificate without a common name, such as a SPIFFE SVID');
  const except = rewritten(
    {
      certificate: role.certificate,
      ocsp_ca_certificates: role.ocsp.authorities,
      ocsp_fail_open: role.ocsp.failOpen,
    },
    { certificate, ocsp_ca_certificates: authorities, ocsp_fail_open: failOpen },
  );
  item.verify(path, { except });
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
  return fieldsOf(allowed, {
    any: NAMES.allowed_names,
    commonNames: NAMES.allowed_common_names,
    dnsNames: NAMES.allowed_dns_sans,
    emailAddresses: NAMES.allowed_email_sans,
    uris: NAMES.allowed_uri_sans,
    organizations: isVault
      ? NAMES.allowed_organizations
      : refused('OpenBao has no allowed_organizations; restrict the role by other names'),
    organizationalUnits: NAMES.allowed_organizational_units,
  });
}

function ocspFields(ocsp: OcspRules, isVault: boolean): Json {
  const withoutAge = ocsp.enabled
    ? refused('OpenBao has no ocsp_this_update_max_age; set it to 0')
    : { omitted: 'OCSP is disabled' };
  return fieldsOf(ocsp, {
    enabled: NAMES.ocsp_enabled,
    authorities: NAMES.ocsp_ca_certificates,
    servers: NAMES.ocsp_servers_override,
    failOpen: NAMES.ocsp_fail_open,
    askAll: NAMES.ocsp_query_all_servers,
    ageMsMax: isVault ? asDuration('OcspThisUpdateMaxAge') : withoutAge,
    retriesMax: isVault ? NAMES.ocsp_max_retries : { omitted: 'OpenBao has a fixed number of retries' },
  });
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
