/**
 * Estimates the ACL of a token that may not read its own rules. It uses what every token may query: the mounts that it can
 * access, and the secrets that it can list. It assumes that the token uses those engines but does not manage them, and probes its
 * access to the administrative pages.
 */

import { sysCapabilitiesSelf } from '@holdfast/api/endpoints/sys-capabilities';
import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { sysSearch } from '@holdfast/api/endpoints/sys-search';
import { call, callPath, type Json } from '../api/call.ts';
import { encodePath } from '../api/endpoint-request.ts';
import { type Area, CHANGING, EVERYTHING, type Grant, listing } from '../api/reach.ts';
import { ServerError } from '../api/server-error.ts';
import { descendantOf } from '../api/use-own-rights.ts';
import { list, object, text } from '../cluster/json-fields.ts';
import { declaredBy, folderOf } from '../declared.ts';
import { authName, mountType } from '../mount-types.ts';
import { NAVIGATION, type NavigationEntry } from '../navigation.ts';
import { collectionsOf } from '../pages/secrets/collections.ts';
import { kvPrefixes } from '../pages/secrets/granted-paths.ts';
import { type Mount, parseMounts } from '../pages/secrets/mounts.ts';
import { foldersAbove, parentOf } from '../pages/secrets/path.ts';
import { homeStore, namespaceStore } from '../session/namespace.ts';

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

type ProbedRule = {
  readonly path: string;
  /** It holds for everything below `path`. */
  readonly isGlob: boolean;
  readonly capabilities: readonly string[];
};

/**
 * The made-up item name with which a folder is probed. Only a wildcard rule grants it, and it explains the request to a reader of
 * the audit log.
 */
const ANY_NAME = 'holdfast-ui-access-check';
const AREAS_MAX = 100;

/**
 * Finds out which API paths (areas) a token can access when it may not read its ACL rules. It queries sys/capabilities-self, or
 * else tries each area with a GET. So reading an area must neither change anything nor return a secret.
 */
async function probeRules(wanted: readonly Area[]): Promise<readonly ProbedRule[]> {
  const areas = wanted.slice(0, AREAS_MAX);
  if (areas.length === 0) return [];
  const home = homeStore.get();
  const response = await call(
    sysCapabilitiesSelf,
    'update',
    { paths: areas.map(samplePath), namespace: descendantOf(home, namespaceStore.get()) },
    { namespace: home },
  ).catch(() => undefined);
  const probed = response ? areas : areas.filter(({ change, can }) => !change && can !== 'update');
  return Promise.all(
    [...new Map(probed.map((area) => [samplePath(area), area]))].map(async ([sample, area]) => ({
      path: area.path,
      isGlob: sample !== area.path,
      capabilities: response ? list(response.data[sample]).map(String) : await probeWithGet(area),
    })),
  );
}

function samplePath({ path, can }: Area): string {
  return can === undefined && path.endsWith('/') ? path + ANY_NAME : path;
}

async function probeWithGet(area: Area): Promise<readonly string[]> {
  const path = encodePath(samplePath(area)) + (area.can === 'list' ? '?list=true&limit=1' : '');
  const isAllowed = await callPath({ method: 'GET', path, body: undefined, contentType: '' }, {}).then(
    () => true,
    // These errors mean that access was granted, because the server checks the policies before it looks for the item or the
    // operation.
    (error: unknown) => error instanceof ServerError && [400, 404, 405].includes(error.status),
  );
  if (!isAllowed) return [];
  // A write cannot be tried safely, so it is assumed to be allowed, and its buttons stay.
  const assumed = area.can ? [area.can] : ['read', 'list', 'delete', ...CHANGING];
  return area.sudo ? [...assumed, 'sudo'] : assumed;
}
