/**
 * Finds out which API paths (areas) a token can access when it may not read its ACL rules. It queries sys/capabilities-self, or
 * else tries each area with a GET. So reading an area must neither change anything nor return a secret.
 */
import { sysCapabilitiesSelf } from '@holdfast/api/endpoints/sys-capabilities';
import { call, callPath } from '../api/call.ts';
import { encodePath } from '../api/endpoint-request.ts';
import { type Area, CHANGING } from '../api/reach.ts';
import { ServerError } from '../api/server-error.ts';
import { descendantOf } from '../api/use-own-rights.ts';
import { list } from '../cluster/json-fields.ts';
import { homeStore, namespaceStore } from '../session/namespace.ts';

export type ProbedRule = {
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

export async function probeRules(wanted: readonly Area[]): Promise<readonly ProbedRule[]> {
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
