/** The mount tables' description of a type of secrets engine or auth method; `backends.ts` has the list. */

import { absentType, notInHoldfast } from '@holdfast/api/absent';
import type { BackendKind } from '@holdfast/api/backend-types';
import { badRequest, type Refusal } from '../../base/refusal.ts';
import { EXTERNAL } from './external-plugins.ts';
import type { MountEntry } from './mount.ts';

export type PluginKind = BackendKind;

export type Plugin = {
  /** The type, as `secrets enable` and `auth enable` name it. */
  readonly name: string;
  readonly kind: PluginKind;
  /** Version as `running_plugin_version` shows it. */
  readonly version: string;
  /** Mounted at init, and never a second time. */
  readonly once?: true;
  /**
   * Auth methods that refuse with WrongCredentials: the user that a login with these fields is for. After too many
   * such refusals the user is locked out.
   */
  readonly userOf?: (fields: Readonly<Record<string, unknown>>) => string | undefined;
};

/** Every type that there is, in order of kind and name. */
export type Catalog = readonly Plugin[];

/** Version of the built-in backends. It does not follow the API level: mounts store it, and requests may name it in `plugin_version`. */
export const CORE_PLUGIN_VERSION = 'v1.18.3+builtin.vault';

/** Types that are mounted once, at init, and cannot be mounted again. */
export const SINGLETON_TYPES: ReadonlySet<string> = new Set([
  'cubbyhole',
  'identity',
  'ns_cubbyhole',
  'ns_identity',
  'ns_system',
  'ns_token',
  'system',
  'token',
]);

/** The Refusal 400 for an unsupported type. If Vault has the type, it says what to do instead. */
export function noPlugin(kind: PluginKind, name: string): Refusal {
  const absent = absentType(kind, name);
  const why = absent === undefined ? '' : `; ${notInHoldfast(absent)}`;
  return badRequest(`plugin not found in the catalog: ${name}${why}`);
}

/** Returns the catalog entries that can be mounted by name. */
export function mountable(catalog: Catalog): Catalog {
  return catalog.filter((plugin) => !plugin.once && plugin.name !== EXTERNAL);
}

/** Returns the plugin that can be mounted under `name`, or undefined. */
export function findPlugin(catalog: Catalog, kind: PluginKind, name: string): Plugin | undefined {
  return mountable(catalog).find((plugin) => plugin.kind === kind && plugin.name === name);
}

/** The secrets engine of that type. An auth method may have the same name. */
export function engineNamed<P extends Plugin>(catalog: readonly P[], type: string): P | undefined {
  return backendAt(catalog, { table: 'mounts', type });
}

/** The type of a mount; undefined when this version does not know it. */
export function backendAt<P extends Plugin>(
  catalog: readonly P[],
  { table, type }: Pick<MountEntry, 'table' | 'type'>,
): P | undefined {
  return catalog.find(({ kind, name }) => name === type && (kind === 'auth') === (table === 'auth'));
}
