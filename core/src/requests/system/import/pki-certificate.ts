/** sys/import/pki-certificate: imports an issued certificate, and its revocation time if it has one, into a PKI mount. */

import { sysImportPkiCertificate } from '@holdfast/api/endpoints/sys-import';
import { outdateLists } from '../../../backends/engines/pki/crl-store.ts';
import { certificateIn, serialHex } from '../../../backends/engines/pki/encoding.ts';
import {
  recordRevocation,
  revocationOf,
  settledRevocation,
} from '../../../backends/engines/pki/revocation.ts';
import { pkiKeys } from '../../../backends/engines/pki/storage-keys.ts';
import { putCertificate } from '../../../backends/engines/pki/stored.ts';
import { withTimeTexts } from '../../../base/as-migrated.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { systemRoute } from '../../kernel/core.ts';
import { mountViewAt, timeOf } from './given.ts';

export const pkiCertificateRoute = systemRoute(sysImportPkiCertificate, {
  async update({ tx, env, fields }) {
    const { view } = await mountViewAt(tx, fields.mount, 'pki', pkiKeys.localPaths);
    const certificate = certificateIn(fields.certificate);
    const serial = serialHex(certificate.serial);
    const time = timeOf(fields.revocation_time);
    putCertificate(view, certificate.serial, certificate.der);
    if ((await settledRevocation({ view, env }, certificate)) === undefined && time !== undefined) {
      const revocation = await revocationOf({ view, env }, certificate, time);
      await recordRevocation(
        { view, env },
        serial,
        withTimeTexts(revocation, { time: fields.revocation_time }),
      );
      outdateLists({ view, env });
    }
    return NO_CONTENT;
  },
});
