/** Exports a role of the cert auth method to Vault or OpenBao (the target). */
import {
  certificatesIn,
  getRole,
  type OcspRules,
  ROLE_FIELDS,
  ROLES,
  type Role,
} from '../../../backends/auth/cert/role.ts';
import { toBase64 } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import { shownFields } from '../../../model/logical/field-table.ts';
import type { Json } from '../../../model/logical/request.ts';
import { eachKey } from '../../../storage/barrier/listing.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf, refused } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { TWINS } from './cert.ts';
import { rewritten, strictCertificates } from './pem-export.ts';
import { fieldsWithToken } from './token-fields-export.ts';

const PAGE_KEYS = 64;

export async function exportRole(item: ExportItem): Promise<void> {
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
