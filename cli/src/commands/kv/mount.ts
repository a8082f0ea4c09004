/**
 * Locates a key of a KV engine. Users name keys and not API paths, so the mount and its version are first read from
 * `sys/internal/ui/mounts`.
 */
import { posix } from 'node:path';
import { sanitizePath } from '../../client/address.ts';
import type { Client, Query } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { parseSecret } from '../../client/secret.ts';
import { Failure, RequestError } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { mapOf, textOf } from '../../output/tree.ts';

export const mountFlag = flags({
  mount: {
    kind: 'string',
    usage:
      'Mount path of the engine; the argument is then only the key. Without this flag the argument is ' +
      'the mount path followed by the key.',
  },
});

export type KvLocation = {
  readonly versioned: boolean;
  /** The key's API path: in a versioned engine below `data/`, `metadata/` or another of its prefixes. */
  path(branch: 'data' | 'metadata' | 'delete' | 'undelete' | 'destroy'): string;
};

/** Finds the mount and the API paths of a key. `query` may name a loaded snapshot, whose mounts then count. Throws Failure 2. */
export async function locate(
  client: Client,
  mount: string,
  key: string,
  query: Query = {},
): Promise<KvLocation> {
  const asked = mount === '' ? key : sanitizePath(mount);
  const { mountPath, versioned } = await preflight(client, asked, query);
  const whole = mount === '' ? key : posix.join(mountPath, key);
  return { versioned, path: (branch) => (versioned ? branchPath(whole, mountPath, branch) : whole) };
}

type Mount = { readonly mountPath: string; readonly versioned: boolean };

async function preflight(client: Client, path: string, query: Query): Promise<Mount> {
  try {
    const answer = await client.forPreflight().request('GET', `sys/internal/ui/mounts/${path}`, { query });
    const data = parseSecret(answer.body)?.data;
    if (data === undefined) throw new Failure(2, 'nil response from pre-flight request');
    const version = textOf(mapOf(data.get('options')).get('version'));
    return { mountPath: asTyped(textOf(data.get('path')), path), versioned: version === '2' };
  } catch (error) {
    // A server without this path is older than versioned engines.
    if (error instanceof ApiError && error.status === 404) return { mountPath: '', versioned: false };
    if (error instanceof ApiError && error.status === 403 && client.settings.generate !== undefined) {
      throw new Failure(
        2,
        `This output flag requires the success of a preflight request \nto determine the version of a KV secrets engine. Please \nre-run this command with a token with read access to ${path}. \nNote that if the path you are trying to reach is a KV v2 path, your token's policy must \nallow read access to that path in the format 'mount-path/data/foo', not just 'mount-path/foo'.`,
      );
    }
    if (error instanceof RequestError) throw new Failure(2, error.message);
    throw error;
  }
}

/**
 * Strips the leading namespaces that the user did not type. The server names a mount in a child namespace by its path from the
 * root, including the part that -namespace supplies.
 */
function asTyped(mountPath: string, path: string): string {
  const typed = `${sanitizePath(path)}/`;
  let mount = mountPath;
  while (!typed.startsWith(mount) && /\/./.test(mount)) mount = mount.slice(mount.indexOf('/') + 1);
  return typed.startsWith(mount) ? mount : mountPath;
}

/** `secret/foo` on mount `secret/` becomes `secret/data/foo`. */
function branchPath(path: string, mountPath: string, branch: string): string {
  if (path === mountPath || path === mountPath.replace(/\/$/, '')) return posix.join(mountPath, branch);
  return posix.join(mountPath, branch, path.startsWith(mountPath) ? path.slice(mountPath.length) : path);
}
