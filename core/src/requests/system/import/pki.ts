/** Imports the keys and certificates of a PKI mount from another server. */
import {
  sysImportPkiCertificate,
  sysImportPkiIssuer,
  sysImportPkiKey,
} from '@holdfast/api/endpoints/sys-import';
import {
  type AwaitedKey,
  changeCatalog,
  checkAvailableName,
  findIssuer,
  findKey,
  getCatalog,
  isHeld,
  type NamedKey,
  type PkiStorage,
} from '../../../backends/engines/pki/catalog.ts';
import { addIssuer, addKey, withKey } from '../../../backends/engines/pki/catalog-changes.ts';
import { continueLists, outdateLists } from '../../../backends/engines/pki/crl-store.ts';
import { certificateIn, onlyBlock, serialHex } from '../../../backends/engines/pki/encoding.ts';
import { importedPair } from '../../../backends/engines/pki/import.ts';
import {
  recordRevocation,
  revocationOf,
  settledRevocation,
} from '../../../backends/engines/pki/revocation.ts';
import { pkiKeys } from '../../../backends/engines/pki/storage-keys.ts';
import { putCertificate } from '../../../backends/engines/pki/stored.ts';
import { withTimeTexts } from '../../../base/as-migrated.ts';
import { badRequest } from '../../../base/refusal.ts';
import { withSubject } from '../../../model/logical/context.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { subjectOfField } from '../mount-subject.ts';
import { idOf, mountViewAt, timeOf } from './given.ts';

/**
 * sys/import/pki-key: imports a PKI key with its ID and name. Without `private_key` it stores a placeholder (`AwaitedKey`) until
 * the private key is imported.
 */
export const pkiKeyRoute = withSubject(
  systemRoute(sysImportPkiKey, {
    async update({ tx, env, fields, isConversion }) {
      const { view } = await mountViewAt(tx, fields.mount, 'pki');
      const storage = { view, env };
      const id = idOf(fields.id);
      const known = findKey(await getCatalog(view), id);
      const held = known && isHeld(known) ? known : undefined;
      const key = fields.private_key
        ? await privateKey(storage, id, fields.private_key, held)
        : (held ?? awaitedKey(fields));
      const catalog = await getCatalog(view);
      const name = checkAvailableName(catalog, 'key', fields.name, id, { isConversion });
      await changeCatalog(storage, { keys: withKey(catalog, { ...key, name }) });
      return NO_CONTENT;
    },
  }),
  subjectOfField,
);

async function privateKey(
  storage: PkiStorage,
  id: string,
  pem: string,
  held: NamedKey | undefined,
): Promise<NamedKey> {
  const block = onlyBlock(pem, 'PRIVATE KEY');
  if (block === undefined) throw badRequest('private_key contains no PEM block');
  const { entry, isNew } = await addKey(storage, await importedPair(storage.env, block, 0), '', id);
  if (entry.id !== id) throw badRequest(`the mount has this key as ${entry.id}`);
  if (isNew && held !== undefined) throw badRequest('another key has this id');
  return entry;
}

function awaitedKey({
  id,
  name,
  key_type: type,
  subject_key_id,
}: SystemContext<typeof sysImportPkiKey>['fields']): AwaitedKey {
  if (type !== 'rsa' && type !== 'ec' && type !== 'ed25519')
    throw badRequest('a key without private_key needs its key_type');
  if (!/^[0-9a-f:]{0,128}$/i.test(subject_key_id))
    throw badRequest('subject_key_id must be hexadecimal, with colons');
  return { id, name, type, subjectKeyId: subject_key_id.toLowerCase() };
}

/** sys/import/pki-issuer: imports a CA certificate into a PKI mount, with its issuer ID and CRL number. */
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

/** sys/import/pki-certificate: imports an issued certificate, and its revocation time if it has one, into a PKI mount. */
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
