/**
 * Decides which plugins a namespace may use. A user who configures a plugin can make it use the server's files and its pod or
 * cloud identity, so the root namespace decides. The check runs when a plugin is added: those that a namespace already has keep
 * working.
 */
import { badRequest } from '../../base/refusal.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { backendAt } from '../mounts/catalog.ts';
import { type PluginId, pluginOfMount, resolvePlugin } from '../mounts/external-plugins.ts';
import type { MountEntry } from '../mounts/mount.ts';
import type { Backend } from './backend.ts';
import type { Context } from './context.ts';

/** `mount` is the one that gets the plugins. */
type AdmissionContext = Pick<Context, 'tx' | 'mount' | 'isGrantedByRoot' | 'sharesCredentials'>;

/**
 * Checks plugins that are added to a mount in a namespace. Throws Refusal 400 for a tenant, wherever it logged in. A caller whom
 * the root namespace has authorized gets warnings instead.
 */
export async function admitPlugins(
  { tx, mount, isGrantedByRoot, sharesCredentials }: AdmissionContext,
  plugins: Iterable<PluginId | undefined> | AsyncIterable<PluginId | undefined>,
): Promise<readonly string[]> {
  if (mount.namespace === undefined || sharesCredentials) return [];
  const warnings = new Set<string>();
  for await (const id of plugins) {
    if (id === undefined || (await resolvePlugin(tx, id))?.isAllowedInNamespaces) continue;
    if (!(await isGrantedByRoot()))
      throw badRequest(
        `plugin "${id.name}" can use the server's credentials and files, so this needs a token of the root namespace whose policies there allow the request, unless this version of it is registered with allow_in_namespaces=true or the server sets allow_server_credentials_in_namespaces`,
      );
    warnings.add(
      `The administrators of the namespace can have plugin "${id.name}" use the server's credentials and files.`,
    );
  }
  return [...warnings];
}

/** The plugin that serves `mount`, and those that its storage `view` names. */
export async function* pluginsOfMount(
  backends: readonly Backend[],
  mount: MountEntry,
  view: ReadTx,
): AsyncGenerator<PluginId | undefined> {
  yield pluginOfMount(mount);
  yield* backendAt(backends, mount)?.pluginsIn?.(view) ?? [];
}
