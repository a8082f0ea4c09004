/** sys/import/pki-issuer: imports a CA certificate into a PKI mount, with its issuer ID and CRL number. */

import { sysImportPkiIssuer } from '@holdfast/api/endpoints/sys-import';
import { findIssuer, getCatalog } from '../../../backends/engines/pki/catalog.ts';
import { addIssuer } from '../../../backends/engines/pki/catalog-changes.ts';
import { continueLists } from '../../../backends/engines/pki/crl-store.ts';
import { certificateIn } from '../../../backends/engines/pki/encoding.ts';
import { pkiKeys } from '../../../backends/engines/pki/storage-keys.ts';
import { badRequest } from '../../../base/refusal.ts';
import { withSubject } from '../../../model/logical/context.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { systemRoute } from '../../kernel/core.ts';
import { subjectOfField } from '../mount-subject.ts';
import { idOf, mountViewAt } from './given.ts';

export const pkiIssuerRoute = withSubject(
  systemRoute(sysImportPkiIssuer, {
    async update({ tx, env, fields }) {
      const { view } = await mountViewAt(tx, fields.mount, 'pki', pkiKeys.localPaths);
      const id = idOf(fields.id);
      const certificate = certificateIn(fields.certificate);
      if (!certificate.isAuthority) throw badRequest('the certificate is not a CA certificate');
      const holder = findIssuer(await getCatalog(view), id);
      const { entry, isNew } = await addIssuer({ view, env }, certificate, '', '', id);
      if (entry.id !== id) throw badRequest(`the mount has this issuer as ${entry.id}`);
      if (isNew && holder !== undefined) throw badRequest('another issuer has this id');
      await continueLists(view, entry, fields.crl_number);
      return NO_CONTENT;
    },
  }),
  subjectOfField,
);
