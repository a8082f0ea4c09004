/** sys/import/pki-key. */
import { sysImportPkiKey } from '@holdfast/api/endpoints/sys-import';
import { badRequest } from '../../base/refusal.ts';
import { findKey, getCatalog } from '../../engines/pki/catalog.ts';
import { addKey } from '../../engines/pki/catalog-changes.ts';
import { blocksIn } from '../../engines/pki/encoding.ts';
import { importedPair } from '../../engines/pki/import.ts';
import { systemRoute } from '../../kernel/core.ts';
import { NO_CONTENT } from '../../logical/request.ts';
import { idOf, placeAt } from './given.ts';

export const pkiKeyRoute = systemRoute(sysImportPkiKey, {
  async update({ tx, env, fields }) {
    const { view } = await placeAt(tx, fields.mount, 'pki');
    const id = idOf(fields.id);
    const [block] = blocksIn(fields.private_key);
    if (block === undefined) throw badRequest('private_key holds no PEM block');
    const holder = findKey(await getCatalog(view), id);
    const { entry, isNew } = await addKey({ view, env }, await importedPair(env, block, 0), '', id);
    if (entry.id !== id) throw badRequest(`the mount has this key as ${entry.id}`);
    if (isNew && holder !== undefined) throw badRequest('another key has this id');
    return NO_CONTENT;
  },
});
