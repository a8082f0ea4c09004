/**
 * Estimates the ACL of a token that may not read its own rules. It uses what every token may query: the mounts that it can
 * access, and the secrets that it can list. It assumes that the token uses those engines but does not manage them, and probes its
 * access to the administrative pages.
 */

import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { sysSearch } from '@holdfast/api/endpoints/sys-search';
import { call, type Json } from '../api/call.ts';
import { type Area, EVERYTHING, type Grant, listing } from '../api/reach.ts';
import { list, object, text } from '../cluster/json-fields.ts';
import { declaredBy, folderOf } from '../declared.ts';
import { authName, mountType } from '../mount-types.ts';
import { NAVIGATION, type NavigationEntry } from '../navigation.ts';
import { collectionsOf } from '../pages/secrets/collections.ts';
import { kvPrefixes } from '../pages/secrets/granted-paths.ts';
import { type Mount, parseMounts } from '../pages/secrets/mounts.ts';
import { foldersAbove, parentOf } from '../pages/secrets/path.ts';
import { namespaceStore } from '../session/namespace.ts';
import { probeRules } from './probed-rules.ts';

type Matches = readonly (Json | undefined)[];

/** The most that one response holds. */
const SECRETS_MAX = 1_000;

/** What the main buttons of the administrative pages need. */
const BUTTONS: readonly Pick<NavigationEntry, 'needs' | 'rootOnly'>[] = [
  { needs: [{ path: 'sys/mounts/' }, { path: 'sys/auth/' }] },
  {
    needs: [{ path: 'sys/audit/' }, { path: 'sys/recovery/' }, { path: 'sys/replication/dr/backup/' }],
    rootOnly: true,
  },
];

export async function estimateAcl(): Promise<Json> {
  const [{ data }, found] = await Promise.all([
    call(sysInternalUiMounts, 'read'),
    // Search for "/", which every path contains. The search fails for a token with a use limit.
    call(sysSearch, 'read', { query: '/', limit: SECRETS_MAX }).catch(() => undefined),
  ]);
  const matches = list(found?.data['matches']).map(object);
  const engines = parseMounts(data['secret']);
  const methods = parseMounts(data['auth']);
  const reached = [...engines.map(({ path }) => path), ...methods.map(({ path }) => `auth/${path}`)];
  const areas = [
    ...navigationAreas().filter(({ path }) => reached.some((mount) => path.startsWith(mount))),
    ...(await Promise.all(methods.map(methodAreas))).flat(),
    ...engines
      .filter(({ version }) => version === 2)
      .flatMap((mount) =>
        topmostFolders(mount, matches).map((folder) => ({ path: kvPrefixes(mount).metadata + folder })),
      ),
  ];
  // Skip the probes if the search failed, because they would use up a token with a use limit.
  const probed = found === undefined ? [] : await probeRules(areas);
  const assumed = engines.flatMap((mount) => assumedRules(mount, matches));
  const byPath = (rules: readonly Grant[]) =>
    Object.fromEntries(rules.map(({ path, capabilities }) => [path, { capabilities }]));
  return {
    estimated: true,
    exact_paths: byPath(probed.filter(({ isGlob }) => !isGlob)),
    glob_paths: byPath([...assumed, ...probed.filter(({ isGlob }) => isGlob)]),
  };
}

function assumedRules(mount: Mount, matches: Matches): readonly Grant[] {
  if (mount.type === 'kv') {
    const { data } = kvPrefixes(mount);
    return ['', ...topmostFolders(mount, matches)].map((folder) => ({ path: data + folder, ...EVERYTHING }));
  }
  return collectionsOf(mount).flatMap(({ uses }) =>
    uses.map(({ path, can }) => ({ path, capabilities: can })),
  );
}

/** Returns the topmost folders of a mount that contain search matches, each with its trailing slash. The mount itself is ''. */
function topmostFolders(mount: Mount, matches: Matches): readonly string[] {
  const folders = new Set(
    matches
      .filter((match) => match?.['mount'] === mount.path)
      .map((match) => parentOf(text(match?.['path']))),
  );
  if (folders.has('')) return [''];
  return [...folders]
    .filter((folder) => !foldersAbove(folder).some((above) => folders.has(above)))
    .map((folder) => `${folder}/`);
}

/** Returns the API paths that the navigation entries and `BUTTONS` need. For a list, the items in it are included. */
function navigationAreas(): readonly Area[] {
  return [...NAVIGATION.flatMap(({ entries }) => entries), ...BUTTONS]
    .filter(({ rootOnly }) => !rootOnly || namespaceStore.get() === '')
    .flatMap(({ needs = [] }) => needs)
    .flatMap(({ can, ...area }): readonly Area[] =>
      can === 'list' ? [{ ...area, can }, area] : [{ ...area, ...(can && { can }) }],
    );
}

async function methodAreas({ path, type }: Mount): Promise<readonly Area[]> {
  const { lists, config } = declaredBy((await mountType(authName(type)).declared?.()) ?? {});
  const mount = `auth/${path}`;
  return [
    ...lists.flatMap((one) => [
      ...listing(`${mount}${one.path}/`),
      { path: `${mount}${folderOf(one.item.path)}/` },
    ]),
    ...(config ? [{ path: mount + config.path }] : []),
  ];
}
