/** The mounts that the server lists, as the pages use them. Pure. */
import { currentType } from '@holdfast/api/mount-aliases';
import { objectOf } from '@holdfast/api/values';
import type { Json } from '../../api/call.ts';
import { type Area, reaches } from '../../api/reach.ts';
import { mountType } from '../../mount-types.ts';

export type Mount = {
  /** The mount path, with a trailing slash and without `auth/`. */
  readonly path: string;
  readonly type: string;
  readonly description: string;
  readonly accessor: string;
  readonly local: boolean;
  /** For kv: 1 or 2. */
  readonly version: 1 | 2;
  /** Set for an external plugin. `sha256` is '' while it is not registered. */
  readonly plugin?: { readonly name: string; readonly version: string; readonly sha256: string };
};

/** Help text for the Local option of secrets engines, auth methods and audit devices. */
export const LOCAL_HELP =
  'Keeps it on this cluster and its DR secondaries: performance replication neither copies nor removes it. This cannot be changed later.';

/** Parses the `secret` or `auth` field of sys/internal/ui/mounts into mounts, sorted by path. */
export function parseMounts(listing: unknown): readonly Mount[] {
  return Object.entries(objectOf(listing))
    .map(([path, facts]) => parseMount(path, objectOf(facts)))
    .sort((a, b) => (a.path < b.path ? -1 : 1));
}

export function parseMount(path: string, facts: Json): Mount {
  const name = String(facts['type'] ?? '');
  const plugin = facts['external_plugin'] === true && {
    name,
    version: String(facts['running_plugin_version']),
    sha256: String(facts['running_sha256']),
  };
  return {
    path,
    // The pages of a built-in type may not work for a plugin of the same name, except for KV.
    type: plugin && name !== 'kv' ? 'plugin' : currentType(name),
    ...(plugin && { plugin }),
    description: String(facts['description'] ?? ''),
    accessor: String(facts['accessor'] ?? ''),
    local: facts['local'] === true,
    version: objectOf(facts['options'])['version'] === '2' ? 2 : 1,
  };
}

/** Mounts that are there from the beginning and cannot be disabled. */
export function isBuiltIn(type: string): boolean {
  return mountType(type).builtIn === true;
}

/** Returns the display name of a mount's type. */
export function mountTypeLabel({ type, version, plugin }: Mount): string {
  if (plugin !== undefined) return `${plugin.name} (plugin)`;
  const { label } = mountType(type);
  return type === 'kv' ? `${label} version ${version}` : label;
}

/** Returns the access needed to write secrets at or below `path` in a KV engine. */
export function writingArea({ path: mount, version }: Mount, path = ''): Area {
  return { path: `${mount}${version === 2 ? 'data/' : ''}${path}`, change: true };
}

/** Returns the access for the first read of a mount's settings page. An auth method's path begins with `auth/`. */
export function settingsArea(mount: string): Area {
  return mount.startsWith('auth/')
    ? { path: `sys/${mount}tune`, can: 'read', sudo: true }
    : { path: `sys/mounts/${mount}tune`, can: 'read' };
}

/**
 * Whether the token may open an auth method's pages. Every token sees the methods of the login page, but opening one needs a rule
 * for it.
 */
export function mayOpenMethod(acl: Json, { path, type }: Mount): boolean {
  return !isBuiltIn(type) && reaches(acl, { path: `auth/${path}` });
}
