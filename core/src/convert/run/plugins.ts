/** Checks, during a conversion from Vault or OpenBao, whether this node could run the plugin of a mount or database connection. */
import { absentType } from '@holdfast/api/absent';
import { originOf } from '@holdfast/api/known-plugins';
import {
  type CatalogEntry,
  notRegistered,
  type PluginId,
  resolvePlugin,
  WAS_BUILT_IN,
  withPin,
} from '../../model/mounts/external-plugins.ts';
import { quoted } from '../../model/mounts/mount-path.ts';
import type { StartChecks } from '../../model/mounts/start-checks.ts';
import type { Attempt } from './item/attempt.ts';

export type TargetPlugins = {
  /** This cluster's own catalog. It stays, because it describes the binaries on these hosts. */
  readonly registered: readonly CatalogEntry[];
  /** Undefined without `plugin_directory`. */
  readonly files: Pick<StartChecks, 'verify'> | undefined;
};

/** Returns why this node cannot run a plugin, which is not registered or not installed, or undefined if it can. */
export async function whyNotRunnable(
  { tx, inputs }: Attempt,
  target: TargetPlugins | undefined,
  id: PluginId,
): Promise<string | undefined> {
  // Check again in every run, because a binary may be installed without any change of the source.
  inputs?.addUntracked();
  const entry = await resolvePlugin(tx, id);
  if (entry === undefined) return unregistered(await withPin(tx, id));
  return whyNotInstalled({ inputs }, target, entry);
}

/** Returns why the file of a registered plugin cannot be used, or undefined if it can. */
export async function whyNotInstalled(
  { inputs }: Pick<Attempt, 'inputs'>,
  target: TargetPlugins | undefined,
  entry: CatalogEntry,
): Promise<string | undefined> {
  inputs?.addUntracked();
  const problem = target?.files ? (await target.files.verify(entry))?.message : 'plugin_directory is not set';
  return (
    problem &&
    `the plugin ${quoted(entry.name)} needs the file ${quoted(entry.command)} with the SHA-256 ${entry.sha256} in the plugin_directory of every node: ${problem}`
  );
}

function unregistered(id: PluginId): string {
  const { kind, name, version } = id;
  if (kind === 'database' || version !== WAS_BUILT_IN || originOf(id)) return notRegistered(id);
  const absent = absentType(kind, name);
  return absent ? `Holdfast does not support the type ${quoted(name)}: ${absent.instead}` : notRegistered(id);
}
