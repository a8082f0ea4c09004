/** Converts a PKI mount from Vault or OpenBao: its configuration and leases here, and the rest through their own sections. */

import { ACME_SETTINGS } from '@holdfast/api/endpoints/pki-acme';
import { CLUSTER_SETTINGS, URL_SETTINGS } from '@holdfast/api/endpoints/pki-issuers';
import { AUTO_TIDY_SETTINGS, CRL_SETTINGS } from '@holdfast/api/endpoints/pki-revocation';
import { acmeConfig } from '../../../../backends/engines/pki/acme/config.ts';
import { crlConfig } from '../../../../backends/engines/pki/crl-store.ts';
import { getCertificate } from '../../../../backends/engines/pki/stored.ts';
import { autoTidyConfig, ENABLED_TIME } from '../../../../backends/engines/pki/tidy-job.ts';
import { clusterConfig, urlConfig } from '../../../../backends/engines/pki/urls.ts';
import { putJson } from '../../../../storage/barrier/json-entry.ts';
import type { Converter, Item, Section } from '../../../contract/converter.ts';
import { dropSwitches } from '../entries.ts';
import { acmeSections } from './acme.ts';
import { certificateSections, serialOf } from './certificates.ts';
import { issuerSections } from './issuers.ts';
import { roleSections } from './roles.ts';
import { choiceOf, configOf } from './settings.ts';

const configSections: readonly Section[] = [
  {
    entries: 'config/cluster',
    path: 'config/cluster',
    convert: async (item) => clusterConfig.put(item.view, configOf(CLUSTER_SETTINGS, item.stored())),
  },
  {
    entries: 'urls',
    path: 'config/urls',
    convert: async (item) => urlConfig.put(item.view, configOf(URL_SETTINGS, item.stored())),
  },
  { entries: 'config/crl', path: 'config/crl', convert: convertCrlConfig },
  { entries: 'config/acme', path: 'config/acme', convert: convertAcmeConfig },
  { entries: 'config/auto-tidy', path: 'config/auto-tidy', convert: convertAutoTidy },
  {
    entries: 'config/auto-tidy-last-run',
    convert: async (item) => putJson(item.view, ENABLED_TIME, item.stored().time('LastRunTime') ?? 0),
  },
];

export const pkiConverter: Converter = {
  sections: () => [
    ...configSections,
    ...issuerSections,
    ...roleSections,
    ...certificateSections,
    ...acmeSections,
  ],
  async lease({ view }, { internal }) {
    const serial = serialOf(internal.text('serial_number'));
    // Early versions of Vault gave CA certificates leases, whose end revokes nothing.
    return (await getCertificate(view, serial))?.isAuthority ? undefined : { serial };
  },
};

async function convertCrlConfig(item: Item): Promise<void> {
  const stored = item.stored().ignore('version');
  dropSwitches(item, stored, 'config/crl', 'allow_expired_cert_revocation');
  crlConfig.put(item.view, configOf(CRL_SETTINGS, stored));
}

async function convertAcmeConfig(item: Item): Promise<void> {
  const stored = item.stored();
  const policy = stored.text('default_directory_policy');
  if (!/^role:./.test(policy)) choiceOf('default_directory_policy', policy, ['forbid', 'sign-verbatim']);
  const config = configOf(ACME_SETTINGS, stored, {
    // The equals sign is part of the stored name.
    allowed_issuers: stored.texts('allowed_issuers='),
    eab_policy: choiceOf('eab_policy', stored.text('eab_policy_name'), ACME_SETTINGS.eab_policy.choices),
  });
  acmeConfig.put(item.view, config);
}

async function convertAutoTidy(item: Item): Promise<void> {
  const stored = item.stored().ignore('page_size');
  dropSwitches(item, stored, 'config/auto-tidy', 'tidy_invalid_certs');
  const [usual, ofRevoked] = [stored.ms('safety_buffer'), stored.ms('revoked_safety_buffer')];
  if (ofRevoked !== 0 && ofRevoked !== usual)
    item.note(
      'config/auto-tidy',
      'the longer of safety_buffer and revoked_safety_buffer applies to all certificates',
    );
  autoTidyConfig.put(
    item.view,
    configOf(AUTO_TIDY_SETTINGS, stored, { safety_buffer: Math.max(usual, ofRevoked) }),
  );
}
