/** A database plugin in memory, with its database. */
import type { PluginDocument } from '../../base/plugins.ts';
import { MemoryPlugins } from '../../base/testing/plugins.ts';
import type { Json } from '../../model/logical/request.ts';
import { type CatalogEntry, putCatalogEntry } from '../../model/mounts/external-plugins.ts';
import { worldWith } from './accounts.ts';

export const EXTERNAL_CONNECTION = {
  plugin_name: 'acme',
  url: 'acme://db.test',
  username: 'engine',
  password: 'first',
  allowed_roles: '*',
};

export class AcmeDatabase {
  /** The database users, with their passwords or public keys. */
  readonly users = new Map([
    ['engine', 'first'],
    ['app', 'own'],
  ]);
  readonly plugins = new MemoryPlugins();
  readonly entry: CatalogEntry;
  lastConfig: PluginDocument = {};
  verifiesLogins = true;
  /** Runs once, between the next change and its response. */
  afterChange: (() => void) | undefined;
  #serial = 0;

  constructor(multiplexes = true) {
    const binary = this.plugins.install('acme', {
      type: 'database',
      multiplexes,
      open: () => {
        let config: PluginDocument = {};
        return {
          initialize: async (given, verifies) => {
            [config, this.lastConfig] = [given, given];
            if (verifies && this.verifiesLogins) this.#logIn(config);
            return { ...config, supported_credential_types: ['password', 'rsa_private_key'] };
          },
          newUser: async ({ displayName, password, publicKey }) => {
            const name = config['username_template'] ? displayName : `V_${++this.#serial}`;
            this.#change(config, () =>
              this.users.set(name, password ?? Buffer.from(publicKey ?? []).toString()),
            );
            return name;
          },
          updateUser: async ({ username, password, publicKey }) => {
            const value = publicKey ? Buffer.from(publicKey.value).toString() : password?.value;
            this.#change(
              config,
              () => this.users.has(username) && (!value || this.users.set(username, value)),
            );
          },
          deleteUser: async (name) => this.#change(config, () => this.users.delete(name)),
        };
      },
    });
    this.entry = { kind: 'database', name: 'acme', version: '', args: [], env: [], ...binary };
  }

  letsIn({ username, password }: Json): boolean {
    return this.users.get(String(username)) === password;
  }

  readonly crash = (): void => {
    for (const child of this.plugins.running) child.crash();
  };

  #logIn(config: PluginDocument): void {
    if (!this.letsIn(config)) throw new Error(`no entry with ${JSON.stringify(config)}`);
  }

  #change(config: PluginDocument, change: () => unknown): void {
    this.#logIn(config);
    if (!change()) throw new Error('no such user');
    const { afterChange } = this;
    this.afterChange = undefined;
    afterChange?.();
  }
}

/** Creates a cluster with the connection `shop`, and the role `reader` whose users live 100 s. */
export async function pluginWorld(connection: Json = {}, multiplexes = true) {
  const server = new AcmeDatabase(multiplexes);
  const first = await worldWith('database', { plugins: server.plugins });
  const register = (more: Partial<CatalogEntry> = {}) =>
    first.vault.core.store.transact(async (tx) => putCatalogEntry(tx, { ...server.entry, ...more }));
  await register();
  await first.must('update', 'sys/mounts/database', { type: 'database' });
  await first.write('config/shop', { ...EXTERNAL_CONNECTION, ...connection });
  await first.write('roles/reader', { db_name: 'shop', default_ttl: 100 });
  return { ...first, server, register, plugins: server.plugins };
}
