/** A plugin with its external system, on its way from Vault through a failover. */

import type { Cleanup, Site } from '../../../tools/cluster/builder.ts';
import type { PluginDirectory } from '../../../tools/cluster/plugin-directory.ts';

export type Migrant = {
  /** Registers the plugin after the restore, if Vault had it built in. Other plugins arrive with Vault's catalog. */
  register?(holdfast: Site): Promise<unknown>;
  /** Gets a new credential or token, and uses it. */
  use(site: Site): Promise<unknown>;
  /** Revokes the credential or token that Vault issued, which must work until then. */
  revoke(site: Site): Promise<void>;
};

/** Starts the external system, configures the mount in Vault, and has Vault issue something. */
export type SetUp = (t: Cleanup, vault: Site, directory: PluginDirectory) => Promise<Migrant>;
