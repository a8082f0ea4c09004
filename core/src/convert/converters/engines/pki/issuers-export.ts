/**
 * Exports a PKI mount's keys and issuers to Vault or OpenBao (the target). They keep their IDs. The catalog is the entry that
 * lists them. A key is held if Holdfast has the private key, and awaited if it was imported without its private half.
 */

import {
  type AwaitedKey,
  type Catalog,
  chainDers,
  chainOf,
  ISSUER_USAGES,
  type Issuer,
  isHeld,
  issuerCertificate,
  keyOfIssuer,
  type NamedKey,
  pairOf,
} from '../../../../backends/engines/pki/catalog.ts';
import { pemOf, withColons } from '../../../../backends/engines/pki/encoding.ts';
import { hasUrls } from '../../../../backends/engines/pki/urls.ts';
import { displayTime } from '../../../../base/as-migrated.ts';
import { type Bytes, EMPTY, toHex } from '../../../../base/bytes.ts';
import { paceOf } from '../../../../base/pace.ts';
import { type Certificate, KEY_USAGE, NAME_CONSTRAINTS } from '../../../../base/x509/certificate.ts';
import { traditionalKey } from '../../../../base/x509/key-info.ts';
import type { Json } from '../../../../model/logical/request.ts';
import type { ExportItem } from '../../../contract/exporter.ts';
import { fieldsOf, goTimeOf, omitted } from '../../../contract/fields.ts';
import { Unconvertible } from '../../../source/storage.ts';
import { revocationTimeFields } from './certificates-export.ts';
import { ALGORITHMS, END_BEHAVIORS, MIGRATION_LOG, USAGE_BITS } from './issuers.ts';

/** Writes the migration log, which tells the target that there is no CA bundle from before Vault 1.11 to migrate. */
export function exportMigrationLog(item: ExportItem): void {
  const hash = toHex(item.env.crypto.sha256(EMPTY));
  item.put(MIGRATION_LOG, { hash, created: goTimeOf(item.now), migrationVersion: 2 });
}

export async function exportIssuers(item: ExportItem, catalog: Catalog): Promise<void> {
  const pace = paceOf(item.env);
  for (const key of catalog.keys) {
    if (isHeld(key)) await item.part(`key/${key.id}`, () => exportKey(item, key));
    else noteAwaited(item, key);
    await pace();
  }
  for (const issuer of catalog.issuers) {
    await item.part(`issuer/${issuer.id}`, () => exportIssuer(item, catalog, issuer));
    await pace();
  }
  const issuers = fieldsOf(catalog, {
    issuers: { omitted: 'each has an entry' },
    keys: { omitted: 'each has an entry' },
    defaultIssuer: 'default',
    followsLatest: 'default_follows_latest_issuer',
    defaultKey: { omitted: 'in config/keys' },
    changeTime: { omitted: 'in each issuer' },
  });
  item.put('config/issuers', issuers);
  item.verify('config/issuers');
  const defaultKey = catalog.keys.filter(isHeld).find(({ id }) => id === catalog.defaultKey);
  item.put('config/keys', { default: defaultKey?.id ?? '' });
  if (defaultKey !== undefined) item.verify('config/keys');
}

/** Whether the target can sign CRLs with this issuer. Go requires a key usage extension and a subject key identifier. */
export function signsCrlsInGo({ extensions, subjectKeyId }: Certificate): boolean {
  return extensions.has(KEY_USAGE) && subjectKeyId.length > 0;
}

async function exportKey(item: ExportItem, key: NamedKey): Promise<void> {
  const [label, der] = traditionalKey((await pairOf(item.view, key)).privateKey, key.type);
  const fields = fieldsOf(key, {
    id: 'id',
    name: 'name',
    type: 'private_key_type',
    bits: { omitted: 'follows from the key' },
    keyHash: { omitted: 'follows from the key' },
  });
  item.put(`config/key/${key.id}`, { ...fields, private_key: `${pemOf(der, label)}\n` });
  item.verify(`key/${key.id}`);
}

function noteAwaited(item: ExportItem, { id }: AwaitedKey): void {
  item.report(
    'note',
    'Holdfast never received this private key, so the target does not list it; write your copy to keys/import there',
    `key/${id}`,
  );
}

async function exportIssuer(item: ExportItem, catalog: Catalog, issuer: Issuer): Promise<void> {
  const path = `issuer/${issuer.id}`;
  const certificate = await issuerCertificate(item.view, issuer);
  // Each revocation and each CRL of the target parses all issuers.
  if (certificate.serial < 0n)
    throw new Unconvertible('the target cannot parse its negative serial number; delete the issuer first');
  const chain = chainOf(catalog, issuer);
  const key = keyOfIssuer(catalog, issuer);
  const withheld = key === undefined ? [] : withheldUsages(item, issuer, certificate);
  const fields = fieldsOf(issuer, {
    id: 'id',
    name: 'name',
    serial: (serial) => ({ serial_number: withColons(serial) }),
    keyHash: () => ({ key_id: key?.id ?? '' }),
    subjectHash: { omitted: 'follows from the certificate' },
    parents: { omitted: 'in ca_chain' },
    settings: () => settingsOf(item, issuer, withheld),
    revocationTime: (time) => ({
      revoked: time !== undefined,
      ...revocationTimeFields(time, displayTime(issuer, 'revocationTime')),
    }),
    asMigrated: { omitted: 'in revocation_time_utc' },
  });
  item.put(`config/issuer/${issuer.id}`, {
    ...fields,
    certificate: pemLines(certificate.der),
    ca_chain: (await chainDers(item.view, chain)).map(pemLines),
    last_modified: goTimeOf(catalog.changeTime),
    version: 1,
  });
  if (key !== undefined) await noteConstraints(item, path, chain);
  item.verify(path, {
    except: [
      ...(withheld.length > 0 ? ['usage'] : []),
      ...(endBehaviorOf(item, issuer) === issuer.settings.leaf_not_after_behavior
        ? []
        : ['leaf_not_after_behavior']),
    ],
  });
}

