/**
 * Rules for a token that may not read its own, from what every token may ask: the mounts that it reaches, and the secrets that
 * it can list. They assume that it uses its engines and does not manage them.
 */
import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { sysSearch } from '@holdfast/api/endpoints/sys-search';
import { call, type Json } from '../api/call.ts';
import { EVERYTHING } from '../api/reach.ts';
import { list, object, text } from '../cluster/members.ts';
import { collectionsOf } from '../pages/secrets/collections.ts';
import { kvPrefixes } from '../pages/secrets/granted-paths.ts';
import { isBuiltIn, type Mount, parseMounts } from '../pages/secrets/mounts.ts';
import { foldersAbove, parentOf } from '../pages/secrets/path.ts';

/** The most that one response holds. */
const SECRETS_MAX = 1_000;

export async function estimateAcl(): Promise<Json> {
  const [{ data }, found] = await Promise.all([
    call(sysInternalUiMounts, 'read'),
    // Every path has a slash. A token with limited uses may not search.
    call(sysSearch, 'read', { query: '/', limit: SECRETS_MAX }).catch(() => undefined),
  ]);
  const matches = list(found?.data['matches']).map(object);
  const rulesIn = (mount: Mount): readonly (readonly [string, Json])[] => {
    if (isBuiltIn(mount.type)) return [[mount.path, EVERYTHING]];
    if (mount.type !== 'kv') {
      return collectionsOf(mount).flatMap(({ uses }) =>
        uses.map(({ path, can }) => [path, { capabilities: can }] as const),
      );
    }
    const folders = new Set(
      matches
        .filter((match) => match?.['mount'] === mount.path)
        .map((match) => parentOf(text(match?.['path']))),
    );
    const topmost = folders.has('')
      ? []
      : [...folders].filter((folder) => !foldersAbove(folder).some((above) => folders.has(above)));
    const { data } = kvPrefixes(mount);
    return [data, ...topmost.map((folder) => `${data}${folder}/`)].map((path) => [path, EVERYTHING]);
  };
  // Everybody sees the methods of the login page, and reaches token/ by lookup-self.
  const methods = Object.entries(object(data['auth']) ?? {})
    .filter(
      ([path, facts]) =>
        path !== 'token/' && object(object(facts)?.['config'])?.['listing_visibility'] !== 'unauth',
    )
    .map(([path]) => [`auth/${path}`, EVERYTHING] as const);
  return {
    estimated: true,
    glob_paths: Object.fromEntries([...parseMounts(data['secret']).flatMap(rulesIn), ...methods]),
  };
}
