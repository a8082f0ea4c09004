/**
 * sys/import/pki-key: imports a PKI key with its ID and name. Without `private_key` it stores a placeholder (`AwaitedKey`) until
 * the private key is imported.
 */

import { sysImportPkiKey } from '@holdfast/api/endpoints/sys-import';
import {
  type AwaitedKey,
  changeCatalog,
  checkAvailableName,
  findKey,
  getCatalog,
  isHeld,
  type NamedKey,
  type PkiStorage,
} from '../../../backends/engines/pki/catalog.ts';
import { addKey, withKey } from '../../../backends/engines/pki/catalog-changes.ts';
import { onlyBlock } from '../../../backends/engines/pki/encoding.ts';
import { importedPair } from '../../../backends/engines/pki/import.ts';
import { badRequest } from '../../../base/refusal.ts';
import { withSubject } from '../../../model/logical/context.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { subjectOfField } from '../mount-subject.ts';
import { idOf, mountViewAt } from './given.ts';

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
