/** Converts a PKI mount from Vault or OpenBao. */

import { getCertificate } from '../../../../backends/engines/pki/stored.ts';
import type { Converter } from '../../../contract/converter.ts';
import { acmeSections } from './acme.ts';
import { certificateSections, serialOf } from './certificates.ts';
import { configSections } from './configs.ts';
import { issuerSections } from './issuers.ts';
import { roleSections } from './roles.ts';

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
