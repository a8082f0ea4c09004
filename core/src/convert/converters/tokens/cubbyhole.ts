/**
 * Converts cubbyholes, and the wrapped responses in them, from Vault or OpenBao. A cubbyhole's folder does not name its token, so
 * the conversion of each live token records its folders in a temporary index (`indexCubbyhole`).
 */
import { sameValue, utf8 } from '../../../base/bytes.ts';
import { cubbyholePrefix } from '../../../model/tokens/keys.ts';
import { isWrappingToken, type TokenEntry } from '../../../model/tokens/token.ts';
import type { WrapRecord } from '../../../model/wrapping/wrap.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { Converter, Item } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';
import type { Stored } from '../../source/stored.ts';
import { type LiveToken, SALT, saltedSha1 } from './source-token.ts';

type Owner = Pick<TokenEntry, 'id' | 'accessor'> & { readonly isWrapping: boolean };

const OWNERS = 'cubbyhole/';

export const cubbyholeConverter: Converter = {
  sections: () => [{ entries: '', convert: convertEntry, isDispensable: true }],
};

/** Records which folders belong to a live token, in the temporary storage `item.links`. */
export async function indexCubbyhole(
  item: Item,
  { stored, text }: LiveToken,
  entry: TokenEntry,
): Promise<void> {
  const owner: Owner = { id: entry.id, accessor: entry.accessor, isWrapping: isWrappingToken(entry) };
  const id = stored.text('cubbyhole_id');
  for (const folder of id === '' ? await saltedFolders(item, text) : [id])
    putJson(item.links, OWNERS + folder, owner);
}

/**
 * Returns a token's cubbyhole folders. A UUID or a custom ID has one in each namespace: its text, salted by the token store and
 * then with the mount's UUID.
 */
async function saltedFolders(item: Item, text: string): Promise<readonly string[]> {
  const folders: string[] = [];
  for (const { prefix, mounts } of item.namespaces()) {
    const salt = await item.rootSource.get(prefix + SALT);
    const uuid = mounts
      .find(({ entry }) => entry.type === 'cubbyhole')
      ?.prefix.split('/')
      .at(-2);
    if (salt && uuid) folders.push(saltedSha1(item, utf8(uuid), saltedSha1(item, salt, text)));
  }
  return folders;
}

async function convertEntry(item: Item): Promise<void> {
  const [folder = ''] = item.name.split('/', 1);
  const path = item.name.slice(folder.length + 1);
  const owner = await getJson<Owner>(item.links, OWNERS + folder);
  if (owner === undefined) return;
  await item.part(`${owner.accessor}/${path}`, async () => {
    const key = cubbyholePrefix(owner.id) + path;
    if (owner.isWrapping && path === 'wrapinfo') return putJson(item.tx, key, wrapRecordOf(item.stored()));
    const other = item.mount.namespace && (await item.tx.get(key));
    if (other !== undefined && !sameValue(other, item.value))
      throw new Unconvertible(
        'the token has another secret at this path in another namespace, and Holdfast gives it one cubbyhole for all',
      );
    item.tx.put(key, item.value);
  });
}

function wrapRecordOf(stored: Stored): WrapRecord {
  return {
    creation_ttl: stored.ms('creation_ttl') / 1000,
    creation_time: stored.text('creation_time'),
    creation_path: stored.text('creation_path'),
  };
}
