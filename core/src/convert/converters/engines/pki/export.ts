/**
 * Exports a PKI mount to Vault or OpenBao (the target); the inverse of `converter.ts`. The catalog is the entry that lists the
 * mount's issuers and keys.
 */

import { CATALOG, getCatalog } from '../../../../backends/engines/pki/catalog.ts';
import { RECOVERED } from '../../../../backends/engines/pki/crl-number.ts';
import { withColons } from '../../../../backends/engines/pki/encoding.ts';
import { CERTIFICATE_PREFIX, getRevocation } from '../../../../backends/engines/pki/stored.ts';
import { Refusal } from '../../../../base/refusal.ts';
import type { Exporter, ExportItem } from '../../../contract/exporter.ts';
import { fieldsOf } from '../../../contract/fields.ts';
import { acmeExports } from './acme-export.ts';
import { certificateExports, exportRevokedIssuers } from './certificates-export.ts';
import { configExports, exportCrlConfig } from './configs-export.ts';
import { exportCrls } from './crls-export.ts';
import { exportIssuers, exportMigrationLog } from './issuers-export.ts';
import { roleExports } from './roles-export.ts';

export const pkiExporter: Exporter = {
  async start(item) {
    exportMigrationLog(item);
    await exportCrlConfig(item);
  },
  sections: () => [
    ...configExports,
    // It holds the revocations of issuers.
    { keys: CATALOG, export: exportCatalog, ifLeftOut: 'mount' },
    ...['issuer/', 'key/'].map((keys) => ({ keys, skipped: 'exported with the catalog' })),
    ...['crl/', RECOVERED].map((keys) => ({ keys, skipped: 'new CRLs with higher numbers are signed' })),
    { keys: 'crl-stamp', skipped: 'tells this cluster that its CRLs are out of date' },
    ...roleExports,
    ...certificateExports,
    ...acmeExports,
  ],
  async lease(item, lease) {
    const serial = String(lease.internal['serial']);
    const isKnown =
      (await item.view.get(CERTIFICATE_PREFIX + serial)) ?? (await getRevocation(item.view, serial));
    if (!isKnown && lease.expireTime > item.now)
      item.report(
        'loss',
        'the certificate of this lease is not stored, so the target cannot revoke it: put it back or revoke it first',
        `cert/${withColons(serial)}`,
      );
    const shown = { serial_number: withColons(serial) };
    return {
      internal: { secret_type: 'pki', ...fieldsOf(lease.internal, { serial: () => shown }) },
      data: shown,
    };
  },
};

async function exportCatalog(item: ExportItem): Promise<void> {
  const catalog = await getCatalog(item.view);
  try {
    await exportIssuers(item, catalog);
    await exportRevokedIssuers(item, catalog);
    await exportCrls(item, catalog);
  } catch (error) {
    // The backend refuses an issuer or a key that a client has just deleted or changed.
    if (!item.isDryRun || !(error instanceof Refusal)) throw error;
    item.report(
      'note',
      'the issuers changed during the dry run, and were not all checked; run it again',
      'issuers',
    );
  }
}
