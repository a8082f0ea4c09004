/**
 * Converts a PKI mount's keys and issuers from Vault or OpenBao, keeping their IDs, and the single CA of a mount from before
 * Vault 1.11.
 */

import { URL_FIELDS } from '@holdfast/api/endpoints/pki-fields';
import { ISSUER_SETTINGS } from '@holdfast/api/endpoints/pki-issuers';
import {
  changeCatalog,
  findIssuer,
  findKey,
  getCatalog,
  ISSUER_USAGES,
} from '../../../../backends/engines/pki/catalog.ts';
import {
  addIssuer,
  possibleUsages,
  replaceIssuer,
} from '../../../../backends/engines/pki/catalog-changes.ts';
import { certificateIn } from '../../../../backends/engines/pki/encoding.ts';
import { withTimeTexts } from '../../../../base/as-migrated.ts';
import type { Certificate } from '../../../../base/x509/certificate.ts';
import type { Item, Section } from '../../../contract/converter.ts';
import { entryOf } from '../../../contract/fields.ts';
import { Unconvertible } from '../../../source/storage.ts';
import type { Stored } from '../../../source/stored.ts';
import { sha256Hex, storedAt } from '../entries.ts';
import { revocationTimeOf } from './certificates.ts';
import { choiceOf } from './settings.ts';

export const MIGRATION_LOG = 'config/legacyMigrationBundleLog';

/** The values of `leaf_not_after_behavior`, indexed by their stored numbers. */
export const END_BEHAVIORS = ['err', 'truncate', 'permit', 'always_enforce_err'];
export const USAGE_BITS = {
  'read-only': 0,
  'issuing-certificates': 2,
  'crl-signing': 4,
  'ocsp-signing': 8,
} as const;

/** Go's `x509.SignatureAlgorithm`. In place of a weaker one, the key signs with its default. */
export const ALGORITHMS: Readonly<Record<number, string>> = {
  4: 'SHA256WithRSA',
  5: 'SHA384WithRSA',
  6: 'SHA512WithRSA',
  10: 'ECDSAWithSHA256',
  11: 'ECDSAWithSHA384',
  12: 'ECDSAWithSHA512',
  13: 'SHA256WithRSAPSS',
  14: 'SHA384WithRSAPSS',
  15: 'SHA512WithRSAPSS',
  16: 'Ed25519',
};

export const issuerSections: readonly Section[] = [
  { entries: 'config/key/', path: 'key/', convert: convertKey },
  { entries: 'config/issuer/', path: 'issuer/', convert: convertIssuer },
  { entries: 'config/keys', path: 'config/keys', convert: convertDefaultKey },
  { entries: 'config/issuers', path: 'config/issuers', convert: convertDefaultIssuer },
  { entries: 'config/ca_bundle', path: 'config/ca', convert: convertBundle },
  { entries: MIGRATION_LOG, skipped: 'read with the CA bundle' },
  ...['ca', 'config/ca_bundle.bak'].map((entries) => ({ entries, skipped: 'a copy from the CA bundle' })),
];

async function convertKey(item: Item): Promise<void> {
  const stored = item.stored().ignore('id', 'public_key');
  if (!['rsa', 'ec', 'ed25519'].includes(stored.text('private_key_type')))
    throw new Unconvertible(
      'Holdfast supports only RSA, ECDSA and Ed25519 keys, and none in an HSM or a KMS',
    );
  await item.write('/sys/import/pki-key', {
    mount: item.mount.path,
    id: item.name,
    name: stored.text('name'),
    private_key: stored.text('private_key'),
  });
}

async function convertIssuer(item: Item): Promise<void> {
  // These follow from the certificates.
  const stored = item.stored().ignore('id', 'key_id', 'ca_chain', 'serial_number', 'last_modified');
  const certificate = certificateIn(stored.text('certificate'));
  const urls = stored.object('aia_uris');
  const { issuer_name: name, ...settings } = entryOf(ISSUER_SETTINGS, stored, {
    ...entryOf(URL_FIELDS, urls),
    enable_aia_url_templating: urls.flag('enable_templating'),
    issuer_name: stored.text('name'),
    usage: usagesOf(stored, certificate),
    leaf_not_after_behavior: choiceOf(
      'leaf_not_after_behavior',
      END_BEHAVIORS[stored.number('not_after_behavior')],
      END_BEHAVIORS,
    ),
    revocation_signature_algorithm: ALGORITHMS[stored.number('revocation_signature_algorithm')] ?? '',
  });
  const { entry, isNew } = await addIssuer(item, certificate, name, '', item.name);
  if (!isNew) throw new Unconvertible(`the issuer ${entry.id} has the same certificate`);
  const revocationTime = revocationTimeOf(stored);
  await replaceIssuer(
    item,
    withTimeTexts(
      { ...entry, settings, ...(stored.flag('revoked') && { revocationTime }) },
      { revocationTime: stored.text('revocation_time_utc') },
    ),
  );
}

function usagesOf(stored: Stored, certificate: Certificate): readonly string[] {
  const chosen = stored.number('usage');
  // Before the usage for OCSP existed, that for CRLs stood for both.
  const impliesOcsp = stored.number('version') === 0 && (chosen & USAGE_BITS['crl-signing']) !== 0;
  const bits = impliesOcsp ? chosen | USAGE_BITS['ocsp-signing'] : chosen;
  return ISSUER_USAGES.filter(
    (usage) =>
      (bits & USAGE_BITS[usage]) === USAGE_BITS[usage] && possibleUsages(certificate).includes(usage),
  );
}

async function convertDefaultKey(item: Item): Promise<void> {
  await changeCatalog(item, {
    defaultKey: findKey(await getCatalog(item.view), item.stored().text('default'))?.id ?? '',
  });
}

async function convertDefaultIssuer(item: Item): Promise<void> {
  const stored = item.stored();
  await changeCatalog(item, {
    defaultIssuer: findIssuer(await getCatalog(item.view), stored.text('default'))?.id ?? '',
    followsLatest: stored.flag('default_follows_latest_issuer'),
  });
}

/**
 * Converts the CA bundle of a mount from before Vault 1.11, unless Vault has migrated it. Vault keeps the bundle after that, even
 * when the resulting issuer is deleted.
 */
async function convertBundle(item: Item): Promise<void> {
  const stored = item.stored().ignore('private_key_type', 'serial_number');
  const certificates = [stored.text('certificate'), ...stored.texts('ca_chain')];
  const blocks = [stored.text('private_key'), ...certificates, stored.text('issuing_ca')];
  const log = await storedAt(item, MIGRATION_LOG);
  if (log?.text('hash') === sha256Hex(item, certificates.join('')) && log.number('migrationVersion') > 0)
    return;
  await item.write('config/ca', { pem_bundle: blocks.join('\n') });
}