function endBehaviorOf({ target }: ExportItem, { settings }: Issuer): string {
  const behavior = settings.leaf_not_after_behavior;
  return target.product === 'openbao' && behavior === 'always_enforce_err' ? 'err' : behavior;
}

/** Returns the usages that the issuer loses on the target, and reports each. */
function withheldUsages(item: ExportItem, issuer: Issuer, certificate: Certificate): readonly string[] {
  const { usage, leaf_not_after_behavior: behavior } = issuer.settings;
  const reasons = {
    'issuing-certificates':
      endBehaviorOf(item, issuer) !== behavior &&
      'OpenBao has no leaf_not_after_behavior=always_enforce_err, so the issuer does not issue there. If err is enough, set that first, or add the usage issuing-certificates on the target',
    'crl-signing':
      !signsCrlsInGo(certificate) &&
      'its certificate has no key usage or no subject key identifier, so the target serves the exported CRL until it expires, and signs no new one. Reissue the certificate with the same key',
  };
  const withheld = Object.entries(reasons).flatMap(([name, reason]) =>
    reason && usage.includes(name) ? [{ name, reason }] : [],
  );
  for (const { reason } of withheld) item.report('loss', reason, `issuer/${issuer.id}`);
  return withheld.map(({ name }) => name);
}

function settingsOf(item: ExportItem, issuer: Issuer, withheld: readonly string[]): Json {
  const { settings } = issuer;
  // OpenBao makes none of these checks.
  const enterpriseOnly = (name: string) => (isSet: boolean) => {
    if (isSet && item.target.product === 'vault')
      item.report(
        'loss',
        `Vault Community has no ${name}, and refuses the certificates that fail this check`,
        `issuer/${issuer.id}`,
      );
    return {};
  };
  const aia = {
    issuing_certificates: settings.issuing_certificates,
    crl_distribution_points: settings.crl_distribution_points,
    delta_crl_distribution_points: settings.delta_crl_distribution_points,
    ocsp_servers: settings.ocsp_servers,
  };
  return fieldsOf<Issuer['settings'] & { readonly issuer_name?: string }>(settings, {
    issuer_name: { omitted: 'an empty default; the issuer has the name' },
    leaf_not_after_behavior: () => ({
      not_after_behavior: END_BEHAVIORS.indexOf(endBehaviorOf(item, issuer)),
    }),
    usage: (usages) => ({
      usage: ISSUER_USAGES.filter((usage) => usages.includes(usage) && !withheld.includes(usage)).reduce(
        (bits: number, usage) => bits | USAGE_BITS[usage],
        0,
      ),
    }),
    manual_chain: (ids) => ({ manual_chain: ids.length > 0 ? ids : null }),
    revocation_signature_algorithm: (name) => ({
      revocation_signature_algorithm: Number(
        Object.entries(ALGORITHMS).find(([, known]) => known === name)?.[0] ?? 0,
      ),
    }),
    ...omitted('in aia_uris', 'issuing_certificates', 'crl_distribution_points'),
    ...omitted('in aia_uris', 'delta_crl_distribution_points', 'ocsp_servers'),
    enable_aia_url_templating: (isTemplate) =>
      isTemplate || hasUrls(aia) ? { aia_uris: { ...aia, enable_templating: isTemplate } } : {},
    disable_name_checks: { omitted: 'it has no effect' },
    disable_critical_extension_checks: enterpriseOnly('disable_critical_extension_checks'),
    disable_name_constraint_checks: enterpriseOnly('disable_name_constraint_checks'),
    disable_path_length_checks: enterpriseOnly('disable_path_length_checks'),
  });
}

/**
 * Warns that OpenBao does not check name constraints when it signs. They stay in the certificates, where every client enforces
 * them.
 */
async function noteConstraints(item: ExportItem, path: string, chain: readonly Issuer[]): Promise<void> {
  if (item.target.product !== 'openbao') return;
  const certificates = await Promise.all(chain.map((one) => issuerCertificate(item.view, one)));
  if (certificates.some(({ extensions }) => extensions.has(NAME_CONSTRAINTS)))
    item.report(
      'warning',
      'OpenBao does not check the name constraints of the chain when it signs; clients reject a certificate that violates them',
      path,
    );
}

function pemLines(der: Bytes): string {
  return `${pemOf(der)}\n`;
}
